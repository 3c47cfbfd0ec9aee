import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatRef, groupKindOf, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { type Hook, locationIn, type ObjectFile } from "./manifests.ts";

const HOOK = "helm.sh/hook";
const WEIGHT = "helm.sh/hook-weight";
const DELETE_POLICY = "helm.sh/hook-delete-policy";

export interface ConvertedHooks {
  files: ObjectFile[];
  faults: AppError[];
  /** Holds the hooks that the faults are about. */
  refused: ObjectFile[];
  usedSkipHooks: string[];
}

/** These kinds do nothing until a Pod uses them. */
const PASSIVE_KIND = /^(?:ConfigMap|Secret|ServiceAccount|(?:Cluster)?Role(?:Binding)?\.rbac\.authorization\.k8s\.io)$/;

export function isPassive(object: KubeObject): boolean {
  return PASSIVE_KIND.test(groupKindOf(object));
}

/**
 * Converts the hooks that a site can run as Helm does into ordinary objects. Tests and the hooks in
 * `skipHooks` are left out. All other hooks are refused, because the application may need them.
 */
export function convertHooks(files: readonly ObjectFile[], skipHooks: readonly string[]): ConvertedHooks {
  const result: ConvertedHooks = { files: [], faults: [], refused: [], usedSkipHooks: [] };
  for (const file of files) {
    const { object } = file;
    const events = listIn(object, HOOK).filter((event) => !/^test(?:-success|-failure)?$/.test(event));
    const matching = skipHooks.filter((name) => matchesName(name, object.metadata.name));
    const problem = problemOf(object, events);
    if (objectAt(object.metadata, "annotations")[HOOK] === undefined) result.files.push(file);
    else if (matching.length > 0) result.usedSkipHooks.push(...matching);
    else if (events.length === 0) continue;
    else if (problem === null) result.files.push(asOrdinaryObject(file, events));
    else {
      const skip = `list ${object.metadata.name} under skipHooks`;
      const fix =
        file.release === undefined
          ? `remove the object, or ${skip}; if sites should apply it with each version, remove the annotation ${HOOK}`
          : `disable it in the values, or ${skip}; if you need its work, write it under content.manifests`;
      const message = `the Helm hook ${events.join(",")} is not supported: ${problem}`;
      result.faults.push(new AppError("unsupported", message, { where: locationIn(file, ""), fix }));
      result.refused.push(file);
    }
  }
  return result;
}

function listIn({ metadata }: KubeObject, annotation: string): string[] {
  const text = objectAt(metadata, "annotations")[annotation];
  const items = text === undefined ? [] : String(text).split(",");
  return [...new Set(items.map((item) => item.trim().toLowerCase()))];
}

function timeOf(events: readonly string[]): Hook["when"] | undefined {
  return (["pre", "post"] as const).find(
    (when) => events.includes(`${when}-install`) && events.includes(`${when}-upgrade`),
  );
}

/**
 * Returns the reason why a site would behave differently from Helm, or null if it behaves the same.
 */
function problemOf(object: KubeObject, events: readonly string[]): string | null {
  if (!events.some((event) => /-(?:install|upgrade)$/.test(event))) return "a site runs hooks only for a new version";
  if (timeOf(events) === undefined) return "a site does the same at an installation and at an upgrade";
  const kind = groupKindOf(object);
  if (kind === "Job.batch") {
    return events.length === 2 ? null : "a site runs a Job once for each version, and not in a rollback or removal";
  }
  if (kind === "Pod") return "a site runs only a Job again for each version, not a Pod";
  const isTemporary = listIn(object, DELETE_POLICY).includes("hook-succeeded");
  const mayStay = isPassive(object) || kind === "NetworkPolicy.networking.k8s.io";
  return isTemporary && !mayStay ? "Helm deletes this object after the hooks, and a site would keep it" : null;
}

/** Returns the same object if it is no Helm hook. */
export function withoutHook(object: KubeObject): KubeObject {
  const all = objectAt(object.metadata, "annotations");
  if (all[HOOK] === undefined) return object;
  const { annotations: _, ...metadata } = object.metadata;
  const kept = Object.entries(all).filter(([name]) => !name.startsWith(HOOK));
  const annotations = kept.length > 0 ? { annotations: Object.fromEntries(kept) } : {};
  return { ...object, metadata: { ...metadata, ...annotations } } as KubeObject;
}

function asOrdinaryObject(file: ObjectFile, events: readonly string[]): ObjectFile {
  const all = objectAt(file.object.metadata, "annotations");
  const object = withoutHook(file.object);
  // Helm treats a weight that is not a whole number as 0.
  const weight = /^[+-]?\d+$/.test(String(all[WEIGHT])) ? Number(all[WEIGHT]) : 0;
  return {
    ...file,
    object,
    bytes: Buffer.from(canonicalJson(object)),
    hook: { when: timeOf(events) ?? "pre", weight },
  };
}

/**
 * Hooks must not differ between sites, because phases are the same at all sites. `files` has the
 * objects of all groups of sites.
 */
export function hookOrderErrors(files: readonly ObjectFile[]): AppError[] {
  return [...Map.groupBy(files, ({ object }) => formatRef(refOf(object))).values()].flatMap(([first, ...forms]) => {
    const isSame = ({ hook }: ObjectFile) => hook?.when === first?.hook?.when && hook?.weight === first?.hook?.weight;
    if (forms.every(isSame)) return [];
    const message = "the chart renders this object with different hooks or weights, and a site applies it only once";
    const fix = "give all groups of sites the same hooks, or list the hook under skipHooks";
    return [new AppError("unsupported", message, { where: first?.where(""), fix })];
  });
}

export function unusedSkipHookWarnings(
  skipHooks: readonly string[],
  used: readonly string[],
  where: (pointer: string) => string,
): string[] {
  return skipHooks.flatMap((name, index) =>
    used.includes(name)
      ? []
      : [`${where(`/skipHooks/${index}`)}: the bundle has no hook named ${name}, so correct or remove this name`],
  );
}

/** `*` matches any part of the name. */
function matchesName(pattern: string, name: string): boolean {
  const parts = pattern.split("*").map((part) => part.replaceAll(/[.+?^${}()|[\]\\]/g, String.raw`\$&`));
  return new RegExp(`^${parts.join(".*")}$`).test(name);
}
