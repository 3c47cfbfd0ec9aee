import type { SiteNetwork, TransportName } from "../../shared/contract/messages/site-network.ts";
import type { Clock } from "../../shared/ports.ts";
import {
  type IdleLimit,
  type KeepaliveEvent,
  type KeepaliveState,
  learn,
  nextInterval,
  USUAL_SECONDS,
} from "./keepalive-rules.ts";

/** MQTT has 16 bits for the interval. */
export const KEEPALIVE_MAX_SECONDS = 65_535;
const DEFAULT_SECONDS: Readonly<Record<TransportName, number>> = {
  websocket: USUAL_SECONDS,
  https: USUAL_SECONDS,
  mqtts: 60,
  mqtt: 60,
};
const ANSWER_MAX_MS = 60_000;

export interface KeepaliveOptions {
  /** The configured interval between pings. Without it, the transport's default applies. */
  keepaliveSeconds?: number | undefined;
  /** What an earlier link has learned about this network. */
  idleLimit?: IdleLimit | null;
  onIdleLimit?(limit: IdleLimit): void;
}

/**
 * Times the idle periods of all connections of a link, and applies `keepalive-rules.ts` to them.
 */
export class Keepalive {
  readonly clock: Clock;
  private readonly options: KeepaliveOptions;
  private state: KeepaliveState;
  private wantedSeconds = USUAL_SECONDS;
  private idle = { since: 0, seconds: 0 };
  private isUp = false;

  constructor(options: KeepaliveOptions, clock: Clock) {
    this.options = options;
    this.clock = clock;
    this.state = { limit: options.idleLimit ?? null, cuts: [] };
  }

  /** The broker is told this interval, so that the site can try any other without reconnecting. */
  get longestSeconds(): number {
    return Math.min(this.wantedSeconds, KEEPALIVE_MAX_SECONDS);
  }

  /** A connection is dead if it stays silent for this long after an idle period. */
  get answerMs(): number {
    return Math.min(this.wantedSeconds * 500, ANSWER_MAX_MS);
  }

  describe(): SiteNetwork["keepalive"] {
    const { wantedSeconds, longestSeconds } = this;
    const seconds = Math.min(longestSeconds, this.state.limit?.seconds ?? longestSeconds);
    const origin = this.options.keepaliveSeconds === undefined ? "default" : "configured";
    const reason = seconds < longestSeconds ? "learned" : origin;
    return { seconds, reason, ...(seconds < wantedSeconds && { wantedSeconds }) };
  }

  onAttempt(transport: TransportName): void {
    this.wantedSeconds = this.options.keepaliveSeconds ?? DEFAULT_SECONDS[transport];
    this.isUp = false;
  }

  onUp(): void {
    this.isUp = true;
    this.apply({ kind: "connected" });
  }

  /** Returns for how many seconds the connection may be idle from now on. */
  beginIdle(): number {
    const seconds = nextInterval(this.state, this.longestSeconds, this.clock.now());
    this.idle = { since: this.clock.monotonic(), seconds };
    return seconds;
  }

  /** Call this when the hub has answered after the whole idle period. */
  onSurvived(): void {
    this.apply({ kind: "survived", idleSeconds: this.idle.seconds });
  }

  onEnd(): void {
    const idleSeconds = Math.min(this.idle.seconds, (this.clock.monotonic() - this.idle.since) / 1000);
    this.apply(this.isUp ? { kind: "lost", idleSeconds } : { kind: "attempt-failed" });
  }

  private apply(event: KeepaliveEvent): void {
    const before = this.state.limit;
    this.state = learn(this.state, event, this.clock.now());
    const { limit } = this.state;
    if (limit !== null && limit !== before) this.options.onIdleLimit?.(limit);
  }
}
