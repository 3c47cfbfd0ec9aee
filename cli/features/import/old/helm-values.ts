import { isJsonObject, type Json, type JsonObject } from "../../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../../shared/yaml/yaml-documents.ts";
import { formatPlace, type Parameter, type Place, type Release } from "../application.ts";
import { unsealValues } from "./encrypted.ts";
import type { OldRepository } from "./repository.ts";
import { typed } from "./variables.ts";

export type Values = Release["values"][number];

/** `title` begins the names of the variables that encrypted values become. */
export async function readValuesFile(old: OldRepository, file: string, title: string, from: Place): Promise<Values> {
  const values = mergeAll(old.files.documents(file, from).map(({ value }) => value));
  const place = { file, line: 1 };
  return { ...place, pointer: "", values: await unsealValues(old, values, title, place) };
}

export function parseValues(text: string, from: Place): JsonObject {
  return mergeAll(readYamlAsKubectl(text, `the values in ${formatPlace(from)}`).documents.map(({ value }) => value));
}

/** Returns the single values file that has the effect of all values and parameters of a release. */
export function mergedValues({ values, parameters }: Release): JsonObject {
  // Helm applies `--set-string` after `--set`.
  const ordered = parameters.toSorted((a, b) => Number(a.isString) - Number(b.isString));
  return ordered.reduce(withParameter, mergeAll(values.map((each) => each.values)));
}

export function mergeAll(all: readonly unknown[]): JsonObject {
  const merged = new Map<string, Json>();
  for (const [key, value] of all.filter(isJsonObject).flatMap((each) => Object.entries(each))) {
    merged.set(key, isJsonObject(value) ? mergeAll([merged.get(key), value]) : value);
  }
  return Object.fromEntries(merged);
}

/** Escapes a text, so that `--set` takes it as one value. */
export function literalParameter(text: string): string {
  return text.replaceAll(/[\\,{]/g, String.raw`\$&`);
}

function withParameter(values: JsonObject, { path, value, isString }: Parameter): JsonObject {
  const unescaped = (text: string): string => text.replaceAll(/\\(.)/gs, "$1");
  const scalar = (text: string): Json => {
    if (isString) return unescaped(text);
    return /^(?:true|false|null)$/i.test(text) ? (JSON.parse(text.toLowerCase()) as Json) : typed(unescaped(text));
  };
  const items = /^\{(.*)\}$/s.exec(value)?.[1]?.split(/(?<!\\),/);
  const set = (into: Json | undefined, [step, ...rest]: readonly string[]): Json => {
    if (step === undefined) return items?.map(scalar) ?? scalar(value);
    if (!step.startsWith("[")) {
      const object = isJsonObject(into) ? into : {};
      return { ...object, [unescaped(step)]: set(object[unescaped(step)], rest) };
    }
    const [list, index] = [Array.isArray(into) ? into : [], Number(step.slice(1, -1))];
    const length = Math.max(list.length, index + 1);
    return Array.from({ length }, (_, at) => (at === index ? set(list[at], rest) : (list[at] ?? null)));
  };
  return set(values, path.match(/\[\d{1,4}\]|(?:\\.|[^.[])+/g) ?? []) as JsonObject;
}
