import { expect } from "vitest";
import { type ChangedSet, changedSets } from "../../../hub/assignments/assignment-sets.ts";
import { preparationsOf } from "../../../hub/assignments/set-items.ts";
import type { RunStatus } from "../../../hub/common/contract/run-status.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { isOver } from "../../../hub/rollout/phase.ts";
import type { Effect, Run, RunInput } from "../../../hub/rollout/run.ts";
import { nextRunCheck } from "../../../hub/rollout/run-next-check.ts";
import { isBlockedByOtherRollout, orderInputs, SiteOverlaps } from "../../../hub/rollout/run-order.ts";
import { reassignForNewRecord } from "../../../hub/rollout/sites/reassign.ts";
import type { SiteCounts } from "../../../hub/rollout/sites/site-counts.ts";
import { step } from "../../../hub/rollout/step.ts";

export interface RunTurn {
  before: Run;
  run: Run;
  status: RunStatus;
  effects: Effect[];
}

/** Remembers which sites changed since the last turn. */
class Fleet extends Map<string, FleetMember> {
  #changed = new Set<string>();

  override set(site: string, member: FleetMember): this {
    // The constructor of Map may call this before the field exists.
    this.#changed?.add(site);
    return super.set(site, member);
  }

  override delete(site: string): boolean {
    this.#changed.add(site);
    return super.delete(site);
  }

  takeChanged(): ReadonlySet<string> {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }
}

const DAY_MS = 86_400_000;

/**
 * The decisions of a hub without its engine: runs take steps, and their effects become stored sets.
 * Each turn also checks that a step over the changed sites decides what a step over all sites
 * decides, and that nothing would change before the time of the next check.
 */
export class FakeHub {
  now = 0;
  readonly fleet = new Fleet();
  readonly runs = new Map<string, Run>();
  readonly sets = new Map<string, ChangedSet>();
  #overlaps = new SiteOverlaps();
  readonly #counts = new Map<string, SiteCounts>();

  /** A site that comes back still has its stored set. */
  addSite(member: FleetMember): void {
    this.fleet.set(member.id, withSet(member, this.sets.get(member.id)));
  }

  member(site: string): FleetMember {
    const member = this.fleet.get(site);
    if (member === undefined) throw new Error(`the fleet has no site ${site}`);
    return member;
  }

  turn(inputs: ReadonlyMap<string, RunInput[]> = new Map()): {
    turns: RunTurn[];
    reassigned: Effect[];
    changed: ChangedSet[];
  } {
    const fleet = new Map(this.fleet);
    const changed = this.fleet.takeChanged();
    this.#overlaps = new SiteOverlaps(this.#overlaps);
    const turns = [...this.runs.values()].map((run) => this.#step(run, fleet, changed, inputs.get(run.id) ?? []));
    const effects = turns.flatMap((turn) => turn.effects);
    const reassigned = reassignForNewRecord(fleet.values(), this.runs, effects);
    const sets = changedSets({
      archive: new Map(),
      current: this.sets,
      effects: this.#unblocked([...effects, ...reassigned]),
      runs: this.runs,
      fleet: this.fleet,
      fleetName: "shops",
      term: 1,
      rootNumber: 1,
      now: this.now,
      lifetimeMs: DAY_MS,
    });
    for (const set of sets) {
      this.sets.set(set.site, set);
      this.fleet.set(set.site, withSet(this.member(set.site), set));
    }
    // After a change of sets the hub takes another turn at once.
    if (sets.length === 0) for (const run of this.runs.values()) this.#expectNoChangeBeforeNextCheck(run);
    return { turns, reassigned, changed: sets };
  }

  #step(before: Run, fleet: Map<string, FleetMember>, changed: ReadonlySet<string>, inputs: RunInput[]): RunTurn {
    const order = orderInputs(before, this.runs, this.now, this.#overlaps);
    expect(orderInputs(before, this.runs, this.now, new SiteOverlaps())).toEqual(order);
    const allInputs = [...inputs, ...order];
    const previous = this.#counts.get(before.id);
    const result = step(before, fleet, allInputs, this.now, previous && { counts: previous, changed });
    const { counts, ...turn } = result;
    const { counts: _, ...fullTurn } = step(before, fleet, allInputs, this.now);
    expect(turn).toEqual(fullTurn);
    if (counts !== null) this.#counts.set(before.id, counts);
    this.runs.set(before.id, turn.run);
    return { before, ...turn };
  }

  #expectNoChangeBeforeNextCheck(run: Run): void {
    const counts = this.#counts.get(run.id);
    if (counts === undefined || isOver(run)) return;
    const nextCheck = nextRunCheck(run, counts, this.now);
    expect(nextCheck).toBeGreaterThan(this.now);
    const justBefore = Math.min(nextCheck, this.now + DAY_MS) - 1;
    this.expectSettled(run, justBefore);
  }

  /** Another step decides nothing new. */
  expectSettled(run: Run, now: number): void {
    const next = step(run, this.fleet, [], now);
    expect(next.run).toBe(run);
    expect(this.#unblocked(next.effects)).toEqual([]);
  }

  #unblocked(effects: readonly Effect[]): Effect[] {
    return effects.filter((effect) => !isBlockedByOtherRollout(effect, this.runs, this.fleet));
  }
}

function withSet(member: FleetMember, set: ChangedSet | undefined): FleetMember {
  const { prepares: _, ...rest } = member;
  const prepares = preparationsOf(set?.set.items ?? []);
  return { ...rest, assigned: set?.assigned ?? {}, ...(prepares && { prepares }) };
}
