import type { Backups } from "./hub/backups.ts";
import type { Hosts } from "./hub/hub-host.ts";
import type { SimRepository } from "./hub/sim-repository.ts";
import type { SimContext } from "./sim-context.ts";
import type { SimSite } from "./site/sim-site.ts";
import type { Version } from "./versions.ts";

/** Everything that a story can change. */
export interface StoryContext {
  context: SimContext;
  hosts: Hosts;
  backups: Backups;
  repository: SimRepository;
  versions: Map<string, Version>;
  sites: SimSite[];
  addSite(): SimSite;
  without: ReadonlySet<string>;
  often: readonly string[];
  /** All rollout files have these settings. */
  rollout: Readonly<Record<string, unknown>>;
  /** Number of requests so far, which makes their reasons unique. */
  requestCount: number;
}

export const MINUTE = 60_000;
