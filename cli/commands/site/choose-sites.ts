import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import { AppError } from "../../../shared/errors.ts";
import type { SignedSite } from "../../records/change-records.ts";

/** A selector matches the published labels, so that a repeated command finds the same sites. */
export function chooseSites(
  sites: readonly SignedSite[],
  named: readonly string[],
  selector: string | undefined,
): string[] {
  if (selector === undefined) {
    const unknown = named.filter((id) => sites.every(({ record }) => record.id !== id));
    if (unknown.length === 0) return [...named];
    throw new AppError("not-found", `there is no site ${unknown.join(", ")}, or it is retired`, { where: "sites/" });
  }
  const parsed = parseSelector(selector);
  const chosen = sites.filter(({ published }) => matchesLabels(parsed, published.labels));
  if (chosen.length > 0) return chosen.map(({ record }) => record.id);
  throw new AppError("not-found", `no site has the labels ${selector}`, { where: "sites/" });
}
