/**
 * A wrong firewall rule or DNS setting is healthy itself, but no revert reaches a site that it has
 * cut off. So a version that can do that gets the `hub` check, with which the site rolls back.
 */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { hubCheckOf } from "../../shared/contract/documents/health-check.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatRef, type KubeObject, objectAt, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import type { PublishedVersion } from "../git/bundle-history.ts";
import { findBlobs, type Repository } from "../git/repository.ts";
import type { BundleSource } from "./bundle-source.ts";
import { steadyDifferences, versionRemover } from "./harm-details.ts";
import { type Harm, nameOfHarm, subjectOf } from "./harms.ts";
import { highestMinAgent, minAgentForKeys } from "./min-agent.ts";

/** Holds the settings of a manifest that the check changes. */
type Settings = Pick<BundleManifest, "health" | "minAgent">;

type Policy = Settings & Pick<BundleManifest, "drift" | "phases">;

/** A late site skips versions, so not only the version that drops an object needs the check. */
const LATE_BY_MS = 30 * 86_400_000;

/**
 * Returns the settings with the check, or null if bundle.yaml has its own or declines it. A site
 * cannot roll back after a `noReturn` phase, and a new agent has a trial of its own.
 */
export function withHubCheck(source: BundleSource, policy: Policy): Settings | null {
  const { checks = [] } = policy.health;
  if (!wantsCheck(source) || hasNoReturn(policy) || hubCheckOf(checks) !== undefined) return null;
  const name = checks.some((check) => check.name === "link") ? "link-to-hub" : "link";
  const health = { ...policy.health, checks: [...checks, { name, hub: {} }] };
  return { health, ...highestMinAgent(policy.minAgent, minAgentForKeys({ health, drift: policy.drift })) };
}

function wantsCheck({ hubCheck, name }: BundleSource): boolean {
  return hubCheck && name !== "agent";
}

function hasNoReturn({ phases = [] }: Policy): boolean {
  return phases.some(({ noReturn }) => noReturn);
}

/** Returns a harm if a version that cannot roll back adds, changes or drops such an object. */
export async function uncheckedLinkChanges(
  repository: Repository,
  { source, policy }: { source: BundleSource; policy: Policy },
  objects: readonly KubeObject[],
  published: readonly PublishedVersion[],
): Promise<Harm[]> {
  if (!wantsCheck(source) || !hasNoReturn(policy)) return [];
  const now = objects.filter(affectsNetwork);
  const before = (await objectsOf(repository, published.slice(0, 1))).filter(affectsNetwork);
  const changed = [...now, ...before].filter((object) =>
    [now, before].some((side) => !side.some((other) => equalJson(object, other))),
  );
  const [first] = changed;
  if (first === undefined) return [];
  const subject = subjectOf(first);
  // A name that covers exactly these objects, with their tags, may be in bundle.yaml already.
  if (source.acceptance.names.includes(nameOfHarm({ kind: "cut-link", subject, details: changed }))) return [];
  const subjects = new Set(changed.map(subjectOf));
  const [earlier = {}, later = {}] = [before, now].map((side) =>
    Object.fromEntries(
      Map.groupBy(
        side.filter((object) => subjects.has(subjectOf(object))),
        subjectOf,
      ),
    ),
  );
  return [
    {
      kind: "cut-link",
      subject,
      details: [[...subjects], steadyDifferences(earlier, later, versionRemover(changed))],
      message: `the change of ${formatRef(refOf(first))} can cut a site's link, and the \`noReturn\` phase keeps the site from rolling back`,
      fix: "release that change in a version without `noReturn`, or in a bundle of its own",
    },
  ];
}

/** Returns true if the objects, or the loss of those of a recent version, can cut a site off. */
export async function mayCutLink(
  repository: Repository,
  objects: readonly KubeObject[],
  published: readonly PublishedVersion[],
): Promise<boolean> {
  return objects.some(affectsNetwork) || (await objectsOf(repository, recentVersions(published))).some(affectsNetwork);
}

export async function objectsOf({ folder }: Repository, versions: readonly PublishedVersion[]): Promise<KubeObject[]> {
  const files = new Map(
    versions.flatMap(({ commit, manifest }) =>
      manifest.files.map(({ path, sha256 }) => [sha256, `${commit}:files/${path}`] as const),
    ),
  );
  const blobs = await findBlobs(folder, [...files.values()]);
  return blobs.filter((blob) => blob !== null && files.has(sha256Hex(blob))).map((blob) => JSON.parse(String(blob)));
}

/** Counts back from the newest version, so that the day of a build does not matter. */
function recentVersions(published: readonly PublishedVersion[]): readonly PublishedVersion[] {
  const since = Date.parse(published[0]?.manifest.createdAt ?? "") - LATE_BY_MS;
  const oldest = published.findIndex(({ manifest }) => Date.parse(manifest.createdAt) <= since);
  return oldest === -1 ? published : published.slice(0, oldest + 1);
}

/** The object may also be a patch. */
function affectsNetwork(object: KubeObject): boolean {
  if (object.metadata.namespace === "kube-system" || limitsEgress(object)) return true;
  if (objectsAt(object, "patch").some(({ path }) => String(path).endsWith("/hostNetwork"))) return true;
  return podTemplatesOf(object).some(({ spec }) => (spec["hostNetwork"] ?? false) !== false);
}

/** Calico and Cilium have kinds of their own. Many charts have a policy that allows all egress. */
function limitsEgress(object: KubeObject): boolean {
  if (!object.kind.endsWith("NetworkPolicy")) return false;
  const { metadata: _, ...rules } = object;
  const allowsAll = objectsAt(objectAt(object, "spec"), "egress").some((rule) => equalJson(rule, {}));
  if (allowsAll && object.apiVersion === "networking.k8s.io/v1") return false;
  return /["/]egress/i.test(JSON.stringify(rules));
}
