import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { agentDeploymentRef, FIRST_DEPLOYMENT } from "../../shared/kubernetes/agent-deployment.ts";
import { formatRef, type JsonObject } from "../../shared/kubernetes/kube-object.ts";
import {
  compareVersions,
  type ObjectChange,
  objectsToCompare,
  type VersionContent,
} from "../../shared/mirror/compare-versions.ts";
import type { NumberedVersion } from "../../shared/version-order.ts";
import type { ChangeLine } from "./field-changes.ts";
import { type FieldLines, objectLines } from "./object-lines.ts";
import { formerNames, restartNotes, withNewNames } from "./object-pairs.ts";

export type BundleVersion = VersionContent;

/** These messages say what a version with `remove: true` does. */
export const DELETES =
  "the sites delete the objects of the bundle; volumes and namespaces stay unless `prune.allow` names them";

const AGENTS_STAY =
  "the agents stay as they are, because an agent never deletes its own Deployment; to revert, run `skerry agent bundle` with the older version, and release that";

const AGENT_DEPLOYMENT = `${formatRef(agentDeploymentRef(FIRST_DEPLOYMENT))}-`;

/** Says what a version with `remove: true` does at sites that run one of these versions. */
export function removalEffect(running: readonly BundleVersion[], removal: BundleVersion): string {
  const names = running.flatMap((version) => compareVersions(version, removal).changes.map(({ name }) => name));
  return names.some((name) => name.startsWith(AGENT_DEPLOYMENT)) ? AGENTS_STAY : DELETES;
}

/**
 * Returns the objects that a site creates, changes or deletes when it goes from `before` to
 * `after`.
 */
export function changesBetween(before: BundleVersion, after: BundleVersion): ObjectChange[] {
  return compareVersions(before, after).changes.filter(({ name }) => !staysInRemoval(name, after));
}

export function staysInRemoval(name: string, { manifest }: BundleVersion): boolean {
  return manifest.remove === true && name.startsWith(AGENT_DEPLOYMENT);
}

export type Differ = typeof diffBundles;

/**
 * Returns one line for each object, marked `+` if added, `-` if removed and `~` if changed. The
 * changed fields follow below the object. `notes` has remarks for these lines, by object.
 */
export function diffBundles(
  before: BundleVersion | null,
  after: BundleVersion,
  { notes, published = [] }: { notes?: ReadonlyMap<string, string>; published?: readonly NumberedVersion[] } = {},
): ChangeLine[] {
  return diffObjects(...objectsToCompare(before, after, published))
    .filter(({ name }) => !staysInRemoval(name, after))
    .flatMap((diff) => diffLines(diff, notes?.get(diff.name)));
}

type Objects = ReadonlyMap<string, JsonObject>;

export interface ObjectDiff {
  name: string;
  sign: "+" | "-" | "~";
  restarts: readonly string[];
  fields: readonly FieldLines[];
}

/** Names an object that differs. Its `diff` takes much longer than finding it. */
export interface ChangedObject extends Pick<ObjectDiff, "name" | "sign"> {
  diff(): ObjectDiff;
}

/** If `next` has only some of the new objects, `all` has the workloads that may restart. */
export function diffObjects(old: Objects, next: Objects, all = next): ObjectDiff[] {
  return changedObjects(old, next, all).map(({ diff }) => diff());
}

export function changedObjects(old: Objects, next: Objects, all = next): ChangedObject[] {
  const former = formerNames(old, next);
  const replaced = new Set(former.values());
  const names = [...new Set([...old.keys(), ...next.keys()])].filter((name) => !replaced.has(name));
  return names.toSorted().flatMap((name): ChangedObject[] => {
    const [from, to] = [old.get(former.get(name) ?? name), next.get(name)];
    if (from && to && equalJson(from, to)) return [];
    const sign = from && to ? "~" : to ? "+" : "-";
    const diff = (): ObjectDiff => {
      const fields = to ? objectLines(from && withNewNames(from, former), to) : [];
      const restarts = from && to ? restartNotes(from, to, all) : [];
      return { name, sign, restarts, fields };
    };
    return [{ name, sign, diff }];
  });
}

/** `where` follows the name of the object. */
export function diffLines({ name, sign, restarts, fields }: ObjectDiff, note?: string, where = ""): ChangeLine[] {
  const lines = fields.flatMap((field) => field.lines);
  const remarks = [note ?? [], restarts].flat().join(", ");
  const isVital = sign === "-" || restarts.length > 0 || lines.some(({ weight }) => weight === "vital");
  return [
    { text: `${sign} ${name}${where}${remarks && ` (${remarks})`}`, weight: isVital ? "vital" : "object" },
    ...lines.map((line) => ({ ...line, text: `    ${line.text}` })),
  ];
}

/** Returns true if the difference has this field, a part of it, or a field that contains it. */
export function changesField(diff: ObjectDiff | undefined, pointer: string): boolean {
  const contains = (outer: string, inner: string): boolean => `${inner}/`.startsWith(`${outer}/`);
  return diff?.fields.some((each) => contains(each.pointer, pointer) || contains(pointer, each.pointer)) === true;
}

/**
 * Compares two builds of one version, without their places in the history. It also names a file
 * that differs in nothing but its encrypted values, or whose content `before` does not have.
 */
export function diffContent(before: BundleVersion, after: BundleVersion): string[] {
  const { epoch, seq, prev, floor } = after.manifest;
  const lacking = before.manifest.files.filter(({ path }) => before.files.every((file) => file.path !== path));
  const files = after.files.filter(({ path }) => lacking.every((file) => file.path !== path));
  const lines = diffBundles(
    { ...before, manifest: { ...before.manifest, epoch, seq, prev, floor } },
    { ...after, files },
  ).map(({ text }) => text);
  const hashes = new Set(after.manifest.files.map(({ sha256 }) => sha256));
  const unexplained = lines.length > 0 ? lacking : before.manifest.files.filter(({ sha256 }) => !hashes.has(sha256));
  return [...lines, ...unexplained.map(({ path }) => `~ file ${path}`)];
}
