import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import type { VariableValues } from "../contract/documents/schema-types.ts";
import type { SiteRecord } from "../contract/documents/site-record.ts";
import { validationIssues } from "../contract/documents/validate.ts";
import { type VariableDeclaration, valueProblem, variableDeclaration } from "../contract/documents/variable.ts";
import { AppError } from "../errors.ts";
import { ownValue } from "../own-value.ts";

export type Value = VariableValues[string];

interface Candidate {
  value: Value | undefined;
  origin: string;
  where: string;
}

/**
 * Resolves the value of each variable. The site record has precedence, then the hub (only with
 * `settable: hub`), then the default. A variable with `label` takes that label of the site record,
 * or else the default. Throws `variable` if a value is missing or not allowed, or if a name is not
 * declared or may not be set.
 */
export function resolveVariables(
  bundle: string,
  variables: BundleManifest["variables"] = {},
  record: Pick<SiteRecord, "id" | "labels" | "values">,
  hubValues: VariableValues,
): ReadonlyMap<string, Value> {
  const siteValues = siteValuesOf(record, bundle);
  const hubWhere = `assignment of ${bundle} /values`;
  const siteWhere = `sites/${record.id}.json /values/${bundle}`;
  for (const name of Object.keys(hubValues)) {
    const declaration = requireSettable(variables, name, "the hub", `${hubWhere}/${name}`);
    if (declaration.settable !== "hub") {
      const message = `the hub sets ${name}, which only the site record may set`;
      throw variableError(message, `${hubWhere}/${name}`, "declare it with `settable: hub`");
    }
  }
  for (const name of Object.keys(siteValues)) {
    requireSettable(variables, name, "the site record", `${siteWhere}/${name}`);
  }
  const resolve = (name: string, declaration: VariableDeclaration): Value => {
    const { label } = declaration;
    const where = `bundle.json /variables/${name}`;
    requireValidDeclaration(declaration, name);
    const candidates: Candidate[] = [
      ...(label === undefined
        ? [
            { value: ownValue(siteValues, name), origin: "the site record", where: `${siteWhere}/${name}` },
            { value: ownValue(hubValues, name), origin: "the hub", where: `${hubWhere}/${name}` },
          ]
        : [
            {
              value: ownValue(record.labels, label),
              origin: `label ${label}`,
              where: `sites/${record.id}.json /labels`,
            },
          ]),
      { value: declaration.default, origin: "the default", where: `${where}/default` },
    ];
    const chosen = candidates.find(({ value }) => value !== undefined);
    if (chosen?.value === undefined) throw missingValue(name, label, record.id, where);
    const problem = valueProblem(declaration, chosen.value);
    if (problem === null) return chosen.value;
    const shown = JSON.stringify(chosen.value).slice(0, 80);
    throw variableError(`${name}: ${shown} of ${chosen.origin} ${problem}`, chosen.where);
  };
  return new Map(Object.entries(variables).map(([name, declaration]) => [name, resolve(name, declaration)]));
}

function requireSettable(
  variables: NonNullable<BundleManifest["variables"]>,
  name: string,
  setter: string,
  where: string,
): VariableDeclaration {
  const declaration = ownValue(variables, name);
  if (declaration === undefined)
    throw variableError(`${setter} sets ${name}, which the bundle does not declare`, where);
  if (declaration.label === undefined) return declaration;
  throw variableError(`${setter} sets ${name}, which takes its value from the label ${declaration.label}`, where);
}

function missingValue(name: string, label: string | undefined, site: string, where: string): AppError {
  return label === undefined
    ? variableError(`${name} has no value`, where, "give it a default, or set it in the site record")
    : variableError(
        `${name} has no value: site ${site} has no label ${label}`,
        where,
        "give the variable a default, or the site this label",
      );
}

/**
 * Returns the values with `${NAME}` in place of those that come from the site record, or null if no
 * value comes from there.
 */
export function hideSiteValues(
  {
    name: bundle,
    variables = {},
    secretVariables = [],
  }: Pick<BundleManifest, "name" | "variables" | "secretVariables">,
  record: Pick<SiteRecord, "values">,
  values: ReadonlyMap<string, Value>,
): ReadonlyMap<string, Value> | null {
  const siteValues = siteValuesOf(record, bundle);
  const names = [...values.keys()].filter(
    (name) => variables[name]?.label !== undefined || Object.hasOwn(siteValues, name) || secretVariables.includes(name),
  );
  if (names.length === 0) return null;
  return new Map([...values, ...names.map((name): [string, Value] => [name, `\${${name}}`])]);
}

/**
 * Throws `variable`. The manifest's schema has the same rule, but a manifest may get here without
 * having passed the schema.
 */
export function requireValidDeclaration(declaration: VariableDeclaration, name: string): void {
  const result = variableDeclaration.safeParse(declaration);
  const [issue] = result.success ? [] : validationIssues(result.error.issues, ["variables", name]);
  if (issue !== undefined) throw variableError(`${name}: ${issue.message}`, `bundle.json ${issue.path}`);
}

function siteValuesOf(record: Pick<SiteRecord, "values">, bundle: string): VariableValues {
  return ownValue(record.values, bundle) ?? {};
}

function variableError(message: string, where: string, fix?: string): AppError {
  return new AppError("variable", message, { where, fix });
}
