import type { ObjectChange } from "./diff.ts";

const LABELS = [
  ["create", "to create"],
  ["change", "to change"],
  ["recreate", "to delete and create again"],
  ["delete", "to delete"],
  ["not-checked", "not checked"],
] as const;

/**
 * Returns a text such as `12 objects: 2 to create, 1 to change; 1 warning; 3 of 4 images present`.
 */
export function changeSummary(changes: readonly ObjectChange[], images: { present: number; of: number }): string {
  const counts = LABELS.flatMap(([action, label]) => {
    const count = changes.filter((change) => change.action === action).length;
    return count === 0 ? [] : [`${count} ${label}`];
  });
  const warnings = changes.reduce((sum, change) => sum + change.warnings.length, 0);
  return [
    `${changes.length} objects: ${counts.length === 0 ? "no changes" : counts.join(", ")}`,
    ...(warnings === 0 ? [] : [`${warnings} ${warnings === 1 ? "warning" : "warnings"}`]),
    ...(images.of === 0 ? [] : [`${images.present} of ${images.of} images present`]),
  ].join("; ");
}
