import * as z from "zod/mini";
import { count, dnsLabel, shortDigest, siteId, timestamp, valuesHash } from "../documents/schema-types.ts";

/** These schemas describe how often versions crash. */

/** Newer hubs may add verdicts, so the schema accepts any string. */
export const CRASH_VERDICTS = [
  "blamed", // the version crashes more than before, and is the likely cause
  "risen", // the version crashes more than before, but the cause may be outside of it
  "watched", // the version replaces one that crashed, and has not had a quiet day yet
] as const;

const crash = z.object({
  /** This is a name such as `apps/v1 Deployment shop/till`. */
  workload: z.string(),
  container: z.string(),
  /** This is `OOMKilled`, `ProbeFailed`, `Error`, `JobFailed` or `Evicted`. More may follow. */
  reason: z.string(),
  exitCode: z.int(),
  /** Says why Kubernetes gave up the Job, or which limit the evicted Pod has exceeded. */
  detail: z.optional(z.string()),
});

/** Describes a trait that the failed sites share, and that few of the other sites have. */
export const commonTrait = z.object({
  trait: z.string(),
  failed: count,
  allFailed: count,
  others: count,
  allOthers: count,
  words: z.string(),
});

const crashCounts = z.object({
  /** The version has crashed `crashes` times at `sites` of the `of` sites that count crashes. */
  crashes: count,
  sites: count,
  of: count,
  /** Names the sites with the most crashes. */
  first: z.array(siteId),
  /** Counts further sites with the version, which have long been offline or count no crashes. */
  unknown: count,
  /** The counts begin at the first update or at the last acceptance, and at most a day ago. */
  since: timestamp,
  /** This is the most common last crash, and the number of sites that report it. */
  cause: z.nullable(z.extend(crash, { sites: count })),
  /**
   * Counts the crashes of these sites in as much time before the version, or in all the time that
   * they have counted if `isAsLong` is false. It is null if they have not counted before.
   */
  before: z.nullable(z.object({ crashes: count, isAsLong: z.boolean() })),
});

/** Describes a version that crashes more than before. */
export const crashesView = z.object({
  bundle: dnsLabel,
  /** This is the start of the digest if the hub does not know the version. */
  version: z.string(),
  digest: shortDigest,
  values: valuesHash,
  verdict: z.string(),
  /** Says since when the hub has listed the version. */
  listedAt: timestamp,
  /** Names the version that crashed before this one, if the entry has passed from that version. */
  replaces: z.optional(z.string()),
  /** Lists the rollouts whose sites run the version, and the runs that its crashes have paused. */
  rollouts: z.array(dnsLabel),
  pausedRuns: z.array(dnsLabel),
  ...crashCounts.shape,
  /** Is set for a person with a limited role. The counts then cover only the visible sites. */
  partial: z.optional(z.literal(true)),
  /** Is set while late sites do not catch up to the version. */
  holdsLateSites: z.optional(z.literal(true)),
  /**
   * Names the version to which a revert leads. It is null without blame, or if no site can roll
   * back.
   */
  revertsTo: z.nullable(z.string()),
  /** Lists what the sites with crashes have in common. */
  inCommon: z.array(commonTrait),
  title: z.string(),
  /** Says all this in sentences. */
  words: z.string(),
  /** Says what a person can do. */
  next: z.string(),
});

/** Describes the crashes of the version that a site runs. */
export const siteCrashes = z.object({
  total: count,
  /** Counts the crashes in the last 24 hours, or since the update if that is shorter. */
  lastDay: count,
  /** Is set if failed Jobs, evictions and the crashes of an operator's Pods are unknown. */
  containersOnly: z.optional(z.literal(true)),
  /** This is the last crash of the bundle. `version` is set if another version crashed. */
  last: z.optional(z.extend(crash, { at: timestamp, version: z.optional(z.string()) })),
});

/** Says how often a version has crashed at the sites that count crashes, over all its time. */
export const crashRate = z.object({ crashes: count, sites: count, siteDays: z.number() });

export type CrashVerdict = (typeof CRASH_VERDICTS)[number];
export type Crash = z.infer<typeof crash>;
export type CommonTraitView = z.infer<typeof commonTrait>;
export type CrashCounts = z.infer<typeof crashCounts>;
export type CrashesView = z.infer<typeof crashesView>;
export type SiteCrashes = z.infer<typeof siteCrashes>;
export type CrashRate = z.infer<typeof crashRate>;
