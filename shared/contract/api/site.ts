import * as z from "zod/mini";
import { ERROR_CODES } from "../../errors.ts";
import { openEnum } from "../../open-enum.ts";
import { SITE_VERBS } from "../../run-verbs.ts";
import { USER_ROLES } from "../../user-roles.ts";
import {
  count,
  dnsLabel,
  positiveInteger,
  shortDigest,
  siteId,
  timestamp,
  variableName,
  version,
} from "../documents/schema-types.ts";
import { changeOrigin } from "./change-origin.ts";
import { bundleView, eventView, removes, siteView } from "./fleet.ts";

/** These schemas describe lists of sites, and everything that the hub knows about one site. */

/** Says in one sentence why the site does not run what it should. Otherwise it is null. */
const why = z.nullable(z.string());

export const siteRow = z.extend(siteView, { bundles: z.array(z.extend(bundleView, { why })) });

const stateCounts = z.record(z.string(), count);

/** The hub answers `GET /api/v1/sites` with this list, sorted by site id. */
export const siteList = z.object({
  sites: z.array(siteRow),
  /** A client sends this as the `cursor` of the next request. It is null on the last page. */
  next: z.nullable(siteId),
  /** Counts the sites of all pages. */
  total: count,
  /** Counts the sites of all pages by state. States without sites are left out. */
  states: stateCounts,
  /**
   * With `?by=LABEL`, this has the same counts for each value of the label. The value is null for
   * sites without the label.
   */
  groups: z.optional(z.array(z.object({ value: z.nullable(z.string()), total: count, states: stateCounts }))),
  /** With `?brief=true`, this has for each bundle the short digest that most sites run. */
  usual: z.optional(z.record(z.string(), z.string())),
});

/** Describes a version that ran at the site, according to the site's events. */
const pastVersion = z.object({
  /** This is null if the hub knows no version with this digest. */
  version: z.nullable(version),
  digest: shortDigest,
  removes,
  /** `reverted` means that the site rolled back to this version. */
  how: openEnum(["committed", "reverted"]),
  from: timestamp,
  /** This is null for the site's last version. */
  until: z.nullable(timestamp),
});

const changedVersion = z.object({
  /** This is null if the hub knows no version with this digest. */
  version: z.nullable(version),
  digest: shortDigest,
  removes,
});

/** Describes one change of a bundle at a site, according to the site's events. */
const siteChange = z.object({
  /** Says when the change began, by the site's clock. */
  at: timestamp,
  bundle: dnsLabel,
  /** This is null if the events show no earlier version. */
  from: z.nullable(changedVersion),
  to: changedVersion,
  /** This is null if the hub does not know it. */
  origin: z.nullable(changeOrigin),
  /**
   * This is `updating`, `succeeded`, `failed`, `rolling-back`, `rolled-back`, or `replaced` if the
   * next change began first. Newer hubs may add results.
   */
  result: z.string(),
  rolledBackTo: z.optional(changedVersion),
  /** Lists the bundle's events during the change, oldest first. Long lists are shortened. */
  steps: z.array(eventView),
});

/** If the API server refused something, `message` quotes its error. */
const siteFailure = z.object({
  at: timestamp,
  version: z.nullable(version),
  digest: z.nullable(shortDigest),
  removes,
  code: z.nullable(openEnum(ERROR_CODES)),
  object: z.nullable(z.string()),
  message: z.nullable(z.string()),
});

const actionView = z.object({
  name: dnsLabel,
  description: z.optional(z.string()),
  timeout: z.string(),
  parameters: z.record(
    variableName,
    z.object({
      enum: z.optional(z.array(z.string())),
      pattern: z.optional(z.string()),
      default: z.optional(z.string()),
    }),
  ),
});

/** People send these requests to `POST /api/v1/sites/{id}/...`, and the site answers at once. */
export const SITE_OPERATIONS = ["logs", "restart", "suspend", "resume", "run", "result"] as const;
export type SiteOperation = (typeof SITE_OPERATIONS)[number];

