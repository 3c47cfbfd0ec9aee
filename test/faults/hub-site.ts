import type { Link } from "../../agent/hub-link/link.ts";
import { type MqttOptions, mqttLink } from "../../agent/hub-link/mqtt.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import { connectPassword } from "../../shared/crypto/connect-password.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../shared/crypto/ssh-private-key.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { hashDiff } from "../../shared/verify/diff.ts";
import { verifyPinnedRoot } from "../../shared/verify/root.ts";
import { FakeSite, FLEET } from "../hub/engine/fake-site.ts";

const SPEAK_MS = 1_000;
/** As agents: if hundreds of sites connect at once, each takes so long that it gives up. */
const CLUSTER_BACKOFF = { firstSpreadMs: 10_000, baseMs: 1_000, maxMs: 30_000 };

export function keyOf(site: string): PrivateKey {
  const seed = Buffer.alloc(32, 100);
  seed.writeUInt32BE(Number(site.replace(/\D/g, "")));
  return ed25519FromSeed(seed);
}

/** An MQTT cluster in front of the hub. */
export interface ClusterAccess {
  /** One for each node. */
  urls: readonly string[];
  ca: string;
  /** An address in the root, for which the site signs its passwords. */
  hub: string;
}

/**
 * A site on a real connection. It remembers all acknowledgements, and checks that the hub does what
 * they promise.
 */
export class HubSite {
  readonly lost: string[] = [];
  /** Events that the broker or the hub acknowledged, by number. */
  readonly confirmed = new Map<number, SiteEvent>();
  confirmedReport = 0;
  private readonly fake: FakeSite;
  private readonly links: readonly Link[];
  private readonly timer: NodeJS.Timeout;
  private readonly waiting = new Map<number, SiteEvent>();
  /** Hashes of all assignment sets, by `<term>.<number>`. */
  private readonly sets = new Map<string, string>();
  private lastFrame = "";
  private acked = { report: 0, event: 0 };
  private numbered = 0;
  private resting = false;
  private isSpeaking = false;

  /** `hubs`: the ports of their own brokers, or a cluster that all of them use. */
  constructor(id: string, hubs: readonly number[] | ClusterAccess, root: SignedDocument, speakMs = SPEAK_MS) {
    const trusted = verifyPinnedRoot(root, sha256Hex(root.body));
    this.fake = new FakeSite({
      id,
      key: keyOf(id),
      root: trusted,
      clock: systemClock,
      send: async ({ topic, frame }) => {
        const kind = topic.endsWith("presence")
          ? "presence"
          : topic.endsWith("hello")
            ? "up/hello"
            : topic.endsWith("report")
              ? "up/report"
              : topic.endsWith("answer")
                ? "up/answer"
                : "up/event";
        // A hub that is stopped acknowledges nothing.
        const heard = this.links.filter((link) => link.connected).map((link) => link.publish(kind, frame));
        await Promise.any(heard);
      },
    });
    const endpoints = "urls" in hubs ? [this.cluster(hubs)] : hubs.map((port) => ({ url: `mqtt://127.0.0.1:${port}` }));
    const hub = "urls" in hubs ? hubs.hub : (trusted.document.hubs[0]?.url ?? "");
    const { boot } = this.fake;
    this.links = endpoints.map((endpoint) =>
      mqttLink(
        {
          ...endpoint,
          password: (number) => connectPassword({ fleet: FLEET, site: id, hub, boot, number }, keyOf(id)),
          fleet: FLEET,
          site: id,
          clock: systemClock,
          random: Math.random,
          will: this.fake.frame("presence", { online: false, boot: this.fake.boot }),
          keepaliveSeconds: 30,
          backoff: "urls" in hubs ? CLUSTER_BACKOFF : { firstSpreadMs: 0, baseMs: 50, maxMs: 200 },
        },
        {
          onConnect: () => this.greet(),
          onDisconnect: () => {},
          onMessage: (_kind, frame, topic) => this.hear(topic, frame),
        },
      ),
    );
    // As an agent, it does not send the next report before the broker has taken the last one. Then a
    // ping finds out whether the connection is dead.
    this.timer = setInterval(() => void (this.isSpeaking || this.speak()), speakMs);
  }

