/** This file checks new values and labels of sites against the bundles in the work tree. */

import { join } from "node:path";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import type { SiteInputs as Site } from "../../checks/check-facts.ts";
import {
  needsSiteValue,
  newRefusals,
  type RefusedValue,
  refusalsOf,
  valueErrors,
  variablesSetAt,
} from "../../checks/site-values.ts";
import { reaches, readDeclaredVersions, type DeclaredVersion as Version } from "../../inspect/declared-versions.ts";
import { readText } from "../../sign/signed-files.ts";
import { readSiteRecords, siteDraft } from "../../sign/write-site-records.ts";
import type { ReleasePlan } from "../plan-release.ts";

type SiteValues = NonNullable<Site["values"]>[string];

interface SiteChange {
  record?: Site | undefined;
  draft: Site;
}

/**
 * Throws `variable` for each new value that fits neither the site's version nor the bundle.yaml in
 * the work tree. The second counts because people set values before they release their declaration.
 * A wrong value that the record already has does not stop other changes.
 */
export async function requireAcceptedValues(folder: string, changes: readonly SiteChange[]): Promise<void> {
  const inputs = (site?: Site): unknown[] => [site?.labels ?? {}, site?.values ?? {}, site?.bundles ?? []];
  const changed = changes.filter(({ record, draft }) => !equalJson(inputs(record), inputs(draft)));
  if (changed.length === 0) return;
  (await valueCheck(folder))(changed);
}

/** Returns the check of `requireAcceptedValues`, for a caller that judges each site by itself. */
export async function valueCheck(folder: string): Promise<(changes: readonly SiteChange[]) => void> {
  const bundles = [...Map.groupBy(await readDeclaredVersions(folder), ({ name }) => name).values()];
  const refusedByAll = (site: Site, former = site): RefusedValue[] =>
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
  return (changed) => {
    const refusals = changed.flatMap(({ record, draft }) =>
      newRefusals(refusedByAll(draft, record), record ? refusedByAll(record) : []),
    );
    if (refusals.length > 0) throw combineErrors(valueErrors(refusals));
  };
}

/**
 * Returns a function that names the columns of a list, such as `value:pos/PUMPS`, without which a
 * new site would refuse the version of a rollout that selects it.
 */
export async function lackingColumns(folder: string): Promise<(site: Site) => string[]> {
  const deployed = (await readDeclaredVersions(folder)).filter(({ sites }) => sites !== undefined);
  const columnsFor = (version: Version, site: Site): string[] =>
    Object.entries(version.variables ?? {})
      .filter(([name, declaration]) => needsSiteValue(declaration) && !variablesSetAt(site, version).includes(name))
      .map(([name, { label }]) => label ?? `value:${version.name}/${name}`);
  return (site) => [
    ...new Set(deployed.filter((version) => reaches(version, site)).flatMap((version) => columnsFor(version, site))),
  ];
}

/**
 * Returns, by site, the values of the drafts that correct a record which the version would refuse.
 * `skerry apply` signs all drafts first, and `skerry release` only these.
 */
export async function correctedValues({
  draft,
  built,
  before,
  outdated,
}: ReleasePlan): Promise<Map<string, SiteValues>> {
  const { name, variables = {} } = built.manifest;
  const corrected = new Map<string, SiteValues>();
  if (equalJson(variables, before?.manifest.variables ?? {})) return corrected;
  const countFaults = (site: Site): number => {
    const set = variablesSetAt(site, built.manifest);
    const lacking = Object.entries(variables).filter(([each, rule]) => needsSiteValue(rule) && !set.includes(each));
    return lacking.length + refusalsOf(built.manifest, site).length;
  };
  for (const record of await readSiteRecords(draft.folder)) {
    if (!outdated.some(({ sites }) => reaches({ ...built.manifest, sites }, record)) || countFaults(record) === 0)
      continue;
    const values = ownValue((await draftOrRecord(draft.folder, record)).values, name) ?? {};
    if (countFaults({ ...record, values: { [name]: values } }) < countFaults(record)) corrected.set(record.id, values);
  }
  return corrected;
}

export function draftOrRecord(folder: string, record: Site): Promise<Site> {
  const file = join(folder, `sites/${record.id}.yaml`);
  return new ErrorList().attempt<Site>(async () => readYaml(await readText(file), file, siteDraft), record);
}
