/** This file compares what the old tool installs with what a site gets from the bundle. */
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import { type Difference, differences, formatValue } from "../../../../shared/kubernetes/json-differences.ts";
import {
  formatRef,
  groupKindOf,
  isJsonObject,
  isSecret,
  type Json,
  type KubeObject,
  objectAt,
  refOf,
} from "../../../../shared/kubernetes/kube-object.ts";
import { ALL_KEYS, configReadsOf, isRestartable } from "../../../../shared/render/config-readers.ts";
import { podTemplatesOf } from "../../../../shared/render/pod-template.ts";
import { withoutJobTtl } from "../../../../shared/render/render.ts";
import { differentMeaning } from "../../../build/content/embedded-text.ts";
import { isChecksum } from "../../../build/content/helm-variables.ts";
import { PLACEHOLDER_DIGEST } from "../../../build/images/lock-file.ts";
import { withoutWaves } from "../argo/sync-waves.ts";
import { leavesOf } from "../json-leaves.ts";
import { entriesOf } from "../old/encrypted.ts";
import { type IgnoreRule, ignoreRule } from "./draft.ts";
import { type Installed, nameOf } from "./installed.ts";
import { isUnset } from "./patches.ts";

const VALUE_MAX_LENGTH = 160;

export interface Comparison {
  objects: number;
  /** Each difference is a line for the object, followed by a line for each of its fields. */
  differences: string[][];
  /** Names the workloads whose Pods restart at the takeover, and the Jobs that run then. */
  restarts: string[];
  jobs: string[];
  /** The first version ignores these digests, checksums and pull policies. */
  takeover: IgnoreRule[];
}

export function compare(old: readonly Installed[], bundle: readonly KubeObject[]): Comparison {
  const installed = new Map(old.map((each) => [nameOf(each.object), each]));
  const changes = new Map<string, Difference[]>();
  const result: Comparison = { objects: bundle.length, differences: [], restarts: [], jobs: [], takeover: [] };
  for (const object of bundle) {
    const name = nameOf(object);
    const before = installed.get(name);
    installed.delete(name);
    if (before === undefined) {
      result.differences.push([`+ ${name}`]);
      continue;
    }
    const after = comparable(object);
    const all = differences(aligned(comparable(before.object), after), after).filter(
      (each) => !isUnset(each.before, each.path.at(-1)) || !isUnset(each.after, each.path.at(-1)),
    );
    const real = all.filter((each) => !isPinning(each) && !isChecksum(each) && !isPullPolicy(each));
    changes.set(name, real);
    if (real.length > 0) result.differences.push([`~ ${name}`, ...real.map((each) => `    ${describe(each, object)}`)]);
    const rulesFor = (fields: readonly Pick<Difference, "path">[]): IgnoreRule[] =>
      ignoreRule(
        object,
        fields.map(({ path }) => jsonPointer(path)),
      );
    if (groupKindOf(object) === "Job.batch") {
      result.jobs.push(shortName(object));
      continue;
    }
    result.takeover.push(
      ...rulesFor(all.filter(isPinning)).map((rule) => ({ ...rule, only: "digest" as const })),
      ...rulesFor([
        ...all.filter(isChecksum),
        ...all.filter(isPullPolicy),
        ...(before.chart?.release.hasDigestInVersion ? versionedFields(object) : []),
      ]),
    );
  }
  result.differences.push(...[...installed.keys()].map((name) => [`- ${name}`]));
  result.restarts = bundle.filter((object) => restarts(object, changes)).map(shortName);
  return result;
}

/** Leaves out what only marks, orders or deletes an object, and decodes a Secret. */
function comparable(given: KubeObject): KubeObject {
  const { stringData: _, ...object } = withoutJobTtl(withoutWaves(given));
  const own = (key: string) =>
    Object.fromEntries(
      Object.entries(objectAt(object.metadata, key)).filter(([name]) => !name.startsWith("skerry.dev/")),
    );
  return {
    ...object,
    metadata: { ...object.metadata, labels: own("labels"), annotations: own("annotations") },
    ...(isSecret(given) && { data: { ...objectAt(given, "data"), ...Object.fromEntries(entriesOf(given)) } }),
  } as KubeObject;
}

/** Leaves a gap for each named item that a list has gained, so that the others keep their place. */
function aligned(before: Json, after: Json | undefined): Json {
  if (isJsonObject(before) && isJsonObject(after)) {
    return Object.fromEntries(Object.entries(before).map(([key, item]) => [key, aligned(item, after[key])]));
  }
  if (!Array.isArray(before) || !Array.isArray(after)) return before;
  const titleOf = (item: Json): Json | undefined => (isJsonObject(item) ? item["name"] : undefined);
  const [known, items] = [new Set(before.map(titleOf)), [...before]];
  for (const [index, item] of after.entries()) {
    if (items.length < after.length && !known.has(titleOf(item))) items.splice(index, 0, null);
  }
  return items.map((item, index) => aligned(item, after[index]));
}

function isPinning({ before, after }: Difference): boolean {
  return typeof before === "string" && after === `${before}@${PLACEHOLDER_DIGEST}`;
}

/** The build gives a pinned image this policy in place of `Always`. */
function isPullPolicy({ path, before, after }: Difference): boolean {
  const isPolicy = path.at(-1) === "imagePullPolicy" || path.at(-1) === "pullPolicy";
  return isPolicy && after === "IfNotPresent" && (before === "Always" || !before);
}

/** Returns the labels and checksums of a Pod template that can depend on the chart's version. */
function versionedFields(object: KubeObject): Pick<Difference, "path">[] {
  return (isRestartable(refOf(object)) ? leavesOf(object) : []).filter(
    ({ leaf, path }) =>
      jsonPointer(path).startsWith("/spec/template/metadata/") &&
      (/(?:^|\/)(?:chart|version)$/.test(String(path.at(-1))) || isChecksum({ path, before: leaf, after: leaf })),
  );
}

function restarts(object: KubeObject, changes: ReadonlyMap<string, readonly Difference[]>): boolean {
  if (object.apiVersion.startsWith("batch/")) return false;
  const templates = podTemplatesOf(object).map(({ path }) => path.replace(/(?<=.)\/spec$/, ""));
  if (changes.get(nameOf(object))?.some(({ path }) => templates.some((each) => jsonPointer(path).startsWith(each))))
    return true;
  return (isRestartable(refOf(object)) ? configReadsOf(object) : []).some(({ ref, key }) =>
    changes.get(formatRef(ref))?.some(({ path }) => path[0] !== "metadata" && (key === ALL_KEYS || key === path[1])),
  );
}

function describe({ path, before, after }: Difference, object: KubeObject): string {
  if (differentMeaning([before, after]) === null) return `${jsonPointer(path)}: only quotes or line breaks differ`;
  if (isSecret(object) && path[0] === "data") return `${jsonPointer(path)}: the text differs`;
  return `${jsonPointer(path)}: ${formatValue(before ?? undefined, VALUE_MAX_LENGTH)} -> ${formatValue(after, VALUE_MAX_LENGTH)}`;
}

function shortName(object: KubeObject): string {
  return nameOf(object).replace(/^\S+ /, "");
}
