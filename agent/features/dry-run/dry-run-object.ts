import type { FieldChange } from "../../../shared/contract/messages/diff.ts";
import { AppError } from "../../../shared/errors.ts";
import { overriddenChartIn } from "../../../shared/kubernetes/helm-releases.ts";
import {
  FIELD_MANAGER,
  formatRef,
  isJob,
  isSecret,
  type KubeObject,
  type LiveView,
  type ObjectRef,
  objectAt,
  unseenReason,
} from "../../../shared/kubernetes/kube-object.ts";
import type { ObjectPath } from "../../../shared/kubernetes/managed-fields.ts";
import { serviceReservationsOf, servicesInTheWay } from "../../../shared/kubernetes/service-reservations.ts";
import { withSiteKeys } from "../../../shared/kubernetes/site-keys.ts";
import type { PruneAllow } from "../../../shared/render/data-protection.ts";
import { BUNDLE_LABEL, type RenderedBundle, type RenderedObject } from "../../../shared/render/render.ts";
import { safePropagation, whyReleaseMustStay } from "../../apply/claim-guard.ts";
import { CHANGED_ANNOTATION, changedKeys, withLiveMarks } from "../../apply/config-marks.ts";
import { conflictingFields } from "../../apply/conflicting-fields.ts";
import { valueAt } from "../../apply/differences.ts";
import { takeDroppedFields } from "../../apply/dropped-fields.ts";
import { withSafePolicy } from "../../apply/failure-policy.ts";
import { refusesClaimChange, withFixedFields } from "../../apply/fixed-claim-fields.ts";
import { inOneApiVersion, mayBeFromOldApiVersion } from "../../apply/old-api-versions.ts";
import { omitForeignFields, withChanges } from "../../apply/omit-foreign-fields.ts";
import { refusesOnlyUpdate, UNUSED_NAME } from "../../apply/one-way-fields.ts";
import { refusedDefaults } from "../../apply/stale-defaults.ts";
import { storedVersions } from "../../apply/stored-versions.ts";
import { takeOwnership } from "../../apply/take-ownership.ts";
import { withUnpinnedImages } from "../../apply/unpinned-images.ts";
import { type Applied, type Kube, KubeError, refusesValues } from "../../kube/kube.ts";
import type { LastApplied } from "../../plan/apply-plan.ts";
import type { Moves } from "../../plan/owner-of-moving-object.ts";
import { isOwnedBy, type OwnershipByBundle } from "../../plan/ownership.ts";
import type { InventoryRow } from "../../store/store.ts";
import { type BundleProvides, isCheckedBy } from "./bundle-provides.ts";
import { changedFields, type DisplayedObject, declaredFields, withManagedFields } from "./changed-fields.ts";
import { schemaProblem } from "./crd-schemas.ts";
import type { ObjectChange } from "./diff.ts";
import { classifyDryRunError } from "./dry-run-error.ts";
import { isUpToDate } from "./inputs-hash.ts";
import { formatValue } from "./redact.ts";

export interface DryRunContext {
  desired: RenderedBundle;
  live: LiveView;
  inventory: readonly InventoryRow[];
  others: OwnershipByBundle;
  moves: Moves;
  kube: Pick<Kube, "get" | "list" | "apply">;
  allow: PruneAllow | "nothing";
  lastApplied?: LastApplied | null;
  provided: BundleProvides;
  /**
   * The namespaces that the bundle creates. They do not exist yet, so the server cannot check
   * objects in them.
   */
  newNamespaces: ReadonlySet<string>;
  /**
   * This is true if the bundle creates or changes an admission webhook. That change does not affect
   * the dry runs yet.
   */
  hasNewWebhooks: boolean;
}

const OWN_GUARD = "the update changes or removes the admission webhook or policy that refuses it now";

/** `again` says why the API server cannot give an answer now. */
export type DryRunOutcome = ObjectChange | { again: string };

/**
 * Uses dry runs to find out what an apply of `wanted` would change. `running` is the same object in
 * the running version.
 */
