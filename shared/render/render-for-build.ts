import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { stringifySorted } from "../contract/documents/canonical-json.ts";
import type { Delegation } from "../contract/documents/root.ts";
import type { VariableDeclaration } from "../contract/documents/variable.ts";
import { AppError } from "../errors.ts";
import { imagesOf } from "./images.ts";
import { installerRefusals } from "./installer-kinds.ts";
import { type BundleFiles, type Overlay, overlayApplier } from "./overlays.ts";
import { compileChecks } from "./policy-checks.ts";
import { type RenderedFile, renderObjects } from "./render.ts";
import { sampleValues } from "./sample-values.ts";
import { allVariables } from "./secret-variables.ts";
import { overlappingSelectors } from "./selector-overlap.ts";
import { requireValidDeclaration, type Value } from "./variable-values.ts";

/** An unsigned bundle. Its list of images is a result of the build. */
export interface BundleDraft {
  manifest: Pick<BundleManifest, "name" | "variables" | "secretVariables" | "overlays" | "checks" | "actions">;
  delegation: Delegation;
  /** The objects and the overlays' patch files, in the order of the manifest. */
  files: BundleFiles;
}

export interface BuildRender {
  /** The images of all renderings (`repository:tag@sha256:...`), sorted for the manifest. */
  images: readonly string[];
  /** Every error that a site would report. `where` begins with `files/<path>` or `bundle.json`. */
  refusals: readonly AppError[];
}

/**
 * An additional check of rendered objects. The `sampledVariables` have made-up values, and their
 * real values may differ at every site.
 */
export type ExtraCheck = (rendered: RenderedFile, sampledVariables: ReadonlySet<string>) => Iterable<AppError>;

/**
 * Renders a bundle before it is signed, and checks the objects as a site does. First, each variable
 * gets its first sample value, which is its default if it has one. Then every other sample is
 * tried, one variable at a time. Each set of values is rendered with no overlay, with each overlay
 * alone, and with each overlay plus all others that can select the same site. This does not cover
 * all combinations, so sites check again.
 */
export function renderForBuild(
  { manifest, delegation, files }: BundleDraft,
  extraCheck: ExtraCheck = () => [],
): BuildRender {
  const overlays = manifest.overlays ?? [];
  const { name: bundle, secretVariables = [], actions } = manifest;
  const rules = { bundle, delegation, checks: compileChecks(manifest.checks), listed: null, secretVariables, actions };
  const images = new Set<string>();
  const refusals = new Map<string, AppError>();
  const sampledVariables = new Set(
    Object.entries(manifest.variables ?? {}).flatMap(([name, variable]) => (hasSampledValue(variable) ? [name] : [])),
  );
  const samples = valueCombinations(manifest);
  const applyToFiles = overlayApplier(files, overlays);
  const onlyNew = newFormsFilter();
  for (const selected of overlayCombinations(overlays)) {
    const overlayNames = selected.filter((each) => !isForAllSites(each)).map(({ patch }) => `overlay ${patch}`);
    const refuseWith = (names: readonly string[]) => (refusal: AppError) => {
      // The same error often repeats with other values. The first is kept, because it has the
      // shortest description.
      const key = `${refusal.code} ${refusal.message} ${refusal.where}`;
      if (!refusals.has(key)) refusals.set(key, withDescription(refusal, names.join(", ")));
    };
    const forms = onlyNew(applyOrRefuse(refuseWith(overlayNames), () => applyToFiles(selected)));
    for (const { values, varied } of samples) {
      // Another value of a variable changes only the objects that use the variable.
      const changed = varied === null ? forms : forms.filter(({ text }) => text.includes(`\${${varied.name}`));
      const refuse = refuseWith(varied === null ? overlayNames : [varied.description, ...overlayNames]);
      for (const rendered of renderObjects(changed, values, rules, refuse)) {
        for (const { image } of imagesOf(rendered.object)) images.add(image);
        for (const refusal of installerRefusals(rendered.object, delegation, rendered.path)) refuse(refusal);
        for (const refusal of extraCheck(rendered, sampledVariables)) refuse(refusal);
      }
    }
  }
  return { images: [...images].toSorted(), refusals: [...refusals.values()] };
}

