/**
 * This file finds the files of the old repository that a bundle can name at their old paths. It
 * prefers whole folders, so that a file which somebody later adds to a base reaches the bundle.
 */
import { join, posix } from "node:path";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  objectAt,
  objectsAt,
} from "../../../../shared/kubernetes/kube-object.ts";
import { fileReferences, REMOTE } from "../../../build/content/kustomize.ts";
import { boundedInputs } from "../../../build/content/kustomize-inputs.ts";
import { type Application, type Build, formatPlace, type Release } from "../application.ts";
import { cached } from "../cached.ts";
import { pathOf } from "./files.ts";
import type { Values } from "./helm-values.ts";
import { kustomizationOf, kustomizationsFrom, listAt } from "./kustomize.ts";
import type { OldRepository } from "./repository.ts";

/** A base cannot be at the top of the fleet repository, or in a folder that Skerry uses. */
const RESERVED = /^(?:\.|[^/]+$|(?:bundles|rollouts|sites|root|keys|sealed|signatures|joins|policies|schemas)\/)/;
/** These settings of an overlay move into the bundle's kustomization if the overlay cannot stay. */
const SETTINGS = /^(?:namespace|namePrefix|nameSuffix|labels|commonLabels|commonAnnotations)$/;

/** All paths are relative to the top of the repository. */
export interface Bases {
  /**
   * This is the bundle's kustomization. It is empty if no folder or manifest can stay. Among its
   * `resources`, a further kustomization takes the place of an overlay that has its own settings.
   */
  kustomization: JsonObject;
  /** Lists the files that this kustomization reads. */
  inputs: string[];
  /** Names the settings for all objects that only some of the clusters have. */
  uneven: string[];
  /** Holds the values that all clusters give to each chart first, and the file that has them. */
  values: (Values & { path: string })[][];
}

type Entry = [key: string, value: Json];

/** Returns what the applications have in common. They are the same one in different clusters. */
export function basesOf(old: OldRepository, applications: readonly Application[]): Bases {
  const byBuild = Map.groupBy(applications, ({ objects }) => objects.find(({ build }) => build)?.build);
  const inCheckout = (file: string): string => old.sources.inCheckout(file);
  const read = Array.from(byBuild.keys(), (build) => new Set(Array.from(build?.inputs ?? [], inCheckout)));
  const isCommon = (file: string): boolean => read.every((inputs) => inputs.has(inCheckout(file)));
  const verdicts = new Map<string, boolean>();
  const mayStay = (path: string): boolean =>
    cached(
      verdicts,
      path,
      () => inputsOf(old, path).every((file) => isCommon(file) && canStay(old, file)) && isPlain(old, path),
    );
  const [first = [], ...others] = [...byBuild].map(([build, [application]]) =>
    build && application ? entriesOf(old, application, build, mayStay) : [],
  );
  const texts = [first, ...others].map((entries) => new Set(entries.map((entry) => JSON.stringify(entry))));
  const isEven = (entry: Entry): boolean => texts.every((each) => each.has(JSON.stringify(entry)));
  const kustomization = kustomizationWith(first.filter(isEven));
  // A patch can stand for a cluster's own tag, but not for a setting that later objects need too.
  const uneven = [first, ...others]
    .flat()
    .filter(
      ([key, value]) => key !== "resources" && !(key === "images" && /"(?:newTag|digest)"/.test(JSON.stringify(value))),
    )
    .flatMap((entry) => (isEven(entry) ? [] : entry[0]));
  const [own = [], ...ofOthers] = applications.map(({ releases }) => releases.map((each) => valuesOf(old, each)));
  const values = own.map((some, chart) => {
    const end = some.findIndex(({ path }, index) => ofOthers.some((each) => each[chart]?.[index]?.path !== path));
    return end === -1 ? some : some.slice(0, end);
  });
  if (!("resources" in kustomization)) return { kustomization: {}, inputs: [], uneven: [], values };
  return {
    kustomization,
    inputs: pathsIn(kustomization).flatMap((path) => inputsOf(old, path)),
    uneven: [...new Set(uneven)],
    values,
  };
}

function kustomizationWith(entries: readonly Entry[]): JsonObject {
  const kustomization: JsonObject = {};
  for (const [key, value] of entries)
    kustomization[key] = Array.isArray(value) ? [...listAt(kustomization, key), ...value] : value;
  return kustomization;
}

/** Returns the folders and files of the old repository that the bundle's kustomization names. */
export function pathsIn(kustomization: JsonObject): string[] {
  return listAt(kustomization, "resources", "components").flatMap((each) =>
    isJsonObject(each) ? pathsIn(each) : String(each),
  );
}

