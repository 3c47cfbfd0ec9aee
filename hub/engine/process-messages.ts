import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import type { Ack, Answer, Hello } from "../../shared/contract/messages/protocol.ts";
import { AppError, type ErrorCode, formatError, isRefusal } from "../../shared/errors.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { applyMessage, confirmsReport } from "../fleet/apply-message.ts";
import { cloneProblem, recordBoot } from "../fleet/clones.ts";
import { countRows, DAILY_LIMIT } from "../fleet/daily-limit.ts";
import { recordConnect, recordRestart } from "../fleet/reconnects.ts";
import type { Site } from "../fleet/site.ts";
import { openAckProof, requireAssignmentProof } from "../messages/hello-proof.ts";
import type { ReceivedMessage, VerifiedMessage } from "../messages/open-message.ts";
import type { TrustVersions } from "../messages/trust-frame.ts";
import { withEndedPins } from "../rollout/requests/site-requests.ts";
import type { Batch } from "../store/store.ts";
import { withOrigin } from "./change-origin.ts";
import type { EngineState } from "./engine-state.ts";

const NO_ASSIGNMENT = [1, 0] as const;

export interface ProcessedMessages {
  sites: readonly Site[];
  events: NonNullable<Batch["events"]>;
  /** Lists the sites that connected or disconnected. */
  connections: NonNullable<Batch["connections"]>;
  /**
   * If there is nothing else to store, the connection changes wait here for the next transaction.
   */
  unstoredConnections: ProcessedMessages["connections"];
  /** The keys are site ids. */
  acks: ReadonlyMap<string, Ack>;
  /** Holds the site's own time for each site that has sent a new report, or confirmed its last. */
  siteTimes: ReadonlyMap<string, string>;
  /** These sites have only confirmed their last report, and take the ack for `announce`. */
  unchanged: ReadonlySet<string>;
  trustVersions: readonly SiteTrustVersions[];
  answers: readonly { site: string; body: Answer }[];
  /**
   * These sites report an assignment that this hub has not stored. The hello that would prove the
   * assignment was lost.
   */
  withoutHello: readonly string[];
  /** At these sites only the presence changed, which is not stored on its own. */
  presences: readonly Site[];
  refused: readonly RefusedMessage[];
  /** Holds a message for people about each site that turned out to be two machines. */
  clones: readonly string[];
  /**
   * Is set if a site proved that the store is an older copy. The new term fences the previous hub.
   */
  restored: { message: string; term: number; heardAt: number } | null;
}

/** Says which root, site record and head a site has. */
interface SiteTrustVersions {
  site: string;
  versions: TrustVersions;
  isNewConnection: boolean;
}

export interface RefusedMessage {
  client: string;
  code: ErrorCode;
  message: string;
}

/**
 * Computes what a batch of messages changes, in their order of arrival. A refused message changes
 * nothing.
 */
export function processMessages(
  messages: readonly ReceivedMessage[],
  state: EngineState,
  now: number,
  hubUptimeMs: number,
): ProcessedMessages {
  const processor = new MessageProcessor(state, now, hubUptimeMs);
  for (const received of messages) {
    try {
      if ("error" in received) throw received.error;
      processor.process(received.message);
    } catch (error) {
      processor.refuse(received.client, error);
    }
  }
  return processor.result();
}

class MessageProcessor {
  readonly refused: RefusedMessage[] = [];
  private readonly state: EngineState;
  private readonly now: number;
  private readonly hubUptimeMs: number;
  private readonly sites = new Map<string, Site>();
  private readonly presences = new Map<string, Site>();
  private readonly events: ProcessedMessages["events"][number][] = [];
  private readonly connections: ProcessedMessages["connections"][number][] = [];
  private readonly acks = new Map<string, { boot: string; full: boolean }>();
  private readonly siteTimes = new Map<string, string>();
  private readonly unchanged = new Set<string>();
  private readonly trustVersions = new Map<string, SiteTrustVersions>();
  private readonly answers: ProcessedMessages["answers"][number][] = [];
  private readonly withoutHello = new Set<string>();
  private readonly clones: string[] = [];
  private restored: ProcessedMessages["restored"] = null;

