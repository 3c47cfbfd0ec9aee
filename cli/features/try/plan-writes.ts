/** These pure functions decide which objects of the work tree a trial writes, and in which form. */
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import {
  FIELD_MANAGER,
  groupKindOf,
  identityOf,
  isJob,
  isJsonObject,
  isSecret,
  type Json,
  type KubeObject,
  type ObjectRef,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { appliedFields, fieldPathOf, type ObjectPath } from "../../../shared/kubernetes/managed-fields.ts";
import { phaseOf } from "../../../shared/kubernetes/object-selector.ts";
import { replicasOwner, scaleTargetOf } from "../../../shared/kubernetes/replicas.ts";
import { shortHash, TRIAL_MARK } from "../../../shared/kubernetes/trial-leases.ts";
import { isProtected } from "../../../shared/render/data-protection.ts";
import { INSTALLER_KINDS } from "../../../shared/render/installer-kinds.ts";
import { podTemplatesOf } from "../../../shared/render/pod-template.ts";
import type { RenderedObject } from "../../../shared/render/render.ts";
import { PLACEHOLDER_DIGEST } from "../../build/images/lock-file.ts";

export interface WritesInput {
  objects: readonly RenderedObject[];
  phases: BundleManifest["phases"];
  /** These have a hash for each object, by `identityOf`. */
  signed: Readonly<Record<string, string>>;
  written: ReadonlyMap<string, string>;
  /** The names of the Jobs and CronJobs that the person has asked for. */
  jobs: readonly string[];
  holder: string;
}

export interface Write {
  ref: ObjectRef;
  object: KubeObject;
  hash: string;
}

/**
 * `writes` has all objects in which the trial differs from the signed version, or did so before.
 * Workloads come last, because their Pods need the other objects. `leftOut` has sentences.
 */
export function planWrites(input: WritesInput): { writes: Write[]; leftOut: string[] } {
  const { objects, signed, written, jobs } = input;
  const writes: Write[] = [];
  const leftOut: string[] = [];
  for (const each of objects) {
    const identity = identityOf(each.ref);
    const isAskedJob = isJob(each.ref) && jobs.includes(each.ref.name);
    if (signed[identity] === shortHash(each) && !written.has(identity) && !isAskedJob) continue;
    const reason = whyLeftOut(each, identity in signed, input);
    if (reason === null) writes.push(writeOf(each, input));
    else leftOut.push(`${identity}: ${reason}`);
  }
  const present = new Set(objects.map(({ ref }) => identityOf(ref)));
  for (const identity of Object.keys(signed).filter((each) => !present.has(each)))
    leftOut.push(`${identity}: your files no longer have it, but a trial deletes no signed object`);
  const hasPods = ({ object }: Write): number => Number(podTemplatesOf(object).length > 0);
  return { writes: writes.toSorted((a, b) => hasPods(a) - hasPods(b)), leftOut };
}

export function runsJobs(ref: ObjectRef): boolean {
  return isJob(ref) || groupKindOf(ref) === "CronJob.batch";
}

/** A trial writes only what the agent can undo by applying the signed version, or by a deletion. */
function whyLeftOut({ ref, object }: RenderedObject, isSigned: boolean, input: WritesInput): string | null {
  const { phases = [], jobs } = input;
  const kind = groupKindOf(ref);
  const spec = objectAt(object, "spec");
  if (isProtected(ref)) return `a trial changes no ${ref.kind}`;
  if (isSecret(ref) && JSON.stringify(object).includes('"sealed:')) return "it has secret values";
  if (INSTALLER_KINDS.has(kind)) return "it installs further objects, which the site could not remove";
  if (isJob(ref) && phases[phaseOf(ref, phases)]?.noReturn === true) return "its phase has `noReturn`";
  if (runsJobs(ref) && !jobs.includes(ref.name)) return `a trial runs it only with --job ${ref.name}`;
  if (isSigned && (object["immutable"] === true || kind === "Pod")) return "it is immutable";
  if (!isSigned && scaleTargetOf(object) !== undefined) return "the replicas that it sets would outlast the trial";
  if (kind !== "StatefulSet.apps") return null;
  if (!isSigned && objectsAt(spec, "volumeClaimTemplates").length > 0) return "it would create volume claims";
  const deletesClaims = Object.values(objectAt(spec, "persistentVolumeClaimRetentionPolicy")).includes("Delete");
  return deletesClaims ? "its retention policy can delete volume claims" : null;
}

function writeOf(rendered: RenderedObject, { objects, holder }: WritesInput): Write {
  const { ref, restart } = rendered;
  // An image that is not locked yet is pulled by its tag.
  const object = JSON.parse(JSON.stringify(rendered.object).replaceAll(`@${PLACEHOLDER_DIGEST}`, "")) as KubeObject;
  annotate(object, holder);
  // The agent keeps track of its own Jobs by their names.
  if (isJob(ref)) object.metadata.name = `${ref.name.slice(0, 50)}-try-${rendered.hash.slice(0, 6)}`;
  if (restart?.is === "workload") {
    const read = new Set(restart.reads.map((each) => identityOf(each.ref)));
    const hashes = objects.filter((each) => read.has(identityOf(each.ref))).map(({ hash }) => hash);
    annotate(objectAt(objectAt(object, "spec"), "template"), sha256Hex(hashes.join()).slice(0, 16));
  }
  return { ref: refOf(object), object, hash: shortHash(rendered) };
}

function annotate(object: Record<string, Json>, value: string): void {
  const metadata = objectAt(object, "metadata");
  object["metadata"] = { ...metadata, annotations: { ...objectAt(metadata, "annotations"), [TRIAL_MARK]: value } };
}

/**
 * Leaves out the ignored fields that the site has set, and the replicas unless the signed version
 * sets them. The agent would not restore these fields.
 */
export function withoutFieldsOfSite(object: KubeObject, live: KubeObject, ignored: readonly ObjectPath[]): KubeObject {
  const ours = appliedFields(live, FIELD_MANAGER) ?? {};
  const paths = ignored.filter((path) => fieldPathOf(ours, path) === null);
  if (replicasOwner(live) !== "ours") paths.push(["spec", "replicas"]);
  return paths.reduce<Json>(withoutPath, object) as KubeObject;
}

function withoutPath(value: Json, [step, ...rest]: ObjectPath): Json {
  if (typeof step === "string" && isJsonObject(value) && Object.hasOwn(value, step)) {
    const { [step]: inner = null, ...others } = value;
    return rest.length === 0 ? others : { ...others, [step]: withoutPath(inner, rest) };
  }
  if (typeof step !== "object" || !Array.isArray(value)) return value;
  const edit = (item: Json): Json[] => (rest.length === 0 ? [] : [withoutPath(item, rest)]);
  return value.flatMap((item) => (equalJson(item, step.item) ? edit(item) : [item]));
}
