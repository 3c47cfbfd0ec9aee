import { compareVersions, type VersionContent } from "../../hub/common/mirror/compare-versions.ts";
import { jsonPointer } from "../../shared/documents/validate.ts";
import { type Difference, formatValue } from "../../shared/kubernetes/json-differences.ts";

export type BundleVersion = VersionContent;

const SIGNS = { create: "+", delete: "-", change: "~" } as const;
const VALUE_MAX_LENGTH = 200;

/** What a version with `remove: true` does. */
export const DELETES =
  "the sites delete the objects of the bundle; volumes and namespaces stay unless `prune.allow` names them";

/** One line per object: `+` added, `-` removed, `~` changed, followed by its changed fields. */
export function diffBundles(before: BundleVersion, after: BundleVersion): string[] {
  return compareVersions(before, after).changes.flatMap(({ name, action, fields }) => [
    `${SIGNS[action]} ${name}`,
    ...fields.map((field) => `    ${formatDifference(field)}`),
  ]);
}

function formatDifference({ path, before, after }: Difference): string {
  return `${jsonPointer(path)}: ${formatValue(before, VALUE_MAX_LENGTH)} -> ${formatValue(after, VALUE_MAX_LENGTH)}`;
}
