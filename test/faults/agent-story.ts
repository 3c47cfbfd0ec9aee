import { type SoloOptions, type SoloSite, soloSite } from "../bench/solo-site.ts";
import type { Cluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Point } from "./killing-journal.ts";
import { Lives, type Played, type Scenario } from "./scenario.ts";
import type { Victims } from "./victims.ts";

export interface AgentStage {
  cluster: Cluster;
  site: SoloSite;
  lives: Lives;
}

/** A story of a site whose agent is killed in the second part. */
export interface AgentStory<T> {
  name: string;
  site?: SoloOptions;
  /** The first part, without kills. The second part gets its result. */
  before(stage: AgentStage): Promise<T>;
  /** The second part. Returns what was lost. */
  now(stage: AgentStage, before: T): Promise<string[]>;
}

const NO_KILLS: readonly Point[] = [];

export function agentStory<T>({ name, site: options, before, now }: AgentStory<T>): Scenario {
  return {
    program: "agent",
    story: name,
    play: async (victims, kills) => {
      const undo = new Undo();
      const [cluster] = (await labClusters(1, undo)) as [Cluster];
      // The site polls only when an assignment names a version that it does not have.
      const site = await soloSite(cluster, { poll: "1h", from: "folder", ...options });
      const stage = (lives: Lives): AgentStage => ({ cluster, site, lives });
      const early = livesOf(victims, site, NO_KILLS, "here");
      const lives = livesOf(victims, site, kills, "apart");
      try {
        const known = await before(stage(early));
        await early.end();
        const lost = await now(stage(lives), known);
        return { lost, killed: lives.killed, tally: lives.tally };
      } catch (error) {
        return { lost: [`${(error as Error).message}`], killed: lives.killed, tally: lives.tally } satisfies Played;
      } finally {
        await early.end();
        await lives.end();
        await site.stop();
        await undo.all();
      }
    },
  };
}

function livesOf(victims: Victims, site: SoloSite, kills: readonly Point[], where: "here" | "apart"): Lives {
  const resume = () => victims.resume("agent", site.config, site.agentLog);
  const start: ConstructorParameters<typeof Lives>[2] = (orders) =>
    where === "here" ? resume() : victims.start("agent", [site.config], orders, site.agentLog);
  return new Lives(site.dir, kills, start, resume);
}
