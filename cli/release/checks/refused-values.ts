/** This file checks new values and labels of sites against the bundles in the work tree. */

import { join } from "node:path";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { ErrorList } from "../../build/error-list.ts";
import { requireValuesFit, type SiteChange } from "../../checks/changed-values.ts";
import type { SiteInputs as Site } from "../../checks/check-facts.ts";
import { needsSiteValue, refusalsOf, variablesSetAt } from "../../checks/site-values.ts";
import type { VersionToCheck } from "../../checks/version-to-check.ts";
import { reaches, readDeclaredVersions, type DeclaredVersion as Version } from "../../inspect/declared-versions.ts";
import { readText } from "../../sign/signed-files.ts";
import { siteDraft } from "../../sign/write-site-records.ts";

type SiteValues = NonNullable<Site["values"]>[string];

/**
 * Throws `variable` for each new value that fits neither the site's version nor the bundle.yaml in
 * the work tree. The second counts because people set values before they release their declaration.
 * A wrong value that the record already has does not stop other changes.
 */
export async function requireAcceptedValues(folder: string, changes: readonly SiteChange[]): Promise<void> {
  const inputs = (site?: Site): unknown[] => [site?.labels ?? {}, site?.values ?? {}, site?.bundles ?? []];
  const changed = changes.filter(({ record, draft }) => !equalJson(inputs(record), inputs(draft)));
  if (changed.length === 0) return;
  requireValuesFit(await readDeclaredVersions(folder), changed);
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
export async function correctedValues(
  folder: string,
  { after: { manifest }, baseline, rollouts, records }: VersionToCheck,
): Promise<Map<string, SiteValues>> {
  const { name, variables = {} } = manifest;
  const corrected = new Map<string, SiteValues>();
  if (equalJson(variables, baseline.named?.manifest.variables ?? {})) return corrected;
  const countFaults = (site: Site): number => {
    const set = variablesSetAt(site, manifest);
    const lacking = Object.entries(variables).filter(([each, rule]) => needsSiteValue(rule) && !set.includes(each));
    return lacking.length + refusalsOf(manifest, site).length;
  };
  for (const record of records) {
    if (!rollouts.some(({ spec: { sites } }) => reaches({ ...manifest, sites }, record)) || countFaults(record) === 0)
      continue;
    const values = ownValue((await draftOrRecord(folder, record)).values, name) ?? {};
    if (countFaults({ ...record, values: { [name]: values } }) < countFaults(record)) corrected.set(record.id, values);
  }
  return corrected;
}

export function draftOrRecord(folder: string, record: Site): Promise<Site> {
  const file = join(folder, `sites/${record.id}.yaml`);
  return new ErrorList().attempt<Site>(async () => readYaml(await readText(file), file, siteDraft), record);
}
