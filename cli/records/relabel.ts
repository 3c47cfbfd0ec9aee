import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { type Labels, labelKey, labels as labelsSchema } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";

/** A null value removes the label. */
export type LabelChanges = Readonly<Record<string, string | null>>;

/**
 * Parses the arguments of `site label`. As in kubectl, they are names, settings such as
 * `region=east`, and removals such as `ring-`.
 */
export function parseLabelArguments(words: readonly string[]): { sites: string[]; changes: LabelChanges } {
  const isChange = (word: string) => word.includes("=") || word.endsWith("-");
  const changes = words.filter(isChange).map((word): [string, string | null] => {
    const [, key = word.slice(0, -1), value = null] = /^(.*?)=(.*)$/s.exec(word) ?? [];
    const check = value === null ? labelKey.safeParse(key) : labelsSchema.safeParse({ [key]: value });
    if (check.success) return [key, value];
    throw new AppError("usage", `${word} is not a label`, {
      fix: "write NAME=VALUE or NAME-, each with at most 63 letters, digits, `-`, `_` and `.`",
    });
  });
  return { sites: words.filter((word) => !isChange(word)), changes: Object.fromEntries(changes) };
}

export function applyLabels(labels: Labels, changes: LabelChanges): Labels {
  const entries = Object.entries({ ...labels, ...changes });
  return Object.fromEntries(entries.filter((entry): entry is [string, string] => entry[1] !== null));
}

/** Returns a text such as `region: south -> east, ring: lab -> (none)`. */
export function describeLabelChange(before: Labels, after: Labels): string {
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].toSorted();
  const changed = keys.filter((key) => ownValue(before, key) !== ownValue(after, key));
  const shown = (labels: Labels, key: string) => ownValue(labels, key) ?? "(none)";
  return changed.map((key) => `${key}: ${shown(before, key)} -> ${shown(after, key)}`).join(", ");
}

/** Returns true if a version renders different objects with the new labels. */
export function rendersDifferently(
  { variables = {}, overlays = [] }: Pick<BundleManifest, "variables" | "overlays">,
  before: Labels,
  after: Labels,
): boolean {
  const hasOtherValue = Object.values(variables).some(
    ({ label }) => label !== undefined && ownValue(before, label) !== ownValue(after, label),
  );
  return hasOtherValue || overlays.some(({ sites }) => matchesLabels(sites, before) !== matchesLabels(sites, after));
}
