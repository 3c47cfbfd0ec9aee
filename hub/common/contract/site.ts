import * as z from "zod/mini";
import {
  count,
  dnsLabel,
  positiveInteger,
  shortDigest,
  siteId,
  timestamp,
  variableName,
  version,
} from "../../../shared/documents/schema-types.ts";
import { ERROR_CODES } from "../../../shared/errors.ts";
import { SITE_VERBS } from "../../../shared/run-verbs.ts";
import { USER_ROLES } from "../../../shared/user-roles.ts";
import { bundleView, CONDITIONS, siteView } from "./fleet.ts";

/** Lists of sites, and all that the hub knows of one site. */

/** Why the site does not run what it should, in one sentence; null where it does. */
const why = z.nullable(z.string());

export const siteRow = z.extend(siteView, { bundles: z.array(z.extend(bundleView, { why })) });

const conditionCounts = z.partialRecord(z.enum(CONDITIONS), count);

/** `GET /api/v1/sites`: sites by id. */
export const siteList = z.object({
  sites: z.array(siteRow),
  /** The `cursor` of the next request; null on the last page. */
  next: z.nullable(siteId),
  /** Of all pages. */
  total: count,
  /** How many of them are in each condition, without zeros. */
  conditions: conditionCounts,
  /** With `?by=LABEL`: the same for each value of the label; null for sites without it. */
  groups: z.optional(z.array(z.object({ value: z.nullable(z.string()), total: count, conditions: conditionCounts }))),
});

/** What ran at the site, by its events. */
const pastVersion = z.object({
  /** Null where the hub knows no version with this digest. */
  version: z.nullable(version),
  digest: shortDigest,
  /** `reverted`: the site went back to it. */
  how: z.enum(["committed", "reverted"]),
  from: timestamp,
  /** Null for the last one. */
  until: z.nullable(timestamp),
});

/** `message`: in the words of the API server, if it refused something. */
const siteFailure = z.object({
  at: timestamp,
  version: z.nullable(version),
  digest: z.nullable(shortDigest),
  code: z.nullable(z.enum(ERROR_CODES)),
  object: z.nullable(z.string()),
  message: z.nullable(z.string()),
});

/** `GET /api/v1/sites/{id}` */
export const siteDetails = z.extend(siteView, {
  /** The hub's clock. */
  now: timestamp,
  record: z.object({
    number: positiveInteger,
    /** Patterns of the bundles that it allows. */
    bundles: z.array(z.string()),
    /** By bundle: the variables that it sets. */
    variables: z.record(dnsLabel, z.array(variableName)),
    /** Of the machine when `skerry site accept` or `replace` signed the record. */
    hostname: z.optional(z.string()),
    serial: z.optional(z.string()),
  }),
  bundles: z.array(
    z.extend(bundleView, {
      why,
      /** The last one, also if another version has run since. */
      lastFailure: z.nullable(siteFailure),
      /** Short digests of the versions here that allow no logs at this site. From 0.4.0 on. */
      withoutLogs: z.optional(z.array(shortDigest)),
      /** The site has committed no other version, so it cannot go back. From 0.5.0 on. */
      isFirstVersion: z.optional(z.literal(true)),
      /** Newest first, as far as the last 1000 events of the site reach. */
      history: z.array(pastVersion),
      /**
       * What the version that the site has prepared would change there: `hash` is for
       * `GET /api/v1/rollouts/{rollout}/runs/{run}/diffs/{hash}`.
       */
      diff: z.nullable(z.object({ rollout: dnsLabel, run: dnsLabel, hash: shortDigest })),
    }),
  ),
  /** When it was connected in the last 30 days, oldest first; empty before the first time. */
  connections: z.array(
    z.object({ state: z.enum(["online", "offline"]), from: timestamp, until: z.nullable(timestamp) }),
  ),
  /** The verbs for the site, and the roles that may use them. */
  actions: z.array(
    z.object({
      verb: z.enum(SITE_VERBS),
      roles: z.array(z.enum(USER_ROLES)),
    }),
  ),
});

const health = z.enum(["healthy", "progressing", "failed"]);

const podView = z.object({
  name: z.string(),
  /** As Kubernetes has it, or `Terminating`. */
  phase: z.string(),
  health,
  /** How many of its `containers` are ready. */
  ready: count,
  containers: count,
  restarts: count,
  /** Why it does not run, in the words of Kubernetes; null where nothing is wrong. */
  reason: z.nullable(z.string()),
});

const objectView = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  /** Empty for cluster-scoped objects. */
  namespace: z.string(),
  name: z.string(),
  health,
  /** Why it is not healthy. */
  reason: z.nullable(z.string()),
  /** What somebody changed, or why it is not put back; null without drift. */
  drift: z.nullable(z.string()),
  /** Of a workload, failing ones first. */
  pods: z.array(podView),
  /** The number of further ones. */
  morePods: count,
});

/** `GET /api/v1/sites/{id}/objects`: the hub asks the site, which can take up to 20 seconds. */
export const siteObjectList = z.object({
  site: siteId,
  /** When the site answered; null where it did not. */
  at: z.nullable(timestamp),
  /** Why there is no answer. */
  missing: z.nullable(z.string()),
  bundles: z.array(
    z.object({
      bundle: dnsLabel,
      total: count,
      healthy: count,
      drifted: count,
      /** Those that are not as they should be come first. */
      objects: z.array(objectView),
      /** The number of further ones. */
      more: count,
      /** Why workloads have no Pods here; null where the site has listed them. */
      podsMissing: z.nullable(z.string()),
    }),
  ),
});

export type SiteObjectList = z.infer<typeof siteObjectList>;
export type SiteRow = z.infer<typeof siteRow>;
export type SiteList = z.infer<typeof siteList>;
export type SiteDetails = z.infer<typeof siteDetails>;
