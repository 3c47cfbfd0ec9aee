import * as z from "zod/mini";
import {
  count,
  dnsLabel,
  sha256,
  shortDigest,
  siteId,
  timestamp,
  version,
  versionOrder,
} from "../../../shared/documents/schema-types.ts";
import { ERROR_CODES } from "../../../shared/errors.ts";
import { RUN_PHASES } from "../../../shared/run-verbs.ts";

/** Bundles: their versions, who published them, and where they run. */

/** `GET /api/v1/bundles` */
export const bundleList = z.object({
  /** By name. */
  bundles: z.array(
    z.object({
      bundle: dnsLabel,
      /** The newest valid version in the fleet repository; null where there is none. */
      newest: z.nullable(version),
      /** The number of its versions. */
      versions: count,
      /** What sites run now, the most sites first. */
      running: z.array(z.object({ version: z.nullable(version), digest: shortDigest, sites: count })),
    }),
  ),
});

const person = z.object({ name: z.string(), email: z.string() });

const bundleVersion = z.object({
  /** Null where sites run a digest that the hub does not know. */
  version: z.nullable(version),
  digest: z.nullable(shortDigest),
  /** Null where the version is not in the fleet repository, or is refused. */
  published: z.nullable(
    z.object({
      digest: sha256,
      order: versionOrder,
      createdAt: timestamp,
      /** Names of the keys in the root that signed it. */
      signedBy: z.array(z.string()),
      /** What it was built from. */
      source: z.object({ repo: z.string(), commit: z.string(), path: z.string() }),
      /**
       * The commit of `source` with its author, which Git does not verify; null where it is not on
       * `main` of the fleet repository.
       */
      commit: z.nullable(z.object({ id: z.string(), author: person })),
    }),
  ),
  /** Why the hub refuses it; null where it does not. */
  refused: z.nullable(z.object({ code: z.enum(ERROR_CODES), message: z.string() })),
  /** Newest first. */
  runs: z.array(z.object({ id: dnsLabel, rollout: dnsLabel, phase: z.enum(RUN_PHASES), startedAt: timestamp })),
  /** Where it runs now. `GET /api/v1/sites?bundle=NAME&version=VERSION` has all of these sites. */
  sites: z.object({ count, first: z.array(siteId) }),
  /** Sites that should run it, and do not yet. */
  waiting: z.object({ count, first: z.array(siteId) }),
});

/** `GET /api/v1/bundles/{name}` */
export const bundleDetails = z.object({
  bundle: dnsLabel,
  /** Newest first. */
  versions: z.array(bundleVersion),
  /**
   * How many sites ran each version of the bundle's runs, by the events of the sites. `sites` has a
   * number for each of `times`.
   */
  history: z.object({
    times: z.array(timestamp),
    versions: z.array(
      z.object({
        version,
        digest: shortDigest,
        sites: z.array(count),
        /** Its last run has failed, or people have stopped it. From 0.4.0 on. */
        hasFailed: z.optional(z.literal(true)),
      }),
    ),
  }),
  /** The four figures of DORA for the last `days`. */
  delivery: z.object({
    days: count,
    /** Completed runs. */
    deployments: count,
    /** Median time from the commit to the completed run. */
    leadTimeSeconds: z.nullable(count),
    /** Share of the runs that failed, from 0 to 1. */
    changeFailureRatio: z.nullable(z.number()),
    /** Median time from a failure until it was over. */
    restoreTimeSeconds: z.nullable(count),
  }),
});

export type BundleList = z.infer<typeof bundleList>;
export type BundleVersionView = z.infer<typeof bundleVersion>;
export type BundleDetails = z.infer<typeof bundleDetails>;
