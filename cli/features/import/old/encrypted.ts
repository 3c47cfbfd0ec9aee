/** This file turns the values that SOPS encrypted into secret variables. That needs no key. */
import { isUtf8 } from "node:buffer";
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import {
  isSecret,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  refOf,
} from "../../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../../shared/yaml/yaml-documents.ts";
import { withoutComments } from "../../sops/decrypt.ts";
import type { SecretSource } from "../../sops/secret-sources.ts";
import type { Place } from "../application.ts";
import { finding } from "../findings.ts";
import { type Leaf, leavesOf, mapLeaves, type Path } from "../json-leaves.ts";
import { isWithin, type OldFiles, OTHER_REPOSITORIES, objectsIn } from "./files.ts";
import type { OldRepository } from "./repository.ts";

const CIPHERTEXT = /^ENC\[AES256_GCM,\S+\]$/;
const MAC_OF_FILE = /mac"?\s*[:=]\s*"?(ENC\[AES256_GCM,[^\]]+\])/;

type Found = Place & { source: SecretSource };

/** Kustomize may have renamed and merged the Secrets, but each ciphertext is unique. */
function sourceOf(files: OldFiles, ciphertext: string, near: Place): Found {
  const file = [near.file, ...files.below(".")].find(
    (each) => files.isReadable(each) && files.bytes(each).includes(ciphertext),
  );
  if (file === undefined || isWithin(file, OTHER_REPOSITORIES)) {
    throw finding(near, "an encrypted value is not in a file of this checkout", "save it there as a file of its own");
  }
  const place = files.lineWith({ file, line: 1 }, ciphertext);
  const text = String(files.bytes(file));
  if (MAC_OF_FILE.exec(text)?.[1] === ciphertext) return { file, line: 1, source: { file } };
  const documents = files.documentsOrNone(file);
  for (const [index, { value }] of documents.entries()) {
    const path = leavesOf(withoutComments(value as Json)).find(({ leaf }) => leaf === ciphertext)?.path;
    if (path === undefined) continue;
    const [object] = objectsIn(value);
    if (object !== undefined && isSecret(object) && path.length === 2) {
      const { name: secret, namespace } = refOf(object);
      return { ...place, source: { file, secret, ...(namespace !== "" && { namespace }), key: String(path[1]) } };
    }
    if (index === 0) return { ...place, source: { file, path: jsonPointer(path) } };
    throw finding(place, "this encrypted object is not the first in its file", "move it into a file of its own");
  }
  return { ...place, source: { file, key: text.split("\n")[place.line - 1]?.split("=")[0]?.trim() ?? "" } };
}

/** Returns the entries of a ConfigMap or Secret that are text. */
export function entriesOf(object: KubeObject): Map<string, string> {
  const data = Object.entries(objectAt(object, "data")).flatMap(([key, value]): [string, Json][] => {
    if (!isSecret(object) || CIPHERTEXT.test(String(value))) return [[key, value]];
    const bytes = Buffer.from(String(value ?? ""), "base64");
    return isUtf8(bytes) ? [[key, bytes.toString()]] : [];
  });
  return new Map(
    [...data, ...Object.entries(objectAt(object, "stringData"))].map(([key, text]) => [key, String(text ?? "")]),
  );
}

/** Puts these entries into the `stringData` of a Secret, which is where sites insert variables. */
export function withStringData(secret: KubeObject, entries: Iterable<[string, string]>): KubeObject {
  const stringData = { ...objectAt(secret, "stringData"), ...Object.fromEntries(entries) };
  if (Object.keys(stringData).length === 0) return secret;
  const { data: _, ...rest } = secret;
  const kept = Object.entries(objectAt(secret, "data")).filter(([key]) => !(key in stringData));
  return { ...rest, ...(kept.length > 0 && { data: Object.fromEntries(kept) }), stringData } as KubeObject;
}

export async function unsealObject(old: OldRepository, object: KubeObject, near: Place): Promise<KubeObject> {
  const { name } = object.metadata;
  if (JSON.stringify([object.kind, object.metadata, object["type"]]).includes("ENC[AES256_GCM,")) {
    const fix = "encrypt the file again with `--encrypted-regex '^(data|stringData)$'`";
    throw finding(near, "SOPS has also encrypted the kind, the type or the metadata of this object", fix);
  }
  if (!isSecret(object)) return (await unsealValues(old, object, name, near)) as KubeObject;
  const { sops: _, ...rest } = object;
  const data = objectAt(object, "data");
  // A generator that reads an encrypted dotenv file also copies the lines with SOPS's metadata.
  const own = Object.fromEntries(Object.entries(data).filter(([key]) => !key.startsWith("sops_")));
  const secret = { ...rest, ...("sops_mac" in data && { data: own }) } as KubeObject;
  const entries = [...entriesOf(secret)].flatMap(([key, text]): [string, string][] => {
    const ciphertext = CIPHERTEXT.exec(text)?.[0] ?? MAC_OF_FILE.exec(text)?.[1];
    if (ciphertext === undefined) return [];
    const found = sourceOf(old.files, ciphertext, near);
    const title = found.source.secret ?? name.replace(GENERATED_HASH, "");
    return [[key, old.variables.add({ ...found, name: `${title}_${key}`, isSecret: true, ciphertext }).standIn]];
  });
  return withStringData(secret, entries);
}

/** Kustomize ends the name of a generated object with a hash of its content. */
export const GENERATED_HASH = /-[245-9bcdfghkmt]{10}$/;

/** Converts a document that is not a Secret, such as a values file. `title` begins the names. */
export async function unsealValues(
  old: OldRepository,
  given: JsonObject,
  title: string,
  near: Place,
): Promise<JsonObject> {
  if (objectAt(given, "sops")["mac"] === undefined) return given;
  const { sops: _, ...values } = given;
  return withSecretLeaves(old, withoutComments(values), title, (leaf) => {
    const text = String(leaf);
    return CIPHERTEXT.test(text) ? { ...sourceOf(old.files, text, near), isText: text.endsWith("type:str]") } : null;
  });
}

/**
 * Replaces each value for which `find` returns a source, unless the user has declared it public.
 */
export async function withSecretLeaves(
  { variables }: OldRepository,
  values: JsonObject,
  title: string,
  find: (leaf: Leaf, path: Path) => (Found & { isText: boolean }) | null,
): Promise<JsonObject> {
  const replacements = new Map<string, Json>();
  const others: (Place & { name: string })[] = [];
  for (const { leaf, path } of leavesOf(values)) {
    const found = find(leaf, path);
    if (found === null) continue;
    const variable = await variables.addUnlessPublic({ ...found, name: [title, ...path].join("_"), isSecret: true });
    const { value = variable.standIn } = variable;
    if (!found.isText && variable.isSecret) others.push(variable);
    replacements.set(jsonPointer(path), found.isText ? value : scalarOf(value));
  }
  if (others[0] === undefined) return mapLeaves(values, (leaf, path) => replacements.get(jsonPointer(path)) ?? leaf);
  const fix = `if they are not secret, add \`--public ${others.map(({ name }) => name).join()}\`; otherwise put them in quotes`;
  throw finding(others[0], "some encrypted values are numbers or booleans, and a secret variable is always text", fix);
}

function scalarOf(text: string): Json {
  return readYamlAsKubectl(text, "--public").documents[0]?.value as Json;
}
