/** This file finds the values and labels that a site would refuse, with the site's own code. */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../shared/contract/documents/site-secrets.ts";
import type { VariableDeclaration } from "../../shared/contract/documents/variable.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import { keysWithVariables } from "../../shared/render/secret-variables.ts";
import { resolveVariables } from "../../shared/render/variable-values.ts";
import type { Harm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { CheckFacts, SiteInputs } from "./check-facts.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { gets, listSites, selectedSites } from "./selected-sites.ts";
import { contentWith } from "./site-content.ts";
import type { VersionToCheck } from "./version-to-check.ts";

type Version = Pick<BundleManifest, "name" | "variables">;

export interface RefusedValue {
  site: string;
  bundle: string;
  variable: string;
  reason: string;
}

/** Returns the selected sites that would refuse the version, unless their drafts correct that. */
export function sitesWithFaults(version: VersionToCheck): SiteRecord[] {
  const { manifest } = version.after;
  const stable = version.baseline.stable?.manifest;
  const rulesOf = ({ scope, variables = {} }: BundleManifest): object => ({ scope, variables });
  // The same rules refuse the same values, so most releases need not look at any record.
  if (manifest.remove === true || (stable !== undefined && equalJson(rulesOf(stable), rulesOf(manifest)))) return [];
  return selectedSites(version, version.rollouts).filter(
    (site) => newlyRefused(version, site).length + newlyLacking(version, site).length > 0,
  );
}

/**
 * What the stable version refuses too is left out, so that one wrong record does not stop an urgent
 * fix. So is what the site's draft corrects, because one pull request may change both.
 */
export function checkValues(version: VersionToCheck, { drafts }: CheckFacts): Findings {
  const { name: bundle, scope, variables = {} } = version.after.manifest;
  const sites = sitesWithFaults(version)
    .map((record) => drafts.get(record.id) ?? record)
    .filter((site) => gets(site, bundle, scope));
  const harms = Object.entries(variables).flatMap(([name, { label }]) => {
    const lacking = sites.filter((site) => newlyLacking(version, site).includes(name));
    if (lacking.length === 0) return [];
    const setting = label === undefined ? `values.${bundle}.${name}` : `the label ${label}`;
    return missingValue(name, lacking, `give it a default, or set ${setting} for these sites`);
  });
  return { errors: valueErrors(sites.flatMap((site) => newlyRefused(version, site))), harms };
}

/** People may accept this, and set the values after the release, before the site's wave opens. */
function missingValue(name: string, sites: readonly { id: string }[], fix: string): Harm {
  const message = `${name} has no value at ${listSites(sites)}, so they would refuse this version`;
  return { kind: "missing-value", subject: name, message, fix };
}

function newlyRefused({ after, baseline }: VersionToCheck, site: SiteInputs): RefusedValue[] {
  const stable = baseline.stable?.manifest;
  const known = stable !== undefined && gets(site, stable.name, stable.scope) ? refusalsOf(stable, site) : [];
  return newRefusals(refusalsOf(after.manifest, site), known);
}

/** Names the variables that the site lacks, and that this version is the first to need. */
function newlyLacking({ after: { manifest }, baseline }: VersionToCheck, site: SiteInputs): string[] {
  const set = variablesSetAt(site, manifest);
  return Object.entries(manifest.variables ?? {})
    .filter(([name, declaration]) => needsSiteValue(declaration) && !set.includes(name))
    .filter(([name]) => !needsSiteValue(ownValue(baseline.stable?.manifest.variables, name)))
    .map(([name]) => name);
}

/** Returns the selected sites whose records lack the value of a secret variable. */
export function sitesWithoutSecrets(version: VersionToCheck): SiteRecord[] {
  const { name: bundle, secretVariables = [] } = version.after.manifest;
  if (secretVariables.length === 0) return [];
  return selectedSites(version, version.rollouts).filter((site) =>
    secretVariables.some((name) => sealedValuesOf(site, bundle)[name] === undefined),
  );
}

/** A site that cannot run the stable version either must not stop an urgent fix. */
export function checkSecretValues(version: VersionToCheck, { unsealed }: CheckFacts): Findings {
  const { after, baseline } = version;
  const { name: bundle, secretVariables = [] } = after.manifest;
  const sites = sitesWithoutSecrets(version);
  const found = secretVariables.map((name): Findings => {
    const lacking = sites.filter(
      (site) => sealedValuesOf(site, bundle)[name] === undefined && usesSecret(after, site, name),
    );
    const isNew = (site: SiteRecord): boolean =>
      !unsealed.get(site.id)?.includes(name) && (baseline.stable === null || !usesSecret(baseline.stable, site, name));
    const { refused = [], others = [] } = Object.groupBy(lacking, (site) => (isNew(site) ? "refused" : "others"));
    const fix = `run \`skerry secret set ${bundle} ${name}\``;
    const warning = `${name} has no value at ${listSites(others)}, so they refuse this version; ${fix}, or \`skerry secret sign\` if you have widened the scope`;
    return {
      harms: refused.length === 0 ? [] : [missingValue(name, refused, fix)],
      warnings: others.length === 0 ? [] : [warning],
    };
  });
  return mergeFindings(found);
}

/** A site whose overlays remove the Secret needs no value. */
export function usesSecret(version: BundleVersion, { labels }: Pick<SiteRecord, "labels">, name: string): boolean {
  const { objects } = contentWith(version, (sites) => matchesLabels(sites, labels));
  return objects.values().some((object) => keysWithVariables(object, [name]).length > 0);
}

export function needsSiteValue(declaration: VariableDeclaration | undefined): boolean {
  return declaration !== undefined && declaration.default === undefined && declaration.settable !== "hub";
}

export function variablesSetAt({ labels, values }: SiteInputs, { name: bundle, variables = {} }: Version): string[] {
  const fromLabels = Object.entries(variables).flatMap(([name, { label }]) =>
    label && Object.hasOwn(labels, label) ? name : [],
  );
  return [...Object.keys(ownValue(values, bundle) ?? {}), ...fromLabels];
}

/**
 * A site stops at its first wrong value, so each variable is resolved alone. A missing value counts
 * only if the `former` record had it.
 */
export function refusalsOf(version: Version, site: SiteInputs, former = site): RefusedValue[] {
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

export function newRefusals(refusals: readonly RefusedValue[], known: readonly RefusedValue[]): RefusedValue[] {
  return refusals.filter((refusal) => !known.some((other) => equalJson(other, refusal)));
}

export function valueErrors(refusals: readonly RefusedValue[]): AppError[] {
  const groups = Map.groupBy(refusals, ({ bundle, reason }) => `would refuse ${bundle}, because ${reason}`);
  const fix = "correct the site's value or label, or the variable in bundle.yaml";
  return [...groups].map(([words, same]) => {
    const sites = listSites(same.map(({ site }) => site));
    return new AppError("variable", `${sites} ${words}`, { fix });
  });
}
