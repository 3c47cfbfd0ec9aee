/** This file finds the files that kustomize will read, and checks their limits before it runs. */
import { posix } from "node:path";
import { parseAllDocuments } from "yaml";
import { requireBoundedYaml } from "./input-limits.ts";

export const KUSTOMIZATION_NAMES: readonly string[] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/** These keys list objects, or the settings of plugins, which may name further files. */
const RESOURCES = /^(?:resources|bases|components)$/i;
const PLUGINS = /^(?:transformers|generators|validators)$/i;
/** Kustomize parses what these keys name, but only copies the data files of a generator. */
const YAML_FILES = /^(?:crds|configurations|patchesStrategicMerge|patch(?:es)?|paths?|targetFilePath)$/i;
const DATA_FILES = /^(?:files|envs?)$/i;

export interface InputFiles {
  has(file: string): boolean;
  /** Throws `too-large` for a file above the size limit. */
  bytes(file: string): Buffer;
}

/**
 * Returns the files that a build of `folder` reads. `top` has further settings for the folder's
 * kustomization. Throws `too-large` with the name of a file. Kustomize reports all other errors.
 */
export function boundedInputs(files: InputFiles, folder: string, top?: object): Set<string> {
  const inputs = new Set<string>();
  const visited = new Set<string>();
  /** With a `base`, the path has settings of plugins, whose own paths are relative to the base. */
  const include = (path: string, base?: string): void => {
    const kustomization = KUSTOMIZATION_NAMES.map((name) => posix.join(path, name)).find((each) => files.has(each));
    const file = kustomization ?? path;
    if (!files.has(file) || visited.has(`${file}\0${base}`)) return;
    visited.add(`${file}\0${base}`);
    inputs.add(file);
    const bytes = files.bytes(file);
    requireBoundedYaml(bytes, file);
    if (kustomization !== undefined) follow(settingsIn(String(bytes)), file, path, base);
    else if (base !== undefined) follow(settingsIn(String(bytes)), file, base);
  };
  const follow = (settings: unknown, file: string, from: string, base?: string): void => {
    for (const [key, text] of textsByKey(settings)) {
      const data = posix.join(from, text.replace(/^[^=]*=/, ""));
      if (DATA_FILES.test(key) && files.has(data)) {
        files.bytes(data);
        inputs.add(data);
      } else if (RESOURCES.test(key)) include(posix.join(from, text), base);
      else if (PLUGINS.test(key) || YAML_FILES.test(key)) {
        // A patch or a plugin may also be written in place of its path.
        requireBoundedYaml(text, `${file}, in ${key}`);
        if (PLUGINS.test(key)) follow(settingsIn(text), file, from);
        include(posix.join(from, text), PLUGINS.test(key) ? from : undefined);
      }
    }
  };
  include(folder);
  follow(top, folder, folder);
  return inputs;
}

/** The aliases have been checked by now. */
function settingsIn(text: string): unknown[] {
  return parseAllDocuments(text, { uniqueKeys: false, logLevel: "error" }).map((document) => {
    try {
      return document.toJS({ maxAliasCount: -1 });
    } catch {
      // An alias has no anchor, which kustomize reports.
      return null;
    }
  });
}

/** Returns each text with the nearest key above it. */
function textsByKey(value: unknown, key = ""): [key: string, text: string][] {
  if (typeof value === "string") return [[key, value]];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([name, item]) => textsByKey(item, Array.isArray(value) ? key : name));
}
