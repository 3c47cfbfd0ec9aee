/** This file generates the Applications of an ApplicationSet, if that needs no running Argo CD. */
import { posix } from "node:path";
import { matchesLabels } from "../../../../shared/contract/documents/label-selector.ts";
import type { LabelSelector, Labels } from "../../../../shared/contract/documents/schema-types.ts";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../../shared/yaml/yaml-documents.ts";
import { dnsName, formatPlace, type OldObject } from "../application.ts";
import { finding } from "../findings.ts";
import { mapLeaves } from "../json-leaves.ts";
import { pathOf } from "../old/files.ts";
import { mergeAll, parseValues } from "../old/helm-values.ts";
import type { OldRepository } from "../old/repository.ts";
import { LIST_FIX, SECRET_TYPE } from "./cluster-list.ts";
import { matchesFile } from "./sources.ts";
import { filled, flattened, GENERATE_FIX } from "./template.ts";

export async function generateApplications(old: OldRepository, set: OldObject): Promise<OldObject[]> {
  const spec = objectAt(set.object, "spec");
  const applications: OldObject[] = [];
  for (const generator of objectsAt(spec, "generators")) {
    // A generator's own template must have all required fields, and leaves those empty that it
    // keeps.
    const own = JSON.parse(
      JSON.stringify(objectAt(objectAt(generator, kindOf(generator)), "template")),
      (_, value) => value || undefined,
    );
    const given = { template: mergeAll([spec["template"], own]), patch: String(spec["templatePatch"] ?? "") };
    for (const parameters of await generate(old, set, generator)) {
      const { template, patch } = await filled(old.files.home, set, given, parameters);
      const merged = mergeAll([template, parseValues(patch, set)]);
      const metadata = { ...objectAt(merged, "metadata"), name: String(objectAt(merged, "metadata")["name"]) };
      const object: KubeObject = { ...merged, apiVersion: set.object.apiVersion, kind: "Application", metadata };
      applications.push({ ...set, object });
    }
  }
  return applications;
}

function kindOf(generator: JsonObject): string {
  return Object.keys(generator)
    .filter((key) => key !== "selector")
    .join(" with ");
}

/** The second generator of a matrix may use the parameters of the first, which are `outer`. */
async function generate(
  old: OldRepository,
  set: OldObject,
  generator: JsonObject,
  outer?: JsonObject,
): Promise<JsonObject[]> {
  const kind = kindOf(generator);
  const fill = <T extends Json>(template: T, parameters: JsonObject) =>
    filled(old.files.home, set, template, parameters);
  const { values, generators = [], template: _, ...given } = objectAt(generator, kind);
  const settings = outer === undefined ? given : await fill(given, outer);
  const [first = {}, ...others] = objectsAt({ generators }, "generators");
  let all: JsonObject[] = [];
  if (kind === "list") {
    const more = readYamlAsKubectl(String(settings["elementsYaml"] ?? ""), formatPlace(set)).documents[0]?.value;
    all = [settings["elements"], more].flat().filter(isJsonObject);
  } else if (kind === "clusters") all = fromClusters(old, set, settings);
  else if (kind === "git") all = await fromGit(old, set, settings);
  else if (kind === "matrix") {
    for (const a of await generate(old, set, first, outer)) {
      for (const b of await generate(old, set, others[0] ?? {}, mergeAll([outer, a]))) all.push(mergeAll([b, a]));
    }
  } else if (kind === "merge") {
    const keyOf = (each: JsonObject): string =>
      JSON.stringify([settings["mergeKeys"]].flat().map((key) => flattened(each).get(String(key))));
    all = await generate(old, set, first, outer);
    for (const other of others) {
      const byKey = new Map((await generate(old, set, other, outer)).map((each) => [keyOf(each), each]));
      all = all.map((each) => mergeAll([each, byKey.get(keyOf(each))]));
    }
  } else throw finding(set, `the import does not evaluate the generator ${kind} of an ApplicationSet`, GENERATE_FIX);
  const results: JsonObject[] = [];
  for (const each of all)
    results.push(mergeAll([each, values && { values: await fill(values, mergeAll([outer, each])) }]));
  return results.filter((each) => isSelected(generator, Object.fromEntries(flattened(each))));
}

function isSelected(settings: JsonObject, labels: Labels): boolean {
  const selector = objectAt(settings, "selector");
  const parts = {
    matchLabels: objectAt(selector, "matchLabels"),
    matchExpressions: objectsAt(selector, "matchExpressions"),
  };
  return matchesLabels(mapLeaves(parts, String) as LabelSelector, labels);
}

function fromClusters({ argoClusters }: OldRepository, set: OldObject, settings: JsonObject): JsonObject[] {
  if (argoClusters.length === 0)
    throw finding(set, "the generator clusters needs the list of clusters, which Argo CD keeps outside Git", LIST_FIX);
  // Any selector leaves out a cluster that has no Secret.
  const isForAll = flattened(objectAt(settings, "selector")).size === 0;
  const clusters = argoClusters
    .filter(({ labels }) => isForAll || (SECRET_TYPE in labels && isSelected(settings, labels)))
    .map(({ labels, annotations, ...rest }) => {
      const nameNormalized = rest.name.toLowerCase().replaceAll(/[^a-z0-9.-]/g, "-");
      return { ...rest, nameNormalized, metadata: { labels, annotations } };
    });
  return settings["flatList"] === true ? [{ clusters }] : clusters;
}

async function fromGit(
  { files, sources, notes }: OldRepository,
  set: OldObject,
  settings: JsonObject,
): Promise<JsonObject[]> {
  const isFiles = "files" in settings;
  const rules = objectsAt(settings, isFiles ? "files" : "directories").map(({ path, exclude }) => {
    return {
      pattern: pathOf(String(path)),
      folder: posix.dirname(pathOf(String(path)).replace(/[*?[{].*/, "*")),
      exclude,
    };
  });
  const reference = { url: String(settings["repoURL"]), revision: String(settings["revision"] ?? "") };
  sources.recognize(rules.map(({ folder }) => ({ ...reference, path: folder })));
  const isOwn = sources.isOwn(reference.url);
  if (isOwn) await sources.requireRevision(reference.revision, set, notes);
  const top = isOwn ? "." : await sources.topOf({ ...reference, path: rules[0]?.folder ?? "." }, set, []);
  const below = rules
    .flatMap(({ folder }) => files.below(pathOf(top, folder)))
    .map((file) => posix.relative(top, file));
  const paths = isFiles
    ? below
    : below.flatMap((file) => [...file.matchAll(/\//g)].map(({ index }) => file.slice(0, index)));
  return [...new Set(paths)].flatMap((found) => {
    const matching = rules.filter(({ pattern }) => (isFiles ? matchesFile : posix.matchesGlob)(found, pattern));
    if (matching.length === 0 || matching.some(({ exclude }) => exclude === true)) return [];
    const folder = isFiles ? posix.dirname(found) : found;
    const [basename, filename] = [posix.basename(folder), posix.basename(found)];
    const path = {
      path: folder,
      basename,
      basenameNormalized: dnsName(basename),
      segments: folder.split("/"),
      ...(isFiles && { filename }),
    };
    const prefix = settings["pathParamPrefix"];
    const contents = isFiles ? [files.documents(pathOf(top, found))[0]?.value ?? {}].flat() : [{}];
    return contents.map((content) => mergeAll([content, prefix ? { [String(prefix)]: { path } } : { path }]));
  });
}
