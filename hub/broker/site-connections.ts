import { randomBytes } from "node:crypto";
import type { Clock } from "../../shared/ports.ts";
import type { ConnectionProofs, SiteConnection } from "./bus.ts";

type Message = { topic: string; frame: Uint8Array };

/** The embedded broker has the same timeout. */
const ANSWER_TIMEOUT_MS = 30_000;

/**
 * Tracks which sites have answered a challenge since their last hello. A hostile broker can replay
 * an old hello, but it cannot answer a challenge.
 */
export class SiteConnections {
  private readonly proofs: ConnectionProofs;
  private readonly clock: Clock;
  private readonly questions = new Map<string, { id: string; until: number }>();
  private readonly proven = new Map<string, SiteConnection>();

  constructor(proofs: ConnectionProofs, clock: Clock) {
    this.proofs = proofs;
    this.clock = clock;
  }

  /** Creates the challenge for a new connection of the site. */
  question(site: string): Message {
    const id = `identify-${randomBytes(16).toString("hex")}`;
    this.proven.delete(site);
    this.questions.set(site, { id, until: this.clock.monotonic() + ANSWER_TIMEOUT_MS });
    return this.proofs.question(site, id);
  }

  /** Returns whether the message answers the site's challenge, and records the proof if it does. */
  takeAnswer(site: string, message: Message): boolean {
    const question = this.questions.get(site);
    const answer = question === undefined ? null : this.proofs.readAnswer(site, question.id, message);
    if (answer === null) return false;
    this.questions.delete(site);
    this.proven.set(site, answer);
    return true;
  }

  /** Returns the connections by site. The value is null if the site has not answered in time. */
  list(isOnline: (site: string) => boolean): ReadonlyMap<string, SiteConnection | null> {
    const now = this.clock.monotonic();
    const late = [...this.questions].filter(([, { until }]) => until <= now);
    const all = [...this.proven, ...late.map(([site]) => [site, null] as const)];
    return new Map(all.filter(([site]) => isOnline(site)));
  }
}
