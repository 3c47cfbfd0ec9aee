import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { type Ack, topicOf } from "../../shared/contract/messages/protocol.ts";
import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import { VERSION } from "../../shared/version.ts";
import { Outbox } from "../assignments/outbox.ts";
import type { Bus } from "../broker/bus.ts";
import { AckSender } from "../messages/ack-sender.ts";
import { askSite, type Question } from "../messages/ask-site.ts";
import type { Signer } from "../messages/sign-frame.ts";
import { SiteQuestions } from "../messages/site-questions.ts";
import { TrustRelay } from "../messages/trust-relay.ts";
import { bundlesWithNews, type RepositoryState } from "../repository/repository-state.ts";
import type { SiteAssignment } from "../store/store.ts";
import type { EngineState } from "./engine-state.ts";
import type { ProcessedMessages } from "./process-messages.ts";

/** One site is enough to prove a loss, but some may not return in time. */
const SITES_WITH_PROOF = 20;

export interface PublisherOptions {
  signer: Signer;
  state: EngineState;
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
}

/**
 * Sends everything that goes from the hub to the sites, after it has been stored. Nothing is sent
 * before `start`.
 */
export class Publisher {
  private readonly options: PublisherOptions;
  readonly questions: SiteQuestions;
  private channels: { bus: Bus; outbox: Outbox; relay: TrustRelay; acks: AckSender } | null = null;
  /** The sites have been told about these versions. */
  private toldBundles: RepositoryState["bundles"] = new Map();
  /** These sites have a set that is held back until their first message. */
  private readonly unheard = new Set<string>();
  /** These sites have sent a hello since this hub started. */
  private readonly greeted = new Set<string>();

  constructor(options: PublisherOptions) {
    this.options = options;
    this.questions = new SiteQuestions({ clock: options.clock, ask: (question) => this.ask(question) });
  }

  /** No site gets an assignment until the returned function is called. */
  start(bus: Bus): () => void {
    const { state, signer } = this.options;
    const options = { ...this.options, fleet: signer.fleet, bus };
    const relay = new TrustRelay({ ...options, trustDocuments: (site) => state.trustDocuments(site) });
    this.channels = { bus, outbox: new Outbox(options), relay, acks: new AckSender(options) };
    const resume = this.holdAssignments();
    // All sets are sent again, because the embedded broker loses retained messages at a restart.
    this.sendAssignments(state.assignments.values());
    return resume;
  }

  async stop(): Promise<void> {
    this.questions.stop();
    this.channels?.acks.stop();
    await this.channels?.outbox.stop();
    await this.channels?.relay.stop();
  }

  /**
   * A site gets its first set only after its first message, which may prove that this hub has lost
   * its database. A retained set would reach the site before the hub knew that.
   */
  sendAssignments(assignments: Iterable<SiteAssignment>): void {
    const heard: SiteAssignment[] = [];
    for (const assignment of assignments) {
      if (this.options.state.site(assignment.site).heardAt === 0) this.unheard.add(assignment.site);
      else heard.push(assignment);
    }
    for (const { site } of heard) this.unheard.delete(site);
    this.channels?.outbox.enqueue(heard);
  }

  /** No site gets a new assignment until the returned function is called. */
  holdAssignments(): () => void {
    return this.channels?.outbox.hold() ?? (() => {});
  }

  /** Acknowledges what sites have sent, and sends them the documents that they lack. */
  answer({
    acks,
    trustVersions,
    answers,
    withoutHello,
    unchanged,
  }: Pick<ProcessedMessages, "acks" | "unchanged" | "trustVersions" | "answers" | "withoutHello">): void {
    this.questions.onAnswers(answers);
    if (this.channels === null) return;
    const { signer, state } = this.options;
    const { bus, relay } = this.channels;
    this.channels.acks.send(acks);
    const firstHeard = [...acks.keys()].filter((site) => !withoutHello.includes(site) && this.unheard.delete(site));
    this.sendAssignments(firstHeard.flatMap((site) => state.assignments.get(site) ?? []));
    // If this fails, the site's next report triggers the request again.
    for (const site of withoutHello)
      bus.publish(topicOf(signer.fleet, site, "down/hello"), new Uint8Array(), { retain: false }).catch(() => {});
    for (const { site, versions, isNewConnection } of trustVersions) {
      relay.onTrustVersions(site, versions, isNewConnection);
      if (!isNewConnection) continue;
      this.greeted.add(site);
      if (!unchanged.has(site)) this.ask({ site, id: "announce", timeoutMs: 0, what: "announce", hub: VERSION });
    }
  }

  /**
   * Asks some connected sites for a report after a person's command, which may have changed no
   * assignment. With the acknowledgement of that report, each of them can prove that a database
   * without the command is out of date.
   */
  leaveProofAtSites(): void {
    const { state } = this.options;
    const acks = new Map<string, Ack>();
    // Before a site's hello, a new acknowledgement could replace its proof of an earlier loss.
    for (const id of this.greeted) {
      const { presence, boot, report, event } = state.site(id);
      if (presence !== "online" || boot === null || report === null || state.isRetired(id)) continue;
      acks.set(id, { boot, term: state.meta.term, report: report.body.number, event, full: true });
      if (acks.size === SITES_WITH_PROOF) break;
    }
    this.channels?.acks.send(acks);
  }

  documentsChanged(): void {
    const { bundles, members } = this.options.state;
    const changed = bundlesWithNews(this.toldBundles, bundles);
    this.toldBundles = bundles;
    const concerned = [...members.values()]
      .filter((member) => changed.some((bundle) => matchesAnyPattern(member.bundles, bundle)))
      .map(({ id }) => id);
    this.channels?.relay.onNewVersions(concerned);
    this.channels?.relay.onDocumentsChanged();
  }

  ask(request: Question & { site: string; id: string; timeoutMs: number }): void {
    if (this.channels !== null) askSite({ ...this.options, bus: this.channels.bus }, request);
  }
}
