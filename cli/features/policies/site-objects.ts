/** This file finds the distinct forms that the objects of a version have at the sites. */
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { formatSelector } from "../../../shared/contract/documents/format-selector.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import {
  type LabelSelector,
  matchesAnyPattern,
  type VariableValues,
} from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { valueProblem } from "../../../shared/contract/documents/variable.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatRef, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { withClaimsRetained } from "../../../shared/render/data-protection.ts";
import { redactSecret } from "../../../shared/render/encrypted-secret.ts";
import { applyOverlays, type BundleFiles, type Overlay } from "../../../shared/render/overlays.ts";
import { renderObject } from "../../../shared/render/render.ts";
import { overlayCombinations } from "../../../shared/render/render-for-build.ts";
import { withSampleDefaults } from "../../../shared/render/sample-values.ts";
import { keysWithVariables, standIns, withPlaceholders } from "../../../shared/render/secret-variables.ts";
import { resolveVariables, type Value } from "../../../shared/render/variable-values.ts";
import { isInScope } from "../../../shared/verify/bundle.ts";

export const NAMED_SITES = 3;
const NEW_SITE = { id: "", labels: {}, values: {} };

export interface RolloutValues {
  sites: LabelSelector;
  values: VariableValues;
}

export interface SiteObject {
  /** Names the object's file in the version. */
  path: string;
  object: KubeObject;
  /** Names the files of the overlays that have changed the object. */
  patches: string[];
  /** Has the ids of the sites that get this form, or else describes a site that would get it. */
  sites: Set<string>;
  /** This is true if the bundle has sites, but none of them gets this form. */
  isUnused: boolean;
}

/**
 * Renders the version for each site that may run it. Overlays that select no site are rendered for
 * a new site, and so is a bundle without sites. Secret values appear as placeholders.
 */
export function siteObjects(
  manifest: BundleManifest,
  files: BundleFiles,
  records: readonly SiteRecord[],
  rollouts: readonly RolloutValues[],
): { objects: SiteObject[]; warnings: string[] } {
  const { name, variables = {}, overlays = [] } = manifest;
  const render = renderer(manifest, files);
  const objects = new Set<SiteObject>();
  const usedOverlays = new Set<Overlay>();
  const refusals = new Map<string, string>();
  const attempt = (site: string, work: () => SiteObject[]): SiteObject[] => {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      refusals.set(site, error.message);
      return [];
    }
  };
  for (const record of records.filter((each) => matchesAnyPattern(each.bundles, name) && isInScope(manifest, each))) {
    const selects = ({ sites }: { sites: LabelSelector }): boolean => matchesLabels(sites, record.labels);
    const selected = overlays.filter(selects);
    const forms = hubValues(manifest, rollouts.filter(selects)).flatMap((values) =>
      attempt(record.id, () => render(selected, resolveVariables(name, variables, record, values))),
    );
    for (const form of forms) {
      objects.add(form);
      form.sites.add(record.id);
    }
    if (forms.length > 0) for (const overlay of selected) usedOverlays.add(overlay);
  }
  const hasSites = objects.size > 0;
  for (const selected of overlayCombinations(overlays)) {
    if (hasSites && selected.every((overlay) => usedOverlays.has(overlay))) continue;
    for (const values of hubValues(manifest, rollouts)) {
      const resolved = resolveVariables(name, withSampleDefaults(variables), NEW_SITE, values);
      const madeUp = [...resolved].filter(([key]) => (values[key] ?? variables[key]?.default) === undefined);
      const site = describeNewSite(selected, madeUp);
      for (const form of render(selected, resolved).filter((each) => !objects.has(each))) {
        objects.add(Object.assign(form, { sites: new Set([site]), isUnused: hasSites }));
      }
    }
  }
  const [reason] = refusals.values();
  const sites = listFirst([...refusals.keys()], NAMED_SITES);
  const warning = `the policies cannot check ${name} for ${sites}, which would refuse the version: ${reason}`;
  return { objects: [...objects], warnings: reason === undefined ? [] : [warning] };
}

/** A rollout that stays at an older version can have values that this version does not accept. */
function hubValues({ variables = {} }: BundleManifest, rollouts: readonly RolloutValues[]): VariableValues[] {
  const isAccepted = ([name, value]: [string, Value]): boolean =>
    variables[name]?.settable === "hub" && valueProblem(variables[name], value) === null;
  const all = rollouts.map(({ values }) => Object.fromEntries(Object.entries(values).filter(isAccepted)));
  return all.length === 0 ? [{}] : all;
}

function describeNewSite(overlays: readonly Overlay[], madeUp: readonly [string, Value][]): string {
  const parts = [
    ...new Set(overlays.map(({ sites }) => formatSelector(sites)).filter(Boolean)),
    ...madeUp.map(([name, value]) => `the sample value ${name}=${JSON.stringify(value)}`),
  ];
  return parts.length === 0 ? "a new site" : `a new site with ${parts.join(" and ")}`;
}

/**
 * Returns a function that gives equal objects the same `SiteObject`. A fleet has thousands of
 * sites, so a file is rendered again only if its overlays or its own variables differ.
 */
function renderer(
  { name, variables = {}, secretVariables = [], secrets = [], overlays = [], prune }: BundleManifest,
  files: BundleFiles,
): (selected: readonly Overlay[], values: ReadonlyMap<string, Value>) => SiteObject[] {
  const redacted = files.map(({ path, object }) => ({
    path,
    object: secrets.includes(path) ? redactSecret(object, path) : object,
  }));
  const secretValues = standIns(name, secretVariables, NEW_SITE);
  const targets = new Map(files.map(({ path, object }) => [path, formatRef(refOf(object))]));
  const byContent = new Map<string, SiteObject>();
  const fileRenderer = ({ path, object: file }: BundleFiles[number], selected: readonly Overlay[]) => {
    const patches = selected.flatMap(({ patch }) => (targets.get(patch) === targets.get(path) ? patch : []));
    const text = JSON.stringify(file);
    const used = text.includes("${") ? Object.keys(variables).filter((each) => text.includes(each)) : [];
    const secretKeys = keysWithVariables(file, secretVariables);
    const byValues = new Map<string, SiteObject>();
    return (values: ReadonlyMap<string, Value>): SiteObject =>
      remember(
        byValues,
        used.map((each) => values.get(each)),
        () => {
          const plain = renderObject(file, new Map([...values, ...secretValues]), name, path);
          const object =
            secretKeys.length > 0 ? withPlaceholders(plain, secretKeys) : withClaimsRetained(plain, prune.allow ?? []);
          return remember(byContent, object, () => ({
            path,
            object,
            patches,
            sites: new Set<string>(),
            isUnused: false,
          }));
        },
      );
  };
  const byOverlays = new Map<string, ReturnType<typeof fileRenderer>[]>();
  return (selected, values) => {
    const renderers = remember(byOverlays, selected, () =>
      applyOverlays(redacted, overlays, selected).map((file) => fileRenderer(file, selected)),
    );
    return renderers.map((render) => render(values));
  };
}

function remember<T>(known: Map<string, T>, input: unknown, compute: () => T): T {
  const key = JSON.stringify(input);
  const value = known.get(key) ?? compute();
  known.set(key, value);
  return value;
}
