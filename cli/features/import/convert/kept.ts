/** This file renders the bases that a bundle keeps, so that a draft needs to add only the rest. */
import { mkdir, writeFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../../shared/crypto/sha256.ts";
import { AppError } from "../../../../shared/errors.ts";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
} from "../../../../shared/kubernetes/kube-object.ts";
import { dropClusterNamespaces, setDefaultNamespace } from "../../../build/content/default-namespace.ts";
import { splitImage } from "../../../build/images/image-name.ts";
import { yamlText } from "../../../build/yaml-text.ts";
import { dnsName, takeName } from "../application.ts";
import { equalGroups } from "../fleet/variants.ts";
import { mapLeaves } from "../json-leaves.ts";
import { type Bases, pathsIn } from "../old/bases.ts";
import { mergeAll } from "../old/helm-values.ts";
import { kustomize, listAt } from "../old/kustomize.ts";
import { OVERRIDDEN, withOverrides } from "../old/overrides.ts";
import type { OldRepository } from "../old/repository.ts";
import { asFile, type Member, nameOf } from "./installed.ts";
import { clusterScopedKinds } from "./scope.ts";

export interface Kept extends Bases {
  /** Holds the objects of the kustomization. */
  objects: Map<string, KubeObject>;
  /** This is set if some of these objects need the application's default namespace. */
  namespace: string | undefined;
}

/** Throws if the bases give an object that no cluster has. */
export async function renderBases(
  old: OldRepository,
  bases: Bases,
  members: readonly [Member, ...Member[]],
): Promise<Kept> {
  const [{ application, objects: installed }] = members;
  const clusterScoped = clusterScopedKinds(installed.map(({ object }) => object));
  const render = async (kustomization: JsonObject): Promise<Kept> => {
    // Each content has its own folder, because the results of kustomize are remembered by folder.
    const folder = `.bundle-${sha256Hex(JSON.stringify(kustomization)).slice(0, 16)}`;
    const { own, nested } = inFolders(kustomization, "..");
    for (const [file, text] of nested) {
      await mkdir(join(old.files.top, folder, posix.dirname(file)), { recursive: true });
      await writeFile(join(old.files.top, folder, file), text);
    }
    const built = bases.inputs.length === 0 ? null : await kustomize(old, folder, () => own, application);
    const given = dropClusterNamespaces(built?.objects.map(({ object }) => asFile(object)) ?? [], clusterScoped);
    const { namespace } = application;
    const placed = namespace === undefined ? given : setDefaultNamespace(given, namespace, [], clusterScoped);
    return {
      ...bases,
      kustomization,
      objects: new Map(placed.map(({ object }) => [nameOf(object), object])),
      namespace: placed.some((file, index) => file !== given[index]) ? namespace : undefined,
    };
  };
  const kept = await render(bases.kustomization);
  const names = new Set(members.flatMap((each) => each.application.objects.map(({ object }) => object.metadata.name)));
  const renamed = [...kept.objects.values()].find(({ metadata }) => !names.has(metadata.name));
  if (renamed !== undefined) throw new AppError("unsupported", `no cluster has ${nameOf(renamed)} under this name`);
  // The image of only some clusters must not hide a new image in the base from the others.
  const [first = [], ...others] = members.map(({ objects }) =>
    objects.flatMap(({ object }) => imageChanges(kept.objects.get(nameOf(object)), object)),
  );
  const images = first.filter((image) => others.every((own) => own.some((each) => equalJson(each, image))));
  if (images.length === 0) return kept;
  const added = equalGroups(images, ({ name }) => name).map(([image]) => image);
  return render({ ...bases.kustomization, images: [...listAt(bases.kustomization, "images"), ...added] });
}

