import type {
  FleetCommand,
  LogCommand,
  OperationCommand,
  OperationOutcome,
  RunCommand,
  SiteCommand,
} from "../../../hub/people/commands.ts";
import type { BundleRevertPreview } from "../../../hub/rollout/requests/preview-bundle-revert.ts";
import type { RollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { refusalReason } from "../../../hub/rollout/requests/verb-rules.ts";
import type { ConnectionChange, Person, StoredEvent } from "../../../hub/store/store.ts";
import type { HubPort, ObjectsAnswer, SitePreview, Snapshot } from "../../../hub/views/snapshot.ts";
import type { Diff } from "../../../shared/contract/messages/diff.ts";
import type { SiteLogs } from "../../../shared/contract/messages/site-logs.ts";
import { AppError } from "../../../shared/errors.ts";
import { byPerson, held, updating } from "../rollout/outlook.ts";
import { blockersOf, inPhase, runOf, seen, snapshotOf } from "../views/sample.ts";

/** A hub with the snapshot that the test sets. */
export class ScriptedHub implements HubPort {
  readonly acts: RunCommand[] = [];
  readonly stored: StoredEvent[] = [];
  readonly siteActs: SiteCommand[] = [];
  /** Called before a verb is carried out. */
  beforeAct: () => void = () => {};
  reads = 0;
  #snapshot: Snapshot;
  readonly #watchers = new Set<() => void>();

  constructor(snapshot: Snapshot = snapshotOf()) {
    this.#snapshot = snapshot;
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  read(): Snapshot {
    this.reads += 1;
    return this.#snapshot;
  }

  async readWithArchived(): Promise<Snapshot> {
    return this.read();
  }

  show(more: Partial<Snapshot>): void {
    this.#snapshot = { ...this.#snapshot, ...more };
    for (const watcher of this.#watchers) watcher();
  }

  subscribe(onChange: () => void): () => void {
    this.#watchers.add(onChange);
    return () => this.#watchers.delete(onChange);
  }

  async events({ site, before = Number.POSITIVE_INFINITY, limit }: Parameters<HubPort["events"]>[0]) {
    const rows = this.stored.filter((row) => row.row < before && (site === undefined || row.site === site));
    return rows.toSorted((a, b) => b.row - a.row).slice(0, limit);
  }

  completeSince: number | null = null;

  async eventsCompleteSince() {
    return this.completeSince;
  }

  async driveContent(site: string) {
    return { site, record: 1, assignment: "", bundles: [], platforms: [] };
  }

  async importReport() {
    return true;
  }

  /** By site. */
  readonly changes = new Map<string, ConnectionChange[]>();

  async faults() {
    return { faults: [], completeSince: 0 };
  }

  async markKnown() {
    return "known";
  }

  async connectionChanges(site: string) {
    return this.changes.get(site) ?? [];
  }

  siteObjects: ObjectsAnswer = { missing: "the site is offline" };

  async objects() {
    return this.siteObjects;
  }

  siteLogs: SiteLogs = { missing: "the site is offline" };
  readonly logCommands: LogCommand[] = [];

  async logs(command: LogCommand) {
    this.logCommands.push(command);
    return this.siteLogs;
  }

  readonly operationCommands: OperationCommand[] = [];
  readonly nextOperationOutcomes: OperationOutcome[] = [];

  async operate(command: OperationCommand) {
    this.operationCommands.push(command);
    return this.nextOperationOutcomes.shift() ?? { words: `${command.request.do} is done` };
  }

  rollback: RollbackPreview = { sites: 0, left: [], jobs: [] };

  previewRollback(run: string): RollbackPreview | null {
    return this.#snapshot.runs.some(({ run: { id } }) => id === run) ? this.rollback : null;
  }

  bundleRevert: Partial<BundleRevertPreview> = {};

  previewRevert({ bundle }: { bundle: string }): BundleRevertPreview {
    const [versions, runs] = [["1.2.0"], [{ id: "pos-2", rollout: "pos" }]];
    return { bundle, to: "1.1.0", versions, runs, groups: [], left: [], jobs: [], ...this.bundleRevert };
  }

  async revert(command: { bundle: string }) {
    return this.previewRevert(command);
  }

  previewFile() {
    return { refused: null, isRollbackRun: false, provenWaves: [], groups: [] };
  }

  sitePreview: SitePreview = { verbs: ["sync", "retry", "redeploy", "hold"], revertsTo: new Map() };

  previewSite(): SitePreview {
    return this.sitePreview;
  }

  /** By run and hash. */
  readonly diffs = new Map<string, Diff>();

  async diff(run: string, hash: string) {
    return this.diffs.get(`${run} ${hash}`) ?? null;
  }

  /** By hash. */
  readonly people = new Map<string, Person>();

  async findPerson(hash: string) {
    return this.people.get(hash) ?? null;
  }

  polls = 0;

  pollRepository(): void {
    this.polls += 1;
  }

  readonly fleetActs: FleetCommand[] = [];

  async actOnFleet(command: FleetCommand) {
    this.fleetActs.push(command);
    return { runs: this.#snapshot.runs.map(({ run }) => run.id), left: [] };
  }

  async actOnSite(command: SiteCommand) {
    const { site, verb } = command;
    if (!this.#snapshot.members.some(({ id }) => id === site))
      throw new AppError("not-found", `there is no site ${site}`);
    if (verb === "retry") throw new AppError("usage", `nothing to retry at ${site}: no assigned version failed`);
    this.siteActs.push(command);
    return `${site}: ${verb} is done`;
  }

  /**
   * Refuses as the engine does. After `start` there is a new run, after any other verb the run is
   * paused.
   */
  async act(command: RunCommand) {
    const { verb, who, reason } = command;
    this.acts.push(command);
    this.beforeAct();
    const before = this.#snapshot.runs.find(({ run }) => run.id === command.run);
    if (before === undefined) throw new AppError("not-found", `there is no run ${command.run}`);
    if (verb === "start") {
      const run = { ...before.run, id: `${before.run.id}0`, startedBy: who, phase: { kind: "planned" } as const };
      this.show({ runs: [...this.#snapshot.runs, seen(run, before)] });
      return run;
    }
    const refusal = refusalReason(before.run, { ...command, verb }, blockersOf(before.run));
    if (refusal !== null) throw new AppError("usage", refusal);
    const phase = {
      kind: "paused",
      because: byPerson(who, reason),
      since: this.#snapshot.now,
    } as const;
    const run = { ...before.run, ...inPhase(phase) };
    this.show({ runs: [seen(run, held(phase.because))] });
    return run;
  }
}

/** One run, pos-2, rolling in its wave lab. */
export function rollingHub(): ScriptedHub {
  return new ScriptedHub(snapshotOf({ runs: [seen(runOf({ "s-1": [0, "applying"] }), held(updating()))] }));
}
