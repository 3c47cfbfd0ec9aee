import { formatError } from "../../../shared/errors.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { jsonPieces } from "../json-pieces.ts";
import { type Received, type StreamEvent, StreamListener } from "./stream-listener.ts";

const MIN_INTERVAL_MS = 200;
/**
 * The streams use at most this share of the hub's time, so large fleets are sent less often.
 * Collecting their garbage takes as much time again.
 */
const MAX_SHARE = 0.015;
/**
 * The heartbeat keeps the connection alive, and finds changes that depend only on time, such as a
 * site that has fallen silent.
 */
const HEARTBEAT_MS = 10_000;
const PULSE_MS = 2_000;

export interface FleetStreamOptions<View> {
  /**
   * Is called when the first listener arrives. The returned function builds the views until the
   * last listener leaves.
   */
  openView(): () => View;
  /** Returns the data of a `change` event, or null if only the time has changed. */
  changeOf(before: View, after: View): object | null;
  subscribe(onChange: () => void): () => void;
  /** Sends empty `pulse` events, so that a listener notices within seconds if the hub hangs. */
  hasPulse?: boolean;
  clock: Pick<Clock, "after" | "monotonic">;
  log: Log;
}

/**
 * `views` sends the whole view after each change. `changes` sends the whole view once, and then
 * only what changed. A function makes the events of one listener.
 */
export type StreamFormat<View> = "views" | "changes" | ((view: View) => { event: string; data: object });

/**
 * Sends the fleet as server-sent events: `fleet` or `change` after a change, and `beat` with the
 * hub's time in between. A listener that reconnects gets the current view.
 */
export class FleetStream<View extends { now: string }> {
  private readonly options: FleetStreamOptions<View>;
  private readonly listeners = new Set<StreamListener<View>>();
  private readonly unsubscribe: () => void;
  /** This is null while there are no listeners. */
  private makeView: (() => View) | null = null;
  private latest: View | null = null;
  private id = -1;
  private beat = { now: "" };
  /** Caches each event for the other listeners that had the same previous view. */
  private readonly built = new Map<View | null, Uint8Array[]>();
  private spentMs = 0;
  private cancelRefresh: (() => void) | null = null;
  private cancelBeat: () => void = () => {};
  private cancelPulse: () => void = () => {};
  private hasFailed = false;

  constructor(options: FleetStreamOptions<View>) {
    this.options = options;
    this.unsubscribe = options.subscribe(() => this.refreshSoon());
    this.scheduleHeartbeat();
    if (options.hasPulse) this.schedulePulse();
  }

  get size(): number {
    return this.listeners.size;
  }

  /** The first event is the whole view. */
  listen(format: StreamFormat<View>): StreamListener<View> {
    if (this.makeView === null) {
      const makeView = this.options.openView();
      this.setLatest(makeView());
      this.makeView = makeView;
      this.hasFailed = false;
    }
    const listener = new StreamListener<View>(
      (had) => this.eventAfter(had, format),
      () => {
        this.listeners.delete(listener);
        if (this.listeners.size > 0) return;
        this.makeView = null;
        this.latest = null;
        this.built.clear();
      },
    );
    this.listeners.add(listener);
    return listener;
  }

  stop(): void {
    this.unsubscribe();
    this.cancelRefresh?.();
    this.cancelBeat();
    this.cancelPulse();
    for (const listener of this.listeners) listener.close();
  }

  private refreshSoon(): void {
    if (this.makeView === null || this.cancelRefresh !== null) return;
    const waitMs = Math.max(MIN_INTERVAL_MS, this.spentMs / MAX_SHARE);
    this.spentMs = 0;
    this.cancelRefresh = this.options.clock.after(waitMs, () => {
      this.cancelRefresh = null;
      this.refresh();
    });
  }

  private scheduleHeartbeat(): void {
    this.cancelBeat = this.options.clock.after(HEARTBEAT_MS, () => {
      const now = this.refresh();
      if (now !== null) this.beat = { now };
      for (const listener of this.listeners) listener.wake();
      this.scheduleHeartbeat();
    });
  }

  private schedulePulse(): void {
    this.cancelPulse = this.options.clock.after(PULSE_MS, () => {
      // A pulse says that the listener's view is up to date.
      if (!this.hasFailed) for (const listener of this.listeners) listener.pulse();
      this.schedulePulse();
    });
  }

  /**
   * Rebuilds the view and returns the hub's time. An error in building a view must not stop the
   * hub.
   */
  refresh(): string | null {
    const { makeView, latest } = this;
    if (makeView === null || latest === null) return null;
    try {
      return this.measured(() => {
        const view = makeView();
        if (this.options.changeOf(latest, view) !== null) this.setLatest(view);
        this.hasFailed = false;
        return view.now;
      });
    } catch (error) {
      this.hasFailed = true;
      this.options.log.error({ error: error instanceof Error ? error.stack : undefined }, formatError(error));
      return null;
    }
  }

  private setLatest(view: View): void {
    this.latest = view;
    this.id += 1;
    this.built.clear();
    for (const listener of this.listeners) listener.wake();
  }

  /** Returns null if the listener already has the latest view and heartbeat. */
  private eventAfter({ view, beat }: Received<View>, format: StreamFormat<View>): StreamEvent<View> | null {
    if (this.latest === null) return null;
    const next = { view: this.latest, beat: this.beat };
    if (view !== next.view) {
      const pieces = this.measured(() => {
        if (typeof format === "string") return this.viewEvent(format === "views" ? null : view);
        const own = format(next.view);
        return this.event(own.event, own.data);
      });
      return { ...next, pieces };
    }
    return beat === next.beat ? null : { ...next, pieces: this.event("beat", next.beat) };
  }

  /**
   * `before` is the view that the listener has. If it is null, the event contains the whole view.
   */
  private viewEvent(before: View | null): Uint8Array[] {
    const view = this.latest as View;
    const known = this.built.get(before);
    if (known !== undefined) return known;
    const change = before && (this.options.changeOf(before, view) ?? { now: view.now, sites: [], removed: [] });
    const event = change === null ? this.event("fleet", view) : this.event("change", change);
    this.built.set(before, event);
    return event;
  }

  private event(event: string, data: object): Uint8Array[] {
    return [...jsonPieces(data, `id: ${this.id}\nevent: ${event}\ndata: `, "\n\n")];
  }

  private measured<T>(work: () => T): T {
    const start = this.options.clock.monotonic();
    const result = work();
    this.spentMs += this.options.clock.monotonic() - start;
    return result;
  }
}
