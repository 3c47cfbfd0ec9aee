/** This file renders one source of an Application as Argo CD's repo server does. */
import { posix } from "node:path";
import * as z from "zod/mini";
import { type JsonObject, objectAt, objectsAt } from "../../../../shared/kubernetes/kube-object.ts";
import { type Application, addFindings, type OldObject, type Release } from "../application.ts";
import { attempt, finding, readSpec } from "../findings.ts";
import { chartAt } from "../old/charts.ts";
import { unsealObject } from "../old/encrypted.ts";
import { objectsIn, pathOf } from "../old/files.ts";
import { type GitReference, requireFolder } from "../old/git-sources.ts";
import { literalParameter, mergeAll, parseValues, readValuesFile } from "../old/helm-values.ts";
import { kustomize, listAt } from "../old/kustomize.ts";
import type { OldRepository } from "../old/repository.ts";

const text = z.coerce.string();
const flag = z.boolean();
const object = z.record(z.string(), z.json());
const helm = z.object({
  releaseName: text,
  namespace: text,
  valueFiles: z.array(text),
  ignoreMissingValueFiles: flag,
  values: z.string(),
  valuesObject: object,
  parameters: z.array(z.object({ name: text, value: z.optional(text), forceString: z.optional(flag) })),
  fileParameters: z.array(z.object({ name: text, path: text })),
  skipCrds: flag,
});
const kustomizeSettings = z.partial(
  z.object({
    namePrefix: text,
    nameSuffix: text,
    namespace: text,
    images: z.array(text),
    replicas: z.array(z.object({ name: text, count: z.coerce.number() })),
    commonLabels: object,
    labelWithoutSelector: flag,
    labelIncludeTemplates: flag,
    commonAnnotations: object,
    patches: z.array(object),
    components: z.array(text),
  }),
);
const optionalSettings = z.object({
  targetRevision: text,
  path: text,
  chart: text,
  ref: text,
  helm: z.partial(helm),
  kustomize: kustomizeSettings,
  directory: z.partial(z.object({ recurse: flag, include: text, exclude: text })),
  plugin: object,
});
export const sourceSchema = z.object({ repoURL: z.string(), ...z.partial(optionalSettings).shape });

export type Source = z.infer<typeof sourceSchema>;

const SAVE_OUTPUT =
  "save the output of `argocd app manifests` in a folder of the checkout, and let the source name only that folder";

export function gitReferenceOf({ repoURL: url, targetRevision: revision, path = "." }: Source): GitReference {
  return { url, revision, path };
}

/** `all` are the Application's sources, one of which may hold the values files of another. */
export async function addSource(
  old: OldRepository,
  given: Source,
  all: readonly Source[],
  application: Application,
): Promise<void> {
  const { files } = old;
  if (given.plugin !== undefined)
    throw finding(
      application,
      "the import runs no plugin of Argo CD",
      `if it only runs kustomize or Helm, remove \`plugin\` in the checkout; otherwise ${SAVE_OUTPUT}`,
    );
  if (given.chart !== undefined || given.repoURL.startsWith("oci:")) {
    const url = given.repoURL.includes("://") ? given.repoURL : `oci://${given.repoURL}`;
    const name = given.repoURL.startsWith("oci:") ? "" : (given.chart ?? "");
    return addRelease(old, given, all, application, chartAt(url, name, given.targetRevision, application));
  }
  if (given.path === undefined && given.ref !== undefined) return;
  const top = await old.sources.topOf(gitReferenceOf(given), application, application.notes);
  const folder = requireFolder(files, pathOf(top, given.path ?? ""), application, application.notes);
  const source = withOverrides(old, given, folder, application);
  const isDetected = [source.helm, source.kustomize, source.directory].every((each) =>
    Object.values(each ?? {}).every((value) => !value),
  );
  if (isDetected ? files.has(pathOf(folder, "Chart.yaml")) : source.helm)
    return addRelease(old, source, all, application, folder);
  const built = (isDetected ? files.kustomizationIn(folder) : source.kustomize)
    ? await kustomize(old, folder, (own) => withSettings(own, source.kustomize ?? {}), application)
    : { objects: await readManifests(old, manifestsIn(old, folder, source), application), releases: [] };
  application.releases.push(...built.releases);
  for (const each of built.objects) {
    addFindings(application, each);
    const { file, line, build } = each;
    application.objects.push({ file, line, build, object: await unsealObject(old, each.object, each) });
  }
}

/** Argo CD Image Updater writes the current image tags into these files. */
function withOverrides({ files }: OldRepository, source: Source, folder: string, application: Application): Source {
  return [".argocd-source.yaml", `.argocd-source-${application.name}.yaml`].reduce((merged, name) => {
    const file = pathOf(folder, name);
    if (!files.has(file)) return merged;
    const spec = mergeAll([merged, files.documents(file)[0]?.value]);
    const from = { file, line: 1, object: { apiVersion: "", kind: "source", metadata: { name }, spec } };
    return readSpec(sourceSchema, from, /^$/, application.notes);
  }, source);
}

