import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { type FleetExport } from "../common/contract/fleet-export.ts";
import { allRuns, type Snapshot } from "./snapshot.ts";

export function exportFleet(
  { fleet, now, members, runs, archive, bundles }: Snapshot,
  hasScope = false,
  hasHealth = false,
): FleetExport {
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
    runs: (site.report?.body.items ?? []).map(({ bundle, digest, marks, previous, jobs, state, objects }) => ({
      bundle,
      digest,
      ...(marks !== undefined && { marks }),
      ...(previous !== undefined && { previous }),
      ...(jobs !== undefined && { jobs }),
      ...(hasHealth && { state, ...(objects !== undefined && { objects }) }),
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
