import { expect, it, onTestFinished, vi } from "vitest";
import type { Kube } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { BundleReconciler } from "../../../agent/reconcile/bundle-reconciler.ts";
import type { ReconcileLoop } from "../../../agent/reconcile/loop.ts";
import { newCounters } from "../../../agent/status/counters.ts";
import type { AgentStore, BundleState } from "../../../agent/store/store.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { NOW, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";
import { waitFor } from "../../support/wait.ts";
import { trustUnder } from "../hub-link/session-site.ts";
import { siteLoop } from "./site-loop.ts";

function storeWith(bundles: number): AgentStore {
  const cache = inMemoryAgentStore();
  const state = { digest: "0".repeat(64), version: "1.0.0", pair: [1, 1], floor: [1, 1], record: 1, values: "" };
  for (let index = 0; index < bundles; index += 1) {
    const running = { ...state, given: {} } as BundleState["running"];
    const rest = { state: "committed" as const, since: "2026-11-01T00:00:00Z", previous: null, failed: [] };
    cache.saveBundleState({ bundle: `pos-${index}`, running, committed: running, ...rest });
  }
  return cache;
}

function startLoop(store: AgentStore, counters = newCounters()): ReconcileLoop {
  const clock = new FakeClock(NOW);
  const kube = {} as Kube;
  const live = new LiveState({ kube, clock, random: () => 0, log: quiet, onChange: () => {}, fingerprint });
  const loop = siteLoop({ store, kube, live, clock, counters, trust: () => trustUnder(trustedRoot()) });
  loop.wake();
  return loop;
}

/** How often one cycle reads the store for this many unchanged bundles. */
async function countReads(bundles: number): Promise<number> {
  let reads = 0;
  const counted = new Proxy(storeWith(bundles), {
    get: (target, key) => {
      if (key === "bundleStates" || key === "versions") reads += 1;
      const found: unknown = Reflect.get(target, key);
      return typeof found === "function" ? found.bind(target) : found;
    },
  });
  const counters = newCounters();
  const loop = startLoop(counted, counters);
  await waitFor(() => expect(counters.cycles).toBeGreaterThan(0));
  await loop.stop();
  return reads / counters.cycles;
}

it("a cycle reads the store equally often for each bundle", async () => {
  const [two, ten] = [await countReads(2), await countReads(10)];
  // Both counts contain the reads for the whole site.
  expect(ten).toBeLessThan(5 * two);
});

it("an error in one bundle is reported for that bundle, and the cycle goes on with the others", async () => {
  const { reconcile } = BundleReconciler.prototype;
  const spy = vi.spyOn(BundleReconciler.prototype, "reconcile").mockImplementation(async function (
    this: BundleReconciler,
    context,
  ) {
    if (this.bundle === "pos-0") throw new Error("unexpected");
    return await reconcile.call(this, context);
  });
  onTestFinished(() => spy.mockRestore());
  const counters = newCounters();
  const loop = startLoop(storeWith(3), counters);
  await waitFor(() => expect(counters.cycles).toBeGreaterThan(0));
  await loop.stop();
  const { items = [], problem } = loop.latestReport() ?? {};
  expect(problem).toBeUndefined();
  expect(items.filter(({ waitingOn }) => waitingOn?.includes("unexpected"))).toMatchObject([
    { bundle: "pos-0", healthyFor: 0 },
  ]);
  expect(items).toHaveLength(3);
});