/** Returns the objects and the Helm values of the bases, with marks on what a cluster overrides. */
export function markedBases(
  old: OldRepository,
  kept: Kept,
  { objects, charts }: Member,
): { objects: Map<string, KubeObject>; values: JsonObject[] } {
  const marked = objects.flatMap((each): [string, KubeObject][] => {
    const base = kept.objects.get(nameOf(each.object));
    return base === undefined ? [] : [[nameOf(base), withOverrides(old, kept, each, base)]];
  });
  const values = charts.map(({ release }, chart) => {
    const shared = kept.values[chart] ?? [];
    const isShared = ({ file }: { file: string }) => shared.some((each) => each.file === old.sources.inCheckout(file));
    const later = release.values.slice(release.values.findLastIndex(isShared) + 1);
    const marks = later.map((each) => mapLeaves(each.values, () => OVERRIDDEN));
    const spec = { values: mergeAll([...shared.map((each) => each.values), ...marks]) };
    const base = { apiVersion: "", kind: "HelmRelease", metadata: { name: release.name }, spec };
    return objectAt(objectAt(withOverrides(old, kept, release, base), "spec"), "values");
  });
  return { objects: new Map(marked), values };
}

/** Containers are matched by their names, because a patch may put a new one first. */
function imagesIn(value: Json | undefined, path = ""): [container: string, image: string][] {
  if (Array.isArray(value))
    return value.flatMap((item, index) => imagesIn(item, `${path}/${(isJsonObject(item) && item["name"]) || index}`));
  return Object.entries(isJsonObject(value) ? value : {}).flatMap(([key, item]): [string, string][] =>
    key === "image" && typeof item === "string" ? [[path, item]] : imagesIn(item, `${path}/${key}`),
  );
}

/** People look for an image under `images` in the kustomization, and not in a patch. */
function imageChanges(built: KubeObject | undefined, wanted: KubeObject): JsonObject[] {
  const next = new Map(imagesIn(wanted));
  return imagesIn(built).flatMap(([container, before]) => {
    const after = next.get(container) ?? before;
    if (after === before) return [];
    const [{ name }, to] = [splitImage(before), splitImage(after)];
    const settings = { name, newName: to.name === name ? "" : to.name, newTag: to.tag, digest: to.digest };
    return [Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== ""))];
  });
}

/**
 * Makes the paths of a kustomization relative to a folder from which `top` leads to the top. Each
 * kustomization among its resources gets a folder, and `nested` has their files.
 */
function inFolders(kustomization: JsonObject, top: string): { own: JsonObject; nested: [string, string][] } {
  const [nested, taken] = [[] as [string, string][], new Set<string>()];
  const pathOf = (entry: Json): string => {
    if (!isJsonObject(entry)) return posix.join(top, String(entry));
    const [first = ""] = pathsIn(entry);
    const folder = `parts/${takeName(dnsName(posix.parse(first).name), taken)}`;
    const inner = inFolders(entry, `../../${top}`);
    nested.push([`${folder}/kustomization.yaml`, kustomizationYaml(inner.own)]);
    for (const [file, text] of inner.nested) nested.push([`${folder}/${file}`, text]);
    return folder;
  };
  const lists = ["resources", "components"].filter((key) => key in kustomization);
  const paths = lists.map((key) => [key, listAt(kustomization, key).map(pathOf)]);
  return { own: { ...kustomization, ...Object.fromEntries(paths) }, nested };
}

function kustomizationYaml(settings: JsonObject): string {
  return yamlText({ apiVersion: "kustomize.config.k8s.io/v1beta1", kind: "Kustomization", ...settings });
}

/** A bundle's folder is two levels below the top of the fleet repository. */
export const TOP = "../..";

/** Returns the bundle's kustomization and its inputs, with paths from the bundle's folder. */
export function kustomizationFiles(
  { files }: OldRepository,
  { kustomization, inputs }: Kept,
  manifests: readonly string[],
): [string, string | Uint8Array][] {
  if (inputs.length === 0) return [];
  const { own, nested } = inFolders(kustomization, TOP);
  const resources = [...listAt(own, "resources"), ...manifests];
  return [
    ["kustomization.yaml", kustomizationYaml({ ...own, resources })],
    ...nested,
    ...inputs.map((file): [string, Uint8Array] => [`${TOP}/${file}`, files.bytes(file)]),
  ];
}
