import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../../shared/errors.ts";
import type { Clock, Log, Random } from "../../../shared/ports.ts";
import type { Kube } from "../../kube/kube.ts";
import { LiveState } from "../../observe/live-state.ts";
import type { AgentStore, HoldRequest, MaintenanceHold } from "../../store/store.ts";
import { type HoldFiles, readHoldRequests, watchHoldFiles } from "./hold-files.ts";
import { HOLD_LEASE_SELECTION, HoldLease, leaseFingerprint } from "./hold-lease.ts";
import { countAhead, currentRequests, holdMessage, remainingMs, updateHold } from "./maintenance-hold.ts";

/**
 * Changes of the files are watched. This poll finds those that no watch reports, such as a change
 * behind a symbolic link.
 */
const POLL_MS = 60_000;
const RETRY_MS = 5_000;
/**
 * The elapsed time of a hold is stored this far in advance. That needs at most one write a minute,
 * and a killed agent shortens the hold by at most a minute.
 */
const SAVE_AHEAD_MS = 60_000;
/** After its start, the agent waits this long for the hold Lease before it starts a new version. */
const LEASE_WAIT_MS = 5_000;

export interface HeldStatus {
  words: string;
  heldForSeconds: number;
  /** The time until the hold ends by itself. It is null only at a site with `owner`. */
  leftSeconds: number | null;
  /** Is set if the Lease is the only request, or one of several. Only its holder can end it. */
  byLease?: "only" | "also";
}

interface HoldTrackerOptions {
  store: AgentStore;
  clock: Clock;
  log: Log;
  /** Returns how long the running versions let a hold postpone updates, in ms. */
  maxHoldMs(): number;
  onChange(): void;
}

export interface HoldTrackerDeps extends HoldTrackerOptions {
  requestsFromFiles(): readonly HoldRequest[];
  /** Returns `unseen` until the cluster has answered. */
  requestFromLease(): HoldRequest | null | "unseen";
}

/**
 * Collects the requests to hold the site, counts the time of the hold, and reports its start and
 * end.
 */
export class HoldTracker {
  private readonly deps: HoldTrackerDeps;
  private readonly startedAt: number;
  private updatedAt: number;
  private current: MaintenanceHold | null;
  private stored: MaintenanceHold | null;
  private isLeaseKnown = false;
  private isStopped = false;
  private cancelTimer = () => {};

  constructor(deps: HoldTrackerDeps) {
    this.deps = deps;
    this.stored = deps.store.maintenanceHold();
    this.current = this.stored;
    this.startedAt = deps.clock.monotonic();
    this.updatedAt = this.startedAt;
    this.schedule(LEASE_WAIT_MS);
  }

  /**
   * Returns the current hold. Returns `unknown` while only the Lease could hold the site and the
   * cluster has not answered. Throws `storage`.
   */
  update(): MaintenanceHold | "unknown" | null {
    const { clock, requestFromLease, requestsFromFiles } = this.deps;
    const now = clock.monotonic();
    const passedMs = now - this.updatedAt;
    this.updatedAt = now;
    const answer = requestFromLease();
    // While the cluster does not answer, the last request of the Lease stays valid.
    const fromLease = answer === "unseen" ? this.current?.asks.find(({ by }) => by === "lease") : answer;
    const requests = fromLease ? [...requestsFromFiles(), fromLease] : requestsFromFiles();
    this.current = updateHold(this.current, requests, passedMs);
    // This timer stays only if the hold cannot be stored.
    this.schedule(RETRY_MS);
    this.save();
    this.isLeaseKnown ||= answer !== "unseen" || now - this.startedAt >= LEASE_WAIT_MS;
    this.schedule(this.dueInMs());
    return this.current ?? (this.isLeaseKnown ? null : "unknown");
  }

  /** Call this when a request may have changed. It calls `onChange` if the hold has changed. */
  check(): void {
    if (this.isStopped) return;
    const { stored, isLeaseKnown } = this;
    try {
      this.update();
    } catch (error) {
      this.deps.log.error({ words: formatError(error) }, "cannot store the hold of this site; retrying in 5 seconds");
    }
    // Each stored minute may end the hold for a version that allows a shorter hold than the others.
    if (stored !== this.stored || isLeaseKnown !== this.isLeaseKnown) this.deps.onChange();
  }

  /** Returns who holds the site and why as of the last `update`, or null if it is not held. */
  message(): string | null {
    return holdStatus(this.current, this.deps.maxHoldMs())?.words ?? null;
  }

  status(): HeldStatus | null {
    const { clock, maxHoldMs } = this.deps;
    const passedMs = clock.monotonic() - this.updatedAt;
    return holdStatus(updateHold(this.current, this.current?.asks ?? [], passedMs), maxHoldMs());
  }

