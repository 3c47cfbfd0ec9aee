import * as z from "zod/mini";
import { isTimeZone, parseCron } from "../../cron.ts";
import { isHigherVersion } from "../../semver.ts";
import {
  dnsLabel,
  duration,
  durationMs,
  labelKey,
  labelSelector,
  percent,
  positiveInteger,
  variableValues,
  version,
} from "./schema-types.ts";

/**
 * Defines the file `rollouts/<name>.yaml` in the fleet repository, which brings a version of a
 * bundle to a set of sites.
 */

/** The state of one site in a run. `failed`, `reverted` and `timedOut` are failures. */
export const SITE_OUTCOMES = [
  "pending", // its wave is not open, or its assignment was withdrawn
  "preparing", // asked to fetch, verify, render and dry-run the version
  "ready", // can run the version
  "notified", // assigned, not acknowledged yet
  "applying", // acknowledged: fetches, verifies and applies
  "verifying", // applied, but not known to be healthy
  "succeeded", // committed and healthy, by a recent report
  "failed", // the site gave up or refused the version
  "reverted", // gave up, and runs the previous version again
  "timedOut", // online, but not healthy before the deadline
  "offline", // not heard from: not counted, and continues when it is back
  "held", // held back at the site: not counted
  "deferred", // its window is closed: not counted
  "ahead", // has committed a newer version, and the rollout does not go back: not counted
  "skipped", // taken out by a user: not counted
  "ineligible", // may not run this bundle, is not ready for it, or has left the fleet: not counted
] as const;
export type SiteOutcome = (typeof SITE_OUTCOMES)[number];

const positiveDuration = duration.check(z.refine((text) => durationMs(text) > 0, "must be longer than 0"));
const cronLine = z.string().check(
  z.superRefine((text, context) => {
    const cron = parseCron(text);
    if (typeof cron === "string")
      context.addIssue({ code: "custom", input: text, message: `is not a valid cron line: ${cron}` });
  }),
);
/** A zone is a name from the IANA time zone database, or `site` for each site's own zone. */
const zoneMessage = "must be a time zone such as Europe/Berlin, or `site`";
const timeZone = z.string(zoneMessage).check(z.refine((text) => text === "site" || isTimeZone(text), zoneMessage));
export const updateWindow = z.strictObject({ cron: cronLine, for: positiveDuration, zone: timeZone });
/** A number of sites, or a percentage of them. */
const siteCount = z.union([positiveInteger, percent], "must be a number of sites, or a percentage such as 2%");

const wave = z.strictObject({
  name: dnsLabel,
  /** Limits the wave to the sites with these labels. By default, all remaining sites qualify. */
  sites: z.optional(labelSelector),
  /** How many of the remaining sites the wave takes. Percentages are rounded up. */
  take: z.optional(siteCount),
  /** How many sites the rollout has reached after this wave, including earlier waves. */
  upTo: z.optional(siteCount),
  /** Label keys. Every combination of their values gets its share of the wave. */
  spread: z.optional(z.array(labelKey)),
  /** How long the sites must stay healthy before the next wave opens. */
  soak: z.optional(duration),
  /** The share of the counted sites that must stay healthy for `soak`. */
  success: z.optional(percent),
  /** The number of people who must approve before the next wave opens. */
  approve: z.optional(positiveInteger),
});

const waves = z.array(wave).check(
  z.superRefine((list, context) => {
    for (const [index, entry] of list.entries()) {
      const isDuplicate = list.slice(0, index).some(({ name: other }) => other === entry.name);
      const problem = isDuplicate
        ? { key: "name", message: `there is already a wave ${entry.name}` }
        : waveProblem(entry);
      if (problem !== null)
        context.addIssue({ code: "custom", input: list, path: [index, problem.key], message: problem.message });
    }
  }),
);

function waveProblem(entry: z.infer<typeof wave>): { key: string; message: string } | null {
  const sizeKey = entry.take !== undefined ? "take" : entry.upTo !== undefined ? "upTo" : null;
  if (entry.take !== undefined && entry.upTo !== undefined) {
    return { key: "upTo", message: "a wave has either take (of the remaining sites) or upTo (of all sites), not both" };
  }
  if (entry.name === "rest" && (entry.sites !== undefined || sizeKey !== null)) {
    const key = entry.sites === undefined ? (sizeKey ?? "take") : "sites";
    return { key, message: `the wave named rest takes all remaining sites: remove its ${key}, or rename the wave` };
  }
  if (sizeKey === null && (entry.spread ?? []).length > 0) {
    return { key: "spread", message: "spread needs a number of sites: add take or upTo" };
  }
  return null;
}

export const LANES = ["fast", "emergency"] as const;
export type Lane = (typeof LANES)[number];

