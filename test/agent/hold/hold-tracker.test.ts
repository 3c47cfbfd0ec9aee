import { describe, expect, it } from "vitest";
import { HoldTracker } from "../../../agent/features/hold/hold-tracker.ts";
import type { AgentStore, HoldRequest } from "../../../agent/store/store.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { NOW } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

const HOUR = 3_600_000;
const sale: HoldRequest = { by: "command", id: "1", reason: "sale", forMs: 2 * HOUR };
const lease: HoldRequest = { by: "lease", id: "uid", reason: "till", forMs: null };

/** Starts a tracker. Pass the store of another one for a restart. */
function startTracker(store: AgentStore = inMemoryAgentStore(), maxMs = 24 * HOUR) {
  const clock = new FakeClock(NOW);
  const requests: { files: HoldRequest[]; lease: HoldRequest | null | "unseen" } = { files: [], lease: null };
  let wakes = 0;
  const tracker = new HoldTracker({
    store,
    clock,
    log: quiet,
    requestsFromFiles: () => requests.files,
    requestFromLease: () => requests.lease,
    maxHoldMs: () => maxMs,
    onChange: () => {
      wakes += 1;
    },
  });
  return {
    cache: store,
    clock,
    requests,
    tracker,
    wakes: () => wakes,
    events: () =>
      store
        .nextEventBatch(100)
        .flatMap(({ kind, words }) => (kind === "held" || kind === "released" ? `${kind}: ${words}` : [])),
  };
}

describe("a held site", () => {
  it("is reported at the start and at the end of the hold", () => {
    const { clock, requests, tracker, events, wakes } = startTracker();
    expect([tracker.update(), tracker.message()]).toEqual([null, null]);
    requests.files = [sale];
    tracker.check();
    expect([wakes(), tracker.message(), events()]).toEqual([1, "sale (command)", ["held: sale (command)"]]);
    clock.advance(HOUR + 30_000);
    expect(tracker.status()).toEqual({ words: "sale (command)", heldForSeconds: 3_630, leftSeconds: 3_570 });
    clock.advance(HOUR - 30_000);
    expect([tracker.message(), events()]).toEqual([
      null,
      ["held: sale (command)", "released: the requested time is over"],
    ]);
  });

  it("says whether the Lease holds it alone, which is so once another request has run out", () => {
    const { clock, requests, tracker } = startTracker();
    requests.files = [sale];
    requests.lease = lease;
    tracker.check();
    expect(tracker.status()?.byLease).toBe("also");
    clock.advance(3 * HOUR);
    expect(tracker.status()?.byLease).toBe("only");
  });

  it("notices a request that no watch reports within a minute", () => {
    const { clock, requests, tracker } = startTracker();
    clock.advance(HOUR);
    requests.files = [sale];
    clock.advance(60_000);
    expect(tracker.message()).toBe("sale (command)");
  });

  it("counts the time without the wall clock, and over restarts", () => {
    const first = startTracker();
    first.requests.files = [sale];
    first.tracker.update();
    first.clock.advance(HOUR);
    const second = startTracker(first.cache);
    second.requests.files = [sale];
    second.tracker.update();
    expect(second.tracker.message()).toBe("sale (command)");
    second.clock.advance(HOUR - 3 * 60_000);
    expect(second.tracker.message()).toBe("sale (command)");
    second.clock.advance(3 * 60_000);
    expect([second.tracker.message(), second.events()]).toEqual([
      null,
      ["held: sale (command)", "released: the requested time is over"],
    ]);
  });

  it("is released even where the agent is killed every few seconds", () => {
    const cache = inMemoryAgentStore();
    let starts = 0;
    for (; starts < 1_000; starts += 1) {
      const { clock, requests, tracker } = startTracker(cache);
      requests.files = [sale];
      tracker.update();
      if (tracker.message() === null) break;
      clock.advance(5_000);
    }
    expect(starts).toBeLessThanOrEqual(120);
  });

  it("is released after the time that the versions allow, and writes to disk once a minute at most", () => {
    const writes: string[] = [];
    const { clock, requests, tracker, events } = startTracker(
      inMemoryAgentStore((effect, place) => place === "after" && writes.push(effect)),
      2 * HOUR,
    );
    requests.files = [{ by: "file", id: "file", reason: "", forMs: null }];
    tracker.check();
    clock.advance(2 * HOUR);
    expect([tracker.message(), events()]).toEqual([
      null,
      ["held: no reason given (file)", "released: the running versions do not allow a longer hold"],
    ]);
    expect(writes.filter((effect) => effect === "held.keep").length).toBeLessThanOrEqual(2 * 60 + 3);
    clock.advance(5 * HOUR);
    expect(events().length).toBe(2);
  });

  it("is reported once while the requests change", () => {
    const { clock, requests, tracker, events } = startTracker();
    for (const files of [[sale], [sale, lease], [lease], [], [{ ...sale, id: "2" }]]) {
      requests.files = files;
      tracker.update();
      clock.advance(1_000);
    }
    expect(events()).toEqual(["held: sale (command)", "released: the request was withdrawn", "held: sale (command)"]);
  });

  it("stays held by a Lease while the cluster does not answer", () => {
    const first = startTracker();
    first.requests.lease = lease;
    first.tracker.update();
    first.requests.lease = "unseen";
    first.clock.advance(60_000);
    expect(first.tracker.message()).toBe("till (lease)");
    const second = startTracker(first.cache);
    second.requests.lease = "unseen";
    second.clock.advance(60_000);
    expect(second.tracker.message()).toBe("till (lease)");
    second.requests.lease = null;
    second.tracker.check();
    expect(second.tracker.message()).toBeNull();
  });

  it("waits up to five seconds for the Lease after a start", () => {
    const { clock, requests, tracker, wakes } = startTracker();
    requests.lease = "unseen";
    expect([tracker.update(), tracker.message()]).toEqual(["unknown", null]);
    clock.advance(5_000);
    expect([tracker.update(), wakes()]).toEqual([null, 1]);
    const other = startTracker();
    other.requests.lease = "unseen";
    expect(other.tracker.update()).toBe("unknown");
    other.requests.lease = null;
    expect(other.tracker.update()).toBeNull();
  });

  it.each(["before", "between", "after"] as const)(
    "stays held and is reported once after a kill %s the write",
    (place) => {
      let isKilled = true;
      const cache = inMemoryAgentStore((effect, at) => {
        if (isKilled && effect === "held.keep" && at === place) throw new Error("killed");
      });
      const first = startTracker(cache);
      first.requests.files = [sale];
      expect(() => first.tracker.update()).toThrow("killed");
      isKilled = false;
      const second = startTracker(cache);
      second.requests.files = [sale];
      second.tracker.update();
      expect([second.tracker.message(), second.events()]).toEqual(["sale (command)", ["held: sale (command)"]]);
    },
  );

  it("is stored later where the disk is full", () => {
    let isDiskFull = true;
    const { clock, requests, tracker, events } = startTracker(
      inMemoryAgentStore(() => {
        if (isDiskFull) throw new Error("the disk is full");
      }),
    );
    requests.files = [sale];
    clock.advance(10_000);
    expect(tracker.message()).toBe("sale (command)");
    isDiskFull = false;
    clock.advance(10_000);
    expect(events()).toEqual(["held: sale (command)"]);
  });
});