  get id(): string {
    return this.fake.id;
  }

  /** Events that the hub did not acknowledge. */
  get unconfirmed(): number {
    return this.waiting.size;
  }

  /** Reports a dry run of this version, and sends its diff to a hub that asks. */
  prepare(digest: string, diff: Diff): void {
    const { fake } = this;
    fake.prepared = [{ bundle: "pos", digest: digest.slice(0, 32), values: "", record: 1, diff: hashDiff(diff) }];
    fake.answerTo = ({ id }) => ({ id, boot: fake.boot, diff });
  }

  /** The number of trust messages that it received. */
  get relayed(): number {
    return this.fake.relayed.length;
  }

  /** Sends no new events and reports. */
  rest(): void {
    this.resting = true;
  }

  holds(frame: Uint8Array): boolean {
    return this.lastFrame === sha256Hex(frame);
  }

  async close(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.links.map((link) => link.close()));
  }

  get version(): string | undefined {
    return this.fake.version("pos");
  }

  private cluster({ urls, ca }: ClusterAccess): Pick<MqttOptions, "url" | "ca"> {
    const first = Number(this.id.replace(/\D/g, "")) % urls.length;
    return { url: [...urls.slice(first), ...urls.slice(0, first)], ca };
  }

  private greet(): void {
    void this.fake.hello(this.acked).then(
      () => this.speak(),
      () => {},
    );
  }

  private hear(topic: string, frame: Uint8Array): void {
    if (topic.endsWith("/down/hello")) return this.greet();
    const before = this.fake.set;
    try {
      this.fake.hear(topic, frame);
    } catch (error) {
      this.lost.push(`${this.id} refused a message: ${(error as Error).message}`);
      return;
    }
    const { set } = this.fake;
    if (topic.endsWith("/down/assign") && set !== null) {
      const content = sha256Hex(frame);
      const name = `${set.term}.${set.number}`;
      if ((this.sets.get(name) ?? content) !== content)
        this.lost.push(`${this.id} received two different sets ${name}`);
      this.sets.set(name, content);
      this.lastFrame = content;
    }
    const ack = this.fake.acks.at(-1);
    if (ack !== undefined) {
      this.acked = { report: Math.max(this.acked.report, ack.report), event: Math.max(this.acked.event, ack.event) };
      this.confirmedReport = Math.max(this.confirmedReport, ack.report);
      for (const [number, event] of this.waiting) {
        if (number > ack.event) continue;
        this.confirmed.set(number, event);
        this.waiting.delete(number);
      }
    }
    if (set === before || set === null) return;
    this.happened("assigned", `set ${set.term}.${set.number}`);
    this.happened("committed", `${this.fake.version("pos")}`);
    void this.speak();
  }

  private happened(kind: SiteEvent["kind"], words: string): void {
    this.numbered += 1;
    this.waiting.set(this.numbered, { number: this.numbered, at: formatTimestamp(systemClock.now()), kind, words });
  }

  /** Sends all events without an acknowledgement again. */
  private async speak(): Promise<void> {
    if (this.links.every((link) => !link.connected)) return;
    const events = [...this.waiting.values()];
    this.isSpeaking = true;
    try {
      if (events.length > 0) {
        await this.fake.event(...events);
        for (const event of events) this.confirmed.set(event.number, event);
      }
      if (this.resting) return;
      const report = this.fake.report();
      const { number } = this.fake;
      await report;
      this.confirmedReport = Math.max(this.confirmedReport, number);
    } catch {
      // The connection ended.
    } finally {
      this.isSpeaking = false;
    }
  }
}
