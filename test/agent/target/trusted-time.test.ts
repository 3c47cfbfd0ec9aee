import { describe, expect, it } from "vitest";
import { minimumTimeAfter, trustedTime } from "../../../agent/target/trusted-time.ts";
import { fc } from "../../support/property.ts";

const at = (text: string) => Date.parse(text);
const BUILT = at("2026-10-01T00:00:00Z");

/** The time that a site trusts on each of these days. `holds`: creation times of its documents. */
function walk(built: number, days: readonly { host: string; synced?: boolean; holds?: readonly string[] }[]) {
  let minimumTime = 0;
  return days.map(({ host, synced = true, holds = [] }) => {
    const time = trustedTime({ now: at(host), synced }, Math.max(built, minimumTime));
    minimumTime = minimumTimeAfter(minimumTime, holds, time);
    return { synced: time.synced, now: new Date(time.now).toISOString().slice(0, 10) };
  });
}

describe("the time that a site trusts", () => {
  it("recovers from a wrong NTP answer", () => {
    const holds = ["2026-11-01T08:00:00Z"];
    expect(
      walk(BUILT, [
        { host: "2026-11-02T08:00:00Z", holds },
        { host: "2036-02-07T06:28:16Z", holds },
        { host: "2026-11-02T08:05:00Z", holds },
      ]),
    ).toEqual([
      { synced: true, now: "2026-11-02" },
      { synced: true, now: "2036-02-07" },
      { synced: true, now: "2026-11-02" },
    ]);
  });

  it("ignores a document from the future", () => {
    const holds = ["2026-11-01T08:00:00Z", "2027-11-01T08:00:00Z"];
    expect(
      walk(BUILT, [
        { host: "2026-11-02T08:00:00Z", holds },
        { host: "2026-11-03T08:00:00Z", holds },
      ]),
    ).toEqual([
      { synced: true, now: "2026-11-02" },
      { synced: true, now: "2026-11-03" },
    ]);
  });

  it("does not trust a clock that is before a verified document", () => {
    expect(
      walk(BUILT, [
        { host: "2026-11-02T08:00:00Z", holds: ["2026-11-01T08:00:00Z"] },
        { host: "1970-01-01T00:00:10Z" },
      ]).at(-1),
    ).toEqual({ synced: false, now: "2026-11-01" });
  });

  it("starts with the build time of the program", () => {
    expect(walk(BUILT, [{ host: "1970-01-01T00:00:10Z" }])).toEqual([{ synced: false, now: "2026-10-01" }]);
  });

  it("learns nothing from a clock that is not synced", () => {
    expect(
      walk(BUILT, [
        { host: "2026-11-02T08:00:00Z", synced: false, holds: ["2026-11-01T08:00:00Z"] },
        { host: "2026-11-02T08:00:00Z", synced: false },
      ]).at(-1),
    ).toEqual({ synced: false, now: "2026-10-01" });
  });

  it("never lowers the minimum time, nor raises it above a synced clock", async () => {
    const moment = fc.integer({ min: 0, max: at("2037-01-01T00:00:00Z") });
    await fc.assert(
      fc.property(moment, fc.array(fc.tuple(moment, fc.boolean(), fc.array(moment))), (start, days) => {
        let minimumTime = start;
        for (const [now, synced, created] of days) {
          const time = trustedTime({ now, synced }, minimumTime);
          const documents = created.map((ms) => new Date(ms).toISOString());
          const next = minimumTimeAfter(minimumTime, documents, time);
          expect(next).toBeGreaterThanOrEqual(minimumTime);
          if (next > minimumTime) expect(synced && next <= now).toBe(true);
          expect(time.now).toBeGreaterThanOrEqual(minimumTime);
          minimumTime = next;
        }
      }),
    );
  });
});
