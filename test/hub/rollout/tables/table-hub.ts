import { expect } from "vitest";
import type { ChangedSet } from "../../../../hub/assignments/assignment-sets.ts";
import { type Decision, type DecisionInput, decide, type FleetState } from "../../../../hub/engine/decide.ts";
import { pauseRuns } from "../../../../hub/features/crashes/crash-pause.ts";
import { versionKey } from "../../../../hub/fleet/commits.ts";
import { endOfMinute } from "../../../../hub/fleet/downtime.ts";
import type { FleetMember } from "../../../../hub/fleet/site.ts";
import { type BundleFacts, factsOfBundle } from "../../../../hub/rollout/facts/bundle-facts.ts";
import type { ArchivedRun } from "../../../../hub/rollout/model/archived-run.ts";
import type { Run } from "../../../../hub/rollout/model/run.ts";
import type { SeenRollout } from "../../../../hub/rollout/model/seen-rollout.ts";
import type { RolloutChange } from "../../../../hub/rollout/requests/apply-file.ts";
import {
  applyVerb,
  resumeCatchUp,
  resumeInSpiteOfTrouble,
  supersededBy,
} from "../../../../hub/rollout/requests/apply-verb.ts";
import {
  type BundleRevertPreview,
  previewBundleRevert,
} from "../../../../hub/rollout/requests/preview-bundle-revert.ts";
import { revertBundle } from "../../../../hub/rollout/requests/revert-bundle.ts";
import { startRunOfRecords } from "../../../../hub/rollout/requests/start-run.ts";
import { refusalReason, type VerbCommand } from "../../../../hub/rollout/requests/verb-rules.ts";
import { preparationsOf } from "../../../../hub/rollout/set-items.ts";
import type { Standing } from "../../../../hub/rollout/status/standing.ts";
import type { SiteAssignment } from "../../../../hub/store/store.ts";
import { shortenDigest } from "../../../../shared/contract/documents/schema-types.ts";
import type { Assignment } from "../../../../shared/contract/messages/assignment.ts";
import { AppError } from "../../../../shared/errors.ts";
import { compareVersions } from "../../../../shared/version-order.ts";
import type { Target } from "../../../../shared/waves/plan.ts";
import { NO_FACTS, specOf } from "../samples.ts";
import { withSetting } from "./file-settings.ts";
import { lookUp, NOON, VERSIONS } from "./vocabulary.ts";

type Start = Extract<RolloutChange, { kind: "start" }>;

export interface SetChange {
  before: ChangedSet | undefined;
  after: ChangedSet;
}

/** Remembers which sites changed since the last decision. */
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
 * Makes the decisions of a hub without its engine, from what people and sites do. A refused command
 * throws an `AppError`.
 */
export class TableHub {
  now: number;
  readonly fleet = new Fleet();
  runs = new Map<string, Run>();
  files: ReadonlyMap<string, SeenRollout> = new Map();
  readonly sets = new Map<string, SiteAssignment>();
  /** Replaces facts of the hub, such as its term or the pauses of the fleet. */
  overrides: Partial<FleetState> = {};
  #published = new Map<string, Target>();
  /** Holds the messages for people that the last event has caused. */
  news: string[] = [];
  decision: Decision | undefined;
  revertPreview: BundleRevertPreview | undefined;
  readonly archive = new Map<string, ArchivedRun>();
  /** The store keeps the whole of each run that has left the hub's memory. */
  readonly #stored = new Map<string, Run>();
  readonly #starts = new Map<string, Start>();
  /** Collects the changes of a commit that has several. */
  #commit: RolloutChange[] | undefined;

  constructor(now = Date.parse(NOON)) {
    this.now = now;
  }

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

