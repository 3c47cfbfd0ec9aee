import * as z from "zod/mini";
import { bundleManifest } from "../../shared/documents/bundle-manifest.ts";
import {
  dnsLabel,
  formatTimestamp,
  labels,
  sha256,
  shortDigest,
  siteId,
  timestamp,
  variableName,
  version,
  versionOrder,
} from "../../shared/documents/schema-types.ts";
import { variableDeclaration } from "../../shared/documents/variable.ts";
import { allRuns, type Snapshot } from "./snapshot.ts";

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

export function exportFleet({ fleet, now, members, runs, archive, bundles }: Snapshot, hasScope = false): FleetExport {
  const versions = new Map<string, FleetExport["versions"][number]>();
  for (const run of allRuns({ runs, archive })) {
    const { bundle, version: name, digest, pair, floor } = run.target;
    versions.set(digest, { bundle, version: name, digest, pair, floor });
  }
  for (const [bundle, published] of bundles) {
    for (const [name, found] of published) {
      if (found.kind === "refused") continue;
      const { digest, pair, floor, variables, scope } = found;
      versions.set(digest, { bundle, version: name, digest, pair, floor, variables, ...(hasScope && { scope }) });
    }
  }
  const sites = members.map(({ id, labels, bundles, floors, sets, barred, site }) => ({
    id,
    labels,
    bundles: [...bundles],
    floors,
    ...(sets !== undefined && {
      sets: Object.fromEntries(Object.entries(sets).map(([key, names]) => [key, [...names]])),
    }),
    ...(barred !== undefined && { barred }),
    runs: (site.report?.body.items ?? []).map(({ bundle, digest, marks, previous, jobs }) => ({
      bundle,
      digest,
      ...(marks !== undefined && { marks }),
      ...(previous !== undefined && { previous }),
      ...(jobs !== undefined && { jobs }),
    })),
  }));
  return {
    kind: "FleetExport/v1",
    fleet,
    at: formatTimestamp(now),
    sites: sites.toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    versions: [...versions.values()],
  };
}
