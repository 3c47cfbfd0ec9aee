/** This file runs kustomize as Flux and Argo CD do, and finds the source line of each object. */

import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { AppError, messageOf } from "../../../../shared/errors.ts";
import {
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../../shared/kubernetes/kube-object.ts";
import { mappingIn } from "../../../build/content/chart-files.ts";
import { fileReferences, findKustomize, REMOTE } from "../../../build/content/kustomize.ts";
import { boundedInputs } from "../../../build/content/kustomize-inputs.ts";
import { isKubectl, runTool } from "../../../build/content/run-tool.ts";
import { splitDocuments } from "../../../build/content/tool-output.ts";
import { formatPlace, type OldObject, type Place, type Release } from "../application.ts";
import { cached } from "../cached.ts";
import { finding } from "../findings.ts";
import { chartAt } from "./charts.ts";
import { isWithin, type OldFiles, parseObjects, pathOf } from "./files.ts";
import { withPlaintextHashes } from "./generated-secrets.ts";
import { mergeAll, readValuesFile } from "./helm-values.ts";
import type { Built, OldRepository } from "./repository.ts";

const ORIGIN = "config.kubernetes.io/origin";
const ORIGIN_LINES = /^( *)config\.kubernetes\.io\/origin: .*\n(?:\1 .*\n)*/m;
const LISTS = ["resources", "bases", "components"];

/** An object of this kind takes the place of a download that failed, and carries its error. */
export const MISSING_KIND = "MissingDownload";

/** Maps each file that the import has added to a kustomization to what the file stands for. */
type Added = Map<string, Place & { release?: Release; problems?: AppError[] }>;

/** `edit` adds the old tool's settings to the folder's kustomization, which is `{}` if missing. */
export async function kustomize(
  old: OldRepository,
  folder: string,
  edit: (kustomization: JsonObject) => JsonObject,
  place: Place,
): Promise<Built> {
  const { files } = old;
  const added: Added = new Map();
  const top = { ...edit(kustomizationOf(files, folder)), buildMetadata: ["originAnnotations"] };
  const key = JSON.stringify([folder, top]);
  const known = old.built.get(key);
  if (known !== undefined) return known;
  const inputs = boundedInputs(files, folder, top);
  for (const file of inputs) if (!isWithin(file, folder)) old.included.add(old.sources.inCheckout(file));
  await mkdir(join(files.top, folder), { recursive: true });
  for (const [each, kustomization] of kustomizationsFrom(files, folder, top)) {
    const file = files.kustomizationIn(each) ?? pathOf(each, "kustomization.yaml");
    const local = await withLocalResources(old, file, kustomization, added);
    await writeFile(join(files.top, file), JSON.stringify(local));
  }
  const output = await build(old, join(files.top, folder), place, { isTrusted: true })
    .catch((error: unknown) =>
      Promise.reject([...added.values()].find(({ problems }) => problems)?.problems?.[0] ?? error),
    )
    .finally(() => files.kustomizationIn(folder) ?? rm(join(files.top, folder, "kustomization.yaml")));
  const all = splitDocuments(await withPlaintextHashes(old, output, place)).flatMap((document) => {
    const origin = mappingIn(String(mappingIn(ORIGIN_LINES.exec(document)?.[0])[ORIGIN]));
    const file = pathOf(folder, String(origin["path"] ?? origin["configuredIn"]));
    const text = document.replace(ORIGIN_LINES, "").replace(/^ {2}annotations:\n(?= {2}\S)/m, "");
    return files.printed(text, `kustomize build ${folder}`).map((object) => {
      const found = files.has(file) ? placeOf(files, file, object) : { file: place.file, line: place.line };
      return { object, text, ...found, ...added.get(file) };
    });
  });
  const releases = [...added.values()].flatMap(({ release }) => release ?? []);
  for (const release of releases) {
    release.postRender = async () => all.flatMap((each) => (each.release === release ? [each.object] : []));
  }
  const run = { folder, settings: edit({}), inputs, origins: all };
  const objects = all.flatMap((each) => (each.release === undefined ? { ...each, build: run } : []));
  const built = { objects, releases, inputs };
  old.built.set(key, built);
  return built;
}

/** Applies the patches and images of a kustomization to objects, as Flux's post renderer does. */
export async function transform(
  old: OldRepository,
  objects: KubeObject[],
  settings: JsonObject,
  place: Place,
): Promise<KubeObject[]> {
  boundedInputs(old.files, formatPlace(place), settings);
  const folder = await mkdtemp(join(old.files.home, "transform-"));
  await writeFile(join(folder, "objects.yaml"), asDocuments(objects));
  await writeFile(join(folder, "kustomization.yaml"), JSON.stringify({ ...settings, resources: ["objects.yaml"] }));
  return parseObjects(await build(old, folder, place, { isTrusted: false }), formatPlace(place));
}

/** A folder that is not trusted may read only its own files, but may download. */
async function build(
  { files, env }: OldRepository,
  folder: string,
  place: Place,
  { isTrusted }: { isTrusted: boolean },
): Promise<string> {
  const where = formatPlace(place);
  const file = await findKustomize(where);
  const args = [
    isKubectl(file) ? "kustomize" : "build",
    folder,
    ...(isTrusted ? ["--load-restrictor=LoadRestrictionsNone"] : []),
  ];
  try {
    return (await runTool({ file, args, home: files.home, ...(!isTrusted && { env }) })).stdout;
  } catch (cause) {
    const message = messageOf(cause)
      .replaceAll(`${files.top}/`, "")
      .replaceAll(/# Warning: [^|]*\| /g, "");
    throw new AppError("config", message, { where, fix: "correct this in the checkout", cause });
  }
}

export function kustomizationOf(files: OldFiles, folder: string): JsonObject {
  const file = files.kustomizationIn(folder);
  return file === undefined ? {} : mergeAll(files.documents(file).map(({ value }) => value));
}

export function listAt(object: JsonObject, ...keys: string[]): Json[] {
  return keys.flatMap((key) => object[key] ?? []);
}

/** Returns the files and folders whose objects a kustomization includes. */
export function includedPaths(folder: string, kustomization: JsonObject): string[] {
  return listAt(kustomization, ...LISTS).map((each) => pathOf(folder, String(each)));
}

/** Returns the kustomization of a folder and all those that it includes, by their folders. */
export function kustomizationsFrom(
  files: OldFiles,
  folder: string,
  top = kustomizationOf(files, folder),
): Map<string, JsonObject> {
  const found = new Map([[folder, top]]);
  for (const [each, kustomization] of found) {
    for (const path of includedPaths(each, kustomization)) {
      if (!found.has(path) && files.kustomizationIn(path) !== undefined) found.set(path, kustomizationOf(files, path));
    }
  }
  return found;
}

/** Replaces downloads, charts and KSOPS generators by files, so that kustomize needs no plugin. */
async function withLocalResources(
  old: OldRepository,
  file: string,
  given: JsonObject,
  added: Added,
): Promise<JsonObject> {
  const { files } = old;
  const folder = posix.dirname(file);
  const at = (text: unknown): Place => files.lineWith({ file, line: 1 }, String(text));
  const pluginsIn = (name: Json): KubeObject[] =>
    files.objects(pathOf(folder, String(name))).map(({ object }) => object);
  const { helmCharts: _, helmGlobals: __, bases: ___, ...rest } = given;
  for (const { reference } of fileReferences([rest, listAt(rest, "generators").map(pluginsIn)], [])) {
    const path = reference.replace(/^[^=/]*=/, "");
    if (!path.startsWith("/") && !pathOf(folder, path).startsWith("..")) continue;
    throw finding(at(reference), `${path} is outside the checkout`, "copy it into the checkout");
  }
  const add = async (text: string, meaning: NonNullable<ReturnType<Added["get"]>>): Promise<string> => {
    const name = `.added-${added.size}.yaml`;
    added.set(pathOf(folder, name), meaning);
    await writeFile(join(files.top, folder, name), text);
    return name;
  };
  const resources: Json[] = [];
  for (const entry of listAt(given, "resources", "bases").map(String)) {
    const download = REMOTE.test(entry) ? await downloaded(old, entry, at(entry), added.size) : null;
    resources.push(download === null ? entry : await add(download.text, download.meaning));
  }
  for (const chart of objectsAt(given, "helmCharts")) {
    const release = await releaseOf(old, chart, given, at(`name: ${chart["name"]}`));
    resources.push(await add(asDocuments((await old.charts.render(release)).wanted), { ...at("helmCharts"), release }));
  }
  const isKsops = (name: Json): boolean => pluginsIn(name).some((each) => each.kind === "ksops" && !each["secretFrom"]);
  const generators = listAt(given, "generators");
  resources.push(
    ...generators
      .filter(isKsops)
      .flatMap(pluginsIn)
      .flatMap((each) => listAt(each, "files")),
  );
  if (generators.some(isKsops)) boundedInputs(files, folder, { resources });
  return { ...rest, resources, generators: generators.filter((each) => !isKsops(each)) };
}

async function downloaded(
  old: OldRepository,
  url: string,
  place: Place,
  number: number,
): Promise<{ text: string; meaning: Omit<OldObject, "object"> }> {
  const download = async (): Promise<string> => {
    const folder = await mkdtemp(join(old.files.home, "download-"));
    await writeFile(join(folder, "kustomization.yaml"), JSON.stringify({ resources: [url] }));
    return build(old, folder, place, { isTrusted: false });
  };
  try {
    const notes = [finding(place, `the bundle has a copy of ${url}`, "replace these manifests when you upgrade")];
    return { text: await cached(old.downloads, url, download), meaning: { ...place, notes } };
  } catch (cause) {
    const details = { where: formatPlace(place), fix: "check your access to it, or save it in the checkout", cause };
    const problems = [
      new AppError("unreachable", `a remote resource cannot be downloaded: ${messageOf(cause)}`, details),
    ];
    const object = { apiVersion: "skerry.dev/v1", kind: MISSING_KIND, metadata: { name: `download-${number}` } };
    return { text: asDocuments([object]), meaning: { ...place, problems } };
  }
}

async function releaseOf(
  old: OldRepository,
  chart: JsonObject,
  kustomization: JsonObject,
  place: Place,
): Promise<Release> {
  const text = (key: string): string => String(chart[key] ?? "");
  const folder = posix.dirname(place.file);
  const name = text("releaseName") || "release-name";
  const read = (key: string) =>
    Promise.all(listAt(chart, key).map((each) => readValuesFile(old, pathOf(folder, String(each)), name, place)));
  const inline = { ...place, pointer: "/helmCharts/0/valuesInline", values: objectAt(chart, "valuesInline") };
  const own = text("valuesMerge") === "replace" ? [] : await read("valuesFile");
  const home = String(objectAt(kustomization, "helmGlobals")["chartHome"] ?? "charts");
  return {
    ...place,
    name,
    namespace: text("namespace") || String(kustomization["namespace"] ?? "default"),
    chart:
      text("repo") === ""
        ? pathOf(folder, home, text("name"))
        : chartAt(text("repo"), text("name"), text("version"), place),
    values: [
      ...(text("valuesMerge") === "merge" ? [inline, ...own] : [...own, inline]),
      ...(await read("additionalValuesFiles")),
    ],
    parameters: [],
    skipCrds: chart["includeCRDs"] !== true,
  };
}

/** Kustomize may have added a prefix or a suffix to the name. */
function placeOf(files: OldFiles, file: string, { kind, metadata }: KubeObject): Place {
  const ofKind = files.objects(file).filter(({ object }) => object.kind === kind);
  const named = ofKind.filter(({ object }) => metadata.name.includes(object.metadata.name));
  const [longest] = named.toSorted((a, b) => b.object.metadata.name.length - a.object.metadata.name.length);
  return { file, line: (longest ?? ofKind[0] ?? files.lineWith({ file, line: 1 }, `${kind.slice(1)}Generator`)).line };
}

function asDocuments(objects: readonly KubeObject[]): string {
  return objects.map((object) => `---\n${JSON.stringify(object)}\n`).join("");
}