export async function dryRunObject(
  wanted: RenderedObject,
  running: DisplayedObject | null,
  context: DryRunContext,
): Promise<DryRunOutcome> {
  const { ref } = wanted;
  const schema = context.provided.crdSchemas.get(`${ref.apiVersion} ${ref.kind}`);
  const problem = schema === undefined ? null : schemaProblem(wanted.object, schema);
  if (problem !== null) return refused(ref, `does not match the CustomResourceDefinition in this bundle: ${problem}`);
  if (context.newNamespaces.has(ref.namespace)) {
    return declared("not-checked", wanted, { message: `its namespace ${ref.namespace} comes with this bundle` });
  }
  try {
    return await askServer(wanted, running, context);
  } catch (error) {
    const kept = await withoutFixedFields(error, wanted, context);
    if (kept !== null) {
      const outcome = await dryRunObject({ ...wanted, object: kept.object }, running, context);
      return "again" in outcome ? outcome : { ...outcome, warnings: [...outcome.warnings, kept.message] };
    }
    if (mayBeFromOldApiVersion(error, ref) && (await hasOldApiVersions(ref, context)))
      return declared("not-checked", wanted, { message: "the update moves it to this API version" });
    const { is, message } = classifyDryRunError(error, ref, context.provided);
    if (is !== "not-checked" && (await mayPassOwnGuard(error, context))) {
      return declared("not-checked", wanted, { message: OWN_GUARD });
    }
    if (is === "again") return { again: `${formatRef(ref)}: ${message}` };
    if (is === "not-checked") return declared(is, wanted, { message });
    if (is === "immutable" && (isJob(ref) || wanted.recreate)) return await recreation(wanted, context);
    const holder = message.includes("already allocated") ? formerHolder(wanted, context) : undefined;
    if (holder !== undefined)
      return declared("not-checked", wanted, { message: `${holder.name} has its ${holder.claim} until the update` });
    const takeover = await takesFieldsOver(error, wanted, context);
    if (takeover !== null || !wanted.recreate || !(await refusesOnlyUpdate(error, wanted.object, context.kube)))
      return takeover ?? refused(ref, message);
    return await recreation(wanted, context);
  }
}

async function recreation(wanted: RenderedObject, context: DryRunContext): Promise<DryRunOutcome> {
  return (await volumeClaimProblem(wanted.ref, context, wanted.object)) ?? declared("recreate", wanted);
}

async function hasOldApiVersions(ref: ObjectRef, { kube }: DryRunContext): Promise<boolean> {
  const live = await kube.get(ref).catch(() => null);
  return live !== null && inOneApiVersion(live) !== null;
}

async function withoutFixedFields(
  error: unknown,
  { ref, object, keepsFixedFields }: RenderedObject,
  { kube }: DryRunContext,
): Promise<ReturnType<typeof withFixedFields>> {
  if (!keepsFixedFields || !refusesClaimChange(error)) return null;
  const live = await kube.get(ref).catch(() => null);
  return live && withFixedFields(object, live, error);
}

/**
 * A real apply removes the fields of other managers that conflict with the manifest, but a dry run
 * cannot. Returns null unless the server accepts the manifest for a new object.
 */
async function takesFieldsOver(
  error: unknown,
  wanted: RenderedObject,
  { kube, desired, provided }: DryRunContext,
): Promise<DryRunOutcome | null> {
  if (!refusesValues(error) || error.errorClass !== "manifest") return null;
  const { ref, object } = wanted;
  const ignored = desired.overlooked.get(formatRef(ref))?.ignored ?? [];
  try {
    const live = await kube.get(ref);
    const taken = live && conflictingFields(live, object, ignored, error.fields)?.taken[0];
    if (taken == null) return null;
    // A second Service cannot have the same node port or address.
    if (serviceReservationsOf(object).length === 0) {
      const copy = { ...object, metadata: { ...object.metadata, name: UNUSED_NAME } };
      await kube.apply(copy, { manager: FIELD_MANAGER, force: true, dryRun: true });
    }
    return declared("not-checked", wanted, { message: `the update removes ${taken.field}, which ${taken.by} has set` });
  } catch (failure) {
    const { is, message } = classifyDryRunError(failure, ref, provided);
    return is === "again" ? { again: `${formatRef(ref)}: ${message}` } : null;
  }
}

/** The answer of a webhook or policy that the update replaces says nothing about the update. */
async function mayPassOwnGuard(error: unknown, context: DryRunContext): Promise<boolean> {
  if (!(error instanceof KubeError) || error.refusal === undefined) return false;
  const { guardsBehind } = await import("../../plan/own-guards.ts");
  const rows = new Map(context.inventory.map((row) => [formatRef(row.object), row]));
  return guardsBehind(error.refusal, context).some(
    ({ parts }) =>
      parts.length === 0 || parts.some((part) => !isUpToDate(part, rows.get(formatRef(part.ref)), context.live)),
  );
}

/**
 * Finds a Service that has a node port or address of `wanted`, and gives it up during the update.
 */
