import { formatError } from "../../shared/errors.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { Clock, Log, Random } from "../../shared/ports.ts";
import { sleep } from "../../shared/process/sleep.ts";
import {
  isMissingKind,
  type KindRef,
  type Kube,
  KubeError,
  type KubeErrorClass,
  type Selection,
  type WatchEvent,
} from "../kube/kube.ts";
import { watchDelayMs } from "./watch-backoff.ts";

/** After this time without a working watch, the state of its objects counts as unknown. */
const STALE_AFTER_MS = 10_000;
/**
 * A watch without an event for this long counts as broken. Most servers send a bookmark each
 * minute.
 */
const SILENT_AFTER_MS = 150_000;
/** To save processor time, a stream of events restarts that timer only this often. */
const RESTART_TIMER_MS = 1_000;
/** A watch that ends sooner counts as a failed attempt, so that the next attempt waits. */
const MIN_WATCH_MS = 5_000;
/**
 * For about a second after its start, an API server refuses even users that have the permission.
 */
const MAX_FORBIDDEN = 3;

export interface WatchDeps {
  kube: Kube;
  clock: Clock;
  random: Random;
  log: Log;
}

export interface WatchHandlers {
  /**
   * This is called when a list starts. `onListed` then gets each object, and `onSynced` marks the
   * end.
   */
  onListing(): void;
  onListed(object: KubeObject): void;
  onSynced(resourceVersion: string): void;
  onChange(type: "added" | "modified" | "deleted", object: KubeObject): void;
  /** This is called when the watch breaks or works again. */
  onVisibilityChange(): void;
  /**
   * This is called when RBAC does not allow this watch. Returns true if other watches replace it,
   * so that it ends.
   */
  onForbidden(): boolean;
}

/**
 * Watches a kind until it is stopped. A watch that the server has ended in good order is resumed at
 * once. After any other end, the objects are listed again.
 */
export class KindWatch {
  /**
   * If the server does not offer the watched API version, this is another version of the kind, or
   * null if the kind is gone. It is undefined otherwise, and while the server does not say.
   */
  servedAs: string | null | undefined;
  private readonly kind: KindRef;
  private readonly selection: Selection;
  private readonly deps: WatchDeps;
  private readonly handlers: WatchHandlers;
  /** If this is undefined, the next watch lists all objects first. */
  private resumeVersion: string | undefined;
  private isListing = false;
  private hasListed = false;
  /** The monotonic time when the watch broke, or null while it works. */
  private brokenAt: number | null;
  private reason = "not listed yet";
  private hasWarned = false;
  private attempts = 0;
  private forbiddenCount = 0;
  private abort = new AbortController();
  private isStopped = false;

  constructor(kind: KindRef, selection: Selection, deps: WatchDeps, handlers: WatchHandlers) {
    this.kind = kind;
    this.selection = selection;
    this.deps = deps;
    this.handlers = handlers;
    this.brokenAt = deps.clock.monotonic();
    void this.run();
  }

  /** Returns why the state of the objects is unknown, or undefined if it is known. */
  unseenReason(): string | undefined {
    const isStale = this.brokenAt !== null && this.deps.clock.monotonic() - this.brokenAt > STALE_AFTER_MS;
    return !this.hasListed || isStale ? this.reason : undefined;
  }

  relist(): void {
    this.resumeVersion = undefined;
    this.abort.abort();
  }

  stop(): void {
    this.isStopped = true;
    this.abort.abort();
  }

  private async run(): Promise<void> {
    const { clock, random, log } = this.deps;
    while (!this.isStopped) {
      const startedAt = clock.monotonic();
      let retryAfter: number | undefined;
      let isRelisting = false;
      let mayResume = false;
      try {
        isRelisting = await this.watchOnce();
        mayResume = clock.monotonic() - startedAt >= MIN_WATCH_MS;
      } catch (error) {
        if (this.isStopped) return;
        this.reason = formatError(error);
        this.brokenAt ??= clock.monotonic();
        retryAfter = error instanceof KubeError ? error.retryAfter : undefined;
        log.debug({ kind: this.kind, because: this.reason }, "watch ended");
        this.warnOfServer(error);
        if (this.isReplaced(error instanceof KubeError ? error.errorClass : undefined)) return;
        this.servedAs = isMissingKind(error) ? await this.findServedVersion() : undefined;
        if (this.isStopped) return;
        this.handlers.onVisibilityChange();
      }
      if (this.isStopped) return;
      // While the server was away, its datastore may have been restored from a snapshot. It would
      // accept the known resource version, and never say which objects went back or disappeared.
      if (!mayResume) this.resumeVersion = undefined;
      this.attempts = isRelisting || clock.monotonic() - startedAt >= MIN_WATCH_MS ? 0 : this.attempts + 1;
      const delay = isRelisting ? 0 : watchDelayMs(this.attempts, retryAfter, random());
      await sleep(clock, delay);
    }
  }

