import type { Undo } from "../../demo/undo.ts";
import type { FleetStory } from "../fleet-story.ts";

/** Says what the fleet of a release has stored. `test/golden/released/README.md` describes it. */
export interface ReleasedFleet {
  /** The agents of these sites are started. */
  sites: readonly string[];
  /** Names the namespace and the label `app` of each bundle for which they are not its name. */
  places?: Record<string, { namespace: string; app: string }>;
  /** Has the phases of the newest runs, by their ids. */
  runs: Readonly<Record<string, string>>;
  /** Checks what else the hub has stored, before any site has reported. */
  expectStored?(story: FleetStory): Promise<void>;
  /**
   * Lists the updates that were under way, and that end without a person, such as `s-4 pos 1.1.0
   * summer`. No other Pod template may appear at any site. The archives of 0.1.0 and 0.2.0 have no
   * workloads to compare with.
   */
  updates: readonly string[] | "no workloads";
  /** Lists the assignments that the runs still had to send, even if no site ever answers. */
  unsent?: readonly string[];
  /** Lists the assignments that only today's rules would make, so that they wait for a person. */
  waiting?: readonly string[];
  /** The fleet is opened so long after its copy, in ms. */
  laterMs?: number;
  /** Changes the clusters before the agents start. */
  prepare?(story: FleetStory): Promise<void>;
  /** People go on working, which shows that holds, pins, approvals and keys have lasted. */
  goOn(story: FleetStory): Promise<void>;
  /** Each of these stories opens the fleet again, and starts its own programs. */
  stories?: Readonly<Record<string, (story: FleetStory, undo: Undo) => Promise<void>>>;
}
