import { expect, it } from "vitest";
import type { RunInput } from "../../../hub/rollout/run.ts";
import { step } from "../../../hub/rollout/step.ts";
import { changesToStore, runFromStore, type StoredRun } from "../../../hub/rollout/stored-run.ts";
import { REPORTED_STATES, type ReportItem } from "../../../shared/messages/report.ts";
import { fc } from "../../support/property.ts";
import { FakeHub } from "./fake-hub.ts";
import { digestOf, memberOf, reportOf, runOf, specOf, targetOf, withReport } from "./samples.ts";

const SITES = Array.from({ length: 7 }, (_, index) => `s-${index}`);
const site = fc.constantFrom(...SITES);
const by = { who: "alice", reason: "because" };

const input = fc.oneof(
  fc.constantFrom<RunInput>(
    { kind: "pause", ...by },
    { kind: "resume", ...by },
    { kind: "resume", ...by },
    { kind: "retry", ...by },
    { kind: "revert", ...by },
    { kind: "abort", ...by },
    { kind: "file", words: "deleted" },
    { kind: "superseded", by: { id: "pos-2", target: targetOf(3), back: false } },
  ),
  fc.constantFrom("lab", "early", "rest").map((wave): RunInput => ({ kind: "promote", wave, ...by })),
  site.map((id): RunInput => ({ kind: "skip", site: id, ...by })),
);
type State = Pick<ReportItem, "state" | "healthyFor">;

/** Each event changes the hub, and may return an input for the run. */
type Event = (hub: FakeHub) => RunInput | undefined;

const events: fc.Arbitrary<Event> = fc.oneof(
  {
    weight: 12,
    arbitrary: fc
      .record({
        id: site,
        state: fc.constantFrom("committed", "committed", ...REPORTED_STATES),
        version: fc.constantFrom(2, 2, 2, 1, 3),
        healthyFor: fc.integer({ min: 0, max: 30 }),
        acknowledges: fc.boolean(),
      })
      .map(
        ({ id, version, acknowledges, ...state }): Event =>
          (hub) =>
            report(hub, id, state, version, acknowledges),
      ),
  },
  {
    weight: 8,
    arbitrary: fc.integer({ min: 1, max: 30 }).map(
      (healthyFor): Event =>
        (hub) => {
          for (const id of hub.sets.keys()) report(hub, id, { state: "committed", healthyFor }, 2, true);
          return undefined;
        },
    ),
  },
  {
    weight: 4,
    arbitrary: fc.constantFrom(1, 5, 60, 301, 1801).map(
      (seconds): Event =>
        (hub) => {
          hub.now += seconds * 1000;
          return undefined;
        },
    ),
  },
  {
    weight: 3,
    arbitrary: fc.tuple(site, fc.constantFrom(null, null, "policy" as const)).map(
      ([id, code]): Event =>
        (hub) => {
          const member = hub.fleet.get(id);
          if (member === undefined) return undefined;
          const body = member.site.report?.body ?? reportOf({}, undefined);
          const digest = digestOf(2).slice(0, 32);
          const prepared = [{ bundle: "pos", digest, values: "", record: 1, ...(code && { code }) }];
          hub.fleet.set(id, withReport(member, { ...body, prepared }, hub.now));
          return undefined;
        },
    ),
  },
  {
    weight: 1,
    arbitrary: site.map(
      (id): Event =>
        (hub) => {
          if (hub.fleet.has(id)) hub.fleet.delete(id);
          else hub.addSite(memberOf(id));
          return undefined;
        },
    ),
  },
  {
    weight: 1,
    arbitrary: fc.tuple(site, fc.constantFrom(true, false, false)).map(
      ([id, isHeld]): Event =>
        (hub) => {
          const member = hub.fleet.get(id);
          if (member === undefined) return undefined;
          const { hold: _, ...released } = member.site;
          hub.fleet.set(id, { ...member, site: isHeld ? { ...released, hold: { ...by, at: 0 } } : released });
          return undefined;
        },
    ),
  },
  {
    weight: 1,
    arbitrary: input.map(
      (value): Event =>
        () =>
          value,
    ),
  },
);

function report(hub: FakeHub, id: string, state: State, version: number, acknowledges: boolean): undefined {
  const member = hub.fleet.get(id);
  if (member === undefined) return;
  const set = hub.sets.get(id)?.set;
  const item = { ...state, digest: digestOf(version).slice(0, 32), previous: digestOf(1).slice(0, 32) };
  const before = member.site.report?.body.assignment;
  const acknowledged: typeof before = acknowledges && set !== undefined ? [set.term, set.number] : before;
  hub.fleet.set(id, withReport(member, reportOf(item, acknowledged), hub.now));
}

const rules = fc.record(
  {
    pace: fc.record({ concurrent: fc.integer({ min: 1, max: 4 }), perMinute: fc.integer({ min: 1, max: 4 }) }),
    prepare: fc.constantFrom({ ready: "30%" }, { ready: "80%" }),
    offlineAtMost: fc.constantFrom("20%", "60%"),
    late: fc.constantFrom("next", "last", "ignore"),
    windows: fc.constant([{ cron: "*/10 * * * *", for: "5m", zone: "UTC" }]),
    // oxlint-disable-next-line unicorn/no-thenable -- the file's own key
    failure: fc.record({ over: fc.constant("30%"), then: fc.constantFrom("pause", "revertWave", "revertAll") }),
  },
  { requiredKeys: [] },
);

function hubWithRun(more: object): FakeHub {
  const hub = new FakeHub();
  for (const id of SITES.slice(0, 6)) hub.addSite(memberOf(id, id === "s-3" ? { ring: "lab" } : {}));
  const waves = [
    { name: "lab", sites: { ring: "lab" } },
    { name: "early", take: 2, soak: "10s" },
  ];
  const spec = specOf({ waves, failure: { over: "30%", minSample: 2 }, ...more });
  const known = [targetOf(1), targetOf(3)];
  hub.runs.set("pos-1", runOf([...hub.fleet.values()], { spec, known }));
  return hub;
}

it("a second step decides nothing new, and a stored run decides the same", () => {
  const phases = new Set<string>();
  fc.assert(
    fc.property(fc.array(events, { minLength: 1, maxLength: 60 }), rules, (story, more) => {
      const hub = hubWithRun(more);
      for (const event of story) {
        const value = event(hub);
        const inputs = value === undefined ? [] : [value];
        const fleet = new Map(hub.fleet);
        const [turn] = hub.turn(new Map([["pos-1", inputs]])).turns;
        if (turn === undefined) throw new Error("the hub has no run");
        const { before, ...result } = turn;
        const assigned = result.effects.flatMap((effect) => (effect.kind === "assign" ? [effect.site] : []));
        expect(assigned.filter((id) => fleet.get(id)?.site.hold !== undefined)).toEqual([]);
        // Before the effects are done, and after.
        expect(step(result.run, fleet, [], hub.now).run).toBe(result.run);
        hub.expectSettled(result.run, hub.now);
        const stored = runFromStore(JSON.parse(JSON.stringify(changesToStore(before, undefined))) as StoredRun);
        const { counts: _, ...repeated } = step(stored, fleet, inputs, hub.now);
        expect(repeated).toEqual(result);
        phases.add(result.run.phase.kind);
      }
    }),
    { numRuns: 200 },
  );
  // Random stories must get far enough to show anything.
  expect([...phases]).toEqual(expect.arrayContaining(["aborted", "completed", "paused", "reverting", "rolling"]));
});
