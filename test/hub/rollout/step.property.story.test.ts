import { expect, it } from "vitest";
import { decide } from "../../../hub/engine/decide.ts";
import { changesToStore, runFromStore, type StoredRun } from "../../../hub/rollout/model/stored-run.ts";
import { applyVerb } from "../../../hub/rollout/requests/apply-verb.ts";
import { refusalReason, type VerbCommand } from "../../../hub/rollout/requests/verb-rules.ts";
import { REPORTED_STATES, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { fc } from "../../support/property.ts";
import { digestOf, memberOf, reportOf, runOf, specOf, targetOf, withReport } from "./samples.ts";
import { resultOf, TableHub } from "./tables/table-hub.ts";

const SITES = Array.from({ length: 7 }, (_, index) => `s-${index}`);
const site = fc.constantFrom(...SITES);
const by = { who: "alice", reason: "because" };

const actions = fc.oneof(
  fc
    .constantFrom("pause", "resume", "resume", "retry", "revert", "abort")
    .map((verb): VerbCommand => ({ verb, ...by })),
  fc.constantFrom("lab", "early", "rest").map((wave): VerbCommand => ({ verb: "promote", wave, ...by })),
  site.map((id): VerbCommand => ({ verb: "skip", site: id, ...by })),
);
type State = Pick<ReportItem, "state" | "healthyFor">;

type Event = (hub: TableHub) => void;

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
        },
    ),
  },
  {
    weight: 4,
    arbitrary: fc.constantFrom(1, 5, 60, 301, 1801).map(
      (seconds): Event =>
        (hub) => {
          hub.now += seconds * 1000;
        },
    ),
  },
  {
    weight: 3,
    arbitrary: fc.tuple(site, fc.constantFrom(null, null, "policy" as const)).map(
      ([id, code]): Event =>
        (hub) => {
          const member = hub.fleet.get(id);
          if (member === undefined) return;
          const body = member.site.report?.body ?? reportOf({}, undefined);
          const digest = digestOf(2).slice(0, 32);
          const prepared = [{ bundle: "pos", digest, values: "", record: 1, ...(code && { code }) }];
          hub.fleet.set(id, withReport(member, { ...body, prepared }, hub.now));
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
        },
    ),
  },
  {
    weight: 1,
    arbitrary: fc.tuple(site, fc.constantFrom(true, false, false)).map(
      ([id, isHeld]): Event =>
        (hub) => {
          const member = hub.fleet.get(id);
          if (member === undefined) return;
          const { hold: _, ...released } = member.site;
          hub.fleet.set(id, { ...member, site: isHeld ? { ...released, hold: { ...by, at: 0 } } : released });
        },
    ),
  },
  {
    weight: 1,
    arbitrary: actions.map((action) => (hub: TableHub) => act(hub, action)),
  },
  {
    weight: 1,
    arbitrary: fc.boolean().map((isPaused) => (hub: TableHub) => {
      hub.overrides = { fleetPauses: isPaused ? [by] : [] };
    }),
  },
);

function act(hub: TableHub, action: VerbCommand): void {
  const facts = hub.facts();
  const [seen] = facts.current;
  if (seen === undefined || refusalReason(seen.run, action, seen.blockers) !== null) return;
  hub.runs.set(seen.run.id, applyVerb(seen.run, action, facts, hub.fleet).run);
}

function report(hub: TableHub, id: string, state: State, version: number, acknowledges: boolean): void {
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

function hubWithRun(more: object): TableHub {
  const hub = new TableHub(0);
  for (const id of SITES.slice(0, 6)) hub.addSite(memberOf(id, id === "s-3" ? { ring: "lab" } : {}));
  const waves = [
    { name: "lab", sites: { ring: "lab" } },
    { name: "early", take: 2, soak: "10s" },
  ];
  const spec = specOf({ waves, failure: { over: "30%", minSample: 2 }, ...more });
  for (const version of [1, 2, 3]) hub.publish(targetOf(version));
  hub.runs.set("pos-1", runOf([...hub.fleet.values()], { spec }));
  return hub;
}

it("a second step decides nothing new, and a stored run decides the same", async () => {
  const phases = new Set<string>();
  await fc.assert(
    fc.property(fc.array(events, { minLength: 1, maxLength: 60 }), rules, (story, more) => {
      const hub = hubWithRun(more);
      for (const event of story) {
        event(hub);
        const runs = [...hub.runs].map(([id, run]) => {
          const stored = JSON.parse(JSON.stringify(changesToStore(run, undefined))) as StoredRun;
          return [id, runFromStore(stored)] as const;
        });
        const afterRestart = resultOf(decide({ ...hub.state(), runs: new Map(runs) }, {}, hub.now));
        expect(afterRestart).toEqual(resultOf(decide(hub.state(), {}, hub.now)));
        // A turn checks that a second one decides nothing new.
        const { states, changed } = hub.turn();
        const started = changed.filter(({ before, after }) => {
          const [old, now] = [before?.assigned["pos"], after.assigned["pos"]];
          return now !== undefined && now.kind === undefined && now.ended === undefined && now.at !== old?.at;
        });
        expect(started.filter(({ after }) => hub.member(after.site).site.hold !== undefined)).toEqual([]);
        for (const { run } of states) phases.add(run.phase.kind);
      }
    }),
    { numRuns: 200 },
  );
  // Random stories must get far enough to show anything.
  expect([...phases]).toEqual(expect.arrayContaining(["aborted", "completed", "paused", "reverting", "rolling"]));
});