const rolloutKeys = z.strictObject({
  kind: z.literal("Rollout/v1"),
  bundle: dnsLabel,
  version,
  sites: labelSelector,
  /** Values for the variables that the hub may set. */
  values: z.optional(variableValues),
  prepare: z.optional(z.strictObject({ ready: percent, approveTakeover: z.optional(z.boolean()) })),
  waves: z.optional(z.union([z.literal("auto"), waves], "must be `auto`, or a list of waves")),
  quorum: z.optional(percent),
  pace: z.optional(
    z.strictObject({
      /** How many sites may be updating at once. */
      concurrent: z.optional(positiveInteger),
      /** How many sites may start in any minute. */
      perMinute: z.optional(positiveInteger),
      /**
       * Limits the number of updating sites to this multiple of the healthy sites. At least one
       * site may always update.
       */
      ramp: z.optional(z.number().check(z.gt(0))),
    }),
  ),
  failure: z.optional(
    z.strictObject({
      over: z.optional(percent),
      minSample: z.optional(positiveInteger),
      // oxlint-disable-next-line unicorn/no-thenable -- the file's own key, and never a function
      then: z.optional(z.enum(["pause", "revertWave", "revertAll"])),
    }),
  ),
  /** What the hub does if it blames the version for crashes. */
  crashes: z.optional(z.enum(["warn", "pause"])),
  site: z.optional(
    z.strictObject({
      deadline: z.optional(positiveDuration),
      offlineAfter: z.optional(positiveDuration),
      reportEvery: z.optional(positiveDuration),
    }),
  ),
  offlineAtMost: z.optional(percent),
  late: z.optional(z.enum(["next", "last", "ignore"])),
  windows: z.optional(z.array(updateWindow)),
  after: z.optional(z.array(z.strictObject({ rollout: dnsLabel, soak: z.optional(duration) }))),
  lane: z.optional(z.enum(LANES)),
  /** The lane applies only while the file names this version. */
  laneVersion: z.optional(version),
  /** Beside a hotfix, sites keep these higher versions, and the file has not reverted them. */
  keep: z.optional(z.array(version)),
  /** The rollout keeps its sites even if a run of another rollout begins later. */
  exclusive: z.optional(z.boolean()),
});

export const rolloutFile = rolloutKeys.check(
  z.refine(({ lane, laneVersion }) => laneVersion === undefined || lane !== undefined, {
    path: ["laneVersion"],
    message: "says which version a lane is for, but the file has no lane: remove this line, or add `lane`",
  }),
);

export type RolloutFile = z.infer<typeof rolloutFile>;
/** A rollout file with its defaults filled in. */
export type Rollout = ReturnType<typeof withRolloutDefaults>;
export type RolloutWave = ReturnType<typeof withWaveDefaults>;

/** Waves that the hub plans tolerate the few sites that fail for reasons of their own. */
export const PLANNED_FAILURE = { over: "10%", minSample: 5 };
const WRITTEN_FAILURE = { over: "0%", minSample: 1 };

/** The default pace depends on the size of the fleet, so `withPlannedPace` adds it to a plan. */
export function withRolloutDefaults(file: RolloutFile) {
  const { waves: written = "auto" } = file;
  const failure = written === "auto" ? PLANNED_FAILURE : WRITTEN_FAILURE;
  return {
    ...file,
    values: file.values ?? {},
    waves: written === "auto" ? written : written.map(withWaveDefaults),
    quorum: file.quorum ?? "50%",
    failure: {
      over: file.failure?.over ?? failure.over,
      minSample: file.failure?.minSample ?? failure.minSample,
      // oxlint-disable-next-line unicorn/no-thenable -- as above
      then: file.failure?.then ?? "pause",
    },
    crashes: file.crashes ?? "pause",
    site: {
      deadline: file.site?.deadline ?? "30m",
      offlineAfter: file.site?.offlineAfter ?? "5m",
      reportEvery: file.site?.reportEvery ?? "60s",
    },
    late: file.late ?? "next",
  };
}

/** Returns the settings with a lane only if it is for their version, and without `laneVersion`. */
export function withEffectiveLane(spec: Rollout): Rollout {
  const { laneVersion: _, ...rest } = spec;
  return laneOf(spec) === undefined ? withoutLane(rest) : rest;
}

export function withoutLane({ lane: _lane, laneVersion: _laneVersion, ...spec }: Rollout): Rollout {
  return spec;
}

type WithLane = Pick<Rollout, "version" | "lane" | "laneVersion">;

/** Returns undefined if the file has no lane, or if its lane is for another version. */
export function laneOf({ version: named, lane, laneVersion = named }: WithLane): Lane | undefined {
  return laneVersion === named ? lane : undefined;
}

export function isEmergency(spec: WithLane): boolean {
  return laneOf(spec) === "emergency";
}

/** Only versions above the file's own count, so a forgotten line holds no site back. */
export function keptVersions({ version: named, keep = [] }: Pick<Rollout, "version" | "keep">): string[] {
  return keep.filter((each) => isHigherVersion(each, named));
}

/** Returns the waves that the file itself lists. With `waves: auto`, there are none. */
export function writtenWaves({ waves: written }: Pick<Rollout, "waves">): readonly RolloutWave[] {
  return written === "auto" ? [] : written;
}

function withWaveDefaults(entry: z.infer<typeof wave>) {
  return { ...entry, soak: entry.soak ?? "0", success: entry.success ?? "100%" };
}

/**
 * The code of a site that is downloading images while it is `notified` or `preparing`. It is not an
 * outcome of its own, because released versions of `skerry` refuse outcomes that they do not know.
 */
export const DOWNLOADING = "image";

export function downloadsImages({ outcome, code }: { outcome: SiteOutcome; code: string | null }): boolean {
  return code === DOWNLOADING && (outcome === "notified" || outcome === "preparing");
}

/** For the same reason, a site whose takeover lacks an approval is `deferred` with this code. */
export const UNAPPROVED = "policy";

export function awaitsApproval({ outcome, code }: { outcome: SiteOutcome; code: string | null }): boolean {
  return outcome === "deferred" && code === UNAPPROVED;
}
