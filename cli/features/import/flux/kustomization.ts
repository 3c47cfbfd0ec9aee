/** This file renders one Kustomization as Flux's kustomize-controller does. */
import { posix } from "node:path";
import * as z from "zod/mini";
import type { AppError } from "../../../../shared/errors.ts";
import { type JsonObject, type KubeObject, objectsAt } from "../../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import type { OldObject } from "../application.ts";
import { finding, gap, gapsIn, pruneNote, readSpec } from "../findings.ts";
import { isWithin, type OldFiles, pathOf } from "../old/files.ts";
import { requireFolder } from "../old/git-sources.ts";
import { mergeAll } from "../old/helm-values.ts";
import { kustomize, listAt } from "../old/kustomize.ts";
import { type Cluster, commonMetadata, dependsOn, idOf, reference } from "./cluster.ts";
import { withFluxBuild } from "./flux-build.ts";
import { inlineVariables, postBuild, readPostBuild, substituted } from "./post-build.ts";

const objects = z.array(z.record(z.string(), z.json()));
export const patchSettings = z.partial(
  z.object({ patches: objects, patchesStrategicMerge: objects, patchesJson6902: objects, images: objects }),
);

const optionalSettings = z.object({
  path: z.string(),
  targetNamespace: z.string(),
  namePrefix: z.string(),
  nameSuffix: z.string(),
  components: z.array(z.string()),
  ignoreMissingComponents: z.boolean(),
  wait: z.boolean(),
  suspend: z.boolean(),
  prune: z.boolean(),
  commonMetadata,
  dependsOn,
  postBuild,
});
const schema = z.object({ sourceRef: reference, ...patchSettings.shape, ...z.partial(optionalSettings).shape });
const HARMLESS =
  /^(?:interval|retryInterval|timeout|decryption|healthChecks|deletionPolicy|validation|kubeConfig|sourceRef\.apiVersion)$/;

/** Flux never reads these files. */
const IGNORED = `.github/ .circleci/ .travis.yml .gitlab-ci.yml appveyor.yml .drone.yml cloudbuild.yaml
  codeship-services.yml codeship-steps.yml .goreleaser.yml .sops.yaml .flux.yaml`.split(/\s+/);

export async function renderKustomization(
  cluster: Cluster,
  from: OldObject,
  notes: AppError[],
): Promise<{ spec: z.infer<typeof schema>; objects: OldObject[] }> {
  const { old } = cluster;
  const spec = readSpec(schema, from, HARMLESS, notes);
  const ofSettings = new Set(gapsIn({ notes }).filter((each) => !from.notes?.includes(each)));
  if (spec.suspend) notes.push(suspendedNote(from));
  if (spec.prune === false) notes.push(pruneNote(from, "Flux"));
  const { top, folder, ignore } = await cluster.folderOf(from, spec.sourceRef, spec.path ?? ".", notes);
  requireFolder(old.files, folder, from, notes);
  const scanned = old.files.kustomizationIn(folder) === undefined && {
    resources: await scan(old.files, top, folder, ignore),
  };
  const components = (spec.components ?? []).filter(
    (each) => !spec.ignoreMissingComponents || old.files.kustomizationIn(pathOf(folder, each)),
  );
  const edit = (given: JsonObject): JsonObject => ({
    ...withPatches(given, spec),
    ...scanned,
    ...(spec.targetNamespace !== undefined && { namespace: spec.targetNamespace }),
    ...(spec.namePrefix !== undefined && { namePrefix: spec.namePrefix }),
    ...(spec.nameSuffix !== undefined && { nameSuffix: spec.nameSuffix }),
    components: [...listAt(given, "components"), ...components],
  });
  const built = await kustomize(old, folder, edit, from);
  if (built.releases[0] !== undefined)
    throw finding(built.releases[0], "Flux does not render helmCharts", "write a HelmRelease");
  if (scanned) notes.push(...ignoredFiles(old.files, folder, scanned.resources, from));
  // A Kustomization may itself apply the ConfigMap or Secret that has its variables.
  const wanted = spec.postBuild?.substituteFrom?.map((each) => idOf(from, each)) ?? [];
  for (const each of built.objects.filter((one) => wanted.includes(idOf(one)))) {
    cluster.apply([await substituted(old, each, { known: new Map(), missing: [], isActive: false })]);
  }
  const variables = await readPostBuild(cluster, from, spec.postBuild ?? {}, built.objects, notes);
  const objects: OldObject[] = [];
  for (const each of built.objects) {
    const result = await substituted(old, each, variables);
    objects.push({ ...result, object: withMetadata(result.object, spec.commonMetadata) });
  }
  const substitute = inlineVariables(variables, built.objects);
  const rendered = await withFluxBuild(old, { from, folder, inputs: built.inputs, substitute }, objects, notes);
  // What is unknown here is also unknown for the Kustomizations and variables among the objects.
  const inherited = gapsIn({ notes }).filter((each) => !ofSettings.has(each));
  return { spec, objects: rendered.map((each) => ({ ...each, notes: [...(each.notes ?? []), ...inherited] })) };
}