function formerHolder(
  wanted: RenderedObject,
  { desired, live }: DryRunContext,
): ReturnType<typeof servicesInTheWay>[number] | undefined {
  return servicesInTheWay(wanted.object, desired.bundle, live).find(({ name, claim }) => {
    const next = desired.objects.find(({ ref }) => formatRef(ref) === name)?.object;
    if (next === undefined) return true;
    return !serviceReservationsOf(next).includes(claim) && servicesInTheWay(next, desired.bundle, live).length === 0;
  });
}

/**
 * Returns why the object must be kept to protect its volume claims, or null if it may be deleted.
 */
export async function volumeClaimProblem(
  ref: ObjectRef,
  { allow, kube }: DryRunContext,
  successor?: KubeObject,
): Promise<DryRunOutcome | null> {
  try {
    await safePropagation(ref, allow, kube, successor);
    return null;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error instanceof KubeError ? { again: `${formatRef(ref)}: ${error.message}` } : refused(ref, error.message);
  }
}

async function askServer(
  wanted: RenderedObject,
  running: DisplayedObject | null,
  context: DryRunContext,
): Promise<DryRunOutcome> {
  const { desired: bundle, live: view, others, kube, provided } = context;
  const { ref } = wanted;
  const ownChart = overriddenChartIn(bundle.objects, wanted.object);
  const allow = context.allow === "nothing" ? [] : context.allow;
  const desired = await withSafePolicy(wanted.opened?.reveal() ?? wanted.object, { ownChart }, allow, kube);
  const refusal = await whyReleaseMustStay(desired, context.allow, kube);
  if (refusal !== null) return refused(ref, refusal);
  const dryRun = (object: KubeObject) => kube.apply(object, { manager: FIELD_MANAGER, force: true, dryRun: true });
  // If no watch shows the object, the dry run itself tells whether it exists. That saves one
  // request for each new object.
  const isProbablyNew = !view.objects.has(formatRef(ref)) && unseenReason(view, ref) === undefined;
  const first = isProbablyNew ? await nullIfInvalid(dryRun(desired)) : null;
  const live = first?.created === true ? null : await kube.get(ref);
  const owner = live === null ? undefined : objectAt(live.metadata, "labels")[BUNDLE_LABEL];
  if (typeof owner === "string" && owner !== "" && owner !== bundle.bundle) {
    if (!context.moves.has(formatRef(ref)) && isOwnedBy(owner, ref, others))
      return refused(ref, `belongs to bundle ${owner}`);
  }
  if (live?.metadata["deletionTimestamp"] !== undefined) {
    return { again: `${formatRef(ref)}: the old object is still being deleted` };
  }
  const overlooked = bundle.overlooked.get(formatRef(ref));
  const ignored = overlooked?.ignored ?? [];
  const sent = withUnpinnedImages(desired, live, overlooked);
  // The marks of changed configuration differ from site to site, so the diff only says that the
  // Pods restart.
  const marked = live === null || wanted.restart === undefined ? sent : withLiveMarks(sent, live, wanted.restart);
  const answer =
    live === null
      ? (first ?? (await dryRun(desired)))
      : await dryRunOver(live, marked, ignored, marked === desired ? first : null, (object) =>
          dryRunPastDefaults(live, object, dryRun),
        );
  if (context.hasNewWebhooks && isCheckedBy(provided.webhooks, ref)) {
    const message = "an admission webhook that comes with this bundle has not checked it";
    return declared("not-checked", wanted, { message });
  }
  // A warning about a Secret may quote a value.
  const isSecretWarning = isSecret(ref) && answer.warnings.length > 0;
  const warnings = isSecretWarning ? ["the API server warns about this Secret"] : answer.warnings;
  if (live === null) return declared("create", wanted, { warnings });
  if (isJob(ref)) return declared("recreate", wanted, { warnings });
  const dropped = context.lastApplied ? takeDroppedFields(live, desired, context.lastApplied) : null;
  const remaining = dropped === null ? live : withManagedFields(live, dropped);
  const takenOver = takeOwnership(withSiteKeys(remaining, desired), desired, ignored) ?? dropped;
  const versions = { live, answer: answer.object, desired: displayed(wanted), running, takenOver };
  let fields = changedFields(versions);
  if (takenOver !== null && fields.some(({ path, to }) => to === undefined && path.startsWith("/spec/")))
    fields = changedFields({ ...versions, ...(await serverDefaults(desired, dryRun)) });
  fields.push(...(await restartField(wanted, context)));
  const action = fields.length === 0 ? "unchanged" : "change";
  return {
    object: formatRef(ref),
    action,
    fields,
    warnings: warnings.concat(storedVersions(desired, live)?.message ?? []),
  };
}

