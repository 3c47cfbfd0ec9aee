/** This file checks new values and labels of sites against the versions that reach them. */

import { combineErrors } from "../build/error-list.ts";
import { type DeclaredVersion, reaches } from "../inspect/declared-versions.ts";
import type { SiteInputs } from "./check-facts.ts";
import { newRefusals, type RefusedValue, refusalsOf, valueErrors } from "./site-values.ts";

export interface SiteChange {
  record?: SiteInputs | undefined;
  draft: SiteInputs;
}

/** Throws `variable` for each new value that fits none of the versions of its bundle. */
export function requireValuesFit(declared: readonly DeclaredVersion[], changes: readonly SiteChange[]): void {
  const bundles = [...Map.groupBy(declared, ({ name }) => name).values()];
  const refusedByAll = (site: SiteInputs, former = site): RefusedValue[] =>
    bundles.flatMap((versions) => {
      const own = versions.filter((version) => reaches(version, site));
      const [first = [], ...others] = own.map((version) => refusalsOf(version, site, former));
      // Until a rollout reaches the site, the bundle may still gain the variable.
      const isDecided = (variable: string): boolean =>
        own.some(({ sites, variables = {} }) => sites !== undefined || Object.hasOwn(variables, variable));
      return first.filter(
        ({ variable }) =>
          isDecided(variable) && others.every((other) => other.some((each) => each.variable === variable)),
      );
    });
  const refusals = changes.flatMap(({ record, draft }) =>
    newRefusals(refusedByAll(draft, record), record ? refusedByAll(record) : []),
  );
  if (refusals.length > 0) throw combineErrors(valueErrors(refusals));
}
