import type { Assigned } from "../../../hub/fleet/site.ts";
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import type { StoredRun } from "../../../hub/rollout/model/stored-run.ts";
import type { Batch, SiteAssignment, StoredState } from "../../../hub/store/store.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import type { TopicKind } from "../../../shared/contract/messages/protocol.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { bodyOf } from "../unsigned-frames.ts";
import { checkAssigned, checkWithdrawn, runsAlready } from "./assignments.ts";
import { type Facts, type ObservedAssignment, type ObservedRun, type ObservedSite, updateFromReport } from "./facts.ts";
import { checkHealthySites } from "./healthy-sites.ts";
import { type Invariant, Violation } from "./invariants.ts";
import { OperatorRequests } from "./operator-requests.ts";
import { checkPlan } from "./plan.ts";
import { checkReadyGate } from "./readiness.ts";
import { checkNotRestarted, checkStart, hasStarted } from "./run-start.ts";
import { SiteChecks } from "./site-checks.ts";
import { checkGate } from "./wave-gate.ts";

/** Checks after each event what must always hold, only by what was sent, stored and done. */
export class InvariantChecker implements Facts {
  /** The first one. */
  violation: Violation | null = null;
  readonly heard = new Map<string, ObservedSite>();
  readonly runs = new Map<string, ObservedRun & { sites: Map<string, SiteProgress> }>();
  readonly assignments = new Map<string, SiteAssignment>();
  readonly given = new Map<string, Map<string, ObservedAssignment>>();
  readonly starts = new Map<string, number[]>();
  readonly begun = new Map<string, number>();
  readonly waited = new Set<string>();
  readonly healthyBefore = new Map<string, number>();
  readonly committedBy = new Set<string>();
  readonly barred = new Set<string>();
  /** The hub was restored, and nobody has resumed a run. */
  private isRestored = false;
  private term = 1;
  /** Sites that were connected before the hub started, and have not sent anything since. */
  private missing = new Set<string>();
  private startedAt = 0;
  readonly asks = new OperatorRequests(this);
  readonly commits = new Set<string>();
  readonly deleted = new Set<string>();
  readonly completions: { rollout: string; digest: string; at: number }[] = [];
  readonly laterLabels = new Map<string, Readonly<Record<string, string>>[]>();
  readonly zones = new Map<string, string>();
  /** Sites whose record is stored. The hub refuses messages of others. */
  private readonly recorded = new Map<string, true>();
  /** By site: messages that reached the hub and were not confirmed. */
  private readonly pending = new Map<string, { arrivedAt: number; kind: TopicKind; body: unknown }[]>();
  private readonly now: () => number;
  readonly atSites: SiteChecks;

  constructor(now: () => number, stored: (site: string, number: number) => SiteEvent | undefined) {
    this.now = now;
    this.atSites = new SiteChecks((...what) => this.fail(...what), stored);
  }

  /**
   * Copies what the hub knows. The returned function restores the copy, like the backup of its
   * database.
   */
  backup(): () => void {
    const { heard, runs, assignments, given, starts, completions, recorded, pending, begun } = this;
    const { skipped } = this.asks;
    const all = [heard, runs, assignments, given, starts, recorded, pending, begun] as Map<string, unknown>[];
    const kept = structuredClone({ all, skipped });
    const completed = completions.length;
    return () => {
      const again = structuredClone(kept);
      for (const [index, map] of all.entries()) replaceAll(map, again.all[index] ?? new Map());
      completions.length = completed;
      skipped.clear();
      for (const site of again.skipped) skipped.add(site);
    };
  }

  /** The hub may have stored messages that it could not confirm. */
  hubStarted(state: StoredState): void {
    for (const { id, report, heardAt } of state.sites) {
      const known = this.heard.get(id);
      const stored = (this.pending.get(id) ?? []).filter(
        ({ kind, body }) => kind === "up/report" && (body as Report).number === report?.body.number,
      );
      for (const message of stored) this.hear(id, message);
      if (known !== undefined) this.heard.set(id, { ...known, ...this.heard.get(id), confirmedAt: heardAt });
    }
    this.pending.clear();
    this.asks.hubStarted();
    this.isRestored = state.meta.restored !== null;
    this.term = state.meta.term;
    const connected = state.sites.filter(({ id, presence }) => presence === "online" && this.recorded.has(id));
    this.missing = new Set(connected.map(({ id }) => id));
    this.startedAt = this.now();
  }