/** An object after its overlays, with its JSON as `text`. */
type Form = BundleFiles[number] & { text: string };

/** Returns a filter that lets each form of an object pass once, so that it is checked once. */
function newFormsFilter(): (files: BundleFiles) => Form[] {
  const seenFiles = new WeakSet<object>();
  const seenForms = new Set<string>();
  return (files) =>
    files.flatMap((file) => {
      if (seenFiles.has(file)) return [];
      seenFiles.add(file);
      const text = JSON.stringify(file.object);
      const key = `${file.path} ${text}`;
      if (seenForms.has(key)) return [];
      seenForms.add(key);
      return [{ ...file, text }];
    });
}

/** Returns no objects if an overlay cannot be applied. */
function applyOrRefuse(refuse: (refusal: AppError) => void, apply: () => BundleFiles): BundleFiles {
  try {
    return apply();
  } catch (refusal) {
    if (!(refusal instanceof AppError)) throw refusal;
    refuse(refusal);
    return [];
  }
}

function isForAllSites({ sites }: Overlay): boolean {
  return Object.keys(sites).length === 0;
}

function hasSampledValue({ type, default: defaultValue, enum: enumValues }: VariableDeclaration): boolean {
  return type !== "boolean" && defaultValue === undefined && enumValues === undefined;
}

/**
 * Returns no overlay, each overlay alone, and each overlay together with all others that can select
 * the same site. Each set also has the overlays for all sites, because no site runs without them.
 */
export function overlayCombinations(overlays: readonly Overlay[]): (readonly Overlay[])[] {
  // Overlays with the same selector always apply together, such as the documents of one patch file.
  const groups = [...Map.groupBy(overlays.entries(), ([, { sites }]) => stringifySorted(sites)).values()];
  const bySelector = new Map(groups.map((group) => [group[0]?.[1].sites ?? {}, group]));
  const distinct = [...bySelector.keys()];
  const forAllSites = [...overlays.entries()].filter(([, overlay]) => isForAllSites(overlay));
  const combinations = new Map<string, Overlay[]>();
  for (const selectors of [[], ...distinct.map((each) => [each]), ...overlappingSelectors(distinct)]) {
    const chosen = new Set(
      [...selectors.flatMap((selector) => bySelector.get(selector) ?? []), ...forAllSites].map(([index]) => index),
    );
    const indexes = [...chosen].toSorted((a, b) => a - b);
    combinations.set(
      indexes.join(),
      indexes.flatMap((index) => overlays[index] ?? []),
    );
  }
  return [...combinations.values()];
}

/**
 * Returns the set of each variable's first sample, and then one set for every other sample.
 * `varied` names the value that differs from the first set.
 */
function valueCombinations({ variables, secretVariables }: BundleDraft["manifest"]): {
  values: ReadonlyMap<string, Value>;
  varied: { name: string; description: string } | null;
}[] {
  const samples = Object.entries(allVariables(variables, secretVariables)).map(
    ([variable, declaration]): [string, Value[]] => {
      requireValidDeclaration(declaration, variable);
      const values = sampleValues(declaration);
      if (values.length > 0) return [variable, values];
      throw new AppError("variable", `no allowed value for ${variable} was found, so the bundle cannot be checked`, {
        where: `bundle.json /variables/${variable}`,
        fix: "give it a default or an enum",
      });
    },
  );
  const first = new Map(samples.flatMap(([variable, [value]]) => (value === undefined ? [] : [[variable, value]])));
  return [
    { values: first, varied: null },
    ...samples.flatMap(([variable, [, ...others]]) =>
      others.map((value) => ({
        values: new Map(first).set(variable, value),
        varied: { name: variable, description: `${variable}=${JSON.stringify(value)}` },
      })),
    ),
  ];
}

function withDescription(refusal: AppError, description: string): AppError {
  if (description === "") return refusal;
  const { code, message, where, fix } = refusal;
  return new AppError(code, `${message} (with ${description})`, { where, fix, cause: refusal });
}
