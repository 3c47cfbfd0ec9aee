import { recordedJobHealth } from "../../../agent/observe/job-health.ts";
import { healthOfObjects } from "../../../agent/observe/observe-object.ts";
import { type ApplyPlan, type PlanInput } from "../../../agent/plan/apply-plan.ts";
import { type BundleOwnership, heldObjects, objectsOf, type VersionObjects } from "../../../agent/plan/ownership.ts";
import { plan } from "../../../agent/plan/plan.ts";
import type { InventoryRow } from "../../../agent/store/store.ts";
import { formatRef, type KubeObject, type ObservedObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../../shared/render/render.ts";
import { rendered } from "../../shared/render/sample.ts";
import { observed } from "../observe/sample.ts";

/** The kinds that the bundle may have. Those without a namespace are delegated by name. */
export const KINDS = [
  "*",
  "Namespace",
  "CustomResourceDefinition.apiextensions.k8s.io",
  "PersistentVolume",
  "ValidatingWebhookConfiguration.admissionregistration.k8s.io",
];

/** A bundle that the site knows, and that runs nothing. */
export const NOTHING_OWNED: BundleOwnership = { ...heldObjects(null, () => null), wants: null, isComing: false };

export function bundleOf(objects: readonly KubeObject[]): RenderedBundle {
  return rendered(objects, { kinds: KINDS, namespaces: ["shop", "shop-2"] });
}

export function objectsIn(...objects: KubeObject[]): VersionObjects {
  return objects.length === 0 ? { all: new Set(), movesTo: new Map() } : objectsOf(bundleOf(objects));
}

/** The inventory row of an applied object. */
export function row(bundle: RenderedBundle, name: string, changes: Partial<InventoryRow> = {}): InventoryRow {
  const found = bundle.objects.find(({ ref }) => ref.name === name);
  if (found === undefined) throw new Error(`no object ${name}`);
  const { ref: object, hash: desired } = found;
  return { object, uid: `uid-${name}`, desired, fields: "f", live: "l", state: "applied", ...changes };
}

export function rowsOf(bundle: RenderedBundle): InventoryRow[] {
  return bundle.objects.map(({ ref: object, hash: desired }) => {
    return { object, uid: `uid-${object.name}`, desired, fields: "f", live: "l", state: "applied" };
  });
}

export function liveOf(objects: readonly ObservedObject[], unseen: Record<string, string> = {}): PlanInput["live"] {
  return {
    objects: new Map(objects.map((object) => [formatRef(object.ref), object])),
    unseen: new Map(Object.entries(unseen)),
  };
}

export function seen(objects: readonly KubeObject[]): ObservedObject[] {
  return objects.map((object) => observed(object));
}

export function planned(desired: RenderedBundle, changes: Partial<PlanInput> = {}): ApplyPlan {
  const settled = {
    desired,
    live: liveOf([]),
    inventory: [],
    isUpdating: true,
    isSettled: true,
    committed: null,
    phases: [],
    jobs: { run: true, records: [] },
    ownership: new Map(),
    allow: [],
    backoff: new Map(),
    toleratedDrift: new Map(),
    pruneShare: 1,
    removesBundle: false,
    ownDeployment: null,
    now: 1_000,
  };
  const input = { ...settled, ...changes };
  const health = healthOfObjects(desired, input.live, recordedJobHealth(desired, input.jobs), null);
  return plan({ health, ...input });
}

/**
 * One line for each step: `apply ConfigMap till: absent`, `delete ConfigMap till`, `waits for
 * breaker: ...`.
 */
export function inWords({ steps, waiting, leftOver }: ApplyPlan): string[] {
  const name = ({ ref }: ApplyPlan["steps"][number]) => `${ref.kind} ${ref.name}`;
  return [
    ...steps.map((step) => `${step.do} ${name(step)}${detail(step)}`),
    ...[...waiting, ...leftOver].map((entry) =>
      `waits for ${entry.reason}: ${entry.object} ${entry.message}`.replaceAll(/ +/g, " ").trim(),
    ),
  ];
}

export function refName(object: KubeObject): string {
  return formatRef(refOf(object));
}

function detail(step: ApplyPlan["steps"][number]): string {
  if (step.do === "apply") return `: ${step.because}`;
  if (step.do === "finish") return `: ${step.result}`;
  return step.do === "delete" && step.because !== "pruned" ? ` (${step.because})` : "";
}