  state(): FleetState {
    const { runs, files, fleet: members, sets: assignments } = this;
    const facts = { ...NO_FACTS, runs, files, published: this.#published, archive: this.archive };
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

  /** Publishes the version if it is new. */
  version(name: string): Target {
    const { given, values, ...content } = lookUp(VERSIONS, name);
    const published = this.state().published.get(shortenDigest(content.digest));
    if (published === undefined) this.publish({ ...content, given: {}, values: "" });
    return { ...(published ?? content), given, values };
  }

  /** Takes the id of a run, or the name of a rollout for its newest run. */
  run(name: string): Run {
    const run = this.runs.get(name) ?? [...this.runs.values()].findLast(({ rollout }) => rollout === name);
    if (run === undefined) throw new Error(`there is no run ${name}`);
    return run;
  }

  standings(decision = this.decision): readonly Standing[] {
    return decision?.cache.steps.get("pos")?.standings ?? [];
  }

  commitFile(name: string, version: string, settings: readonly string[], order: Partial<Start["order"]> = {}): void {
    const target = this.version(version);
    const file: Record<string, unknown> = { sites: { region: name }, version: target.version, values: target.given };
    const spec = specOf(settings.reduce(withSetting, file));
    const seen = { name, commit: `${this.now}`, sha256: "seed", version: target.version, refused: null };
    const before = Object.values(VERSIONS).find((each) => each.version === this.files.get(name)?.version);
    const start: Start = {
      kind: "start",
      seen,
      target,
      order: { ...order, spec },
      wentUp: before !== undefined && compareVersions(target, before) > 0,
      where: (pointer) => pointer,
    };
    this.#changeFile(start);
  }

  deleteFile(name: string): void {
    const seen = { name, commit: `${this.now}`, sha256: null, version: null, refused: null };
    this.#changeFile({ kind: "stopped", seen, message: "deleted", code: null });
  }

  restoreFile(name: string): void {
    this.#changeFile({ kind: "restored", seen: (this.#starts.get(name) as Start).seen });
  }

  renameFile(from: string, name: string): void {
    const start = this.#starts.get(from) as Start;
    this.inOneCommit(() => {
      this.deleteFile(from);
      this.#changeFile({ ...start, wentUp: false, seen: { ...start.seen, name } });
    });
  }

  /** The hub reads all changes of files that `change` makes at once. */
  inOneCommit(change: () => void): void {
    const changes: RolloutChange[] = (this.#commit = []);
    change();
    this.#commit = undefined;
    this.settle({ changes });
    const refusal = changes.map(({ seen }) => this.files.get(seen.name)?.refused).find(Boolean);
    if (refusal) throw new AppError("usage", refusal);
  }

  #changeFile(change: RolloutChange): void {
    if (this.#commit === undefined) return this.inOneCommit(() => this.#changeFile(change));
    if (change.kind === "start") this.#starts.set(change.seen.name, change);
    this.#commit.push(change);
  }

  start(rollout: string): void {
    const start = this.#starts.get(rollout) as Start;
    this.settle({ changes: [{ ...start, wentUp: false, order: { ...start.order, reason: "once more" } }] });
  }

  startRecordsOnly(rollout: string): void {
    const last = this.run(rollout);
    const run = startRunOfRecords(last, { who: "ada", reason: "rotation" }, this.facts(), [...this.fleet.values()]);
    this.settle({ runs: [supersededBy(last, run), run] });
  }

  command(name: string, action: VerbCommand): void {
    const [before, facts] = [this.run(name), this.facts()];
    const refusal = refusalReason(before, action, facts.runs.get(before.id)?.blockers ?? []);
    const resumed = refusal !== null && action.verb === "resume" ? resumeInSpiteOfTrouble(before, this.now) : null;
    if (resumed !== null) return this.settle({ runs: [resumed] });
    if (refusal !== null) throw new AppError("usage", refusal);
    const { run, news } = applyVerb(before, action, facts, this.fleet);
    if (news !== null) this.news.push(news);
    this.settle({ runs: [run] });
  }

  /** `skerry revert`. The customer may change only the rollout `north`. */
  revertBundle(to: string | undefined, who: string): void {
    const limits = who === "customer" && { rollouts: ["north"], lacksSites: true };
    const request = { bundle: "pos", to: to && this.version(to).version, who, reason: "test", ...limits };
    const facts = this.facts();
    const revert = revertBundle(request, facts);
    if (revert.choices) throw new AppError("usage", `choices: ${revert.choices.map((each) => each.to).join(" ")}`);
    this.revertPreview = previewBundleRevert(revert, facts, [...this.fleet.values()]);
    this.settle({ runs: revert.runs });
  }

  resumeCatchingUp(rollout: string): void {
    const run = resumeCatchUp(rollout, this.facts());
    if (run === null) throw new AppError("usage", "the catching up is not paused");
    this.settle({ runs: [run] });
  }

  /** The tests in test/hub/crashes check when the hub blames a version. */
  blame(name: string): void {
    const blame = { isImprovement: false, wayBack: { kind: "none", code: "not-found" } } as const;
    const entry = { version: versionKey(this.version(name)), name, since: this.now, rollouts: [], blame };
    this.settle({ runs: pauseRuns([{ ...entry, state: "open" }], [...this.runs.values()]).runs });
  }

  /** Decides from what has changed, and stores the runs and the assignments. */
  decide(input: DecisionInput = {}): Decision {
    const since = this.decision && { cache: this.decision.cache, changed: this.fleet.takeChanged() };
    this.decision = decide(this.state(), input, this.now, since);
    for (const run of this.decision.runs) this.runs.set(run.id, run);
    for (const set of this.decision.sets) {
      this.sets.set(set.site, { ...set, frame: new Uint8Array() });
      this.addSite(this.member(set.site));
    }
    return this.decision;
  }

  /** Decides, and then also stores the files and archives runs, as the engine does. */
  settle(input: DecisionInput = {}): void {
    const { archive, rollouts, notices } = this.decide(input);
    for (const seen of rollouts) this.files = new Map(this.files).set(seen.name, seen);
    for (const run of archive) {
      this.#stored.set(run.id, this.run(run.id));
      this.runs.delete(run.id);
      this.archive.set(run.id, run);
    }
    this.news.push(...notices.map(({ event }) => event.words ?? ""));
    const wanted = this.standings().flatMap(({ stable, steps = [] }) => [stable?.run ?? "", ...steps]);
    const toLoad = new Set(wanted.filter((id) => this.archive.has(id)));
    for (const id of toLoad) this.#unarchive(id);
    if (archive.length + toLoad.size > 0) this.settle();
  }

  /** Like the engine, this hub loads a run again when sites need its version. */
  #unarchive(id: string): void {
    const runs = [this.#stored.get(id) as Run, ...this.runs.values()].toSorted((a, b) => a.startedAt - b.startedAt);
    this.archive.delete(id);
    this.runs.clear();
    for (const run of runs) this.runs.set(run.id, run);
  }

  /** A hub that starts again has no caches. It must decide the same, and wake up in time. */
  expectSameAfterRestart(): void {
    this.settle();
    const again = decide(this.state(), {}, this.now);
    expect(resultOf(again)).toEqual({ ...resultOf(this.decision as Decision), runs: [], sets: [] });
    expect(this.standings(again)).toEqual(this.standings());
    // The comparison of downtime changes with each minute, and needs no check of its own.
    this.expectNoChangeAt(Math.min(again.cache.nextCheckAt, endOfMinute(this.now)) - 1);
  }

  /** The hub sleeps until its next check, so nothing may be due before that time. */
  expectNoChangeAt(now: number): void {
    const { runs, sets } = resultOf(decide(this.state(), {}, now));
    expect({ runs, sets }).toEqual({ runs: [], sets: [] });
  }

  /**
   * Decides, and checks that a pass over the changed sites decides what a pass over all sites does,
   * and that a second pass decides nothing more. No run is archived.
   */
  turn(): Pick<Decision, "states"> & { changed: SetChange[] } {
    const whole = decide(this.state(), {}, this.now);
    const before = new Map(this.sets);
    const decision = this.decide();
    expect(resultOf(decision)).toEqual(resultOf(whole));
    this.expectNoChangeAt(this.now);
    // After a change of sets the hub takes another turn at once.
    if (decision.sets.length === 0) {
      expect(decision.cache.nextCheckAt).toBeGreaterThan(this.now);
      this.expectNoChangeAt(decision.cache.nextCheckAt - 1);
    }
    const changed = decision.sets.map((after) => ({ before: before.get(after.site), after }));
    return { states: decision.states, changed };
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
