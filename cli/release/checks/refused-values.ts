/** This file finds the values and labels that a site would refuse, with the site's own code. */
import { join } from "node:path";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { VariableDeclaration } from "../../../shared/contract/documents/variable.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { resolveVariables } from "../../../shared/render/variable-values.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import { reaches, readDeclaredVersions, type DeclaredVersion as Version } from "../../inspect/declared-versions.ts";
import { readText } from "../../sign/signed-files.ts";
import { readSiteRecords, type SiteDraft, siteDraft } from "../../sign/write-site-records.ts";
import type { ReleasePlan } from "../plan-release.ts";

const NAMED_SITES = 10;

type Site = Pick<SiteDraft, "id" | "labels" | "values" | "bundles" | "retired">;

type SiteValues = NonNullable<Site["values"]>[string];

interface SiteChange {
  record?: Site | undefined;
  draft: Site;
}

interface Refusal {
  site: string;
  bundle: string;
  variable: string;
  reason: string;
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
  const refusedByAll = (site: Site, former = site): Refusal[] =>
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
      without(refusedByAll(draft, record), record ? refusedByAll(record) : []),
    );
    if (refusals.length > 0) throw combineErrors(asErrors(refusals));
  };
}

/**
 * Throws `variable` for each value that a selected site has and a new version refuses. What the
 * version before it refused too is left out, so that one wrong record does not stop an urgent fix.
 * So is a value that the site's draft corrects, because one pull request may change both.
 */
export async function requireValuesFit({ draft, built, before, outdated, isPublished }: ReleasePlan): Promise<void> {
  if (isPublished || built.manifest.remove === true) return;
  const rulesOf = ({ scope, variables = {} }: Version): object => ({ scope, variables });
  // The same rules refuse the same values, so most releases need not read any record.
  if (before !== null && equalJson(rulesOf(before.manifest), rulesOf(built.manifest))) return;
  const refused = (by: Version | undefined, site: Site): Refusal[] =>
    by && reaches(by, site) ? refusalsOf(by, site) : [];
  const newlyRefused = (site: Site): Refusal[] =>
    without(refused(built.manifest, site), refused(before?.manifest, site));
  const refusals: Refusal[] = [];
  for (const record of await readSiteRecords(draft.folder)) {
    if (!outdated.some(({ sites }) => matchesLabels(sites, record.labels)) || newlyRefused(record).length === 0)
      continue;
    refusals.push(...newlyRefused(await draftOrRecord(draft.folder, record)));
  }
  if (refusals.length > 0) throw combineErrors(asErrors(refusals));
}

/**
 * Names the selected sites that lack a value which this version is the first to need. That is no
 * error, because people may set the values after the release, before the site's wave opens.
 */
export async function lackingValueWarnings({ draft, built, before, outdated }: ReleasePlan): Promise<string[]> {
  const { name: bundle, variables = {} } = built.manifest;
  const needed = Object.entries(variables).filter(
    ([name, declaration]) => needsSiteValue(declaration) && !needsSiteValue(ownValue(before?.manifest.variables, name)),
  );
  if (needed.length === 0) return [];
  const records = await readSiteRecords(draft.folder);
  const warnings: string[] = [];
  for (const [name, declaration] of needed) {
    const lacksIt = (site: Site): boolean =>
      outdated.some(({ sites }) => reaches({ ...built.manifest, sites }, site)) &&
      !variablesSetAt(site, built.manifest).includes(name);
    const ids: string[] = [];
    for (const record of records.filter(lacksIt))
      if (lacksIt(await draftOrRecord(draft.folder, record))) ids.push(record.id);
    const setting = declaration.label === undefined ? `values.${bundle}.${name}` : `the label ${declaration.label}`;
    if (ids.length > 0)
      warnings.push(
        `${name} has no value at ${listFirst(ids, NAMED_SITES)}, so they refuse this version; give it a default, or set ${setting} for these sites`,
      );
  }
  return warnings;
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

function needsSiteValue(declaration: VariableDeclaration | undefined): boolean {
  return declaration !== undefined && declaration.default === undefined && declaration.settable !== "hub";
}

function draftOrRecord(folder: string, record: Site): Promise<Site> {
  const file = join(folder, `sites/${record.id}.yaml`);
  return new ErrorList().attempt<Site>(async () => readYaml(await readText(file), file, siteDraft), record);
}

function variablesSetAt({ labels, values }: Site, { name: bundle, variables = {} }: Version): string[] {
  const fromLabels = Object.entries(variables).flatMap(([name, { label }]) =>
    label && Object.hasOwn(labels, label) ? name : [],
  );
  return [...Object.keys(ownValue(values, bundle) ?? {}), ...fromLabels];
}

/**
 * A site stops at its first wrong value, so each variable is resolved alone. A missing value counts
 * only if the `former` record had it.
 */
function refusalsOf(version: Version, site: Site, former = site): Refusal[] {
  const [{ name: bundle, variables = {} }, { id, labels, values }] = [version, site];
  const own = ownValue(values, bundle) ?? {};
  const needed = variablesSetAt(former, version).filter((name) => needsSiteValue(ownValue(variables, name)));
  return [...new Set([...variablesSetAt(site, version), ...needed])].flatMap((variable) => {
    const only = <T>(all: Readonly<Record<string, T>>): Record<string, T> =>
      Object.fromEntries(Object.entries(all).filter(([name]) => name === variable));
    try {
      resolveVariables(bundle, only(variables), { id, labels, values: { [bundle]: only(own) } }, {});
      return [];
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return [{ site: id, bundle, variable, reason: error.message }];
    }
  });
}

function without(refusals: readonly Refusal[], known: readonly Refusal[]): Refusal[] {
  return refusals.filter((refusal) => !known.some((other) => equalJson(other, refusal)));
}

function asErrors(refusals: readonly Refusal[]): AppError[] {
  const groups = Map.groupBy(refusals, ({ bundle, reason }) => `would refuse ${bundle}, because ${reason}`);
  const fix = "correct the site's value or label, or the variable in bundle.yaml";
  return [...groups].map(
    ([words, same]) =>
      new AppError(
        "variable",
        `${listFirst(
          same.map(({ site }) => site),
          NAMED_SITES,
        )} ${words}`,
        { fix },
      ),
  );
}
