import * as z from "zod/mini";
import { bundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import {
  dnsLabel,
  labels,
  sha256,
  shortDigest,
  siteId,
  timestamp,
  variableName,
  version,
  versionOrder,
} from "../../../shared/documents/schema-types.ts";
import { variableDeclaration } from "../../../shared/documents/variable.ts";

/** `GET /api/v1/fleet/export`: lets `skerry rollout plan` work without a hub. It has no secrets. */
export const fleetExport = z.strictObject({
  kind: z.literal("FleetExport/v1"),
  fleet: dnsLabel,
  at: timestamp,
  /** By id. */
  sites: z.array(
    z.strictObject({
      id: siteId,
      labels,
      /** Patterns of the bundles that the site record allows. */
      bundles: z.array(z.string()),
      floors: z.record(dnsLabel, versionOrder),
      /** Variables that its record sets, by bundle. */
      sets: z.optional(z.record(dnsLabel, z.array(variableName))),
      /** Why it gets no new assignments. */
      barred: z.optional(z.string()),
      /** What it runs. `marks` are the highest version order it had, and the lowest allowed one. */
      runs: z.array(
        z.strictObject({
          bundle: dnsLabel,
          digest: shortDigest,
          marks: z.optional(z.tuple([versionOrder, versionOrder])),
          previous: z.optional(shortDigest),
          /** Jobs of its last upgrade: a rollback does not undo them. */
          jobs: z.optional(z.array(z.string())),
        }),
      ),
    }),
  ),
  /** Versions in the fleet repository, with their variables, and those of the runs. */
  versions: z.array(
    z.strictObject({
      bundle: dnsLabel,
      version,
      digest: sha256,
      pair: versionOrder,
      floor: versionOrder,
      variables: z.optional(z.record(variableName, variableDeclaration)),
      /** Only with `?with=scope`, because `skerry` before 0.4.0 refuses it. */
      scope: z.optional(bundleManifest.shape.scope),
    }),
  ),
});

export type FleetExport = z.infer<typeof fleetExport>;
