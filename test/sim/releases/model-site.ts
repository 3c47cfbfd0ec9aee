import { reportIntervalMs } from "../../../agent/target/active-adoption.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Assignment, AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { Report, ReportedState, ReportItem } from "../../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";

export interface Timing {
  holdForMs: number;
  deadlineMs: number;
}

type Version = Pick<Assignment, "bundle" | "version" | "digest" | "values" | "retry">;

interface Running {
  assignment: Version;
  state: ReportedState;
  since: number;
  healthySince: number | null;
  committed?: Version | undefined;
  failed?: Version;
  /** The item is built again only after a change, because that takes most of the time. */
  item?: ReportItem | undefined;
}

/**
 * A site that only follows its assignments, commits what is healthy and rolls back at the deadline.
 * It has no messages and no disk, so that weeks of a large fleet take minutes.
 */
export class ModelSite {
  readonly bundles = new Map<string, Running>();
  isOnline = true;
  boot = "00000000000000aa";
  /** Says whether a bundle works at the moment, with this version. */
  works: (bundle: string, version: string) => boolean = () => true;
  accepted: AssignmentSet | undefined;
  #reportDueAt = 0;
  #reports = 0;
  #isUpdating = false;

  /** The site has run `others` for a long time, and no release concerns them. */
  constructor(others: readonly string[] = []) {
    for (const bundle of others) {
      const assignment = { bundle, version: "1.0.0", digest: sha256Hex(bundle), values: {} };
      this.bundles.set(bundle, { assignment, state: "committed", since: 0, healthySince: 0, committed: assignment });
    }
  }

  /** The site has nothing to do before this time, unless its health or its assignment changes. */
  get dueAt(): number {
    return this.#isUpdating ? 0 : this.isOnline ? this.#reportDueAt : Number.POSITIVE_INFINITY;
  }

  /** An agent keeps its healthy time only in memory. */
  restart(now: number): void {
    this.boot = now.toString(16).padStart(16, "0");
    this.#reportDueAt = 0;
    for (const running of this.bundles.values()) Object.assign(running, { healthySince: null, item: undefined });
  }

  /** Returns a report if something has changed, or if one is due. */
  cycle(set: AssignmentSet | undefined, timing: Timing, now: number): Report | null {
    let isDue = now >= this.#reportDueAt;
    if (this.isOnline && set !== undefined && set !== this.accepted) {
      [this.accepted, isDue] = [set, true];
      for (const assignment of set.items) this.#start(assignment, now);
    }
    this.#isUpdating = false;
    for (const running of this.bundles.values()) {
      isDue = this.#advance(running, timing, now) || isDue;
      this.#isUpdating ||= running.state === "verifying" || running.state === "reverting";
    }
    if (!this.isOnline) this.#reportDueAt = 0;
    return this.isOnline && isDue ? this.#report(now) : null;
  }

  #start(assignment: Assignment, now: number): void {
    const { bundle, mode, ended, retry } = assignment;
    const before = this.bundles.get(bundle);
    const hasFailed = isSame(assignment, before?.failed) && (!retry || retry === before?.failed?.retry);
    if (mode !== "run" || ended || isSame(assignment, before?.assignment) || hasFailed) return;
    const committed = before?.committed;
    this.bundles.set(bundle, { assignment, state: "verifying", since: now, healthySince: null, committed });
  }

  /** Returns true if the state or the health has changed. */
  #advance(running: Running, { holdForMs, deadlineMs }: Timing, now: number): boolean {
    const { assignment, state, since, healthySince, committed } = running;
    running.healthySince = this.works(assignment.bundle, assignment.version) ? (healthySince ?? now) : null;
    const isHealthy = running.healthySince !== null;
    const isLate = now - since >= deadlineMs;
    if (state === "verifying" && isHealthy && now - (running.healthySince ?? now) >= holdForMs)
      Object.assign(running, { state: "committed", committed: assignment });
    else if (state === "verifying" && isLate && !isHealthy && committed)
      Object.assign(running, { state: "reverting", failed: assignment, assignment: committed });
    else if ((state === "reverting" || state === "stuck") && isHealthy && now > since) running.state = "reverted";
    else if (state === "reverting" && isLate) running.state = "stuck";
    if (running.state !== state) running.since = now;
    const hasChanged = running.state !== state || running.healthySince !== healthySince;
    if (hasChanged) running.item = undefined;
    return hasChanged;
  }

  #report(now: number): Report {
    const set = this.accepted;
    this.#reportDueAt = now + reportIntervalMs(set?.items ?? []);
    const prepared = (set?.items ?? [])
      .filter(({ mode }) => mode === "prepare")
      .map((item) => ({ bundle: item.bundle, ...revisionOf(item), record: item.record }));
    const items = Array.from(this.bundles.values(), (running) => ({
      ...(running.item ??= itemOf(running)),
      healthyFor: (now - (running.healthySince ?? now)) / 1000,
    }));
    const common = { boot: this.boot, root: 1, record: 1, synced: true, blocked: [], at: formatTimestamp(now) };
    return {
      ...common,
      number: (this.#reports += 1),
      ...(set && { assignment: [set.term, set.number] }),
      items,
      prepared,
    };
  }
}

function revisionOf({ digest, values }: Version): Pick<ReportItem, "digest" | "values"> {
  return { digest: shortenDigest(digest), values: hashValues(values) };
}

function isSame(a: Version, b: Version | undefined): boolean {
  return a.digest === b?.digest && hashValues(a.values) === hashValues(b.values);
}

function itemOf({ assignment, state, since, healthySince, failed }: Running): ReportItem {
  const { bundle } = assignment;
  const unhealthy = `apps/v1 Deployment shop/${bundle}`;
  return {
    bundle,
    ...revisionOf(assignment),
    record: 1,
    state,
    since: formatTimestamp(since),
    healthyFor: 0,
    objects: { total: 1, healthy: healthySince === null ? 0 : 1, drifted: 0 },
    ...(healthySince === null && { unhealthy }),
    ...(failed && { failed: { ...revisionOf(failed), code: "unhealthy", unhealthy, isLate: true } }),
  };
}
