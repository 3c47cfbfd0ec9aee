import type { BundleManifest } from "../documents/bundle-manifest.ts";
import { stringifySorted } from "../documents/canonical-json.ts";
import type { Delegation } from "../documents/root.ts";
import type { VariableDeclaration } from "../documents/variable.ts";
import { AppError } from "../errors.ts";
import type { Json } from "../kubernetes/kube-object.ts";
import { imagesOf } from "./images.ts";
import { installerRefusals } from "./installer-kinds.ts";
import { applyOverlays, type BundleFiles, type Overlay } from "./overlays.ts";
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
  const withVariables = new Set(files.filter(({ object }) => hasVariable(object)).map(({ path }) => path));
  const patches = new Set(overlays.map(({ patch }) => patch));
  const originals = new Map(files.filter(({ path }) => !patches.has(path)).map(({ path, object }) => [path, object]));
  for (const [index, selected] of overlayCombinations(overlays).entries()) {
    for (const { values, valueDescription } of valueCombinations(manifest)) {
      const isFirst = index === 0 && valueDescription === "";
      const description = [
        valueDescription,
        ...selected.filter((each) => !isForAllSites(each)).map(({ patch }) => `overlay ${patch}`),
      ]
        .filter((part) => part !== "")
        .join(", ");
      // The same error often repeats with other values. The first is kept, because it has the
      // shortest description.
      const refuse = (refusal: AppError) => {
        const key = `${refusal.code} ${refusal.message} ${refusal.where}`;
        if (!refusals.has(key)) refusals.set(key, withDescription(refusal, description));
      };
      const overlaid = applyOverlaysOrRefuse(refuse, files, overlays, selected);
      // Objects without overlays and variables are skipped, because the first rendering checked
      // them.
      const changed = isFirst
        ? overlaid
        : overlaid.filter(({ path, object }) => withVariables.has(path) || originals.get(path) !== object);
      for (const rendered of renderObjects(changed, values, rules, refuse)) {
        for (const { image } of imagesOf(rendered.object)) images.add(image);
        for (const refusal of installerRefusals(rendered.object, delegation, rendered.path)) refuse(refusal);
        for (const refusal of extraCheck(rendered, sampledVariables)) refuse(refusal);
      }
    }
  }
  return { images: [...images].toSorted(), refusals: [...refusals.values()] };
}

/** Returns no objects if an overlay cannot be applied. */
function applyOverlaysOrRefuse(
  refuse: (refusal: AppError) => void,
  ...args: Parameters<typeof applyOverlays>
): BundleFiles {
  try {
    return applyOverlays(...args);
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
  const texts = overlays.map(({ sites }) => stringifySorted(sites));
  const selectors = new Map(overlays.map(({ sites }, index) => [texts[index], sites]));
  const distinct = [...selectors.values()];
  const all = [[], ...distinct.map((each) => [each]), ...overlappingSelectors(distinct)].map((some) => {
    const chosen = new Set<Overlay["sites"] | undefined>(some);
    const flags = overlays.map((overlay, index) => chosen.has(selectors.get(texts[index])) || isForAllSites(overlay));
    return [flags.join(), overlays.filter((_, index) => flags[index])] as const;
  });
  return [...new Map(all).values()];
}

/**
 * Returns the set of each variable's first sample, and then one set for every other sample. The
 * description names the value that differs from the first set.
 */
function valueCombinations({ variables, secretVariables }: BundleDraft["manifest"]): {
  values: ReadonlyMap<string, Value>;
  valueDescription: string;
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
    { values: first, valueDescription: "" },
    ...samples.flatMap(([variable, [, ...others]]) =>
      others.map((value) => ({
        values: new Map(first).set(variable, value),
        valueDescription: `${variable}=${JSON.stringify(value)}`,
      })),
    ),
  ];
}

function hasVariable(value: Json): boolean {
  return JSON.stringify(value).includes("${");
}

function withDescription(refusal: AppError, description: string): AppError {
  if (description === "") return refusal;
  const { code, message, where, fix } = refusal;
  return new AppError(code, `${message} (with ${description})`, { where, fix, cause: refusal });
}
