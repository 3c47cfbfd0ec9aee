import { expect } from "vitest";
import type { ChangedSet } from "../../../hub/assignments/assignment-sets.ts";
import { applyChanges } from "../../../hub/engine/apply-changes.ts";
import { type Decision, type DecisionCache, decide, type FleetState } from "../../../hub/engine/decide.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { type BundleFacts, factsOfBundle } from "../../../hub/rollout/facts/bundle-facts.ts";
import { type ArchivedRun, countedWaves } from "../../../hub/rollout/model/archived-run.ts";
import { type Run, UNTOUCHED } from "../../../hub/rollout/model/run.ts";
import type { SeenRollout } from "../../../hub/rollout/model/seen-rollout.ts";
import type { RolloutChange } from "../../../hub/rollout/requests/apply-file.ts";
import { preparationsOf } from "../../../hub/rollout/set-items.ts";
import type { RunState } from "../../../hub/rollout/step.ts";
import type { SiteAssignment } from "../../../hub/store/store.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Assignment } from "../../../shared/contract/messages/assignment.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { NO_FACTS } from "./samples.ts";

export interface SetChange {
  before: ChangedSet | undefined;
  after: ChangedSet;
}

/** Remembers which sites changed since the last turn. */
class Fleet extends Map<string, FleetMember> {
  #changed = new Map<string, FleetMember | undefined>();

  override set(site: string, member: FleetMember): this {
    this.#remember(site);
    return super.set(site, member);
  }

  override delete(site: string): boolean {
    this.#remember(site);
    return super.delete(site);
  }

  #remember(site: string): void {
    if (!this.#changed.has(site)) this.#changed.set(site, this.get(site));
  }

  takeChanged(): ReadonlyMap<string, FleetMember | undefined> {
    const changed = this.#changed;
    this.#changed = new Map();
    return changed;
  }
}

const DAY_MS = 86_400_000;

/**
 * The decisions of a hub without its engine. Each turn also checks that a pass over the changed
 * sites decides what a pass over all sites decides, that a second pass decides nothing more, and
 * that nothing would change before the time of the next check.
 */
export class FakeHub {
  now = 0;
  readonly fleet = new Fleet();
  runs = new Map<string, Run>();
  files: ReadonlyMap<string, SeenRollout> = new Map();
  readonly sets = new Map<string, SiteAssignment>();
  /** Replaces facts of the hub, such as its term or the pauses of the fleet. */
  overrides: Partial<FleetState> = {};
  #published = new Map<string, Target>();
  readonly #archive = new Map<string, ArchivedRun>();
  #cache: DecisionCache | undefined;

  /** A site that comes back still has its stored set. */
  addSite(member: FleetMember): void {
    this.fleet.set(member.id, withSet(member, this.sets.get(member.id)));
  }

  /** Changes the site record, or what the hub has stored about the site. */
  changeSite(id: string, record: Partial<FleetMember>, stored: Partial<FleetMember["site"]> = {}): void {
    const member = this.member(id);
    this.fleet.set(id, { ...member, ...record, site: { ...member.site, ...stored } });
  }

  /** The item that the site should run; undefined if its set has none. */
  itemOf(site: string): Assignment | undefined {
    return this.sets.get(site)?.set.items.find(({ mode }) => mode === "run");
  }

  member(site: string): FleetMember {
    const member = this.fleet.get(site);
    if (member === undefined) throw new Error(`the fleet has no site ${site}`);
    return member;
  }

  publish(target: Target): void {
    this.#published = new Map(this.#published).set(shortenDigest(target.digest), target);
  }

  change(change: RolloutChange): void {
    const { hub } = applyChanges([change], this.state(), this.fleet, this.now);
    [this.runs, this.files] = [new Map(hub.runs), hub.files];
  }

  /** Another rollout, with sites of its own, has just completed with the version of this run. */
  completeElsewhere(rollout: string, run: Run): void {
    const { now: at } = this;
    const [id, stage] = [`${rollout}-1`, { kind: "completed", at } as const];
    const { commit, target, startedAt } = run;
    const phase = { kind: "superseded", by: `${rollout}-2`, at } as const;
    this.#archive.set(id, {
      id,
      rollout,
      commit,
      target,
      startedAt,
      place: startedAt,
      purpose: { kind: "release" },
      ...UNTOUCHED,
      stage,
      phase,
      waves: countedWaves(run),
    });
    this.#cache = undefined;
  }

  state(): FleetState {
    const { runs, files, fleet: members, sets: assignments } = this;
    const facts = { ...NO_FACTS, runs, files, published: this.#published, archive: this.#archive };
    return {
      ...facts,
      members,
      assignments,
      fleetName: "shops",
      rootNumber: 1,
      lifetimeMs: 1000 * 365 * DAY_MS,
      returning: null,
      ...this.overrides,
    };
  }

  facts(): BundleFacts {
    return factsOfBundle("pos", this.state(), this.now);
  }

  turn(): { states: readonly RunState[]; changed: SetChange[] } {
    const since = this.#cache && { cache: this.#cache, changed: this.fleet.takeChanged() };
    const decision = decide(this.state(), {}, this.now, since);
    expect(resultOf(decision)).toEqual(resultOf(decide(this.state(), {}, this.now)));
    this.#cache = decision.cache;
    for (const run of decision.runs) this.runs.set(run.id, run);
    const changed = decision.sets.map((after) => ({ before: this.sets.get(after.site), after }));
    for (const set of decision.sets) {
      this.sets.set(set.site, { ...set, frame: new Uint8Array() });
      this.fleet.set(set.site, withSet(this.member(set.site), set));
    }
    this.#expectSettled(this.now);
    // After a change of sets the hub takes another turn at once.
    if (changed.length > 0) return { states: decision.states, changed };
    expect(decision.cache.nextCheckAt).toBeGreaterThan(this.now);
    this.#expectSettled(decision.cache.nextCheckAt - 1);
    return { states: decision.states, changed };
  }

  #expectSettled(now: number): void {
    const { runs, sets } = resultOf(decide(this.state(), {}, now));
    expect({ runs, sets }).toEqual({ runs: [], sets: [] });
  }
}

export function resultOf({ runs, sets, states }: Decision) {
  return {
    runs: runs.map(({ sites, ...run }) => ({ ...run, sites: [...sites] })),
    sets: sets.toSorted((a, b) => (a.site < b.site ? -1 : 1)),
    outlooks: states.map(({ heldBy, siteSummary }) => ({ heldBy, siteSummary })),
  };
}

function withSet(member: FleetMember, set: ChangedSet | undefined): FleetMember {
  const { prepares: _, ...rest } = member;
  const prepares = set && preparationsOf(set.set);
  return { ...rest, assigned: set?.assigned ?? {}, ...(prepares && { prepares }) };
}
