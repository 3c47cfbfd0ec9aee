import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { bundleManifest } from "../documents/bundle-manifest.ts";
import {
  count,
  dnsLabel,
  labelSelector,
  labels,
  sha256,
  shortDigest,
  siteId,
  timestamp,
  valuesHash,
  variableName,
  version,
  versionOrder,
} from "../documents/schema-types.ts";
import { variableDeclaration } from "../documents/variable.ts";
import { ownerSettings } from "../messages/owner.ts";
import { REPORTED_STATES } from "../messages/report.ts";

/**
 * The hub answers `GET /api/v1/fleet/export` with this document, which lets `skerry rollout plan`
 * work without a hub. The document contains no secrets. People keep it in files, so the
 * parts that an earlier release did not export are optional.
 */
export const fleetExport = z.object({
  kind: z.literal("FleetExport/v1"),
  fleet: dnsLabel,
  at: timestamp,
  /** Holds what decides when a run can go on. */
  timing: z.optional(
    z.object({
      /** Is true if runs wait for a person, because the fleet is paused or the hub was restored. */
      isPaused: z.boolean(),
      /** Is true if no window opens, because the hub suspects its own clock. */
      suspectsClock: z.boolean(),
      freezes: z.array(z.object({ from: timestamp, until: z.nullable(timestamp) })),
      /** Lists the runs that have completed, oldest first. */
      completed: z.array(z.object({ rollout: dnsLabel, digest: sha256, at: timestamp })),
      /** Lists the runs that are under way. Another run of the bundle waits if it shares a site. */
      underWay: z.optional(
        z.array(
          z.object({
            run: dnsLabel,
            rollout: dnsLabel,
            bundle: dnsLabel,
            sites: z.array(siteId),
            /** The run can end at this time, or it is null if that is not known. */
            end: z.nullable(timestamp),
          }),
        ),
      ),
    }),
  ),
  /** Holds what decides which steps a site needs. */
  upgrades: z.optional(
    z.object({
      /** Maps the digest of each version that has `from` to that version order. */
      from: z.record(sha256, versionOrder),
      /** Lists what each rollout can use as a step for the selected sites, the newest last. */
      steps: z.array(z.object({ rollout: dnsLabel, digest: sha256, sites: labelSelector })),
    }),
  ),
  /** Holds what decides which sites `take` and `upTo` choose. */
  choice: z.optional(
    z.object({
      longSilent: z.array(siteId),
      /** Lists the sites that cannot answer soon. With `bundle`, only that bundle is held there. */
      slow: z.optional(z.array(z.object({ site: siteId, bundle: z.optional(dnsLabel) }))),
      /**
       * Lists the sites that have a version whose run has not completed, with their wave's index.
       */
      unfinished: z.array(z.object({ rollout: dnsLabel, site: siteId, wave: count })),
    }),
  ),
  /** The sites are sorted by id. */
  sites: z.array(
    z.object({
      id: siteId,
      labels,
      /** These patterns match the bundles that the site record allows. */
      bundles: z.array(z.string()),
      floors: z.record(dnsLabel, versionOrder),
      /** Names the variables that the site record sets, by bundle. */
      sets: z.optional(z.record(dnsLabel, z.array(variableName))),
      /** Says why the site gets no new assignments. */
      barred: z.optional(z.string()),
      /** Is set if the site is offline or held. */
      isAbsent: z.optional(z.literal(true)),
      /** Is set if the site is updated by USB drive. */
      isVisited: z.optional(z.literal(true)),
      /** Is set if the site's owner decides when an update starts. */
      owner: z.optional(z.object(ownerSettings.shape)),
      /**
       * Lists what the site runs. `marks` holds the highest version order that the site has had,
       * and the lowest that it may still run.
       */
      runs: z.array(
        z.object({
          bundle: dnsLabel,
          digest: shortDigest,
          marks: z.optional(z.tuple([versionOrder, versionOrder])),
          previous: z.optional(shortDigest),
          /** Names the Jobs of the site's last upgrade, because a rollback does not undo them. */
          jobs: z.optional(z.array(z.string())),
          state: z.optional(openEnum(REPORTED_STATES)),
          objects: z.optional(z.object({ total: count, healthy: count, drifted: count })),
          /** These two show whether the site has already soaked a version. */
          values: z.optional(valuesHash),
          healthySince: z.optional(timestamp),
        }),
      ),
    }),
  ),
  /**
   * Lists the versions in the fleet repository with their variables, and the versions of the runs.
   */
  versions: z.array(
    z.object({
      bundle: dnsLabel,
      version,
      digest: sha256,
      pair: versionOrder,
      floor: versionOrder,
      variables: z.optional(z.record(variableName, variableDeclaration)),
      scope: z.optional(bundleManifest.shape.scope),
      /** The signed delays of the scope begin at this time. */
      createdAt: z.optional(timestamp),
      /** Is set if this is the removal of the bundle. */
      removes: z.optional(z.literal(true)),
    }),
  ),
});

export type FleetExport = z.infer<typeof fleetExport>;
export type RunUnderWay = NonNullable<NonNullable<FleetExport["timing"]>["underWay"]>[number];
