import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import { VISIT_MAX_EVENT_BATCHES, type Visit } from "../../shared/contract/messages/drive.ts";
import type { NewEvent } from "../../shared/contract/messages/event.ts";
import type { SiteFacts } from "../../shared/contract/messages/facts.ts";
import type { Ack, Ask, TopicKind } from "../../shared/contract/messages/protocol.ts";
import type { TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import type { LogQuery, SiteLogs } from "../../shared/contract/messages/site-logs.ts";
import type { SettingsReport } from "../../shared/contract/messages/site-network.ts";
import type { SiteObjects } from "../../shared/contract/messages/site-objects.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatError, isRefusal } from "../../shared/errors.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import { journaled } from "../../shared/process/journaled.ts";
import { RateLimit } from "../../shared/rate-limit.ts";
import { verifyAssignment } from "../../shared/verify/assignment.ts";
import type { Trust } from "../sources/trust.ts";
import type { AgentStore } from "../store/store.ts";
import { Answers, type Operations } from "./answers.ts";
import { buildHello } from "./hello.ts";
import type { HubSilence } from "./hub-silence.ts";
import type { Link } from "./link.ts";
import { openAck, openAsk, openIdentify, openTrust, type Sender, signFrame } from "./messages.ts";
import { isReportDue, type UnnumberedReport } from "./report.ts";

const EVENTS_PER_MESSAGE = 100;
const RETRY_MS = 5_000;
/**
 * Reports and events never reach this number. An ack with a higher number is refused, because it
 * could use up all numbers.
 */
const HIGHEST_NUMBER = 2 ** 48;
/** The delay before an unacknowledged message is sent again. */
const RESEND: Backoff = { firstMs: 15_000, maxMs: 16 * 60_000, jitter: "none" };

/** A report, or a batch of events. */
interface SentMessage {
  /** The highest report or event number in the message. */
  number: number;
  /** The monotonic time of sending, in ms. */
  at: number;
}
/**
 * Events about refused messages are limited, because every client of the broker can send such
 * messages.
 */
const REFUSALS_PER_HOUR = 16;
const HOUR_MS = 3_600_000;

export interface HubSessionDeps {
  store: AgentStore;
  clock: Clock;
  journal: Journal;
  log: Log;
  sender: Sender;
  boot: string;
  agent: string;
  trust(): Trust;
  /** This is called when something has changed that the reconcile loop must see. */
  onChange(): void;
  /** Polls the sources at once, because the hub has a newer root or has asked for a poll. */
  requestPull(): void;
  /** This is called after `skerry site sync` or `skerry site retry`. */
  onSyncRequest?(): void;
  /** This is called when the sources may have something new. */
  onNews(): void;
  /** Receives documents that the hub has relayed. They are not verified yet. */
  onTrustMessage(message: TrustMessage): void;
  /** Returns null until the facts have been read. */
  facts?(): SiteFacts | null;
  networkSettings?(): SettingsReport | undefined;
  /** This is called for each signed acknowledgement of the hub. */
  onAck?(): void;
  silence?(): Pick<HubSilence, "onHubGone" | "onReportSent">;
  siteObjects(): Promise<SiteObjects>;
  siteLogs(query: LogQuery): Promise<SiteLogs>;
  operations?: Operations;
}

/**
 * Sends reports and events to the hub until it acknowledges them, and receives the hub's messages.
 */
export class HubSession {
  private readonly deps: HubSessionDeps;
  private link: Link | null = null;
  /** `factsSince` is the number of the first report that had the same facts and network. */
  private lastReport: (SentMessage & { report: UnnumberedReport; factsSince: number }) | null = null;
  private lastEvents: SentMessage | null = null;
  /** The number of consecutive resends without an acknowledgement. */
  private resends = 0;
  private isHelloSent = false;
  private hasHubAnnounced = false;
  /** After such a hello, the hub's acknowledgement takes the place of `announce`. */
  private hasSaidUnchanged = false;
  private isAcknowledged = false;
  private sending: Promise<void> | null = null;
  private hasNewerReport = false;
  /** An assignment that could not be verified or stored yet. */
  private pendingAssignment: Uint8Array | null = null;
  private lastRefusedHash = "";
  private readonly refusalLimit: RateLimit;
  private readonly answers: Answers;
  private assignment: { set: AssignmentSet; key: string } | null = null;

  constructor(deps: HubSessionDeps) {
    this.deps = deps;
    this.refusalLimit = new RateLimit(REFUSALS_PER_HOUR, HOUR_MS);
    this.answers = new Answers(deps, (body) => {
      void this.send("up/answer", signFrame(deps.sender, { kind: "up/answer", body: { boot: deps.boot, ...body } }));
    });
    this.verifyStoredAssignment();
  }

  /** Returns null if no assignment set is valid under the current root. */
  currentAssignment(): AssignmentSet | null {
    return this.assignment?.set ?? null;
  }

  tellsNews(): boolean {
    return this.hasHubAnnounced && this.link?.connected === true;
  }

  setLink(link: Link): void {
    this.link = link;
  }

  presenceFrame(online: boolean): Uint8Array {
    return signFrame(this.deps.sender, { kind: "presence", body: { online, boot: this.deps.boot } });
  }

  /** A new root can remove or add the key that signed an assignment. */
  onTrustChange(): void {
    this.verifyStoredAssignment();
    if (this.pendingAssignment !== null) this.onMessage("down/assign", this.pendingAssignment);
  }

  async onConnect(): Promise<void> {
    const { store, clock, sender, boot, agent, trust } = this.deps;
    // Another broker may lose a hello, and the site repeats only its reports.
    this.hasSaidUnchanged = this.link?.isDirect === true && this.lastReport?.number === store.counters().reportAcked;
    this.isHelloSent = false;
    this.hasHubAnnounced = false;
    if (!this.hasSaidUnchanged) this.lastReport = null;
    this.lastEvents = null;
    this.resends = 0;
    const { root, record } = trust();
    const numbers = { root: root?.document.number ?? 0, record: record?.number ?? 0 };
    const hello = buildHello(store, { boot, agent, set: this.currentAssignment(), ...numbers });
    if (this.hasSaidUnchanged) hello.unchangedAt = formatTimestamp(clock.now());
    // The hub accepts a packet as large as the hello only after it has acknowledged this one.
    await this.send("presence", this.presenceFrame(true), true);
    await this.send("up/hello", signFrame(sender, { kind: "up/hello", body: hello }));
    this.isHelloSent = true;
    this.deps.onChange();
  }

  onMessage(kind: TopicKind, frame: Uint8Array): void {
    try {
      this.handle(kind, frame);
    } catch (error) {
      this.retryLater(kind, frame, error);
    }
  }

  private handle(kind: TopicKind, frame: Uint8Array): void {
    const { sender, trust } = this.deps;
    const { root } = trust();
    try {
      if (kind === "down/assign") this.handleAssignment(frame);
      else if (kind === "down/trust") this.deps.onTrustMessage(openTrust(frame, sender));
      else if (kind === "down/identify")
        this.answers.answer({ ...openIdentify(frame, sender), proxy: this.link?.proxyIssuer });
      else if (kind === "down/hello") void (this.answers.isAllowed(kind) && this.onConnect());
      else if (kind === "down/news") this.deps.onNews();
      else if (kind === "down/gone") this.deps.silence?.().onHubGone();
      else if (root === null) return;
      else if (kind === "down/ack") this.handleAck(frame, openAck(frame, sender.site, root));
      else if (kind === "down/ask") this.answerQuestion(frame, openAsk(frame, sender.site, root));
      else this.reportRefusal(frame, { code: "unsupported", words: `this version does not support ${kind}` });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.reportRefusal(frame, { code: error.code, words: error.message.slice(0, 300) });
    }
  }

  /**
   * Sends the report if it has changed or `everyMs` have passed, and sends unconfirmed events.
   * Never rejects. The reconcile loop does not wait for the result, because a broker can be
   * arbitrarily slow. If the report changes in the meantime, it is sent afterwards.
   */
  sendReport(report: UnnumberedReport, everyMs: number): Promise<void> {
    if (this.sending === null) this.sending = this.trySendDue(report, everyMs);
    else this.hasNewerReport = true;
    return this.sending;
  }

  /**
   * Signs a report and the unconfirmed events for a USB drive. The events stay in the outbox until
   * the hub confirms them. Throws `storage`.
   */
  signVisit(report: UnnumberedReport): Visit {
    const { store, sender, boot, agent } = this.deps;
    const sign = (message: Parameters<typeof signFrame>[1]) =>
      Buffer.from(signFrame(sender, message)).toString("base64");
    const facts = this.deps.facts?.() ?? null;
    const complete = facts === null ? report : { ...report, facts };
    const events = store.nextEventBatch(VISIT_MAX_EVENT_BATCHES * EVENTS_PER_MESSAGE);
    const batches = Map.groupBy(events, (_, index) => Math.floor(index / EVENTS_PER_MESSAGE));
    const { root, record } = report;
    const visit: Visit = {
      kind: "Report/v1",
      site: sender.site,
      hello: sign({ kind: "up/hello", body: buildHello(store, { boot, agent, set: null, root, record }) }),
      report: sign({ kind: "up/report", body: { ...complete, number: store.nextReportNumber() } }),
      events: [...batches.values()].map((batch) => sign({ kind: "up/event", body: { boot, events: batch } })),
    };
    // If the site is connected, its newest report must not be the one on the drive.
    this.reportNow();
    return visit;
  }

  reportNow(): void {
    this.forgetReport();
    this.deps.onChange();
  }

  /** The next report tells the hub of the change. */
  onNetworkChange(): void {
    this.deps.onChange();
  }

  /** Makes the session send the next report even if nothing in it has changed. */
  forgetReport(): void {
    this.lastReport = null;
  }

  private async trySendDue(report: UnnumberedReport, everyMs: number): Promise<void> {
    const { clock, log, onChange } = this.deps;
    try {
      const facts = this.deps.facts?.() ?? null;
      const settings = this.deps.networkSettings?.();
      const network = this.link?.network && { ...this.link.network, ...(settings && { settings }) };
      const complete = { ...report, ...(facts && { facts }), ...(network && { network }) };
      await this.sendDue(complete, everyMs);
    } catch (error) {
      log.error({ words: formatError(error) }, "cannot send to the hub");
      clock.after(RETRY_MS, onChange);
    }
    const { hasNewerReport } = this;
    this.sending = null;
    this.hasNewerReport = false;
    if (hasNewerReport) onChange();
  }

  private async sendDue(report: UnnumberedReport, everyMs: number): Promise<void> {
    const { store, clock, sender, boot } = this.deps;
    const now = clock.monotonic();
    if (this.link?.connected !== true || !this.isHelloSent) return this.noteUnsentChange(report, now, everyMs);
    const { reportAcked, eventAcked } = store.counters();
    const resendMs = backoffMs(RESEND, this.resends);
    const isOverdue = (sent: SentMessage | null, acked: number) =>
      sent !== null && sent.number > acked && now - sent.at >= resendMs;
    const resendsReport = isOverdue(this.lastReport, reportAcked);
    const resendsEvents = isOverdue(this.lastEvents, eventAcked);
    if (resendsReport || resendsEvents) this.resends += 1;
    if (resendsReport || isReportDue(report, this.lastReport, now, everyMs)) {
      const number = store.nextReportNumber();
      const { facts, network, ...withoutFacts } = report;
      const last = this.lastReport;
      const isSame = last !== null && equalJson(facts, last.report.facts) && equalJson(network, last.report.network);
      const factsSince = isSame ? last.factsSince : number;
      this.lastReport = { report, at: now, number, factsSince };
      const body = { number, ...(reportAcked >= factsSince ? withoutFacts : report) };
      this.deps.silence?.().onReportSent();
      await this.send("up/report", signFrame(sender, { kind: "up/report", body }));
    }
    const awaitsAck = this.lastEvents !== null && this.lastEvents.number > eventAcked && !resendsEvents;
    // After the loss of a disk, only the first ack shows which event numbers are still unused.
    if (awaitsAck || !this.isAcknowledged || !this.link.connected) return;
    const events = store.unconfirmedEvents() === 0 ? [] : store.nextEventBatch(EVENTS_PER_MESSAGE);
    const newest = events.at(-1);
    if (newest === undefined) return;
    this.lastEvents = { number: newest.number, at: clock.monotonic() };
    await this.send("up/event", signFrame(sender, { kind: "up/event", body: { boot, events } }));
  }

  /** The next hello must not say that nothing has changed, even if the change is undone by then. */
  private noteUnsentChange(report: UnnumberedReport, now: number, everyMs: number): void {
    // Without a connection, a report describes no network.
    const comparable = { ...report, network: this.lastReport?.report.network };
    if (isReportDue(comparable, this.lastReport, now, everyMs)) this.forgetReport();
  }

  /** Returns the time in ms until the next report or resend is due, or null if none is. */
  wakeIn(everyMs: number): number | null {
    if (this.link?.connected !== true || this.hasNewerReport) return null;
    const { lastReport, lastEvents } = this;
    const { reportAcked, eventAcked } = this.deps.store.counters();
    const resendMs = backoffMs(RESEND, this.resends);
    const times: number[] = [];
    if (lastReport !== null) times.push(lastReport.at + everyMs);
    if (lastReport !== null && lastReport.number > reportAcked) times.push(lastReport.at + resendMs);
    if (lastEvents !== null && lastEvents.number > eventAcked) times.push(lastEvents.at + resendMs);
    return times.length === 0 ? null : Math.max(20, Math.min(...times) - this.deps.clock.monotonic());
  }

  private async send(kind: TopicKind, frame: Uint8Array, retain = false): Promise<void> {
    const { journal, log } = this.deps;
    try {
      await journaled(journal, `link.${kind}`, async () => await this.link?.publish(kind, frame, { retain }));
    } catch (error) {
      // The connection has ended, and the next connection sends everything again.
      log.debug({ kind, words: formatError(error) }, "message not sent");
    }
  }

  private handleAssignment(frame: Uint8Array): void {
    const { store, sender, trust, clock, log } = this.deps;
    const { root } = trust();
    this.pendingAssignment = frame;
    if (root === null) return;
    const opened = verifyAssignment(frame, { site: sender.site, root, last: store.assignment() });
    if (opened !== null && opened.set.root > root.document.number) {
      this.deps.requestPull();
      return;
    }
    if (opened === null) {
      this.pendingAssignment = null;
      return;
    }
    const { term, number } = opened.set;
    const before = this.assignment?.set;
    const isNews = changesWork(before, opened.set);
    const message = `assignment ${term}.${number}`;
    store.transaction("assignment.take", () => {
      store.saveAssignment({ term, number, key: opened.key, frame });
      if (isNews) store.addEvents([{ at: formatTimestamp(clock.now()), kind: "assigned", words: message }]);
    });
    const last = this.lastReport;
    // The hub still waits for the confirmation of an earlier set, unless the last report had it.
    if (!isNews && last !== null && equalJson(last.report.assignment, [before?.term, before?.number]))
      last.report = { ...last.report, assignment: [term, number] };
    log.info({ term, number }, "assigned");
    this.pendingAssignment = null;
    this.assignment = opened;
    this.deps.onChange();
  }

  private handleAck(frame: Uint8Array, ack: Ack): void {
    const { store, boot, clock } = this.deps;
    // This ack confirms messages of an earlier start of this agent.
    if (ack.boot !== boot) return;
    this.deps.onAck?.();
    if (this.hasSaidUnchanged && !this.hasHubAnnounced) this.expectNews();
    if (Math.max(ack.report, ack.event) > HIGHEST_NUMBER)
      return this.reportRefusal(frame, { code: "malformed", words: "the ack has a number that no message can have" });
    // After the loss of a disk, the hub ignores a report whose number has been used before.
    const wasIgnored = ack.report > store.counters().report;
    store.acknowledge({ report: ack.report, event: ack.event, frame }, clock.now());
    this.isAcknowledged = true;
    this.resends = 0;
    if (ack.full === true || wasIgnored) this.lastReport = null;
    this.deps.onChange();
  }

  private expectNews(): void {
    this.hasHubAnnounced = true;
    // The hub has not announced what was published between the site's last poll and its hello.
    this.deps.onNews();
  }

  private answerQuestion(frame: Uint8Array, ask: Ask): void {
    if (ask.what === "diagnostics")
      return this.reportRefusal(frame, { code: "unsupported", words: `this version does not support ${ask.what}` });
    if (ask.what === "announce") {
      this.expectNews();
      return this.deps.onChange();
    }
    if (ask.what === "sync") {
      this.deps.requestPull();
      this.deps.onSyncRequest?.();
    }
    this.answers.answerQuestion(ask);
  }

  /**
   * The usual cause is a full disk. Only assignments need a retry, because the hub repeats all
   * other messages.
   */
  private retryLater(kind: TopicKind, frame: Uint8Array, error: unknown): void {
    const { log, clock } = this.deps;
    log.error({ kind, words: formatError(error) }, "cannot process a message of the hub");
    this.deps.onChange();
    if (kind !== "down/assign") return;
    clock.after(RETRY_MS, () => {
      if (this.pendingAssignment === frame) this.onMessage(kind, frame);
    });
  }

  /**
   * Reports the same frame only once, because a retained message arrives again with every
   * connection.
   */
  private reportRefusal(frame: Uint8Array, details: Pick<NewEvent, "code" | "words">): void {
    const hash = sha256Hex(frame);
    if (hash === this.lastRefusedHash || !this.refusalLimit.allows(this.deps.clock.monotonic())) return;
    this.lastRefusedHash = hash;
    this.deps.log.warn({ ...details }, "message refused");
    this.deps.store.addEvents([{ at: formatTimestamp(this.deps.clock.now()), kind: "refused", ...details }]);
    this.deps.onChange();
  }

  private verifyStoredAssignment(): void {
    const { store, sender, trust } = this.deps;
    const stored = store.assignment();
    const { root } = trust();
    this.assignment = null;
    if (stored === null || root === null) return;
    try {
      this.assignment = verifyAssignment(stored.frame, { site: sender.site, root, last: null });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.deps.log.warn({ words: formatError(error) }, "the stored assignment is no longer valid");
    }
  }
}

/**
 * Returns true if the new set gives the site something else to do. After each wave, the hub changes
 * only how often sites report, and it does not need a confirmation of that from thousands of sites.
 */
function changesWork(before: AssignmentSet | undefined, after: AssignmentSet): boolean {
  if (before?.term !== after.term || before.items.length !== after.items.length) return true;
  return !after.items.every((item, index) => equalJson(item, before.items[index], ["reportEvery"]));
}
