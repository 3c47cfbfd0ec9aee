import { parseArgs } from "node:util";
import { healthOfObjects } from "../../agent/observe/observe-object.ts";
import { type PlanInput } from "../../agent/plan/apply-plan.ts";
import { plan } from "../../agent/plan/plan.ts";
import type { InventoryRow } from "../../agent/store/store.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatRef, type KubeObject, type ObservedObject } from "../../shared/kubernetes/kube-object.ts";
import { NO_RULES } from "../../shared/render/health-rules.ts";
import { BUNDLE_LABEL, type RenderedBundle } from "../../shared/render/render.ts";
import { observed } from "../agent/observe/sample.ts";
import { NOTHING_OWNED } from "../agent/plan/sample.ts";
import { configMap } from "../support/fleet.ts";
import { type BenchResult, type Figure, figureOf, machine } from "./figures.ts";

const SIZES = [500, 5_000, 50_000];
const OBJECTS = 50_000;
const PHASES: PlanInput["phases"] = [
  { name: "first", objects: { namespace: "shop-1" } },
  { name: "second", objects: { namespace: "shop-2" } },
];

/**
 * One plan for an update in two phases: a tenth of the objects changed, a tenth drifted, a tenth is
 * removed. The limit is one lookup per object in the live state and in the inventory.
 */
export async function planBench(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "15" } } });
  const before = machine();
  const figures: Figure[] = [];
  // Warm-up.
  const warm = inputOf(5_000);
  for (let turn = 0; turn < 20; turn += 1) plan(warm);
  let perObject = Number.POSITIVE_INFINITY;
  for (const size of SIZES) {
    // The same number of objects at each size, and each plan with new ones: repeated plans would
    // only measure the processor cache.
    const inputs = Array.from({ length: Math.max(1, OBJECTS / size) }, () => inputOf(size));
    const each = (work: (input: PlanInput) => unknown) => timed(() => inputs.forEach(work)) / inputs.length;
    const took = Array.from({ length: Number(values.runs) }, () => each(plan));
    const limit = each(lookUp);
    const same = 1.2 * perObject * size;
    const atMost = size === 5_000 ? Math.min(100, same) : same;
    const goal = Number.isFinite(atMost) ? { goal: { of: "median", atMost } as const } : {};
    const figure = figureOf(`a plan of ${size} objects`, "ms", took, {
      limit: { name: "two look-ups for each", value: limit },
      ...goal,
    });
    if (!Number.isFinite(perObject)) perObject = figure.median / size;
    figures.push(figure);
  }
  return { name: "plan", machine: before, runs: Number(values.runs), figures };
}

/** The n-th of ten objects: changed, drifted, removed, or as desired. */
function inputOf(size: number): PlanInput {
  const objects: RenderedBundle["objects"][number][] = [];
  const inventory: InventoryRow[] = [];
  const live = new Map<string, ObservedObject>();
  for (let index = 0; index < size; index += 1) {
    const object = objectAt(index);
    const { namespace = "", name } = object.metadata as { namespace?: string; name: string };
    const ref = { apiVersion: object.apiVersion, kind: object.kind, namespace, name };
    const hash = sha256Hex(Buffer.from(name));
    const tenth = index % 10;
    if (tenth !== 2) objects.push({ ref, object, hash, recreate: false });
    const desired = tenth === 0 ? "before" : hash;
    inventory.push({ object: ref, uid: `uid-${name}`, desired, fields: "f", live: "l", state: "applied" });
    live.set(formatRef(ref), observed(object, tenth === 1 ? { live: "edited" } : {}));
  }
  const drift = { drift: "correct", overlooked: new Map<string, never>() };
  const desired = { bundle: "pos", digest: "d", objects, health: NO_RULES, ...drift } as unknown as RenderedBundle;
  const view = { objects: live, unseen: new Map<string, string>() };
  return {
    desired,
    live: view,
    inventory,
    health: healthOfObjects(desired, view, new Map(), 0),
    isSettled: false,
    committed: null,
    isUpdating: true,
    phases: PHASES,
    jobs: { run: true, records: [] },
    ownership: new Map([["base", NOTHING_OWNED]]),
    backoff: new Map(),
    toleratedDrift: new Map(),
    pruneShare: 0.5,
    allow: [],
    removesBundle: false,
    ownDeployment: null,
    now: 0,
  };
}

function objectAt(index: number): KubeObject {
  const name = `object-${index}`;
  if (index % 100 === 3) return { apiVersion: "v1", kind: "Namespace", metadata: { name: `shop-${index}` } };
  if (index % 100 === 4) return { apiVersion: "example.com/v1", kind: "Till", metadata: { name, namespace: "shop-1" } };
  const object = configMap(name);
  const labels = { [BUNDLE_LABEL]: "pos" };
  return { ...object, metadata: { ...object.metadata, namespace: `shop-${index % 5}`, labels } };
}

function lookUp({ desired, live, inventory }: PlanInput): number {
  const rows = new Map(inventory.map((row) => [formatRef(row.object), row]));
  return desired.objects.filter(({ ref }) => live.objects.get(formatRef(ref))?.uid === rows.get(formatRef(ref))?.uid)
    .length;
}

function timed(work: () => unknown): number {
  const start = performance.now();
  work();
  return performance.now() - start;
}
