/**
 * The details of a harm say which difference a person accepts. They leave out what each release
 * changes anyway, because a new image tag or chart version alone is no new difference.
 */
import { repositoryOf } from "../../shared/images/image-layout.ts";
import { differences } from "../../shared/kubernetes/json-differences.ts";
import { isJsonObject, type Json, type KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { imagesOf } from "../../shared/render/images.ts";
import { containersOf, podTemplatesOf } from "../../shared/render/pod-template.ts";

/** Charts write their versions, and checksums that follow from them, under these keys. */
const VERSION_KEY = /^(?:helm\.sh\/chart|app\.kubernetes\.io\/version|checksum\/.*)$/;
/** A tag such as `1` or `main` is too common a word to be recognized in another text. */
const DISTINCT_VERSION = /\d\.\d|^(?=.*\d).{7}/;

export type WithoutVersions = (text: string) => string;

/** Returns a function that removes the image tags of these objects, and `versions`, from a text. */
export function versionRemover(objects: readonly KubeObject[], versions: readonly string[] = []): WithoutVersions {
  const images = objects.flatMap(imagesOf).map(({ image }) => image);
  const tags = images.map((image) => /:([\w.-]+)(?:@|$)/.exec(image.replace(/@.*/, "@"))?.[1] ?? "");
  const distinct = [...tags, ...versions].filter((version) => DISTINCT_VERSION.test(version));
  const spellings = distinct.map((version) => version.replace(/^v/, "")).flatMap((v) => [v, v.replaceAll(".", "-")]);
  const imagePattern = new RegExp(`${anyOf(images)}(?![\\w.-])`, "g");
  const versionPattern = new RegExp(`(?<![\\d.])v?${anyOf(spellings)}(?!\\.?\\d)`, "g");
  return (text) => text.replaceAll(imagePattern, repositoryOf).replaceAll(versionPattern, "VERSION");
}

function anyOf(texts: readonly string[]): string {
  const longestFirst = [...new Set(texts)].toSorted((a, b) => b.length - a.length);
  return texts.length === 0 ? "(?!)" : `(?:${longestFirst.map((text) => RegExp.escape(text)).join("|")})`;
}

/** Describes what the containers of a workload run. Labels and resources do not change that. */
export function workOf(object: KubeObject, remove: WithoutVersions = versionRemover([object])): Json {
  const containers = podTemplatesOf(object).flatMap(({ spec }) => containersOf(spec));
  return containers.map(({ container: { image = "", command = [], args = [], env = [] } }) =>
    steadyForm({ image, command, args, env }, remove),
  );
}

/** Describes how two values differ, in a way that a change elsewhere in both leaves as it is. */
export function steadyDifferences(first: Json, second: Json, remove: WithoutVersions): Json[] {
  return differences(steadyForm(first, remove), steadyForm(second, remove)).map(({ path, before, after }) => [
    path.filter((step) => typeof step === "string"),
    ownPart(before, after),
    ownPart(after, before),
  ]);
}

/** Of a text, such as a configuration file, only the lines count that the other text lacks. */
function ownPart(value: Json | undefined, other: Json | undefined): Json {
  if (typeof value !== "string" || typeof other !== "string") return value ?? null;
  const shared = new Set(other.split("\n"));
  return value.split("\n").filter((line) => !shared.has(line));
}

/** Removes versions. A list of named entries becomes a map, so that a new entry moves no other. */
export function steadyForm(value: Json, remove: WithoutVersions): Json {
  if (typeof value === "string") return remove(value);
  if (Array.isArray(value)) {
    const items = value.map((item) => steadyForm(item, remove));
    const named = new Map(items.filter(isJsonObject).map((item) => [String(item["name"]), item]));
    return named.size === items.length ? Object.fromEntries(named) : items;
  }
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).filter(([key]) => !VERSION_KEY.test(key));
  return Object.fromEntries(entries.map(([key, item]) => [key, steadyForm(item, remove)]));
}
