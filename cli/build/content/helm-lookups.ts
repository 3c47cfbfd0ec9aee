/**
 * A build asks no cluster, so Helm's `lookup` finds nothing. This file rewrites a chart so that
 * each `lookup` finds an object. If the chart then renders something else, the answer matters.
 */
import type { Difference } from "../../../shared/kubernetes/json-differences.ts";
import { isSecret, type JsonObject, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { codeOf, mapActions } from "./helm-templates.ts";

const LOOKUP = /(?<![\w.$])lookup\b/g;
const HELPER = '"skerry-lookup"';

export function hasLookup(text: string): boolean {
  return text.includes("lookup") && withAnsweredLookups(text) !== text;
}

/** Makes each `lookup` ask the template that `answersFor` defines. */
export function withAnsweredLookups(template: string): string {
  return mapActions(template, (action) => {
    // Lookups can be nested, and a change moves only what follows it.
    const starts = [...codeOf(action).matchAll(LOOKUP)].map(({ index }) => index).toReversed();
    return starts.reduce((changed, start) => {
      const end = endOfCommand(codeOf(changed), start);
      const args = changed.slice(start + "lookup".length, end);
      return `${changed.slice(0, start)}list${args} | include ${HELPER} | fromJson ${changed.slice(end)}`;
    }, action);
  });
}

function endOfCommand(code: string, start: number): number {
  let depth = 0;
  for (const { 0: sign, index } of code.slice(start).matchAll(/[()|]|(?:\s-)?\}\}$/g)) {
    if (sign === "(") depth += 1;
    else if (depth === 0) return start + index;
    else if (sign === ")") depth -= 1;
  }
  return code.length;
}

interface Installed {
  release: string;
  namespace: string;
  /** These are the objects that the chart renders. */
  objects: readonly KubeObject[];
  templates: readonly string[];
  /** Holds the texts of the chart's own values file, and of those that bundle.yaml names. */
  defaults: string;
  values: string;
}

/**
 * Defines the template that answers. An object of the chart is found as Helm has installed it, but
 * with the data and replicas that others may have changed since. Any other object is found too.
 * Each answer has a value for every key that the chart could ask for.
 */
export function answersFor(installed: Installed): string {
  const known = installed.objects.map((object) => [idOf(object), asFound(object, installed)]);
  // Templates are changed as Latin-1, and a raw string of Go ends at a backtick.
  const table = JSON.stringify(Object.fromEntries(known)).replaceAll(
    /[^ -_a-~]/g,
    (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return [
    `define ${HELPER}`,
    "$name := index . 3",
    '$id := printf "%v/%v" (index . 1) $name',
    "$any := dict",
    `range splitList " " "${keysIn(installed).join(" ")}"`,
    "$_ := set $any . (b64enc $id)",
    "end",
    '$metadata := dict "name" (default "other" $name) "namespace" (index . 2) "uid" (b64enc $id)',
    '$_ := merge $metadata (dict "labels" $any "annotations" $any)',
    '$other := dict "apiVersion" (index . 0) "kind" (index . 1) "metadata" $metadata',
    '$_ := merge $other (dict "data" $any "spec" $any "status" $any)',
    `$found := merge (get (fromJson \`${table}\`) $id | default dict) $other`,
    'empty $name | ternary (dict "items" (list $found)) $found | toJson',
    "end",
  ]
    .map((action) => `{{ ${action} }}`)
    .join("");
}

/** A key can be a field next to a `lookup`, a text in any template, or a value. */
function keysIn({ templates, defaults, values }: Installed): string[] {
  const matches = [
    ...templates.filter(hasLookup).flatMap((text) => [...text.matchAll(/\.(\w+)/g)]),
    ...templates.flatMap((text) => [...text.matchAll(/"([\w./-]+)"/g)]),
    ...`${defaults}\n${values}`.matchAll(/[:-] +["']?([\w./-]+)["']?(?= *(?:[,}#]|$))/gm),
  ];
  return [...new Set(matches.map(([, key = ""]) => key))];
}

function asFound(object: KubeObject, { release, namespace, values }: Installed): JsonObject {
  const ofHelm = { "meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": namespace };
  const metadata = {
    ...object.metadata,
    labels: { ...objectAt(object.metadata, "labels"), "app.kubernetes.io/managed-by": "Helm" },
    annotations: { ...objectAt(object.metadata, "annotations"), ...ofHelm },
  };
  // A chart keeps a password only so that it need not generate one. One from the values stays.
  const isGiven = (text: string): boolean =>
    isSecret(object) && (text.includes("${") || (text !== "" && values.includes(text)));
  const data = textsOf(object).map(([key, text]) => [key, base64(isGiven(text) ? text : idOf(object))]);
  const spec = object.kind === "CustomResourceDefinition" ? {} : { ...objectAt(object, "spec") };
  if (typeof spec["replicas"] === "number") spec["replicas"] += 1;
  return { metadata, data: Object.fromEntries(data), spec };
}

function textsOf(object: KubeObject): [string, string][] {
  const decode = (text: string): string => (isSecret(object) ? Buffer.from(text, "base64").toString() : text);
  return [
    ...Object.entries(objectAt(object, "data")).map(([key, text]): [string, string] => [key, decode(String(text))]),
    ...Object.entries(objectAt(object, "stringData")).map(([key, text]): [string, string] => [key, String(text)]),
  ];
}

/**
 * Returns true if the chart only copies a field that the object has got in the cluster, such as the
 * volume of a claim. A site keeps such a field anyway, because the bundle does not set it.
 */
export function keepsOwnField(object: KubeObject, { before = null, after }: Difference): boolean {
  const added = JSON.stringify(after ?? null);
  return before === null && [idOf(object), base64(idOf(object))].some((mark) => added.includes(mark));
}

/** Each invented value is this text in base64, which tells where the value comes from. */
function idOf({ kind, metadata }: KubeObject): string {
  return `${kind}/${metadata.name}`;
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