async function addRelease(
  old: OldRepository,
  source: Source,
  all: readonly Source[],
  application: Application,
  chart: Release["chart"],
): Promise<void> {
  const { file, line, notes } = application;
  const { helm = {} } = source;
  const name = helm.releaseName || application.name;
  const namespace = helm.namespace ?? application.namespace ?? "default";
  const expanded = (value: string): string =>
    value.replaceAll(/\$(?:\$|(\w+)|\{(\w+)\})/g, (whole, bare?: string, inBraces?: string) => {
      const variable = bare ?? inBraces ?? "$";
      const known = { $: "$", ARGOCD_APP_NAME: application.name, ARGOCD_APP_NAMESPACE: namespace }[variable];
      if (known !== undefined || !/^(?:ARGOCD|KUBE)_/.test(variable)) return known ?? "";
      throw finding(application, `only Argo CD knows the value of ${whole}`, "write the value itself");
    });
  const pathTo = async (given: string): Promise<string> => {
    // The plugin helm-secrets marks an encrypted file with a scheme, which may name a key.
    const path = given.replace(/^secrets[\w+-]*:\/\/(?:.*\?)?/, "");
    const other = all.find(({ ref }) => path.startsWith(`$${ref}/`));
    if (other === undefined && (typeof chart !== "string" || path.includes("://"))) {
      throw finding(
        application,
        `the values file ${given} is not in a Git repository`,
        "copy its content into valuesObject",
      );
    }
    if (other === undefined && !path.startsWith("/")) return pathOf(String(chart), expanded(path));
    const inside = expanded(path.slice(path.indexOf("/")));
    return pathOf(
      await old.sources.topOf({ ...gitReferenceOf(other ?? source), path: inside }, application, notes),
      inside,
    );
  };
  const release: Release = {
    file,
    line,
    name,
    namespace,
    chart,
    values: [],
    parameters: [],
    skipCrds: helm.skipCrds === true,
  };
  for (const given of helm.valueFiles ?? []) {
    if (given === "values.yaml" && release.values.length === 0) continue;
    const path = await pathTo(given);
    if (old.files.has(path) || !helm.ignoreMissingValueFiles)
      release.values.push(await readValuesFile(old, path, name, application));
  }
  const values = helm.valuesObject ?? parseValues(helm.values ?? "", application);
  release.values.push({ file, line, pointer: "/spec/source/helm/valuesObject", values });
  for (const { name: path, value = "", forceString = false } of helm.parameters ?? []) {
    const escaped = /^\{.*\}$/s.test(value) ? value : value.replaceAll(/(?<!\\),/g, String.raw`\,`);
    release.parameters.push({ path, value: expanded(escaped), isString: forceString });
  }
  for (const { name: path, path: given } of helm.fileParameters ?? []) {
    release.parameters.push({
      path,
      value: literalParameter(String(old.files.bytes(await pathTo(given), application))),
      isString: true,
    });
  }
  application.releases.push(release);
}

/** Argo CD makes these changes with `kustomize edit`. */
function withSettings(own: JsonObject, settings: z.infer<typeof kustomizeSettings>): JsonObject {
  const {
    images = [],
    replicas = [],
    patches = [],
    components = [],
    commonLabels,
    labelWithoutSelector,
    labelIncludeTemplates = false,
    ...direct
  } = settings;
  const byName = new Map(objectsAt(own, "images").map((image) => [image["name"], image]));
  for (const image of images) {
    const [, before, after = "", newTag = "", digest = ""] =
      /^(?:([^=]+)=)?(.+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(image) ?? [];
    const given = Object.entries({ name: before ?? after, newName: before === undefined ? "" : after, newTag, digest });
    const kept = byName.get(before ?? after);
    byName.set(
      before ?? after,
      Object.fromEntries(given.map(([key, value]) => [key, value === "*" ? (kept?.[key] ?? "") : value])),
    );
  }
  const labels = labelWithoutSelector ? [{ pairs: commonLabels ?? {}, includeTemplates: labelIncludeTemplates }] : [];
  return {
    ...mergeAll([own, direct]),
    ...(commonLabels !== undefined &&
      !labelWithoutSelector && { commonLabels: { ...objectAt(own, "commonLabels"), ...commonLabels } }),
    labels: [...listAt(own, "labels"), ...labels],
    images: [...byName.values()],
    replicas: [...listAt(own, "replicas"), ...replicas],
    patches: [...listAt(own, "patches"), ...patches],
    components: [...listAt(own, "components"), ...components],
  };
}

/** In Argo CD's patterns for files, `*` also matches `/`. */
export function matchesFile(path: string, pattern: string): boolean {
  return posix.matchesGlob(path, pattern) || posix.matchesGlob(path.replaceAll("/", ":"), pattern.replaceAll("/", ":"));
}

/**
 * Returns the files that Argo CD reads from a folder that is neither a chart nor a kustomization.
 */
export function manifestsIn({ files }: OldRepository, folder: string, { directory = {} }: Source): string[] {
  return files.below(folder).filter((file) => {
    const path = posix.relative(folder, file);
    if (!/\.(?:ya?ml|json|jsonnet)$/.test(path) || (path.includes("/") && !directory.recurse)) return false;
    if (!matchesFile(path, directory.include || "*") || matchesFile(path, directory.exclude ?? "")) return false;
    const text = String(files.bytes(file));
    return path.endsWith(".jsonnet") || (/\bkind"?:/.test(text) && !text.includes("+argocd:skip-file-rendering"));
  });
}

async function readManifests(
  { files }: OldRepository,
  paths: readonly string[],
  application: Application,
): Promise<OldObject[]> {
  const read = (file: string): OldObject[] => {
    if (file.endsWith(".jsonnet")) throw finding({ file, line: 1 }, "the import does not run Jsonnet", SAVE_OUTPUT);
    for (const { lineOf } of files.documents(file).filter(({ value }) => objectsIn(value).length === 0)) {
      const message = "a document is left out, because it lacks apiVersion or kind";
      application.notes.push(finding({ file, line: lineOf("") }, message, "if it is a Kubernetes object, correct it"));
    }
    return files.objects(file);
  };
  const objects: OldObject[] = [];
  for (const file of paths) objects.push(...((await attempt(application, () => read(file))) ?? []));
  return objects;
}
