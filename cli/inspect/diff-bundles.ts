import { equalJson } from "../../shared/documents/canonical-json.ts";
import { agentDeploymentRef, FIRST_DEPLOYMENT } from "../../shared/kubernetes/agent-deployment.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import {
  compareVersions,
  type ObjectChange,
  objectsToCompare,
  type VersionContent,
} from "../../shared/mirror/compare-versions.ts";
import type { NumberedVersion } from "../../shared/version-order.ts";
import type { ChangeLine } from "./field-changes.ts";
import { objectLines } from "./object-lines.ts";
import { formerNames, restartNotes, restartsItself, withNewNames } from "./object-pairs.ts";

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

function staysInRemoval(name: string, { manifest }: BundleVersion): boolean {
  return manifest.remove === true && name.startsWith(AGENT_DEPLOYMENT);
}

/**
 * Returns one line for each object, marked `+` if added, `-` if removed and `~` if changed. The
 * changed fields follow below the object. `notes` has remarks for these lines, by object.
 */
export function diffBundles(
  before: BundleVersion | null,
  after: BundleVersion,
  { notes, published = [] }: { notes?: ReadonlyMap<string, string>; published?: readonly NumberedVersion[] } = {},
): ChangeLine[] {
  const [old, next] = objectsToCompare(before, after, published);
  const former = formerNames(old, next);
  const workloads = [...next.values()].filter(restartsItself);
  const replaced = new Set(former.values());
  const names = [...new Set([...old.keys(), ...next.keys()])].filter(
    (name) => !replaced.has(name) && !staysInRemoval(name, after),
  );
  return names.toSorted().flatMap((name): ChangeLine[] => {
    const [from, to] = [old.get(former.get(name) ?? name), next.get(name)];
    if (from && to && equalJson(from, to)) return [];
    const fields = to ? objectLines(from && withNewNames(from, former), to) : [];
    const restarts = from && to ? restartNotes(from, to, workloads) : [];
    const remarks = [notes?.get(name) ?? [], restarts].flat().join(", ");
    const isVital = !to || restarts.length > 0 || fields.some(({ weight }) => weight === "vital");
    const text = `${from && to ? "~" : to ? "+" : "-"} ${name}${remarks && ` (${remarks})`}`;
    return [
      { text, weight: isVital ? "vital" : "object" },
      ...fields.map((field) => ({ ...field, text: `    ${field.text}` })),
    ];
  });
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
