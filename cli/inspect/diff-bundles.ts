import { shortenDigestsIn } from "../../shared/documents/short-digests.ts";
import { jsonPointer } from "../../shared/documents/validate.ts";
import { agentDeploymentRef, FIRST_DEPLOYMENT } from "../../shared/kubernetes/agent-deployment.ts";
import { type Difference, formatValue } from "../../shared/kubernetes/json-differences.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { compareVersions, type ObjectChange, type VersionContent } from "../../shared/mirror/compare-versions.ts";
import type { NumberedVersion } from "../../shared/version-order.ts";

export type BundleVersion = VersionContent;

const SIGNS = { create: "+", delete: "-", change: "~" } as const;
const VALUE_MAX_LENGTH = 200;

/** These messages say what a version with `remove: true` does. */
export const DELETES =
  "the sites delete the objects of the bundle; volumes and namespaces stay unless `prune.allow` names them";

const AGENTS_STAY =
  "the agents stay as they are, because an agent never deletes its own Deployment; to go back, run `skerry agent bundle` with the older version, and release that";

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
export function changesBetween(
  before: BundleVersion,
  after: BundleVersion,
  published?: readonly NumberedVersion[],
): ObjectChange[] {
  const stays = (name: string) => after.manifest.remove === true && name.startsWith(AGENT_DEPLOYMENT);
  return compareVersions(before, after, published).changes.filter(({ name }) => !stays(name));
}

/**
 * Returns one line for each object, marked `+` if added, `-` if removed and `~` if changed. The
 * changed fields follow below the object. `notes` has remarks for these lines, by object.
 */
export function diffBundles(
  before: BundleVersion,
  after: BundleVersion,
  {
    notes = new Map(),
    published = [],
    format = formatDifference,
  }: {
    notes?: ReadonlyMap<string, string>;
    format?: (field: Difference, isSecret: boolean) => string;
    published?: readonly NumberedVersion[];
  } = {},
): string[] {
  return changesBetween(before, after, published).flatMap(({ name, action, fields, isSecret }) => [
    `${SIGNS[action]} ${name}${notes.has(name) ? ` (${notes.get(name)})` : ""}`,
    ...fields.map((field) => `    ${format(field, isSecret)}`),
  ]);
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
  );
  const hashes = new Set(after.manifest.files.map(({ sha256 }) => sha256));
  const unexplained = lines.length > 0 ? lacking : before.manifest.files.filter(({ sha256 }) => !hashes.has(sha256));
  return [...lines, ...unexplained.map(({ path }) => `~ file ${path}`)];
}

export function formatDifference({ path, before, after }: Difference): string {
  const [from, to] = [before, after].map((value) => shortenDigestsIn(formatValue(value, VALUE_MAX_LENGTH)));
  return `${jsonPointer(path)}: ${from} -> ${to}`;
}
