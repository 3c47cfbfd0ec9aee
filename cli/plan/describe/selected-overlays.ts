import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { LabelSelector, Labels } from "../../../shared/contract/documents/schema-types.ts";
import type { Overlay } from "../../../shared/render/overlays.ts";

const ANY_SITE = "";

/**
 * Returns a function that lists the overlays of a site, in their order. A bundle may have an
 * overlay for each site, so a site is compared only with those that ask for one of its labels.
 */
export function overlaySelection(overlays: readonly Overlay[]): (labels: Labels) => Overlay[] {
  const byLabel = Map.groupBy(overlays.entries(), ([, { sites }]) => firstLabelOf(sites));
  return (labels) =>
    [ANY_SITE, ...Object.entries(labels).map(([key, value]) => `${key}=${value}`)]
      .flatMap((label) => byLabel.get(label) ?? [])
      .filter(([, { sites }]) => matchesLabels(sites, labels))
      .toSorted(([a], [b]) => a - b)
      .map(([, overlay]) => overlay);
}

function firstLabelOf(selector: LabelSelector): string {
  const label = Object.entries(selector).find(([, value]) => typeof value === "string");
  return label?.join("=") ?? ANY_SITE;
}
