import * as z from "zod/mini";
import { ERROR_CODES } from "../../errors.ts";
import { openEnum } from "../../open-enum.ts";
import { RUN_PHASES } from "../../run-verbs.ts";
import {
  count,
  dnsLabel,
  sha256,
  shortDigest,
  siteId,
  timestamp,
  version,
  versionOrder,
} from "../documents/schema-types.ts";
import { authoredCommit } from "./commits.ts";
import { crashRate } from "./crashes.ts";
import { runResult } from "./run-status.ts";

/** These schemas describe bundles: their versions, who published them, and where they run. */

/** Is set if this is the removal of the bundle. */
const removes = z.optional(z.literal(true));

/** The hub answers `GET /api/v1/bundles` with this list. */
export const bundleList = z.object({
  /** The bundles are sorted by name. */
  bundles: z.array(
    z.object({
      bundle: dnsLabel,
      /** This is the newest valid version in the fleet repository, or null if there is none. */
      newest: z.nullable(version),
      /** Counts the versions of the bundle. */
      versions: count,
      /** Lists the versions that sites run. The version with the most sites comes first. */
      running: z.array(z.object({ version: z.nullable(version), digest: shortDigest, removes, sites: count })),
    }),
  ),
});

const person = z.object({ name: z.string(), email: z.string() });

const FATE_STATES = [
  "waiting", // its run has not begun
  "rolling",
  "paused",
  "stable", // it is the newest version that has completed, and is not reverted
  "outdated", // it has completed, and so has a later version
  "replaced", // a later version has replaced it before it completed
  "aborted",
  "reverted",
] as const;

/** Says what became of a version in one rollout. */
const fate = z.object({
  rollout: dnsLabel,
  state: openEnum(FATE_STATES),
  /** This run has brought the version. A merged version that waits for its turn has none. */
  run: z.optional(dnsLabel),
  /** These say when, by whom and why the version was reverted or aborted. */
  at: z.optional(timestamp),
  who: z.optional(z.string()),
  reason: z.optional(z.string()),
});

const bundleVersion = z.object({
  /** This is null if sites run a digest that the hub does not know. */
  version: z.nullable(version),
  digest: z.nullable(shortDigest),
  removes,
  /** This is null if the version is not in the fleet repository, or if the hub refuses it. */
  published: z.nullable(
    z.object({
      digest: sha256,
      order: versionOrder,
      createdAt: timestamp,
      /** Lists the keys that signed the version, by their names in the root. */
      signedBy: z.array(z.string()),
      /** Says which repository, commit and folder the version was built from. */
      source: z.object({ repo: z.string(), commit: z.string(), path: z.string() }),
      /**
       * Describes the commit of `source` and its author, whom Git does not verify. This is null if
       * the commit is not on `main` of the fleet repository.
       */
      commit: z.nullable(z.object({ id: z.string(), author: person, subject: z.optional(z.string()) })),
      /** This is the newest commit with which a person has changed the bundle, if it is known. */
      change: z.optional(authoredCommit),
    }),
  ),
  /** Says why the hub refuses the version, or is null if the hub accepts it. */
  refused: z.nullable(z.object({ code: openEnum(ERROR_CODES), message: z.string() })),
  /** Says what became of the version in each rollout that has had it. */
  rollouts: z.optional(z.array(fate)),
  /** The newest run comes first. */
  runs: z.array(
    z.object({ id: dnsLabel, rollout: dnsLabel, phase: openEnum(RUN_PHASES), startedAt: timestamp, result: runResult }),
  ),
  /**
   * Counts the sites that run the version, and names the first few.
   * `GET /api/v1/sites?bundle=NAME&version=VERSION` lists all of them.
   */
  sites: z.object({ count, first: z.array(siteId) }),
  /** Counts the sites that should run the version but do not run it yet. */
  waiting: z.object({ count, first: z.array(siteId) }),
  /** The hub keeps the counts of each site's last five versions. It is left out if it has none. */
  crashRate: z.optional(crashRate),
});

/** The hub answers `GET /api/v1/bundles/{name}` with these details. */
export const bundleDetails = z.object({
  bundle: dnsLabel,
  /** Is set if the counts leave out sites that the caller's role does not cover. */
  isPartial: z.optional(z.literal(true)),
  /** The newest version comes first. */
  versions: z.array(bundleVersion),
  /**
   * Says how many sites ran each version of the bundle's runs over time, according to the sites'
   * events. `sites` has one number for each entry of `times`.
   */
  history: z.object({
    times: z.array(timestamp),
    /** Is set if the hub has deleted the events before this time, or has not read them yet. */
    completeSince: z.optional(timestamp),
    versions: z.array(
      z.object({
        version,
        digest: shortDigest,
        sites: z.array(count),
        /** Is set if the version's run has failed, or if it was reverted or aborted. */
        hasFailed: z.optional(z.literal(true)),
        /** Is set if a rollout has reverted or aborted the version. */
        stopped: z.optional(openEnum(["reverted", "aborted"])),
        removes,
      }),
    ),
  }),
  /** Lists up to 20 versions to which the caller can revert the bundle, the newest first. */
  revertTargets: z.optional(z.array(version)),
  /** These are the four DORA metrics for the last `days` days. */
  delivery: z.object({
    days: count,
    /** Counts the completed runs. */
    deployments: count,
    /** This is the median time from the Git commit to the completion of its run. */
    leadTimeSeconds: z.nullable(count),
    /** This is the share of runs that failed, from 0 to 1. */
    changeFailureRatio: z.nullable(z.number()),
    /** This is the median time from a failure until the sites had recovered. */
    restoreTimeSeconds: z.nullable(count),
  }),
});

export type FateState = (typeof FATE_STATES)[number];
export type FateView = z.infer<typeof fate>;
export type BundleList = z.infer<typeof bundleList>;
export type BundleVersionView = z.infer<typeof bundleVersion>;
export type BundleDetails = z.infer<typeof bundleDetails>;