  #addHealthyTime(site: string, last: Report | undefined, next: Report): void {
    for (const { bundle, digest, values, record, healthyFor } of next.items) {
      const [key, before] = [`${site} ${bundle}`, last?.items.find((item) => item.bundle === bundle)];
      if (before?.digest !== digest || before.values !== values || before.record !== record)
        this.healthyBefore.delete(key);
      else if (last?.boot !== next.boot || healthyFor < before.healthyFor)
        this.healthyBefore.set(key, (this.healthyBefore.get(key) ?? 0) + before.healthyFor);
    }
  }

  /** A message reaches the hub. Call the returned function when the hub confirms it. */
  arrives(site: string, kind: TopicKind, frame: Uint8Array): () => void {
    if (kind === "presence") {
      for (const given of [...this.given.values()].flatMap((sites) => sites.get(site) ?? []))
        given.mayHaveDropped = true;
      return () => {};
    }
    this.missing.delete(site);
    const message = { arrivedAt: this.now(), kind, body: bodyOf(frame) };
    if (kind === "up/event") this.noteWaits(site, message.body as { events: SiteEvent[] });
    if (kind === "up/report") this.noteCommits(site, message.body as Report);
    const waiting = this.pending.get(site) ?? [];
    this.pending.set(site, [...waiting, message]);
    return () => {
      this.pending.set(site, this.pending.get(site)?.filter((other) => other !== message) ?? []);
      if (this.recorded.has(site)) this.hear(site, message);
    };
  }

  private noteCommits(site: string, { items }: Report): void {
    for (const { digest, state, previous } of items) {
      if (state === "committed" || state.startsWith("revert")) this.committedBy.add(`${site} ${digest}`);
      if (previous !== undefined) this.committedBy.add(`${site} ${previous}`);
    }
  }

  private noteWaits(site: string, { events }: { events: readonly SiteEvent[] }): void {
    for (const { code, digest } of events)
      if (code === "rushed" || code === "requires") this.waited.add(`${site} ${digest}`);
  }

  private hear(site: string, { arrivedAt, kind, body }: { arrivedAt: number; kind: TopicKind; body: unknown }): void {
    const before = this.heard.get(site);
    const confirmedAt = this.now();
    let report = before?.report ?? null;
    if (kind === "up/report" && (body as Report).number > (report?.body.number ?? 0)) {
      this.#addHealthyTime(site, report?.body, body as Report);
      report = { body: body as Report, confirmedAt };
      for (const sites of this.given.values()) {
        const given = sites.get(site);
        if (given !== undefined) updateFromReport(given, report.body, { arrivedAt, confirmedAt });
      }
    }
    this.heard.set(site, { arrivedAt: Math.max(before?.arrivedAt ?? 0, arrivedAt), confirmedAt, report });
  }

  committed(effect: string, batch: Batch): void {
    for (const { site } of batch.records ?? []) this.recorded.set(site, true);
    const before = new Map<string, ObservedRun | undefined>();
    for (const { run, sites } of batch.runs ?? []) {
      const known = this.runs.get(run.id);
      before.set(run.id, known);
      if (run.stage.kind === "completed" && known?.stage.kind !== "completed")
        this.completions.push({ rollout: run.rollout, digest: run.target.digest, at: run.stage.at });
      this.merge(run, sites);
    }
    for (const [id, known] of before)
      if (known === undefined) checkNotRestarted(this, this.run(id), (other) => before.get(other.id) ?? other);
    if (batch.meta !== undefined) this.isRestored = batch.meta.restored !== null;
    this.term = batch.meta?.term ?? this.term;
    if (this.isRestored && effect === "decide") this.checkPaused();
    // Gates are checked by the assignments before this commit.
    for (const { run } of batch.runs ?? []) this.stepped(before.get(run.id), this.run(run.id));
    // The sets of one commit take effect together, because one site frees the slot of another.
    const replaced = (batch.assignments ?? []).map((entry) => ({ entry, before: this.assignments.get(entry.site) }));
    for (const { entry } of replaced) this.assignments.set(entry.site, entry);
    for (const { entry, before } of replaced) this.replaced(entry, before);
    if ((batch.runs ?? []).some(({ run: { id, phase } }) => before.get(id)?.phase.kind !== phase.kind))
      checkWithdrawn(this);
  }

  /** All runs of a restored hub are paused, also new ones. Only a new revert acts at once. */
  private checkPaused(): void {
    for (const { id, phase, revert } of this.runs.values()) {
      // A revert that has brought all its sites back has nothing left to start.
      if (revert?.term === this.term || phase.kind === "reverted") continue;
      if (phase.kind !== "paused" && phase.kind !== "aborted" && phase.kind !== "superseded")
        this.fail("restored", `${id} is ${phase.kind} where the hub was restored, and no person resumed anything`, [
          id,
        ]);
    }
  }

  private merge(run: StoredRun["run"], rows: StoredRun["sites"]): void {
    const known = this.runs.get(run.id);
    const sites = known?.sites ?? planned(run);
    checkHealthySites(this, { ...run, sites, joined: NOBODY }, rows);
    const joined = new Set<string>();
    for (const [site, progress] of rows) {
      const was = sites.get(site);
      if (was === undefined) joined.add(site);
      else if (was.wave !== progress.wave) this.fail("oneWave", `${site} leaves its wave in ${run.id}`, [site, run.id]);
      sites.set(site, progress);
    }
    this.runs.set(run.id, { ...run, sites, joined });
  }

  private run(id: string): ObservedRun {
    const found = this.runs.get(id);
    if (found === undefined) throw new Error(`no run ${id}`);
    return found;
  }

  published(site: string, frame: Uint8Array): void {
    this.atSites.assignmentPublished(site, bodyOf(frame) as AssignmentSet);
  }

  private replaced({ site, set, assigned }: SiteAssignment, before: SiteAssignment | undefined): void {
    if (before?.set === set) return;
    this.atSites.assignmentStored(site, set);
    for (const [bundle, assignment] of Object.entries(assigned)) {
      const was = before?.assigned[bundle] ?? null;
      if (was !== null && sameIntroduction(was, assignment)) {
        // The same assignment with a newer record.
        const given = this.given.get(assignment.run)?.get(site);
        if (given !== undefined) given.record = assignment.record;
        continue;
      }
      this.keepGiven(site, bundle, assignment);
      checkAssigned(this, { site, bundle, was }, assignment);
      this.checkReturned(site, assignment);
    }
  }

  private checkReturned(site: string, { run, introduced, ended }: Assigned): void {
    // An ended assignment starts nothing. An abort must reach its sites without waiting for others.
    if (ended !== undefined) return;
    const missing = [...this.missing].find((id) => !this.barred.has(id));
    const idle = this.given.get(run)?.get(site)?.idle === true;
    if (idle || missing === undefined || this.now() - this.startedAt >= 60_000) return;
    this.fail("returned", `${site} is given set ${introduced.join(".")} of ${run}, and ${missing} is not back`, [
      site,
      run,
    ]);
  }

  private keepGiven(site: string, bundle: string, assigned: Assigned): void {
    const { run, digest, values, record, introduced, at } = assigned;
    const idle = runsAlready(this, site, bundle, assigned);
    const sites = this.given.get(run) ?? new Map<string, ObservedAssignment>();
    const heard = { ackedAt: null, healthy: false, ended: false, unwellSince: null };
    sites.set(site, { run, site, bundle, digest, values, record, introduced, at, idle, ...heard });
    this.given.set(run, sites);
    // A site that the hub takes for offline uses no slot, also if it is back sooner than the hub knows.
    const isOffline = this.runs.get(run)?.sites.get(site)?.outcome === "offline";
    if (!idle && !isOffline) this.starts.set(run, [...(this.starts.get(run) ?? []), at]);
  }

  private stepped(before: ObservedRun | undefined, run: ObservedRun): void {
    // A rollback has the pace of its run, and does not wait for the sites that have just gone forward.
    if (run.revert !== undefined && before?.revert === undefined) this.starts.delete(run.id);
    if (before === undefined) this.asks.runPlanned(run);
    const { phase } = run;
    if (hasStarted(run) && !this.begun.has(run.id)) this.begun.set(run.id, this.now());
    checkStart(this, before, run, "since" in phase ? phase.since : this.now());
    checkReadyGate(this, before?.phase, run);
    if (before === undefined) checkPlan(this, run);
    else checkGate(this, before, run);
  }

  fail(invariant: Invariant, words: string, about: readonly string[]): void {
    this.violation ??= new Violation(invariant, words, about);
  }
}

const NOBODY: ReadonlySet<string> = new Set();

function planned({ plan, startedAt }: StoredRun["run"]): Map<string, SiteProgress> {
  return new Map(
    plan.waves.flatMap(({ sites }, wave) => sites.map((site) => [site, pendingProgress(wave, startedAt)] as const)),
  );
}

function sameIntroduction(a: Assigned, b: Assigned): boolean {
  return a.run === b.run && a.introduced[0] === b.introduced[0] && a.introduced[1] === b.introduced[1];
}

function replaceAll<K, V>(map: Map<K, V>, by: ReadonlyMap<K, V>): void {
  map.clear();
  for (const [key, value] of by) map.set(key, value);
}
