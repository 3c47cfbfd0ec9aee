/** These are the rules of docs/reference/rollout-rules.md#the-comparison for single sites. */
import { describe, expect, it } from "vitest";
import type { FleetMember, Outage, Site } from "../../../hub/fleet/site.ts";
import { NO_HISTORY } from "../../../hub/fleet/usual-trouble.ts";
import { type Kind, peersOf, troublesAt } from "../../../hub/rollout/gates/site-troubles.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import type { ReportedState } from "../../../shared/messages/report.ts";
import { digestOf, memberOf, reportOf, runOf } from "./samples.ts";

/** All times are hours of one day, and it is now noon. */
const at = (hour: number): number => Date.parse("2026-01-01T00:00:00Z") + hour * 3_600_000;
const HOUR = at(1) - at(0);
const NOW = at(12);

type States = Readonly<Record<string, [state: ReportedState, hour: number]>>;
const SETTLED: States = { pos: ["committed", 2], base: ["committed", 1] };

function shop(more: Partial<Site> = {}, states: States = SETTLED): FleetMember {
  const items = Object.entries(states).flatMap(
    ([bundle, [state, hour]]) => reportOf({ bundle, state, since: formatTimestamp(at(hour)) }, undefined).items,
  );
  const body = { ...reportOf({}, undefined), at: formatTimestamp(NOW), items };
  const member = memberOf("a");
  return { ...member, site: { ...member.site, presence: "online", heardAt: NOW, report: { body, at: NOW }, ...more } };
}

function contextOf(member: FleetMember, usuallySilent: readonly string[] = []) {
  const usual = { ...NO_HISTORY, silentAsUsual: new Set(usuallySilent) };
  return { run: runOf([memberOf("a")]), fleet: new Map([[member.id, member]]), usual, now: NOW };
}

const troubles = (member: FleetMember) => troublesAt(member.site, pendingProgress(0, 0), contextOf(member));
const outage = (bundle: string, hour: number, after: Outage["after"] = {}): Outage => ({
  bundle,
  since: at(hour),
  after,
});

describe("an updated site", () => {
  it("has no trouble if it is healthy and connected, even after one restart", () => {
    expect(troubles(shop({ restarts: [at(3)] }))).toEqual([]);
  });

  it("has trouble from its second restart until twelve hours after the last but one", () => {
    expect(troubles(shop({ restarts: [at(3), at(4), at(5)] }))).toEqual([
      { trouble: "restarts", since: at(4), until: at(16), hasOtherSuspect: false },
    ]);
  });

  it.each<[string, States]>([
    ["while its update goes on", { pos: ["verifying", 2] }],
    ["while it does not report the bundle", {}],
  ])("may restart %s", (_, states) => {
    expect(troubles(shop({ restarts: [at(3), at(4)] }, states))).toEqual([]);
  });

  it.each<[string, boolean, Outage[], States?]>([
    ["no other update", false, [outage("base", 6, { pos: 4 * HOUR })]],
    ["a later update of the bundle itself", true, [outage("base", 6)], { ...SETTLED, base: ["committed", 3] }],
    ["the same during the update", true, [outage("base", 6)], { pos: ["verifying", 2], base: ["committed", 3] }],
    ["a later update of a third bundle", true, [outage("base", 6, { pos: 4 * HOUR, till: HOUR })]],
    ["an earlier update of a third bundle", false, [outage("base", 6, { pos: HOUR, till: 2 * HOUR })]],
    [
      "a third bundle's update, if the version's rollback is stuck",
      false,
      [outage("base", 6, { pos: 4 * HOUR, till: HOUR })],
      { ...SETTLED, pos: ["stuck", 2] },
    ],
    [
      "a recent update of a third bundle, and an old one of the version",
      true,
      [{ ...outage("till", 2), isOwn: true }, outage("base", 6, { till: HOUR })],
    ],
  ])("has another suspect for an outage after %s: %s", (_, hasOtherSuspect, outages, states = SETTLED) => {
    expect(troubles(shop({ outages }, states))).toEqual([
      { trouble: "harm", bundle: "base", since: at(6), hasOtherSuspect },
    ]);
  });
});

describe("a site without the version", () => {
  const [SILENCE, RESTARTS, HARM]: [Kind, Kind, Kind] = [
    { trouble: "silence" },
    { trouble: "restarts" },
    { trouble: "harm", bundle: "base" },
  ];
  const onsets = (kind: Kind, member: FleetMember, usuallySilent: string[] = []) =>
    peersOf(kind, at(2), contextOf(member, usuallySilent)).map(({ onset }) => onset);
  const { report } = shop().site;

  it.each<[string, Kind, Partial<Site>, number | undefined]>([
    ["its connection has ended", SILENCE, { presence: "offline", heardAt: at(3), offlineAt: at(4) }, at(4)],
    ["a new hub has not heard of it", SILENCE, { presence: "unknown", heardAt: at(5), offlineAt: at(4) }, at(5)],
    ["it is connected", SILENCE, { offlineAt: at(4) }, undefined],
    ["it has restarted twice", RESTARTS, { restarts: [at(3), at(4)] }, at(4)],
    ["the bundle is unhealthy", HARM, { outages: [outage("till", 3), outage("base", 4)] }, at(4)],
    ["only another bundle is unhealthy", HARM, { outages: [outage("till", 3)] }, undefined],
  ])("is compared with its own trouble if %s", (_, kind, site, onset) => {
    expect(onsets(kind, shop(site))).toEqual([onset]);
  });

  it.each<[string, boolean, States, digest?: string]>([
    ["has not been updated in the period", true, { ...SETTLED, pos: ["committed", 1] }],
    ["does not run the bundle", true, { base: ["committed", 1] }],
    ["has got another version in the period", false, { ...SETTLED, pos: ["committed", 3] }],
    ["has long run the version itself", false, { ...SETTLED, pos: ["committed", 1] }, digestOf(2).slice(0, 32)],
  ])("in another rollout that %s is compared: %s", (_, isCompared, states, digest) => {
    const member = { ...shop({ outages: [outage("base", 4)] }, states), id: "south" };
    const item = member.site.report?.body.items.find(({ bundle }) => bundle === "pos");
    if (item !== undefined && digest !== undefined) item.digest = digest;
    expect(onsets(HARM, member)).toEqual(isCompared ? [at(4)] : []);
  });

  it("has no trouble in a usual silence", () => {
    expect(onsets(SILENCE, shop({ presence: "offline", offlineAt: at(4) }), ["a"])).toEqual([undefined]);
  });

  it.each<[string, Kind, FleetMember]>([
    ["is retired", SILENCE, { ...shop(), retired: true }],
    ["has never reported", SILENCE, shop({ report: null })],
    ["reports on a drive", SILENCE, shop({ report: report && { ...report, imported: true } })],
    ["does not run the harmed bundle", HARM, shop({}, { pos: ["committed", 2] })],
  ])("is not compared if it %s", (_, kind, member) => {
    expect(onsets(kind, member)).toEqual([]);
  });
});
