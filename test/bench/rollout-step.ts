import { parseArgs } from "node:util";
import { type DecisionCache, decide, type SinceLastDecision } from "../../hub/engine/decide.ts";
import type { FleetMember } from "../../hub/fleet/site.ts";
import type { Run } from "../../hub/rollout/model/run.ts";
import { changesToStore } from "../../hub/rollout/model/stored-run.ts";
import { step } from "../../hub/rollout/step.ts";
import type { SiteAssignment } from "../../hub/store/store.ts";
import { digestOf, memberOf, NO_FACTS, reportOf, runOf, specOf, withReport } from "../hub/rollout/samples.ts";
import { type BenchResult, type Figure, figureOf, machine } from "./figures.ts";
import { threadMs } from "./processor-time.ts";

const BATCH = 1_000;
/** The processor clock is coarse, so each sample is the mean of so many batches. */
const TOGETHER = 40;
const SIZES = [1_000, 10_000, 100_000];

/**
 * A thousand sites of an open wave report before each step. The limit is the time to look up the
 * same sites.
 */
export async function rolloutStep(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { batches: { type: "string", default: "400" } } });
  const batches = Number(values.batches);
  const before = machine();
  // Warm-up.
  for (const sites of [2_000, 20_000]) storm(sites, TOGETHER);
  const figures: Figure[] = [];
  const turns: Figure[] = [];
  for (const sites of SIZES) {
    const took = storm(sites, batches);
    const limit = { name: "the same sites only looked up", value: mean(took.lookUp) };
    figures.push(figureOf(`a batch of ${BATCH} reports at ${sites} sites`, "ms", took.step, { limit }));
    turns.push(figureOf(`  the whole decision, and what of it is stored, at ${sites} sites`, "ms", took.turn));
  }
  return { name: "rollout-step", machine: before, runs: batches, figures: [...figures, ...turns] };
}

/** A hub during a run, with all sites in the open wave and with their assignments. */
class Storm {
  readonly fleet = new Map<string, FleetMember>();
  readonly assignments = new Map<string, SiteAssignment>();
  readonly ids: string[];
  run: Run;
  kept: DecisionCache;
  now = 0;

  constructor(sites: number) {
    for (let index = 0; index < sites; index += 1) {
      const id = `shop-${index}`;
      this.fleet.set(id, withReport(memberOf(id), reportOf({}, undefined), 0));
    }
    this.ids = [...this.fleet.keys()];
    const spec = specOf({ waves: [{ name: "all", sites: {}, soak: "1h" }], failure: { over: "2%" } });
    this.run = runOf([...this.fleet.values()], { spec });
    this.kept = this.decide().cache;
    const { cache } = this.decide({ cache: this.kept, changed: this.fleet });
    this.kept = cache;
  }

  decide(since?: SinceLastDecision) {
    const { fleet: members, assignments, now } = this;
    const runs = new Map([[this.run.id, this.run]]);
    const world = {
      ...NO_FACTS,
      fleetName: "shops",
      rootNumber: 1,
      lifetimeMs: 2e9,
      runs,
      members,
      assignments,
    };
    const decision = decide({ ...world, returning: null }, {}, now, since);
    const stored = decision.runs.map((run) => changesToStore(run, runs.get(run.id)));
    if (stored.length !== decision.runs.length) throw new Error("not stored");
    this.run = decision.runs[0] ?? this.run;
    for (const set of decision.sets) {
      assignments.set(set.site, { ...set, frame: new Uint8Array() });
      members.set(set.site, { ...(members.get(set.site) as FleetMember), assigned: set.assigned });
    }
    return decision;
  }

  /** The minimum for any implementation: a lookup of the site's place, outcome and report. */
  lookUp(changed: ReadonlySet<string>): void {
    let known = 0;
    for (const id of changed) {
      const { wave } = this.run.sites.at(this.run.sites.indexOf(id) ?? 0);
      const member = this.fleet.get(id);
      const item = member?.site.report?.body.items[0];
      if (wave === 0 && item?.digest !== member?.assigned["pos"]?.digest) known += 1;
    }
    if (known !== changed.size) throw new Error(`${known} of ${changed.size} sites found`);
  }

  /** A thousand sites report a change of their health. */
  report(batch: number): SinceLastDecision["changed"] {
    this.now += 1;
    const changed = new Map<string, FleetMember>();
    const isWell = Math.floor((batch * BATCH) / this.ids.length) % 2 === 0;
    const objects = { total: 4, healthy: isWell ? 4 : 3, drifted: 0 };
    const report = reportOf({ digest: digestOf(2).slice(0, 32), healthyFor: isWell ? 5 : 0, objects }, [1, 1]);
    for (let index = 0; index < BATCH; index += 1) {
      const id = this.ids[(batch * BATCH + index) % this.ids.length] ?? "";
      const member = this.fleet.get(id) as FleetMember;
      changed.set(id, member);
      this.fleet.set(id, withReport(member, report, this.now));
    }
    return changed;
  }
}

function storm(sites: number, batches: number): Record<"step" | "lookUp" | "turn", number[]> {
  const world = new Storm(sites);
  const took = { step: [] as number[], lookUp: [] as number[], turn: [] as number[] };
  for (let batch = 0; batch < batches; batch += 1) {
    const changed = new Set(world.report(batch).keys());
    took.lookUp.push(threadMs(() => world.lookUp(changed)));
  }
  for (let batch = batches; batch < 2 * batches; batch += 1) {
    const changed = new Set(world.report(batch).keys());
    const last = world.kept.steps.get("pos");
    if (last === undefined) throw new Error("no run");
    const { fleet, now, run } = world;
    const input = { bundle: "pos", runs: [run], hub: last.facts.hub, fleet, reconnecting: null, now };
    took.step.push(
      threadMs(() => {
        world.run = step(input, { step: last, changed }).runs[0]?.run ?? run;
      }),
    );
  }
  for (let batch = 2 * batches; batch < 3 * batches; batch += 1) {
    const changed = world.report(batch);
    took.turn.push(
      threadMs(() => {
        world.kept = world.decide({ cache: world.kept, changed }).cache;
      }),
    );
  }
  return { step: means(took.step), lookUp: means(took.lookUp), turn: means(took.turn) };
}

function means(all: readonly number[]): number[] {
  return Array.from({ length: Math.floor(all.length / TOGETHER) }, (_, index) =>
    mean(all.slice(index * TOGETHER, (index + 1) * TOGETHER)),
  );
}

function mean(some: readonly number[]): number {
  return some.reduce((sum, one) => sum + one, 0) / some.length;
}