/** Returns the change of the Pod template that changed configuration causes, if there is one. */
async function restartField({ restart }: RenderedObject, { desired, kube }: DryRunContext): Promise<FieldChange[]> {
  const reads = restart?.is === "workload" ? restart.reads : [];
  const changed: string[] = [];
  for (const { ref, object, opened } of reads.length === 0 ? [] : desired.objects) {
    const name = formatRef(ref);
    const keys = reads.filter((read) => formatRef(read.ref) === name).map(({ key }) => key);
    if (keys.length === 0) continue;
    const ignored = desired.overlooked.get(name)?.ignored ?? [];
    if (changedKeys(opened?.reveal() ?? object, await kube.get(ref), keys, ignored).length > 0)
      changed.push(`${ref.kind} ${ref.name}`);
  }
  if (changed.length === 0) return [];
  const path = `/spec/template/metadata/annotations/${CHANGED_ANNOTATION.replace("/", "~1")}`;
  return [{ path, to: formatValue(`the Pods restart for ${changed.join(", ")}`) }];
}

/**
 * A client that created an object also owns its defaults. Taking over the object removes these
 * defaults, and the server then sets them again. The dry run of a new object shows which fields
 * these are.
 */
async function serverDefaults(
  desired: KubeObject,
  dryRun: (object: KubeObject) => Promise<Applied>,
): Promise<{ defaults?: KubeObject }> {
  try {
    const { created, object } = await dryRun({ ...desired, metadata: { ...desired.metadata, name: UNUSED_NAME } });
    return created ? { defaults: object } : {};
  } catch (error) {
    // A quota or a fixed node port may prevent a second object.
    if (error instanceof KubeError && [400, 403, 422].includes(error.status)) return {};
    throw error;
  }
}

/**
 * Leaves out the fields of other managers, as a real apply does. `first` is the answer to an
 * earlier dry run of the whole of `desired`.
 */
async function dryRunOver(
  live: KubeObject,
  desired: KubeObject,
  ignored: readonly ObjectPath[],
  first: Applied | null,
  dryRun: (object: KubeObject) => Promise<Applied>,
): Promise<Applied> {
  const object = omitForeignFields(desired, live, ignored);
  if (first !== null && object === desired) return first;
  const answer = ignored.length === 0 ? await dryRun(object) : await nullIfInvalid(dryRun(object));
  return answer ?? (await dryRun(omitForeignFields(desired, live, ignored, true)));
}

/**
 * A real apply removes stale defaults that conflict with the manifest, but a dry run cannot. So the
 * dry run is repeated with the live value of the section that contains them, and the desired value
 * is put into its answer.
 */
async function dryRunPastDefaults(
  live: KubeObject,
  desired: KubeObject,
  dryRun: (object: KubeObject) => Promise<Applied>,
): Promise<Applied> {
  try {
    return await dryRun(desired);
  } catch (error) {
    const sections =
      error instanceof KubeError ? refusedDefaults(error, live, desired).map((path) => path.slice(0, -1)) : [];
    if (sections.length === 0) throw error;
    const withSectionsOf = (source: KubeObject, object: KubeObject): KubeObject =>
      withChanges(
        object,
        sections.map((path) => ({ path, value: valueAt(source, path) })),
      ) as KubeObject;
    const answer = await dryRun(withSectionsOf(live, desired));
    return { ...answer, object: withSectionsOf(desired, answer.object) };
  }
}

async function nullIfInvalid(answer: Promise<Applied>): Promise<Applied | null> {
  try {
    return await answer;
  } catch (error) {
    if (refusesValues(error)) return null;
    throw error;
  }
}

export function displayed({ object, shown = object }: RenderedObject): DisplayedObject {
  return { object, shown };
}

function refused(ref: ObjectRef, message: string): ObjectChange {
  return { object: formatRef(ref), action: "refused", fields: [], message, warnings: [] };
}

/** Returns a change that shows the whole object as the bundle declares it. */
function declared(
  action: "create" | "recreate" | "not-checked",
  wanted: RenderedObject,
  details: { message?: string; warnings?: readonly string[] } = {},
): ObjectChange {
  return { object: formatRef(wanted.ref), action, fields: declaredFields(displayed(wanted)), warnings: [], ...details };
}
