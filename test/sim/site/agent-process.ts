import type { HoldTracker } from "../../../agent/features/hold/hold-tracker.ts";
import type { HubSession } from "../../../agent/hub-link/hub-session.ts";
import type { UnnumberedReport } from "../../../agent/hub-link/report.ts";
import type { SimBundle } from "./sim-bundle.ts";
import type { SimDownloads } from "./sim-content-store.ts";
import type { SimLink } from "./sim-link.ts";
import type { SimPreparer } from "./sim-preparer.ts";

/** The memory of an agent process. */
export interface AgentProcess {
  boot: string;
  talk: HubSession;
  link: SimLink;
  bundles: Map<string, SimBundle>;
  fetches: SimDownloads;
  preparer: SimPreparer;
  holding: HoldTracker;
  lastReport: UnnumberedReport | null;
  /** The number of the last report before its cycles began to fail; null while they work. */
  failsAfter: number | null;
  marksKnown: boolean;
  again: boolean;
  running: boolean;
  ended: boolean;
  cancelWake(): void;
}
