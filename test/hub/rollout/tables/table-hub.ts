import { expect } from "vitest";
import { type Decision, type DecisionInput, decide } from "../../../../hub/engine/decide.ts";
import { pauseRuns } from "../../../../hub/features/crashes/crash-pause.ts";
import { versionKey } from "../../../../hub/fleet/commits.ts";
import type { ArchivedRun } from "../../../../hub/rollout/model/archived-run.ts";
import type { Run } from "../../../../hub/rollout/model/run.ts";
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
import type { Standing } from "../../../../hub/rollout/status/standing.ts";
import { shortenDigest } from "../../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../../shared/errors.ts";
import { compareVersions } from "../../../../shared/version-order.ts";
import type { Target } from "../../../../shared/waves/plan.ts";
import { FakeHub, resultOf } from "../fake-hub.ts";
import { specOf } from "../samples.ts";
import { lookUp, NOON, SETTINGS, VERSIONS } from "./vocabulary.ts";

type Start = Extract<RolloutChange, { kind: "start" }>;

/** Builds the facts of a hub from what people do. A refused command throws an `AppError`. */
export class TableHub extends FakeHub {
  override now = Date.parse(NOON);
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

  constructor() {
    super();
    this.overrides.archive = this.archive;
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
    const file = { sites: { region: name }, version: target.version, values: target.given };
    const spec = specOf(Object.assign(file, ...settings.map((setting) => lookUp(SETTINGS, setting))));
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

  /** Decides from what has changed, and stores the decision. */
  settle(input: DecisionInput = {}): void {
    const since = this.decision && { cache: this.decision.cache, changed: this.fleet.takeChanged() };
    this.decision = decide(this.state(), input, this.now, since);
    const { runs, archive, rollouts, sets, notices } = this.decision;
    for (const run of runs) this.runs.set(run.id, run);
    for (const seen of rollouts) this.files = new Map(this.files).set(seen.name, seen);
    for (const run of archive) {
      this.#stored.set(run.id, this.run(run.id));
      this.runs.delete(run.id);
      this.archive.set(run.id, run);
    }
    for (const set of sets) {
      this.sets.set(set.site, { ...set, frame: new Uint8Array() });
      this.addSite(this.member(set.site));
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

  /** A hub that starts again has no caches, and must come to the same result. */
  expectSameAfterRestart(): void {
    this.settle();
    const again = decide(this.state(), {}, this.now);
    expect(resultOf(again)).toEqual({ ...resultOf(this.decision as Decision), runs: [], sets: [] });
    expect(this.standings(again)).toEqual(this.standings());
  }
}
