import { expect, it } from "vitest";
import { applyMessage, newSite } from "../../../hub/fleet/apply-message.ts";
import { missingAtStart, withGap } from "../../../hub/fleet/gaps.ts";
import { recordRestart } from "../../../hub/fleet/reconnects.ts";
import type { Site, TroubleKind } from "../../../hub/fleet/site.ts";
import { troubleOf } from "../../../hub/fleet/trouble-record.ts";
import { withRestartsInRecord } from "../../../hub/store/migrations/old-sites.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportedState } from "../../../shared/contract/messages/report.ts";
import { reportOf } from "../rollout/samples.ts";

const MINUTE = 60_000;
const DAY = 1_440;
const LASTS = Number.POSITIVE_INFINITY;

type Event = (site: Site, now: number) => Site;

/** The bundle `pos` has had this state since the minute `since`. */
function reports(isHealthy: boolean, state: ReportedState = "committed", since = 0): Event {
  return (site, now) => {
    const objects = { total: 1, healthy: isHealthy ? 1 : 0, drifted: 0 };
    const item = { state, objects, since: formatTimestamp(since * MINUTE) };
    const common = { number: (site.report?.body.number ?? 0) + 1, boot: site.boot ?? "aa", at: formatTimestamp(now) };
    return applyMessage(site, { kind: "report", body: { ...reportOf(item, undefined), ...common } }, now);
  };
}

function connects(boot?: string): Event {
  return (site, now) => {
    const body = { boot: boot ?? site.boot ?? "", agent: "0.12.0", report: 0, event: 0, root: 1, record: 1 };
    return recordRestart(applyMessage(site, { kind: "hello", body }, now), site, now);
  };
}

const [healthy, unhealthy] = [reports(true), reports(false)];
const leaves: Event = (site, now) =>
  applyMessage(site, { kind: "presence", body: { online: false, boot: site.boot ?? "" } }, now);

/** The keys are minutes. The site has been healthy since minute 0. */
function after(events: Iterable<readonly [minute: number, event: Event]>): Site {
  return [...events].reduce((site, [minute, event]) => event(site, minute * MINUTE), healthy(newSite("s-1"), 0));
}

function minutesOf(site: Site, kind: TroubleKind): number[][] {
  return troubleOf(site, kind).map((span) => span.map((ms) => ms / MINUTE));
}

it.each<[string, Record<number, Event>, Partial<Record<TroubleKind, number[][]>>]>([
  ["a silence that lasts", { 10: leaves }, { silence: [[10, LASTS]] }],
  ["a silence that has ended", { 10: leaves, 40: connects() }, { silence: [[10, 30]] }],
  ["an outage that has ended", { 10: unhealthy, 12: unhealthy, 15: healthy }, { "bundle pos": [[10, 5]] }],
  ["a reboot", { 10: leaves, 13: connects("bb") }, { silence: [[10, 3]], restarts: [[13, 0]] }],
  [
    "a night, without the stop and the start of its Pods",
    { 9: unhealthy, 10: leaves, 550: connects("bb"), 551: unhealthy, 553: healthy },
    { silence: [[10, 540]], restarts: [[550, 0]] },
  ],
  [
    "an outage that a reboot has ended",
    { 10: unhealthy, 70: leaves, 73: connects("bb"), 75: healthy },
    { "bundle pos": [[10, 65]], silence: [[70, 3]], restarts: [[73, 0]] },
  ],
  [
    "nothing of an update that reboots its machine",
    { 10: reports(false, "verifying"), 11: leaves, 56: connects("bb"), 57: reports(false, "verifying"), 60: healthy },
    {},
  ],
  [
    "a silence that has outlasted the commit",
    { 10: reports(true, "verifying"), 11: leaves, 56: connects(), 57: reports(true, "committed", 15) },
    { silence: [[11, 45]] },
  ],
  [
    "a silence from before an update",
    { 10: leaves, 40: connects(), 41: reports(true, "applying"), 45: reports(true, "committed", 45) },
    { silence: [[10, 30]] },
  ],
])("the record has %s", (_, events, expected) => {
  const site = after(Object.entries(events).map(([minute, event]) => [Number(minute), event]));
  for (const kind of ["silence", "restarts", "bundle pos"] as const)
    expect(minutesOf(site, kind), kind).toEqual(expected[kind] ?? []);
});

function blips(count: number, everyMinutes: number): [number, Event][] {
  return Array.from({ length: 2 * count }, (_, index) => [
    everyMinutes * ((index >> 1) + 1) + (index % 2),
    index % 2 === 0 ? unhealthy : healthy,
  ]);
}

it("a year of trouble leaves the last two weeks", () => {
  const site = after(blips(365, DAY));
  expect(minutesOf(site, "bundle pos").map(([since = 0]) => since / DAY)).toEqual(
    Array.from({ length: 15 }, (_, index) => 351 + index),
  );
});

it("the record of a site that flaps all the time stays small, and does not claim the days that it has dropped", () => {
  const site = after(blips(2_000, 5));
  expect(JSON.stringify(site.trouble).length).toBeLessThan(8_000);
  const [[oldest = 0] = []] = minutesOf(site, "bundle pos");
  expect((site.trouble?.since ?? 0) / MINUTE).toBeCloseTo(oldest - 4, 1);
});

it("trouble from a future that the clock has left is dropped", () => {
  const site = after([...blips(2, 1_000), ...blips(1, 10)]);
  expect(minutesOf(site, "bundle pos")).toEqual([[10, 1]]);
});

it.each([
  ["had left before the last hub stopped", 30, [[30, 170]]],
  ["was connected then", undefined, [[105, 95]]],
])("a new hub knows since when it misses a site that %s", (_, leftAt, expected) => {
  const missing = missingAtStart(after([]), { disconnectedAt: leftAt && leftAt * MINUTE }, 100 * MINUTE);
  expect(minutesOf(connects()(missing, 200 * MINUTE), "silence")).toEqual(expected);
});

it("a site that returns soon after the start of a hub has not been silent", () => {
  const missing = missingAtStart(after([]), {}, 100 * MINUTE);
  expect(minutesOf(connects()(missing, 104 * MINUTE), "silence")).toEqual([]);
});

it("the restarts that an older hub has seen since the site's last update begin the record", () => {
  const { trouble: _, ...old } = after([[20, reports(true, "committed", 20)]]);
  const site = withRestartsInRecord({ ...old, restarts: [10, 30, 40].map((minute) => minute * MINUTE) });
  expect(minutesOf(site, "restarts").map(([minute]) => minute)).toEqual([30, 40]);
});

it("gaps that touch each other become one", () => {
  expect(withGap(withGap(withGap([], 10, 20), 50, 60), 60, 70)).toEqual([
    [10, 10],
    [50, 20],
  ]);
});