/** The hub answers `GET /api/v1/sites/{id}` with these details. */
export const siteDetails = z.extend(siteView, {
  /** This is the current time on the hub's clock. */
  now: timestamp,
  record: z.object({
    number: positiveInteger,
    /** These patterns match the bundles that the record allows. */
    bundles: z.array(z.string()),
    /** Names the variables that the record sets, by bundle. */
    variables: z.record(dnsLabel, z.array(variableName)),
    /**
     * These describe the machine as it was when `skerry site accept` or `replace` signed the
     * record.
     */
    hostname: z.optional(z.string()),
    serial: z.optional(z.string()),
  }),
  bundles: z.array(
    z.extend(bundleView, {
      why,
      /** This is the bundle's last failure, even if another version has run since. */
      lastFailure: z.nullable(siteFailure),
      /** Lists the short digests of the site's versions that allow no logs there. */
      withoutLogs: z.optional(z.array(shortDigest)),
      /** Lists the repairs that the running version does not allow at this site. */
      withoutRepairs: z.optional(z.array(openEnum(["restart", "suspend"]))),
      /** Lists what the caller can ask the site to do with this bundle now. */
      operations: z.optional(z.array(openEnum(SITE_OPERATIONS))),
      /** Is set while a person's command for this site waits for the site to take it up. */
      queued: z.optional(
        z.object({ verb: openEnum(["retry", "redeploy", "revert"]), who: z.string(), reason: z.string() }),
      ),
      /** Is set if the site has committed no other version, and so cannot roll back. */
      isFirstVersion: z.optional(z.literal(true)),
      /**
       * Names the version to which `site revert` would send the site. It is left out if the hub
       * would refuse that command.
       */
      revertsTo: z.optional(version),
      /** Lists the running version's actions for this site. It is left out if there are none. */
      actions: z.optional(z.array(actionView)),
      /** Says why none of these actions can start now. */
      actionsRefused: z.optional(z.string()),
      /** Lists the versions found in the site's last 1000 events, newest first. */
      history: z.array(pastVersion),
      /**
       * Points to what the prepared version would change at the site. The diff itself is at `GET
       * /api/v1/rollouts/{rollout}/runs/{run}/diffs/{hash}`.
       */
      diff: z.nullable(z.object({ rollout: dnsLabel, run: dnsLabel, hash: shortDigest })),
    }),
  ),
  /** Lists the site's last 20 changes, newest first. */
  changes: z.array(siteChange),
  /** Is set if the hub has deleted events from before this time, so that the history lacks them. */
  completeSince: z.optional(timestamp),
  /**
   * Says when the site was connected in the last 30 days, oldest first. The list is empty before
   * the first connection.
   */
  connections: z.array(
    z.object({ state: openEnum(["online", "offline"]), from: timestamp, until: z.nullable(timestamp) }),
  ),
  /** Lists the verbs that the hub would accept now, within the limits of the caller's role. */
  verbs: z.array(openEnum(SITE_VERBS)),
  /** Lists the verbs for the site, with the roles that may use each verb. */
  actions: z.array(
    z.object({
      verb: openEnum(SITE_VERBS),
      roles: z.array(openEnum(USER_ROLES)),
    }),
  ),
});

const health = openEnum(["healthy", "progressing", "failed"]);

const podView = z.object({
  name: z.string(),
  /** This is the Pod's phase in Kubernetes, or `Terminating`. */
  phase: z.string(),
  health,
  /** Says how many of the Pod's `containers` are ready. */
  ready: count,
  containers: count,
  restarts: count,
  /**
   * Quotes the reason that Kubernetes gives why the Pod does not run. It is null if all is well.
   */
  reason: z.nullable(z.string()),
});

const objectView = z.object({
  apiVersion: z.string(),
  kind: z.string(),
  /** This is empty for cluster-scoped objects. */
  namespace: z.string(),
  name: z.string(),
  health,
  /** Says why the object is not healthy. */
  reason: z.nullable(z.string()),
  /** Says what somebody changed, or why the agent does not undo that. It is null without drift. */
  drift: z.nullable(z.string()),
  /** Lists the Pods of a workload, failing Pods first. */
  pods: z.array(podView),
  /** Counts the Pods that are left out. */
  morePods: count,
});

/**
 * This is the answer to `GET /api/v1/sites/{id}/objects`. The hub has to ask the site, which can
 * take up to 20 seconds.
 */
export const siteObjectList = z.object({
  site: siteId,
  /** Says when the site answered, or is null if it did not answer. */
  at: z.nullable(timestamp),
  /** Says why there is no answer. */
  missing: z.nullable(z.string()),
  bundles: z.array(
    z.object({
      bundle: dnsLabel,
      total: count,
      healthy: count,
      drifted: count,
      /** Objects with a problem come first. */
      objects: z.array(objectView),
      /** Counts the objects that are left out. */
      more: count,
      /** Says why the answer has no Pods, or is null if the site has listed them. */
      podsMissing: z.nullable(z.string()),
    }),
  ),
});

export type SiteObjectList = z.infer<typeof siteObjectList>;
export type ActionView = z.infer<typeof actionView>;
export type SiteChangeView = z.infer<typeof siteChange>;
export type SiteRow = z.infer<typeof siteRow>;
export type SiteList = z.infer<typeof siteList>;
export type SiteDetails = z.infer<typeof siteDetails>;
