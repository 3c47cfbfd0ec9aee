import { expect, it } from "vitest";
import type { Kube } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { newCounters } from "../../../agent/status/counters.ts";
import type { BundleState } from "../../../agent/store/store.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { NOW, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";
import { waitFor } from "../../support/wait.ts";
import { trustUnder } from "../hub-link/session-site.ts";
import { siteLoop } from "./site-loop.ts";

/** How often one cycle reads the store for this many unchanged bundles. */
async function countReads(bundles: number): Promise<number> {
  const cache = inMemoryAgentStore();
  const state = { digest: "0".repeat(64), version: "1.0.0", pair: [1, 1], floor: [1, 1], record: 1, values: "" };
  for (let index = 0; index < bundles; index += 1) {
    const running = { ...state, given: {} } as BundleState["running"];
    const rest = { state: "committed" as const, since: "2026-11-01T00:00:00Z", previous: null, failed: [] };
    cache.saveBundleState({ bundle: `pos-${index}`, running, committed: running, ...rest });
  }
  let reads = 0;
  const counted = new Proxy(cache, {
    get: (target, key) => {
      if (key === "bundleStates" || key === "versions") reads += 1;
      const found: unknown = Reflect.get(target, key);
      return typeof found === "function" ? found.bind(target) : found;
    },
  });
  const clock = new FakeClock(NOW);
  const kube = {} as Kube;
  const counters = newCounters();
  const live = new LiveState({ kube, clock, random: () => 0, log: quiet, onChange: () => {}, fingerprint });
  const loop = siteLoop({ store: counted, kube, live, clock, counters, trust: () => trustUnder(trustedRoot()) });
  loop.wake();
  await waitFor(() => expect(counters.cycles).toBeGreaterThan(0));
  await loop.stop();
  return reads / counters.cycles;
}

it("a cycle reads the store equally often for each bundle", async () => {
  const [two, ten] = [await countReads(2), await countReads(10)];
  // Both counts contain the reads for the whole site.
  expect(ten).toBeLessThan(5 * two);
});
