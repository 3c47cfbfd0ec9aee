import type { Rollout } from "../contract/documents/rollout.ts";
import { hubValueProblem, type VariableDeclaration } from "../contract/documents/variable.ts";
import { AppError } from "../errors.ts";
import { ownValue } from "../own-value.ts";
import type { Plan } from "./plan.ts";
import { type PlanSite } from "./plan.ts";

/**
 * Refuses values that sites would refuse. Throws an `AppError` with the code `variable`, and a JSON
 * pointer into the rollout file as `where`.
 */
export function checkHubValues(
  { bundle, version, values }: Rollout,
  variables: Readonly<Record<string, VariableDeclaration>>,
): void {
  for (const [name, value] of Object.entries(values)) {
    const problem = hubValueProblem(name, ownValue(variables, name), value);
    if (problem === null) continue;
    const settable = Object.keys(variables).filter((variable) => variables[variable]?.settable === "hub");
    const fix =
      settable.length === 0
        ? "remove `values`: this version has no variable that the hub may set"
        : `the hub may set ${settable.join(", ")}`;
    throw new AppError("variable", `${bundle} ${version}: ${problem}`, { where: `/values/${name}`, fix });
  }
}

/**
 * Lists the sites whose own record sets some of the rollout's values, sorted by id. At these sites,
 * the record takes precedence.
 */
export function sitesWithOwnValues(
  { bundle, values }: Pick<Rollout, "bundle" | "values">,
  fleet: readonly PlanSite[],
): NonNullable<Plan["own"]> {
  const names = Object.keys(values);
  return fleet
    .map(({ id, sets }) => ({ site: id, names: names.filter((name) => ownValue(sets, bundle)?.includes(name)) }))
    .filter((entry) => entry.names.length > 0)
    .toSorted((a, b) => (a.site < b.site ? -1 : 1));
}
