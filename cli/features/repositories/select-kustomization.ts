import { posix } from "node:path";
import { isJsonObject, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { fileReferences, REMOTE } from "../../build/content/kustomize.ts";
import { KUSTOMIZATION_NAMES } from "../../build/content/kustomize-inputs.ts";
import type { Selection } from "./selection.ts";

const PLUGIN = /apiVersion"?:\s*["']?builtin\b/;

/** Selects the kustomization in a folder, and all that it refers to anywhere in the repository. */
export async function selectKustomization(selection: Selection, start: string): Promise<void> {
  const { tree, errors } = selection;
  const folders = new Set([start]);
  for (const folder of folders) {
    for (const file of KUSTOMIZATION_NAMES.map((name) => posix.join(folder, name))) {
      selection.add(file);
      for (const path of await errors.attempt(() => referencedPaths(selection, file), [])) {
        if (tree.find(path)?.kind === "folder") folders.add(path);
        else selection.add(path);
      }
    }
  }
  // Each built-in plugin has its own keys for files, relative to the kustomization that uses it.
  const plugins = [...(await selection.read()).values()].map(String).filter((text) => PLUGIN.test(text));
  for (const word of new Set(plugins.flatMap((text) => text.split(/[\s"',=[\]{}]+/)))) {
    for (const path of [...folders].map((folder) => posix.join(folder, word)))
      if (tree.find(path)?.kind === "file") selection.add(path);
  }
}

async function referencedPaths(selection: Selection, file: string): Promise<string[]> {
  const { tree } = selection;
  const folder = posix.dirname(file);
  const [document] = readYamlAsKubectl(await tree.text(file), selection.where(file)).documents;
  if (document === undefined || !isJsonObject(document.value)) return [];
  const { value, lineOf } = document;
  // `env` is the older form of `envs`.
  const envFiles = ["configMapGenerator", "secretGenerator"].flatMap((key) =>
    objectsAt(value, key).flatMap(({ env }, index) =>
      typeof env === "string" ? [{ reference: env, pointer: `/${key}/${index}/env` }] : [],
    ),
  );
  return [...fileReferences(value, []), ...envFiles].flatMap(({ reference, pointer }) => {
    // A generator may name the key for a file, as in `key=../file`.
    const relative = pointer.includes("/files/") ? reference.replace(/^[\w.-]+=/, "") : reference;
    const path = posix.join(folder, relative, ".");
    const at = `${file}:${lineOf(pointer)}`;
    if (REMOTE.test(reference) || `${path}/`.startsWith("../")) {
      selection.refuse(at, `${reference} is outside the repository`, "copy it into that repository and commit it");
    } else if (tree.find(path) !== tree.find(`${folder}/${relative}`)) {
      const message = `${reference} leaves a folder that was reached through a symbolic link`;
      selection.refuse(at, message, "refer to the folder itself instead of the link");
    } else return [path];
    return [];
  });
}
