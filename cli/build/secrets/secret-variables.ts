import { isUtf8 } from "node:buffer";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isSecret, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { variablesIn } from "../../../shared/render/secret-variables.ts";
import type { ObjectFile } from "../content/manifests.ts";

/**
 * Charts and generators write a Secret in base64, where a site would not find a variable. Values
 * that contain one of these variables are therefore moved to `stringData`.
 */
export function decodeSecretVariables(files: readonly ObjectFile[], names: readonly string[] = []): ObjectFile[] {
  if (names.length === 0) return [...files];
  return files.map((file) => decodeValues(file, (text) => variablesIn(text, names).length > 0));
}

/** Decodes the values of a Secret that `isWanted` selects, and moves them to `stringData`. */
export function decodeValues(file: ObjectFile, isWanted: (text: string) => boolean): ObjectFile {
  if (!isSecret(file.object) || file.object["sops"] !== undefined) return file;
  const { data: _, ...rest } = file.object;
  const encoded = Object.entries(objectAt(file.object, "data"));
  const decoded = new Map(
    encoded.flatMap(([key, value]): [string, string][] => {
      const bytes = Buffer.from(String(value), "base64");
      return isUtf8(bytes) && isWanted(bytes.toString()) ? [[key, bytes.toString()]] : [];
    }),
  );
  if (decoded.size === 0) return file;
  const kept = encoded.filter(([key]) => !decoded.has(key));
  const object = {
    ...rest,
    ...(kept.length > 0 && { data: Object.fromEntries(kept) }),
    stringData: { ...Object.fromEntries(decoded), ...objectAt(file.object, "stringData") },
  } as KubeObject;
  return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
}
