/** This file reads the arguments of `site set`, and applies them to the values of a record. */
import { closestMatch } from "../../shared/closest-match.ts";
import { NETWORK_BUNDLE } from "../../shared/contract/documents/network-settings.ts";
import { dnsLabel, variableName } from "../../shared/contract/documents/schema-types.ts";
import { DETAILS_KEY } from "../../shared/contract/documents/site-details.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { SECRETS_KEY } from "../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Value } from "../../shared/render/variable-values.ts";
import type { DeclaredVariables } from "../inspect/declared-versions.ts";
import { cellProblem, parseValueCell } from "../join/value-cells.ts";

/** A null value removes the variable from the record. */
export interface ValueChange {
  bundle: string;
  name: string;
  value: Value | null;
}

/** A record keeps these among its values. */
export const RESERVED_VALUES: readonly string[] = [SECRETS_KEY, NETWORK_BUNDLE, DETAILS_KEY];

/** Reads `pos/PUMPS=6` or `pos/PUMPS-`. An undeclared value may be secret, so no error has it. */
export function parseValueChange(word: string, variables: DeclaredVariables): ValueChange {
  const [, bundle = "", name = "", text] = /^([^/=]+)\/([^=]+?)(?:=(.*)|-)$/s.exec(word) ?? [];
  if (
    !dnsLabel.safeParse(bundle).success ||
    !variableName.safeParse(name).success ||
    RESERVED_VALUES.includes(bundle)
  ) {
    throw new AppError("usage", `${word.split("=")[0]} does not name a variable of a bundle`, {
      fix: "write BUNDLE/NAME=VALUE, or BUNDLE/NAME- to remove the value",
    });
  }
  if (text === undefined) return { bundle, name, value: null };
  const variable = `${bundle}/${name}`;
  const declaration = variables.get(variable);
  if (declaration === undefined) {
    const meant = closestMatch(variable, [...variables.keys()]);
    const fix = "declare it under `variables` in bundle.yaml; for a password, use `skerry secret set`";
    throw new AppError("variable", `${bundle} has no variable ${name}`, {
      fix: meant === undefined ? fix : `did you mean ${meant}? Else ${fix}`,
    });
  }
  const problem = cellProblem(text, declaration);
  if (problem !== null) throw new AppError("variable", `${variable} "${text}" ${problem}`);
  return { bundle, name, value: parseValueCell(text, declaration) };
}

export function applyValues(values: SiteRecord["values"], changes: readonly ValueChange[]): SiteRecord["values"] {
  const result = new Map(Object.entries(values));
  for (const { bundle, name, value } of changes) {
    const { [name]: _, ...own } = result.get(bundle) ?? {};
    if (value !== null) own[name] = value;
    if (Object.keys(own).length > 0) result.set(bundle, own);
    else result.delete(bundle);
  }
  return Object.fromEntries(result);
}

/** Returns a text such as `pos/PUMPS: 4 -> 6, pos/VAT: (none) -> 7.5`. */
export function describeValueChange(changes: readonly ValueChange[], before: SiteRecord, after: SiteRecord): string {
  return changes
    .flatMap(({ bundle, name }) => {
      const shown = ({ values }: SiteRecord) => JSON.stringify(ownValue(ownValue(values, bundle), name)) ?? "(none)";
      return shown(before) === shown(after) ? [] : `${bundle}/${name}: ${shown(before)} -> ${shown(after)}`;
    })
    .join(", ");
}