  private async findServedVersion(): Promise<KindWatch["servedAs"]> {
    try {
      const served = await this.deps.kube.servedVersion(this.kind);
      return served === this.kind.apiVersion ? undefined : served;
    } catch (error) {
      this.deps.log.debug({ kind: this.kind, because: formatError(error) }, "cannot tell whether the kind is gone");
      return undefined;
    }
  }

  /**
   * Warns once for each lasting outage of the server. Errors that concern one kind are reported
   * with its objects instead.
   */
  private warnOfServer(error: unknown): void {
    const isServer =
      error instanceof KubeError && (/^(?:unreachable|server)$/.test(error.errorClass) || error.status === 401);
    if (!isServer || this.hasWarned || this.deps.clock.monotonic() - (this.brokenAt ?? 0) <= STALE_AFTER_MS) return;
    this.hasWarned = true;
    this.deps.log.warn({ kind: this.kind.kind }, `the API server cannot be watched: ${this.reason}`);
  }

  /** Returns true if other watches replace this watch. */
  private isReplaced(errorClass: KubeErrorClass | undefined): boolean {
    this.forbiddenCount = errorClass === "forbidden" ? this.forbiddenCount + 1 : 0;
    if (this.forbiddenCount < MAX_FORBIDDEN || !this.handlers.onForbidden()) return false;
    this.stop();
    return true;
  }

  /**
   * Returns true if `relist` ended the watch. Throws if the watch broke, or had no event for too
   * long.
   */
  private async watchOnce(): Promise<boolean> {
    const { signal } = (this.abort = new AbortController());
    const { clock, kube } = this.deps;
    this.isListing = this.resumeVersion === undefined;
    if (this.isListing) this.handlers.onListing();
    let cancelTimer = () => {};
    let isSilent = false;
    let restartedAt = Number.NEGATIVE_INFINITY;
    const restartTimer = () => {
      const now = clock.monotonic();
      // The requests of a list have their own timeouts, and a slow server may need many of them.
      if (this.isListing || now - restartedAt < RESTART_TIMER_MS) return;
      restartedAt = now;
      cancelTimer();
      cancelTimer = clock.after(SILENT_AFTER_MS, () => {
        isSilent = true;
        this.abort.abort();
      });
    };
    try {
      await kube.watch(this.kind, {
        ...this.selection,
        ...(this.resumeVersion === undefined ? {} : { resourceVersion: this.resumeVersion }),
        signal,
        onOpen: () => {
          // A successful list proves nothing, because RBAC may allow `list` but not `watch`.
          this.forbiddenCount = 0;
          restartTimer();
        },
        onEvent: (event) => {
          // A late event of an aborted watch must not change where the next watch resumes.
          if (signal.aborted) return;
          this.handle(event);
          restartTimer();
        },
      });
    } finally {
      cancelTimer();
    }
    if (!isSilent) return signal.aborted;
    throw new KubeError("unreachable", `no watch event for ${SILENT_AFTER_MS / 1000} s`, {
      status: 0,
      reason: "Silent",
    });
  }

  private handle(event: WatchEvent): void {
    if (event.type === "synced") {
      this.handlers.onSynced(event.resourceVersion);
      this.isListing = false;
      this.hasListed = true;
      this.setResumeVersion(event.resourceVersion);
      this.handlers.onVisibilityChange();
    } else if (event.type === "bookmark") this.setResumeVersion(event.resourceVersion);
    else if (this.isListing) this.handlers.onListed(event.object);
    else {
      this.handlers.onChange(event.type, event.object);
      this.setResumeVersion(String(event.object.metadata["resourceVersion"] ?? ""));
    }
  }

  private setResumeVersion(version: string): void {
    // Some aggregated API servers have no resource versions, so the next watch must list all
    // objects.
    this.resumeVersion = version === "" || version === "0" ? undefined : version;
    this.markVisible();
  }

  private markVisible(): void {
    this.servedAs = undefined;
    if (this.brokenAt === null) return;
    this.brokenAt = null;
    if (this.hasWarned) this.deps.log.info({ kind: this.kind.kind }, "the API server can be watched again");
    this.hasWarned = false;
    this.handlers.onVisibilityChange();
  }
}