  stop(): void {
    this.isStopped = true;
    this.cancelTimer();
  }

  /**
   * Stores the hold when its requests or its reported state change, and when the time that was
   * stored in advance has passed.
   */
  private save(): void {
    const { store, clock, log, maxHoldMs } = this.deps;
    const { current, stored } = this;
    const isHeld = remainingMs(current, maxHoldMs()) > 0;
    const wasHeld = stored?.told ?? false;
    const isCounting = remainingMs(current, Number.POSITIVE_INFINITY) > 0;
    const isSavedAhead = !isCounting || (current?.spentMs ?? 0) <= (stored?.spentMs ?? 0);
    if (wasHeld === isHeld && hasSameRequests(stored, current) && isSavedAhead) return;
    const next = current === null ? null : countAhead({ ...current, told: isHeld }, aheadMs(current));
    const message = isHeld && current !== null ? holdMessage(current) : releaseReason(current);
    store.transaction("held.keep", () => {
      store.saveMaintenanceHold(next);
      if (wasHeld !== isHeld)
        store.addEvents([{ at: formatTimestamp(clock.now()), kind: isHeld ? "held" : "released", words: message }]);
    });
    this.stored = next;
    if (wasHeld !== isHeld) log.info({ words: message }, isHeld ? "site held: no new version starts" : "site released");
  }

  /** Returns the time in ms after which the hold ends, or must be stored again. */
  private dueInMs(): number {
    const { current, stored, startedAt, updatedAt } = this;
    const ends = [this.deps.maxHoldMs(), Number.POSITIVE_INFINITY].map((maxMs) => remainingMs(current, maxMs));
    const delays = ends.filter((ms) => ms > 0);
    if (delays.length > 0) delays.push((stored?.spentMs ?? 0) - (current?.spentMs ?? 0) + 1);
    if (!this.isLeaseKnown) delays.push(startedAt + LEASE_WAIT_MS - updatedAt);
    return Math.ceil(Math.min(POLL_MS, ...delays));
  }

  private schedule(inMs: number): void {
    this.cancelTimer();
    if (!this.isStopped) this.cancelTimer = this.deps.clock.after(inMs, () => this.check());
  }
}

export function holdStatus(hold: MaintenanceHold | null, maxMs: number): HeldStatus | null {
  const leftMs = remainingMs(hold, maxMs);
  if (hold === null || leftMs === 0) return null;
  const seconds = (ms: number) => Math.round(ms / 1000);
  const status: HeldStatus = {
    words: holdMessage(hold),
    heldForSeconds: seconds(hold.spentMs),
    leftSeconds: Number.isFinite(leftMs) ? seconds(leftMs) : null,
  };
  const requests = currentRequests(hold);
  if (requests.some(({ by }) => by === "lease")) status.byLease = requests.length === 1 ? "only" : "also";
  return status;
}

/**
 * After two days, an hour is stored in advance, so that a forgotten hold does not wear out the
 * disk.
 */
function aheadMs({ spentMs }: MaintenanceHold): number {
  return spentMs < 48 * 3_600_000 ? SAVE_AHEAD_MS : 60 * SAVE_AHEAD_MS;
}

function hasSameRequests(a: MaintenanceHold | null, b: MaintenanceHold | null): boolean {
  const ids = (hold: MaintenanceHold | null) =>
    (hold?.asks ?? []).map(({ by, id, reason }) => `${by} ${id} ${reason}`).join("\n");
  return (a === null) === (b === null) && ids(a) === ids(b);
}

function releaseReason(hold: MaintenanceHold | null): string {
  if (hold === null) return "the request was withdrawn";
  const isCounting = remainingMs(hold, Number.POSITIVE_INFINITY) > 0;
  return isCounting ? "the running versions do not allow a longer hold" : "the requested time is over";
}

/** Opens a tracker with its own watches of the hold files and the hold Lease. */
export function openHoldTracker(options: HoldTrackerOptions & { kube: Kube; random: Random; files: HoldFiles }): {
  tracker: HoldTracker;
  stop(): void;
} {
  const onChange = (): void => tracker.check();
  const live = new LiveState({ ...options, onChange, fingerprint: leaseFingerprint, selection: HOLD_LEASE_SELECTION });
  const lease = new HoldLease(live, options.clock, onChange);
  const stopWatching = watchHoldFiles(options.files, options.clock, onChange);
  const tracker: HoldTracker = new HoldTracker({
    ...options,
    requestsFromFiles: () => readHoldRequests(options.files),
    requestFromLease: () => lease.request(),
  });
  return {
    tracker,
    stop: () => {
      tracker.stop();
      stopWatching();
      lease.stop();
      live.close();
    },
  };
}
