/** For Helm, `$${` is plain text, whereas in a bundle it stands for `${`. */
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { parseReference } from "../../../shared/render/encodings.ts";
import { variableHints } from "../variable-hint.ts";
import type { ObjectFile } from "./manifests.ts";

/** Adds a `$`, so that sites get the text that Helm rendered. */
export function keepDoubleDollars(file: ObjectFile, variables: readonly string[]): ObjectFile {
  const json = JSON.stringify(file.object);
  if (!json.includes("$${")) return file;
  const keep = (whole: string, offset: number, text: string): string =>
    hidesVariable(text.slice(offset + 1), variables) ? whole : `$${whole}`;
  const object = JSON.parse(json, (_, value: unknown) =>
    typeof value === "string" ? value.replaceAll(/\$\$\{/g, keep) : value,
  ) as KubeObject;
  return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
}

/**
 * Warns about the first text in an object that loses a `$`. With three `$`, the loss is intended.
 */
export function doubleDollarWarnings({ object, where }: ObjectFile, variables: readonly string[]): string[] {
  // The descriptions in a CRD are only read by people.
  const isDefinition = object.kind === "CustomResourceDefinition";
  const json = JSON.stringify(object, (key, value: unknown) => (isDefinition && key === "description" ? "" : value));
  const found = [...json.matchAll(/(?<!\$)\$(\$\{[^{}"\\]{0,60}\}?)/g)];
  const [, text] = found.find(([, each = ""]) => !hidesVariable(each, variables)) ?? [];
  if (text === undefined) return [];
  return [
    `${where("")}: sites get \`${text}\` where Helm installs \`$${text}\`: write \`$$${text}\` to keep both \`$\`, or \`${text}\` for one`,
  ];
}

/**
 * Returns true if the text begins with a `${...}` that would be replaced, or would cause a warning.
 */
function hidesVariable(text: string, variables: readonly string[]): boolean {
  const [whole = "", name = ""] = /^\$\{([^{}]*)\}?/.exec(text) ?? [];
  return variables.includes(parseReference(name)?.name ?? "") || variableHints(whole, variables).length > 0;
}
