import type { Bus, BusEvents } from "../../../hub/broker/bus.ts";
import { parseTopic, type TopicKind, topicOf } from "../../../shared/contract/messages/protocol.ts";
import { AppError } from "../../../shared/errors.ts";
import { FLEET, type SimContext } from "../sim-context.ts";

/** The connection of a site, as the broker knows it. */
export interface Session {
  site: string;
  will: Uint8Array;
  hear(kind: TopicKind, frame: Uint8Array): void;
  /** The connection was lost. */
  ended(): void;
}

/** The process of the broker. */
interface BrokerProcess {
  /** Never resolves if the process is killed. */
  effect(): Promise<void>;
  /** A suspended process runs the work when it continues. */
  run(work: () => void): void;
  /** Whether this hub has the newest lease. */
  mayAct(): boolean;
}

/**
 * The embedded broker of one hub process. It acknowledges messages that the hub has stored, and
 * loses retained ones when the process is killed.
 */
export class SimBroker implements Bus {
  readonly url = "mqtt://simulated";
  faulty = false;
  private alive = true;
  private readonly context: SimContext;
  private readonly retained = new Map<string, Uint8Array>();
  private readonly sessions = new Map<string, Session>();
  private hub: Pick<BusEvents, "onMessage"> | null = null;
  private readonly process: BrokerProcess;

  constructor(context: SimContext, process: BrokerProcess) {
    this.context = context;
    this.process = process;
  }

  serve(hub: Pick<BusEvents, "onMessage">): void {
    this.hub = hub;
  }

  accept(session: Session): void {
    this.sessions.set(session.site, session);
    const frame = this.retained.get(topicOf(FLEET, session.site, "down/assign"));
    if (frame !== undefined) this.down(session, "down/assign", frame);
  }

  connections(): Pick<ReadonlySet<string>, "has"> {
    return this.sessions;
  }

  /** The broker publishes the last will of the site. */
  lost(session: Session): void {
    if (this.sessions.get(session.site) !== session) return;
    this.sessions.delete(session.site);
    void this.up(session.site, "presence", session.will).catch(() => {});
  }

  async publish(topic: string, frame: Uint8Array, { retain }: { retain: boolean }): Promise<void> {
    await this.process.effect();
    if (this.faulty) throw new AppError("unreachable", "the broker does not answer");
    const { site, kind } = parseTopic(topic);
    if (!this.process.mayAct())
      this.context.checker.fail("oneHub", `${site} gets ${kind} from a hub without the lease`, [site]);
    if (retain) {
      this.retained.set(topic, frame);
      this.context.checker.published(site, frame);
    }
    const session = this.sessions.get(site);
    if (session !== undefined) this.down(session, kind, frame);
    await this.process.effect();
  }

  async close(): Promise<void> {}

  /** Sites disconnect, because their keepalive gets no answer. */
  unheard(still: boolean): void {
    if (!still) return;
    const all = [...this.sessions.values()];
    for (const session of all) session.ended();
  }

  die(): void {
    this.alive = false;
    const all = [...this.sessions.values()];
    this.sessions.clear();
    for (const session of all) session.ended();
  }

  /**
   * Resolves when the hub has accepted the message, and rejects if it refuses. Never settles if the
   * hub is killed.
   */
  async up(site: string, kind: TopicKind, frame: Uint8Array): Promise<void> {
    if (!this.alive || this.hub === null) return new Promise(() => {});
    const { trace, checker } = this.context;
    trace.event(`${site} ${kind}`);
    const confirmed = checker.arrives(site, kind, frame);
    await this.running();
    await this.hub.onMessage({ topic: topicOf(FLEET, site, kind), client: site, frame });
    confirmed();
  }

  private running(): Promise<void> {
    return new Promise((resolve) => this.process.run(resolve));
  }

  /** The message is lost if its connection ended meanwhile. */
  private down(session: Session, kind: TopicKind, frame: Uint8Array): void {
    const { queue, random, trace, network } = this.context;
    const arrive = () => {
      if (this.sessions.get(session.site) !== session) return;
      trace.event(`${session.site} ${kind}`);
      session.hear(kind, frame);
    };
    if (random.chance(network.cut) || (kind === "down/assign" && random.chance(network.loss))) {
      // A retained message is lost only with its connection. The next one delivers it again.
      session.ended();
      return;
    }
    if (kind !== "down/assign" && random.chance(network.loss)) return;
    queue.after(random.delay(network.latency), arrive);
    if (random.chance(network.twice)) queue.after(random.delay(network.latency * 10), arrive);
  }
}