  constructor(state: EngineState, now: number, hubUptimeMs: number) {
    this.state = state;
    this.now = now;
    this.hubUptimeMs = hubUptimeMs;
  }

  process(message: VerifiedMessage): void {
    const { site } = message;
    // Only an external broker still passes on the messages of a retired site.
    if (this.state.isRetired(site)) return;
    const before = this.site(site);
    let after = applyMessage(before, message, this.now);
    // A site that connects also sends a hello, which is stored anyway. Every hello counts as a
    // connection change, because a hub that was stopped did not see the site disconnect.
    const hasChanged = after.presence !== before.presence && !(message.kind === "presence" && message.body.online);
    if (message.kind === "hello" || hasChanged) {
      after = this.addConnectionChange(after);
    }
    switch (message.kind) {
      case "presence":
        (this.sites.has(site) ? this.sites : this.presences).set(site, after);
        return;
      case "hello": {
        after = this.detectClone(this.state.passwords.recordIn(after), message.body);
        after = recordConnect(recordRestart(after, before, this.now), this.now, this.hubUptimeMs);
        this.detectRestore(message.body, before);
        this.withoutHello.delete(site);
        this.acknowledgeHello(message.body, before);
        // A hello does not say which head the site has, so the head comes from the last report.
        this.addTrustVersions(site, { ...message.body, head: before.report?.body.head ?? 0 }, true);
        break;
      }
      case "report":
        after = withEndedPins(after, this.state.assignments.get(site)?.assigned ?? {}, this.state.runs);
        this.acks.set(site, { boot: message.body.boot, full: false });
        if (after.report === before.report) break;
        this.siteTimes.set(site, message.body.at);
        this.addTrustVersions(site, { ...message.body, head: message.body.head ?? 0 }, false);
        break;
      case "event":
        after = this.addEvents(
          after,
          message.body.events.filter(({ number }) => number > before.event),
        );
        this.acks.set(site, { boot: message.body.boot, full: this.acks.get(site)?.full ?? false });
        break;
      case "answer":
        this.answers.push({ site, body: message.body });
        break;
    }
    this.presences.delete(site);
    this.sites.set(site, after);
    // This is checked for every message, because the hub's request for a hello can get lost.
    const { body } = after.report ?? {};
    if (message.kind !== "hello" && body !== undefined && hasUnknownAssignment(body, site, this.state))
      this.withoutHello.add(site);
  }

  refuse(client: string, error: unknown): void {
    if (!isRefusal(error)) throw error;
    this.refused.push({ client: client.slice(0, 80), code: error.code, message: formatError(error) });
  }

  result(): ProcessedMessages {
    const term = this.restored?.term ?? this.state.meta.term;
    const acks = [...this.acks].map(([site, { boot, full }]): [string, Ack] => {
      const { report, event } = this.site(site);
      return [site, { boot, term, report: report?.body.number ?? 0, event, ...(full ? { full } : {}) }];
    });
    const connections = [...this.state.unstoredConnections, ...this.connections];
    return {
      sites: [...this.sites.values()],
      events: this.events,
      connections: this.sites.size === 0 ? [] : connections,
      unstoredConnections: this.sites.size === 0 ? connections : [],
      acks: new Map(acks),
      siteTimes: this.siteTimes,
      unchanged: this.unchanged,
      trustVersions: [...this.trustVersions.values()],
      answers: this.answers,
      withoutHello: [...this.withoutHello],
      presences: [...this.presences.values()],
      refused: this.refused,
      clones: this.clones,
      restored: this.restored,
    };
  }

  private site(id: string): Site {
    return this.sites.get(id) ?? this.presences.get(id) ?? this.state.site(id);
  }

  /** The hub asks for a whole report if it lacks the one to which the hello refers. */
  private acknowledgeHello(hello: Hello, site: Site): void {
    const { boot, report, unchangedAt } = hello;
    this.unchanged.delete(site.id);
    if (unchangedAt === undefined) {
      this.acks.set(site.id, { boot, full: report > (site.report?.body.number ?? 0) });
      return;
    }
    const isConfirmed = confirmsReport(hello, site);
    this.acks.set(site.id, { boot, full: !isConfirmed });
    if (!isConfirmed) return;
    this.siteTimes.set(site.id, unchangedAt);
    this.unchanged.add(site.id);
  }

