import { type BundleImageState, buildReport } from "../../../agent/hub-link/report.ts";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import {
  type Ack,
  type Answer,
  type Ask,
  BODY_MAX_BYTES,
  FRAME_NAMESPACE,
  type Hello,
  identify,
  PACKET_MAX_BYTES,
  type TopicKind,
  topicOf,
} from "../../../shared/contract/messages/protocol.ts";
import { type TrustMessage, trustMessage } from "../../../shared/contract/messages/relayed-documents.ts";
import type { PreparedRevision, Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import type { ReportedSuspension } from "../../../shared/contract/messages/suspension.ts";
import { encodeFrame, openFrame, openUnsigned } from "../../../shared/crypto/signed-message.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import type { Clock } from "../../../shared/ports.ts";
import { type VerifiedAssignment, verifyAssignment } from "../../../shared/verify/assignment.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { VERSION } from "../../../shared/version.ts";
import { FakeBundle, type SiteFacts } from "./fake-bundle.ts";

export const FLEET = "shops";

export interface SiteOptions {
  id: string;
  key: PrivateKey;
  root: TrustedRoot;
  clock: Clock;
  /** Rejects if the hub does not accept it. */
  send(message: { topic: string; client: string; frame: Uint8Array }): Promise<void>;
}

/**
 * A site without a cluster, whose versions are healthy at once. The agent's own code decides what
 * it starts, commits and gives up, and builds its reports.
 */
export class FakeSite {
  /** Versions that fail there. */
  readonly sick = new Set<string>();
  /** Is set while another bundle has an object of every version. */
  conflict: SiteFacts["conflict"] = null;
  readonly boot: string;
  readonly acks: Ack[] = [];
  /** The relayed documents. */
  readonly relayed: TrustMessage[] = [];
  /** The numbers that it reports of its documents. */
  holds = { root: 1, record: 1 };
  /** The prepared revisions in its reports, and its answers to questions about them. */
  prepared: PreparedRevision[] = [];
  readonly questions: Ask[] = [];
  answerTo: (ask: Ask) => Answer | null = ({ id }) => ({ id, boot: this.boot });
  set: VerifiedAssignment | null = null;
  number = 0;
  /** Who issued the certificate of a proxy on the way. */
  proxyIssuer: () => string | undefined = () => undefined;
  /** How often the hub has told it of new versions. */
  news = 0;
  /** It accepts assignments, and cannot fetch their versions yet. */
  waits = false;
  /** An update that it starts stays in the state `applying`. */
  applies = false;
  /** An update is healthy, but not yet for long enough to be committed. */
  verifies = false;
  /** As it reports them. */
  suspended: ReportedSuspension[] = [];
  images: BundleImageState[] = [];
  /** Returns the crash counts for an item of a report. By default, the site does not count. */
  crashesOf: (item: ReportItem) => ReportItem["crashes"] = () => undefined;
  /** Says by bundle what is wrong with the version that runs. */
  readonly unhealthy = new Map<string, string>();
  /** Names the object that is not healthy, in each bundle of `unhealthy`. */
  brokenObject: string | undefined;
  /** Says why the agent cannot work. */
  problem: Report["problem"];
  /** The time in its reports is ahead of the hub's clock by this much. */
  clockAheadMs = 0;
  /** It neither receives nor sends anything. */
  dark = false;
  /** Each version that the site installs has this floor. */
  floor: [number, number] = [1, 1];
  private readonly options: SiteOptions;
  /** The last frames of the hub. */
  private readonly shown: NonNullable<Hello["shown"]> = {};
  private readonly bundles = new Map<string, FakeBundle>();

  constructor(options: SiteOptions) {
    this.options = options;
    this.boot = options.id.replace(/\D/g, "").padStart(16, "0");
  }

  get id(): string {
    return this.options.id;
  }

  version(bundle: string): string | undefined {
    return this.set?.items.find((item) => item.bundle === bundle)?.version;
  }

  hear(topic: string, frame: Uint8Array): void {
    if (this.dark) return;
    if (topic.endsWith("/down/ack")) {
      const ack = this.opened(topic, "down/ack", frame) as Ack;
      this.acks.push(ack);
      // The hub knows higher numbers, from the machine that this one replaced.
      this.number = Math.max(this.number, ack.report);
      this.shown.ack = Buffer.from(frame).toString("base64");
    }
    if (topic.endsWith("/down/ask")) {
      const question = this.opened(topic, "down/ask", frame) as Ask;
      this.questions.push(question);
      const answer = this.answerTo(question);
      if (answer !== null) void this.say("up/answer", answer).catch(() => {});
    }
    if (topic.endsWith("/down/identify")) {
      const json = openUnsigned({ topic, bytes: frame, maxBytes: PACKET_MAX_BYTES, maxInflated: BODY_MAX_BYTES });
      const { id } = validate(identify, json, topic);
      void this.say("up/answer", { id, boot: this.boot, proxy: this.proxyIssuer() }).catch(() => {});
    }
    if (topic.endsWith("/down/hello")) void this.hello().catch(() => {});
    if (topic.endsWith("/down/news")) this.news += 1;
    if (topic.endsWith("/down/trust")) {
      const json = openUnsigned({ topic, bytes: frame, maxBytes: PACKET_MAX_BYTES, maxInflated: BODY_MAX_BYTES });
      this.relayed.push(validate(trustMessage, json, topic));
    }
    if (!topic.endsWith("/down/assign")) return;
    const { id, root } = this.options;
    const last = this.set === null ? null : { ...this.set, key: root.keys.get("assign")?.spki ?? "" };
    const opened = verifyAssignment(frame, { site: id, root, last });
    if (opened === null) return;
    this.set = opened.set;
    this.shown.assign = Buffer.from(frame).toString("base64");
    for (const { bundle } of opened.set.items) {
      if (!this.bundles.has(bundle)) this.bundles.set(bundle, new FakeBundle(bundle, this));
    }
    this.reconcile();
  }

  hello(over: Partial<Hello> = {}): Promise<void> {
    const assignment = this.set === null ? {} : { assignment: [this.set.term, this.set.number] };
    const { boot } = this;
    return this.say("up/hello", {
      boot,
      agent: VERSION,
      ...assignment,
      report: 0,
      event: 0,
      ...this.holds,
      ...((this.shown.assign ?? this.shown.ack) && { shown: this.shown }),
      ...over,
    });
  }

  report(): Promise<void> {
    const now = this.options.clock.now();
    this.number += 1;
    this.reconcile();
    const bundles = [...this.bundles.values()];
    const report = buildReport({
      boot: this.boot,
      assignment: this.set === null ? null : [this.set.term, this.set.number],
      ...this.holds,
      head: null,
      staleSince: null,
      now: now + this.clockAheadMs,
      synced: true,
      holdReason: null,
      suspended: this.suspended,
      bundles: bundles.flatMap((bundle) => bundle.reportInput(now)),
      refused: bundles.flatMap((bundle) => bundle.refused()),
      prepared: this.prepared,
      images: this.images,
    });
    const items = report.items.map((item) => {
      const crashes = this.crashesOf(item);
      const waitingOn = this.unhealthy.get(item.bundle);
      const fault = waitingOn && { waitingOn, healthyFor: 0, objects: { total: 1, healthy: 0, drifted: 0 } };
      const unhealthy = waitingOn && this.brokenObject;
      return { ...item, ...fault, ...(unhealthy && { unhealthy }), ...(crashes && { crashes }) };
    });
    return this.say("up/report", {
      number: this.number,
      ...report,
      items,
      ...(this.problem && { problem: this.problem }),
    });
  }

  event(...events: SiteEvent[]): Promise<void> {
    return this.say("up/event", { boot: this.boot, events });
  }

  say(kind: TopicKind, body: object): Promise<void> {
    if (this.dark) return Promise.resolve();
    return this.options.send({ topic: topicOf(FLEET, this.id, kind), client: this.id, frame: this.frame(kind, body) });
  }

  frame(kind: TopicKind, body: object, key: PrivateKey = this.options.key): Uint8Array {
    const topic = topicOf(FLEET, this.id, kind);
    return encodeFrame({
      topic,
      namespace: FRAME_NAMESPACE[kind],
      json: stringifySorted(body),
      format: "deflate",
      key,
    });
  }

  private opened(topic: string, kind: TopicKind, bytes: Uint8Array): unknown {
    const assign = this.options.root.keys.get("assign");
    if (assign === undefined) throw new Error("the root has no key named assign");
    const namespace = FRAME_NAMESPACE[kind];
    return openFrame({
      topic,
      namespace,
      bytes,
      maxBytes: PACKET_MAX_BYTES,
      maxInflated: BODY_MAX_BYTES,
      keys: [assign],
    }).json;
  }

  private reconcile(): void {
    for (const bundle of this.bundles.values()) bundle.reconcile(this.options.clock.now());
  }
}