export function suspendedNote(from: OldObject): AppError {
  const message = `the ${from.object.kind} is suspended, but a site will apply what the checkout says, which may differ from what its cluster runs`;
  return gap(`what the suspended ${from.object.kind} last applied`, from, message);
}

export function withMetadata(object: KubeObject, metadata: z.infer<typeof commonMetadata> | undefined): KubeObject {
  return metadata === undefined ? object : (mergeAll([object, { metadata }]) as KubeObject);
}

export function withPatches(given: JsonObject, settings: z.infer<typeof patchSettings>): JsonObject {
  const { patches = [], patchesStrategicMerge = [], patchesJson6902 = [], images = [] } = settings;
  const byName = new Map(objectsAt(given, "images").map((image) => [image["name"], image]));
  for (const image of images) {
    const isMoved = "newTag" in image || "digest" in image;
    byName.set(image["name"], { ...byName.get(image["name"]), ...(isMoved && { newTag: "", digest: "" }), ...image });
  }
  return {
    ...given,
    images: [...byName.values()],
    patches: [
      ...listAt(given, "patches"),
      ...patchesStrategicMerge.map((patch) => ({ patch: JSON.stringify(patch) })),
      ...patches,
      ...patchesJson6902.map((each) => ({ ...each, patch: JSON.stringify(each["patch"]) })),
    ],
  };
}

/** Without a kustomization, Flux takes all YAML files, and each folder that has a kustomization. */
async function scan(files: OldFiles, top: string, folder: string, ignore: string): Promise<string[]> {
  const patterns = [...IGNORED, ...ignore.split("\n").map((line) => line.trim())].filter((line) => /^[^#]/.test(line));
  const visible = await files.visible(top, [
    "--exclude-per-directory=.sourceignore",
    ...patterns.map((each) => `--exclude=${each}`),
  ]);
  const resources = files.below(folder).flatMap((file) => {
    if (!visible.has(file) || !/\.ya?ml$|\/Kustomization$/.test(file)) return [];
    const parts = posix.relative(folder, file).split("/");
    const paths = parts.map((_, index) => `./${parts.slice(0, index + 1).join("/")}`);
    return paths.find((path) => files.kustomizationIn(pathOf(folder, path)) !== undefined) ?? paths.slice(-1);
  });
  return [...new Set(resources)];
}

/** The import lets Git apply the ignore patterns, and Flux reads some patterns differently. */
function ignoredFiles(files: OldFiles, folder: string, resources: readonly string[], from: OldObject): AppError[] {
  const paths = resources.map((each) => pathOf(folder, each));
  const ignored = files
    .below(folder)
    .filter(
      (file) => /\.ya?ml$/.test(file) && !paths.some((path) => isWithin(file, path)) && files.objects(file).length > 0,
    );
  const message = `the import has left out ${listFirst(ignored, 3)}, because of the patterns that Flux ignores`;
  return ignored.length === 0 ? [] : [gap("ignored files", from, message, "check that no cluster has these objects")];
}
