import { describe, expect, it } from "vitest";
import { countAhead, holdMessage, remainingMs, updateHold } from "../../../agent/features/hold/maintenance-hold.ts";
import type { HoldRequest, MaintenanceHold } from "../../../agent/store/store.ts";
import { fc } from "../../support/property.ts";

const HOUR = 3_600_000;
const EVER = Number.POSITIVE_INFINITY;
const request = (id: string, more: Partial<HoldRequest> = {}): HoldRequest => ({
  by: "command",
  id,
  reason: "",
  forMs: null,
  ...more,
});

/** The hold after these steps: the time that passed, and the requests then. */
function after(...steps: readonly (readonly [number, ...HoldRequest[]])[]): MaintenanceHold | null {
  return steps.reduce<MaintenanceHold | null>(
    (hold, [passed, ...requests]) => updateHold(hold, requests, passed),
    null,
  );
}

describe("the time of a hold", () => {
  it("starts with the first request", () => {
    const held = after([HOUR], [HOUR, request("a", { forMs: 2 * HOUR })]);
    expect([held?.spentMs, remainingMs(held, EVER), remainingMs(held, HOUR)]).toEqual([0, 2 * HOUR, HOUR]);
  });

  it("ends after the requested time", () => {
    const asked = request("a", { forMs: 2 * HOUR });
    expect(remainingMs(after([0, asked], [HOUR, asked]), EVER)).toBe(HOUR);
    expect(remainingMs(after([0, asked], [3 * HOUR, asked]), EVER)).toBe(0);
  });

  it("is not extended by another request", () => {
    const lease = request("l", { by: "lease" });
    const held = after([0, request("a")], [5 * HOUR, request("b")], [5 * HOUR, lease], [5 * HOUR, lease, request("c")]);
    expect([remainingMs(held, 16 * HOUR), remainingMs(held, 15 * HOUR)]).toEqual([HOUR, 0]);
  });

  it("starts again after a release, or after its end", () => {
    expect(remainingMs(after([0, request("a")], [5 * HOUR, request("a")], [1], [HOUR, request("b")]), 6 * HOUR)).toBe(
      6 * HOUR,
    );
    const over = request("a", { forMs: HOUR });
    expect(remainingMs(after([0, over], [2 * HOUR, over], [HOUR, over, request("b")]), 6 * HOUR)).toBe(6 * HOUR);
  });

  it("continues while one of the requests remains", () => {
    const both = after([0, request("a", { reason: "sale" }), request("file", { by: "file", reason: "" })]);
    expect(holdMessage(both as MaintenanceHold)).toBe("sale (command); no reason given (file)");
    expect(remainingMs(updateHold(both, [request("file", { by: "file" })], HOUR), EVER)).toBe(EVER);
    expect(updateHold(both, [], HOUR)).toBeNull();
  });

  it("has a message that fits a report", () => {
    const asks = ["a", "b", "c"].map((id) => request(id, { reason: `${id}${"\u{1f6d2}".repeat(59)}` }));
    const words = holdMessage(after([0, ...asks]) as MaintenanceHold);
    expect([words.length <= 200, words.isWellFormed()]).toEqual([true, true]);
  });

  it("is not extended by restarts, and loses little time to them", async () => {
    const asked = request("a", { forMs: 2 * HOUR });
    const charge = 60_000;
    const lives = fc.array(fc.integer({ min: 0, max: HOUR }), { minLength: 1, maxLength: 200 });
    await fc.assert(
      fc.property(lives, (times) => {
        let disk = countAhead(updateHold(null, [asked], 0) as MaintenanceHold, charge);
        let ran = 0;
        for (const time of times) {
          // The agent is killed after this time, and continues with the last stored hold.
          let live = disk;
          for (let left = time; left > 0; left -= charge) {
            live = updateHold(live, [asked], Math.min(left, charge)) as MaintenanceHold;
            if (live.spentMs > disk.spentMs) disk = countAhead(live, charge);
          }
          ran += time;
          const left = remainingMs(disk, EVER);
          expect(left).toBeLessThanOrEqual(Math.max(0, 2 * HOUR - ran));
          expect(left).toBeGreaterThanOrEqual(2 * HOUR - ran - (times.length + 1) * 2 * charge);
        }
      }),
    );
  });
});
