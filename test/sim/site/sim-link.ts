import { nextDelay } from "../../../agent/hub-link/backoff.ts";
import type { Link } from "../../../agent/hub-link/link.ts";
import type { TopicKind } from "../../../shared/contract/messages/protocol.ts";
import { AppError } from "../../../shared/errors.ts";
import type { Session, SimBroker } from "../hub/sim-broker.ts";
import type { SimContext } from "../sim-context.ts";

const BACKOFF = { firstSpreadMs: 5_000, baseMs: 1_000, maxMs: 60_000 };

interface Ends {
  site: string;
  /** Null if no broker answers, or the site is offline. */
  reach(): SimBroker | null;
  isMute(): boolean;
  will(): Uint8Array;
  onUp(): void;
  onMessage(kind: TopicKind, frame: Uint8Array): void;
}

/**
 * The link over the simulated network, in place of `agent/hub-link/reconnect.ts`. It reconnects
 * without end.
 */
export class SimLink implements Link {
  readonly bytes = { up: 0, down: 0 };
  readonly network = { transport: "websocket", keepalive: { seconds: 45, reason: "default" } } as const;
  private readonly context: SimContext;
  private readonly ends: Ends;
  private session: (Session & { broker: SimBroker; pending: Set<(error: AppError) => void> }) | null = null;
  private attempts = 0;
  private closed = false;

  constructor(context: SimContext, ends: Ends) {
    this.context = context;
    this.ends = ends;
    this.redial();
  }

  get connected(): boolean {
    return this.session !== null;
  }

  publish(kind: TopicKind, frame: Uint8Array): Promise<void> {
    const { session } = this;
    const { queue, random, network } = this.context;
    if (session === null) return Promise.reject(new AppError("unreachable", "no connection"));
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    session.pending.add(reject);
    const done = () => {
      session.pending.delete(reject);
      resolve();
    };
    const arrive = () => {
      session.broker.up(this.ends.site, kind, frame).then(
        () => queue.after(network.latency, done),
        () => this.end(session),
      );
    };
    if (random.chance(network.cut)) queue.after(network.latency, () => this.end(session));
    // A message that the broker acknowledged may still be lost.
    else if (this.ends.isMute() || random.chance(network.loss)) queue.after(2 * network.latency, done);
    else queue.after(random.delay(network.latency), arrive);
    if (random.chance(network.twice)) queue.after(random.delay(20 * network.latency), arrive);
    return promise;
  }

  /** Both ends notice. */
  cut(): void {
    if (this.session !== null) this.end(this.session);
  }

  reconnect(): void {
    this.cut();
    this.attempts = 1;
    this.redial();
  }

  async close(): Promise<void> {
    this.closed = true;
    this.cut();
  }

  private redial(): void {
    const { queue, random, network } = this.context;
    const wait = nextDelay(this.attempts, random.between(0, 1), BACKOFF);
    this.attempts += 1;
    queue.after(wait + 2 * network.latency, () => {
      if (this.closed || this.session !== null) return;
      const broker = this.ends.reach();
      if (broker === null) this.redial();
      else this.up(broker);
    });
  }

  private up(broker: SimBroker): void {
    const session = {
      site: this.ends.site,
      will: this.ends.will(),
      broker,
      pending: new Set<(error: AppError) => void>(),
      hear: (kind: TopicKind, frame: Uint8Array) => {
        if (this.session === session) this.ends.onMessage(kind, frame);
      },
      ended: () => this.end(session),
    };
    this.session = session;
    this.attempts = 1;
    broker.accept(session);
    // The first message of the broker may have broken the connection.
    if (this.connected) this.ends.onUp();
  }

  private end(session: NonNullable<SimLink["session"]>): void {
    if (this.session !== session) return;
    this.session = null;
    session.broker.lost(session);
    for (const reject of session.pending) reject(new AppError("unreachable", "the connection ended"));
    if (!this.closed) this.redial();
  }
}
