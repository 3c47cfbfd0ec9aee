/**
 * These schemas describe the status of the fleet. It has counts, groups and a few names, so its
 * size does not depend on the number of sites. Times in its texts are in UTC.
 */

import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { count, dnsLabel, siteId, timestamp } from "../documents/schema-types.ts";
import { knownView } from "./finding.ts";
import { fleetView, type SiteView } from "./fleet.ts";
import { waitingView } from "./promotion.ts";

/** Says when the trouble began at the first and at the last of some sites. */
const period = z.object({ first: timestamp, last: timestamp });

const statement = z.object({
  key: z.string(),
  cause: z.string(),
  severity: openEnum(["critical", "error", "warning", "notice", "normal"]),
  bundle: z.optional(dnsLabel),
  rollout: z.optional(dnsLabel),
  run: z.optional(dnsLabel),
  /** All sites of the entry have this label, such as `region=north`. */
  label: z.optional(z.string()),
  title: z.string(),
  /** Is set if the title names the rollout of a run, and says the same without it. */
  shortTitle: z.optional(z.string()),
  /** Continues the title after a comma. */
  because: z.optional(z.string()),
  lines: z.array(z.string()),
  /** Is true if each line begins with its sites. */
  linesNameSites: z.optional(z.boolean()),
  sites: z.object({ count, first: z.array(siteId) }),
});

/** An entry is a group of findings, with its texts. */
const statusEntry = z.extend(statement, {
  began: z.optional(period),
  /** If the trouble is new at some sites, the rest of the entry leaves out these other sites. */
  older: z.optional(z.extend(period, { count })),
  explains: z.array(statement),
  /** Says what a person can do, with the commands between backticks. */
  next: z.optional(z.string()),
  /** Each step is a verb for a run, for a site, or else for the fleet. `notBy` may not use it. */
  steps: z.array(
    z.object({
      verb: z.string(),
      run: z.optional(z.object({ id: dnsLabel, rollout: dnsLabel })),
      site: z.optional(siteId),
      notBy: z.optional(z.string()),
      /** These people have given this approval already. */
      approvedBy: z.optional(z.array(z.string())),
    }),
  ),
  /** Is set if the trouble is marked as known, which makes it a `notice`. This mark ends first. */
  known: z.optional(knownView),
  /** Is set if the trouble began at `total` sites within minutes. */
  incident: z.optional(z.object({ since: timestamp, total: count })),
});

/** Newer hubs may add states, so the schema accepts any string. */
export type StageState =
  | "done"
  | "waiting"
  | "rolling"
  | "approval"
  | "paused"
  | "failed"
  | "stopped"
  | "reverting"
  | "reverted"
  | "aborted"
  | "refused";

/** A stage is a rollout with its last run. */
const stage = z.object({
  rollout: dnsLabel,
  /** Names the run's version, `removal` or `new site records`. */
  version: z.string(),
  /** Has the title of the version's change and its image tags, if the hub knows them. */
  change: z.optional(z.string()),
  state: z.string(),
  since: z.optional(timestamp),
  /** The run cannot go on before this time. */
  nextAt: z.optional(timestamp),
  /** Counts the sites that run neither the stable version nor the candidate. */
  behind: count,
  /** Is set if a newer version is published for the rollout, and waits for its turn. */
  waiting: z.optional(waitingView),
  /** This list is empty once the run has completed. */
  waves: z.array(z.object({ name: dnsLabel, isOpen: z.boolean(), all: count, done: count, failed: count })),
});

const openAlert = z.object({
  id: z.string(),
  title: z.string(),
  severity: z.string(),
  openedAt: timestamp,
  /** This is the path of the alert's page in the web UI. */
  path: z.optional(z.string()),
  /** These count the sites or other subjects that it has now, and that it began with. */
  subjects: count,
  total: count,
  /** These name the receivers that have accepted the alert, and those that have not. */
  deliveredTo: z.array(z.string()),
  waitsFor: z.array(z.string()),
});

/** The hub answers `GET /api/v1/status` with this view. */
export const statusView = z.object({
  ...z.pick(fleetView, {
    fleet: true,
    now: true,
    dependencies: true,
    problems: true,
    paused: true,
    freezes: true,
    joining: true,
    findings: true,
    justStartedAt: true,
  }).shape,
  /** Counts the sites by their state, with the most sites first. */
  states: z.array(z.object({ state: z.string(), count })),
  /** Says how many of the sites that should be connected are offline. */
  offline: z.object({ count, of: count }),
  /** Counts the sites that are connected without proof of their identity. */
  unproven: count,
  /** Is true if runs or sites wait for a person, because the hub was restored. */
  isRestored: z.boolean(),
  entries: z.array(statusEntry),
  /** Has the display names of the sites that the entries mention. */
  names: z.optional(z.record(siteId, z.string())),
  /**
   * Has the open alerts, with the undelivered and then the newest ones first. It is left out for a
   * limited role, and if the hub sends no alerts.
   */
  alerts: z.optional(z.object({ count, undelivered: count, first: z.array(openAlert) })),
  /** The stages of one list run side by side, and each list comes `after` the list before it. */
  bundles: z.array(z.object({ bundle: dnsLabel, stages: z.array(z.array(stage)) })),
});

export type Period = z.infer<typeof period>;
export type Statement = z.infer<typeof statement>;
export type StatusEntry = z.infer<typeof statusEntry>;
export type OpenAlert = z.infer<typeof openAlert>;
export type Stage = z.infer<typeof stage>;
export type StatusView = z.infer<typeof statusView>;
export type BundleStages = StatusView["bundles"][number];

/** The map needs only this of each site. `isUsual` is set if the site is offline as usual. */
export type MapSite = Pick<SiteView, "id" | "labels" | "state"> & { isUsual?: true };

/** This is the first event of `GET /api/v1/status/changes`. */
export interface StatusWithMap {
  now: string;
  status: StatusView;
  sites: MapSite[];
}

/** In later events, `sites` has only the sites that have changed. */
export interface StatusChange extends StatusWithMap {
  removed: string[];
}