/** A folder that also has objects of Flux or of other bundles cannot stay, but its parts may. */
function entriesOf(
  old: OldRepository,
  { objects }: Application,
  { folder: top, settings, origins }: Build,
  mayStay: (path: string) => boolean,
): Entry[] {
  const own = objects.filter(({ isOnlyForFlux }) => !isOnlyForFlux);
  const places = new Set(own.map(formatPlace));
  const foreign = new Set(origins.flatMap((each) => (places.has(formatPlace(each)) ? [] : each.file)));
  const stays = (path: string): boolean => mayStay(path) && !inputsOf(old, path).some((file) => foreign.has(file));
  const partsOf = (folder: string, kustomization: JsonObject): Entry[] => {
    const pathsAt = (...keys: string[]) => listAt(kustomization, ...keys).map((each) => pathOf(folder, String(each)));
    const below = pathsAt("resources", "bases")
      .filter((path) => own.some(({ file }) => inputsOf(old, path).includes(file)))
      .map((path): Entry[] =>
        stays(path) ? [["resources", [old.sources.inCheckout(path)]]] : partsOf(path, kustomizationOf(old.files, path)),
      )
      .filter((entries) => entries.length > 0);
    const isUsed = ({ name }: JsonObject): boolean =>
      own.some(({ file }) => old.files.isReadable(file) && old.files.bytes(file).includes(String(name)));
    const kept: Entry[] = [
      ...pathsAt("components")
        .filter(stays)
        .map((path): Entry => ["components", [old.sources.inCheckout(path)]]),
      ...Object.entries(kustomization).filter(
        ([key, value]) => SETTINGS.test(key) && Object.keys(value ?? {}).length > 0,
      ),
      ...imagesOf(kustomization)
        .filter((image) => isUsed(image) && !hasVariable(image))
        .map((image): Entry => ["images", [image]]),
      // A patch for a whole kind must also reach the objects that a base gets later.
      ...patchesOf(old, folder, kustomization)
        .filter(
          ({ patch, target }) =>
            target && !("name" in target) && !hasVariable(patch) && old.files.values(patch).every(isJsonObject),
        )
        .map((patch): Entry => ["patches", [patch]]),
    ];
    // An overlay's settings must reach no other part, and must not replace those of this level.
    const staysApart = ([key, value]: Entry): boolean =>
      key !== "resources" &&
      (below.length > 1 || (key !== "namespace" && !Array.isArray(value) && key in kustomization));
    const parts = below.flatMap((entries): Entry[] =>
      entries.some(staysApart) ? [["resources", [kustomizationWith(entries)]]] : entries,
    );
    return parts.length === 0 ? [] : [...parts, ...kept];
  };
  return partsOf(top, { resources: ["."], ...settings });
}

/** Flux replaces its variables after kustomize, and SOPS values need the old repository's key. */
function hasVariable(setting: Json): boolean {
  return /\$\{|ENC\[/.test(JSON.stringify(setting));
}

export function imagesOf(kustomization: JsonObject): JsonObject[] {
  return objectsAt(kustomization, "images").map((image) =>
    Object.fromEntries(Object.entries(image).filter(([, value]) => value !== "")),
  );
}

/** Returns the patches of a kustomization, each with its text in place of a path. */
export function patchesOf(
  { files }: OldRepository,
  folder: string,
  kustomization: JsonObject,
): { patch: string; target?: JsonObject }[] {
  return listAt(kustomization, "patchesStrategicMerge", "patches", "patchesJson6902").map((each) => {
    const {
      path,
      patch = path,
      target,
    } = isJsonObject(each) ? each : { path: each, patch: undefined, target: undefined };
    const file = pathOf(folder, String(path));
    return {
      patch: String(files.isReadable(file) ? files.bytes(file) : patch),
      ...(isJsonObject(target) && { target }),
    };
  });
}

export function inputsOf({ files, inputs }: OldRepository, path: string): string[] {
  return cached(inputs, path, () => [...boundedInputs(files, path)]);
}

/**
 * A build reads no symbolic link, and sites lack the key of the old repository's SOPS files. A file
 * of another branch stays if the checkout has the same one.
 */
function canStay({ files, checkout, fleet, sources }: OldRepository, path: string): boolean {
  const file = sources.inCheckout(path);
  return (
    !RESERVED.test(file) &&
    files.has(file) &&
    files.original(file) === join(checkout, file) &&
    (file === path || files.bytes(file).equals(files.bytes(path))) &&
    !files.bytes(file).includes("ENC[AES256_GCM,") &&
    fleet.isFree(file, files.bytes(file))
  );
}

/** In a build, kustomize downloads nothing, and runs neither Helm nor a plugin. */
function isPlain({ files }: OldRepository, path: string): boolean {
  return [...kustomizationsFrom(files, path).values()].every(
    (each) =>
      listAt(each, "helmCharts", "generators").length === 0 &&
      !fileReferences(each, []).some(({ reference }) => REMOTE.test(reference)),
  );
}

/** The values that are written in a HelmRelease get a file next to it. */
function valuesOf(old: OldRepository, { values }: Release): Bases["values"][number] {
  return values.flatMap((given) => {
    if (!canStay(old, given.file)) return [];
    const each = { ...given, file: old.sources.inCheckout(given.file) };
    if (each.pointer === "") return [{ ...each, path: each.file }];
    // In a folder without a kustomization, Flux would take the new file for a manifest.
    if (old.files.kustomizationIn(posix.dirname(each.file)) === undefined) return [];
    const releases = old.files.objects(each.file).filter(({ object }) => object.kind === "HelmRelease");
    const index = releases.findIndex(({ line }) => line === each.line);
    const written = objectAt(objectAt(releases[index]?.object ?? {}, "spec"), "values");
    const path = `${each.file.replace(/\.\w+$/, "")}${index > 0 ? `-${index + 1}` : ""}.values.yaml`;
    return Object.keys(written).length === 0 || !old.fleet.isFree(path) ? [] : [{ ...each, values: written, path }];
  });
}

/**
 * Returns the bases of each bundle whose files are part of a base, or are used by another bundle
 * too. The files of any other bundle are easier to read in its own folder.
 */
export function basesByBundle(old: OldRepository, applications: readonly Application[]): Map<string, Bases> {
  const sound = applications.filter(({ name, problems }) => problems.length === 0 && !old.fleet.flat.has(name));
  const all = [...Map.groupBy(sound, ({ name }) => name)].map(([name, same]) => {
    const bases = basesOf(old, same);
    return { name, bases, files: new Set([...bases.inputs, ...bases.values.flat().map(({ file }) => file)]) };
  });
  const isShared = (file: string): boolean =>
    old.included.has(file) || all.filter(({ files }) => files.has(file)).length > 1;
  return new Map(all.flatMap(({ name, bases, files }) => ([...files].some(isShared) ? [[name, bases]] : [])));
}