  private addConnectionChange(changed: Site): Site {
    const { site, allowed } = countRows(changed, "connections", 1, this.now);
    if (allowed > 0) this.connections.push({ site: site.id, at: this.now, isOnline: site.presence === "online" });
    return site;
  }

  /**
   * Events above the daily limit are dropped but acknowledged, or the site would resend them all
   * day.
   */
  private addEvents(sender: Site, events: readonly SiteEvent[]): Site {
    const { site, allowed } = countRows(sender, "events", events.length, this.now);
    for (const event of events.slice(0, allowed))
      this.events.push({ site: site.id, at: this.now, event: withOrigin(event, site.id, this.state) });
    if (allowed > 0 && site.today?.events === DAILY_LIMIT) {
      const message = `the site has sent ${DAILY_LIMIT} events today; the hub drops further ones until midnight UTC`;
      this.refuse(site.id, new AppError("too-large", message, { fix: "look in its events for what repeats" }));
    }
    return site;
  }

  private addTrustVersions(site: string, { root, record, head }: TrustVersions, isHello: boolean): void {
    const isNewConnection = isHello || this.trustVersions.get(site)?.isNewConnection === true;
    this.trustVersions.set(site, { site, versions: { root, record, head }, isNewConnection });
  }

  private detectClone(before: Site, { boot }: Hello): Site {
    const site = recordBoot(before, boot, this.now);
    const problem = before.cloned === undefined ? cloneProblem(site) : null;
    if (problem !== null) this.clones.push(`${site.id}: ${problem}`);
    return site;
  }

  /**
   * If a site says that the hub has lost state but cannot prove it, that is refused and does not
   * affect other sites.
   */
  private detectRestore(hello: Hello, site: Site): void {
    const { state } = this;
    const root = state.roots.at(-1)?.root;
    if (root === undefined) return;
    try {
      const lost = findLostState(hello, site, state, root);
      if (lost === null) return;
      const term = Math.max(state.meta.term, this.restored?.term ?? 0, hello.assignment?.[0] ?? 0) + 1;
      this.restored = { message: `${site.id} ${lost}`, term, heardAt: site.heardAt };
    } catch (error) {
      this.refuse(site.id, error);
    }
  }
}

/** Returns true if the site names an assignment of this or a later term that is not stored here. */
function hasUnknownAssignment({ assignment }: Pick<Hello, "assignment">, site: string, state: EngineState): boolean {
  const [term, number] = assignment ?? NO_ASSIGNMENT;
  if (number === 0 || term < state.meta.term) return false;
  const stored = state.assignments.get(site)?.set;
  return stored === undefined || term > stored.term || (term === stored.term && number > stored.number);
}

/**
 * Describes what the hub once told the site but is missing from this store, or returns null if
 * nothing is missing. Throws a refusal if the site cannot prove it.
 */
function findLostState(hello: Hello, site: Site, state: EngineState, root: TrustedRoot): string | null {
  const [term, number] = hello.assignment ?? NO_ASSIGNMENT;
  // An older term is already fenced.
  if (term < state.meta.term) return null;
  if (hasUnknownAssignment(hello, site.id, state)) {
    requireAssignmentProof(hello, site.id, root);
    return `has assignment ${term}.${number}, which is not stored here`;
  }
  const report = site.report?.body.number ?? 0;
  if (hello.report <= report && hello.event <= site.event) return null;
  // The numbers may come from a fenced hub, so only the acknowledgement in the hello counts.
  const acked = openAckProof(hello, site.id, root);
  if (acked.term < state.meta.term) return null;
  if (acked.report > report) return `has report ${acked.report} acknowledged; the last one stored here is ${report}`;
  if (acked.event > site.event)
    return `has event ${acked.event} acknowledged; the last one stored here is ${site.event}`;
  return null;
}
