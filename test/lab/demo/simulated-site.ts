import type { ReconnectDelays } from "../../../agent/hub-link/backoff.ts";
import type { Link } from "../../../agent/hub-link/link.ts";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { durationMs, formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { NewEvent } from "../../../shared/contract/messages/event.ts";
import type { SiteFacts } from "../../../shared/contract/messages/facts.ts";
import {
  type Answer,
  type Ask,
  type Hello,
  parseTopic,
  type TopicKind,
  topicOf,
} from "../../../shared/contract/messages/protocol.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import type { SiteObjects } from "../../../shared/contract/messages/site-objects.ts";
import { connectPassword } from "../../../shared/crypto/connect-password.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { VERSION } from "../../../shared/version.ts";
import { keyOf } from "../../faults/hub-site.ts";
import { FakeSite, FLEET, type SiteOptions } from "../../hub/engine/fake-site.ts";
import { simulatedLogs } from "./simulated-logs.ts";

const VERIFY_MS = 3_000;
const FAILURE = "CrashLoopBackOff: container app exited with code 3";

interface Options {
  id: string;
  root: TrustedRoot;
  clock: Clock;
  /** How long the site needs to apply a version. */
  applyMs: number;
  reportEveryMs: number;
  /** An agent of 0.12.0 begins with a short report, and sends a whole one after `announce`. */
  isOfLastRelease: boolean;
}

/** Holds what a site needs to go on in another process. */
export interface SavedSite {
  assignments: string[];
  sick: string[];
  unhealthy: [string, string][];
  diskFree: number;
  reported: readonly ReportItem[];
  countsCrashes: boolean;
  reports: number;
  events: number;
}

/**
 * A site without a cluster, on a real connection to the hub. The agent's own code decides what it
 * starts, commits and rolls back, and the demo decides what is healthy.
 */
export class SimulatedSite extends FakeSite {
  /** In percent. */
  diskFree = 50;
  /** An update takes no time, so that months can be played in seconds. */
  isInstant = false;
  /** The counts are all zero, and make a report as large as that of an agent. */
  countsCrashes = false;
  /** Counts the passwords and messages that the site has signed. */
  signed = 0;
  readonly backoff: ReconnectDelays = { firstSpreadMs: 0, baseMs: 500, maxMs: 2_000 };
  #knowsHub = false;
  readonly #options: Options & Pick<SiteOptions, "key">;
  readonly #connection: { link: Link | null };
  #timer: NodeJS.Timeout | undefined;
  #reported: readonly ReportItem[] = [];
  #reportedAt = Number.NEGATIVE_INFINITY;
  #events = 0;
  /** These frames, in base64, lead to the site's state. Only a rollback needs more than the last. */
  #assignments: string[] = [];

  constructor(options: Options) {
    const connection: { link: Link | null } = { link: null };
    const key = keyOf(options.id);
    super({
      ...options,
      key,
      // The next connection begins with a full report, so a lost message does no harm.
      send: async ({ topic, frame }) => connection.link?.publish(parseTopic(topic).kind, frame).catch(() => {}),
    });
    this.#options = { ...options, key };
    this.#connection = connection;
    this.answerTo = (ask) => this.#answer(ask);
  }

  get isOnline(): boolean {
    return this.#connection.link !== null;
  }

  save(): SavedSite {
    return {
      assignments: this.#assignments,
      sick: [...this.sick],
      unhealthy: [...this.unhealthy],
      diskFree: this.diskFree,
      reported: this.#reported,
      countsCrashes: this.countsCrashes,
      reports: this.number,
      events: this.#events,
    };
  }

  restore({ assignments, sick, unhealthy, diskFree, reported, countsCrashes, reports, events }: SavedSite): void {
    [this.countsCrashes, this.#assignments] = [countsCrashes, assignments];
    for (const version of sick) this.sick.add(version);
    for (const [bundle, reason] of unhealthy) this.unhealthy.set(bundle, reason);
    for (const frame of assignments) this.hear(topicOf(FLEET, this.id, "down/assign"), Buffer.from(frame, "base64"));
    [this.diskFree, this.#reported, this.number, this.#events] = [diskFree, reported, reports, events];
  }

  /** Resolves when the hub has the site's greeting. */
  connect(url: string): Promise<void> {
    const greeted = Promise.withResolvers<void>();
    const { boot, id } = this;
    const { url: hub = "", ca = "" } = this.#options.root.document.hubs[0] ?? {};
    this.#connection.link = mqttLink(
      {
        url,
        ca,
        fleet: FLEET,
        site: id,
        clock: this.#options.clock,
        random: Math.random,
        will: this.frame("presence", { online: false, boot }),
        // The boot nonce never changes, so the hub would refuse the numbers of earlier links.
        lastNumber: Date.now(),
        password: (number) => {
          this.signed += 1;
          return connectPassword({ fleet: FLEET, site: id, hub, boot, number }, this.#options.key);
        },
        keepaliveSeconds: 60,
        backoff: this.backoff,
      },
      {
        onConnect: () => void this.#greet().then(greeted.resolve),
        onDisconnect: () => {},
        onMessage: (_kind, frame, topic) => this.#receive(topic, frame),
      },
    );
    return greeted.promise;
  }

  async disconnect(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#connection.link?.close();
    this.#connection.link = null;
  }

  override hello(over: Partial<Hello> = {}): Promise<void> {
    const { report = 0, event = 0 } = this.acks.at(-1) ?? {};
    return super.hello({ agent: VERSION, report, event, ...over });
  }

  override async say(kind: TopicKind, body: object): Promise<void> {
    this.signed += 1;
    if (kind !== "up/report") return super.say(kind, body);
    // A restored site has started its versions anew, which its reports must not show.
    const items = (body as Report).items.map((item) => {
      const last = this.#reported.find(({ digest, state }) => digest === item.digest && state === item.state);
      return last?.record === item.record ? { ...item, since: last.since, previous: last.previous } : item;
    });
    const at = formatTimestamp(this.#options.clock.now());
    const events = items
      .flatMap((item) =>
        eventsOf(
          this.#reported.find(({ bundle }) => bundle === item.bundle),
          item,
        ),
      )
      .map((event) => ({ ...event, at, number: (this.#events += 1) }));
    this.#reported = items;
    this.#reportedAt = this.#options.clock.now();
    if (events.length > 0) await this.event(...events);
    const now = this.#options.clock.now();
    const isWhole = this.#knowsHub || !this.#options.isOfLastRelease;
    const sent = this.countsCrashes && isWhole ? items.map((item) => withNoCrashes(item, now)) : items;
    await super.say(kind, { ...body, items: sent, facts: this.#facts() });
  }

  #answer(ask: Ask): Answer | null {
    if (ask.what === "announce") {
      this.#knowsHub = true;
      if (this.#options.isOfLastRelease) void this.report();
      return null;
    }
    return {
      id: ask.id,
      boot: this.boot,
      ...(ask.what === "objects" && { objects: this.#objects() }),
      ...(ask.what === "logs" && { logs: simulatedLogs(this, this.#reported, ask.query) }),
    };
  }

  async #greet(): Promise<void> {
    this.#knowsHub = false;
    const { clock, isOfLastRelease } = this.#options;
    const isDirect = !isOfLastRelease && this.#connection.link?.isDirect === true;
    await this.say("presence", { online: true, boot: this.boot });
    const dueInMs = this.#reportedAt + this.#everyMs() - clock.now();
    const isSettled = !this.applies && !this.verifies && this.acks.at(-1)?.report === this.number;
    const isUnchanged = isDirect && isSettled && dueInMs > 0;
    const greeted = this.hello(isUnchanged ? { unchangedAt: formatTimestamp(clock.now()) } : {});
    if (isUnchanged) this.#stepAfter(dueInMs);
    else this.#step();
    await greeted;
  }

  #receive(topic: string, frame: Uint8Array): void {
    const isAssignment = topic.endsWith("/down/assign");
    // The broker sends the last set again after each connect, which is no news to an agent.
    if (isAssignment && Buffer.from(frame).toString("base64") === this.#assignments.at(-1)) return;
    if (isAssignment && !this.isInstant) [this.applies, this.verifies] = [true, true];
    this.hear(topic, frame);
    if (topic.endsWith("/down/ack") && this.acks.at(-1)?.full === true) void this.report();
    if (!isAssignment) return;
    this.#assignments = [...(this.sick.size > 0 ? this.#assignments : []), Buffer.from(frame).toString("base64")];
    this.#step();
  }

  /** Reports, and then takes the next step of an update: to verifying, or to its end. */
  #step(): void {
    clearTimeout(this.#timer);
    if (this.#connection.link === null) return;
    void this.report();
    this.#stepAfter(this.applies ? this.#options.applyMs : this.verifies ? VERIFY_MS : this.#everyMs());
  }

  #everyMs(): number {
    const asked = this.set?.items.flatMap(({ reportEvery }) => (reportEvery ? durationMs(reportEvery) : [])) ?? [];
    return Math.min(this.#options.reportEveryMs, ...asked);
  }

  #stepAfter(delay: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      if (this.applies) this.applies = false;
      else this.verifies = false;
      this.#step();
    }, delay);
  }

  #objects(): SiteObjects {
    return this.#reported.map(({ bundle }) => {
      const reason = this.unhealthy.get(bundle);
      const object = {
        object: `apps/v1 Deployment shop/${bundle}`,
        ...(reason && { health: "failed" as const, reason }),
      };
      return { bundle, total: 1, healthy: reason ? 0 : 1, drifted: 0, objects: [object] };
    });
  }

  #facts(): SiteFacts {
    const { id, diskFree } = this;
    const system = { os: "Debian GNU/Linux 12 (bookworm)", kernel: "6.1.0-40-amd64", architecture: "amd64" };
    return { nodes: [{ name: `${id}-node`, kubernetes: "v1.34.3+k3s1", ...system, diskFree }] };
  }
}

function withNoCrashes(item: ReportItem, now: number): ReportItem {
  const age = Math.max(0, Math.floor((now - Date.parse(item.since)) / 1000));
  const quiet = (watched: number) => ({ crashes: 0, hours: 0, watched });
  const counts = { age, total: 0, watched: age, day: quiet(Math.min(age, 86_400)), before: quiet(7 * 86_400) };
  return { ...item, crashes: { ...counts, further: counts } };
}

/** Returns the events that an agent writes between two reports of a bundle. */
function eventsOf(before: ReportItem | undefined, item: ReportItem): Omit<NewEvent, "at">[] {
  const { bundle, digest, state, failed } = item;
  const events: Omit<NewEvent, "at">[] = [];
  if (failed !== undefined && failed.digest !== before?.failed?.digest)
    events.push({ kind: "reverting", bundle, digest: failed.digest, code: failed.code, words: FAILURE });
  const hasChanged = state !== before?.state || digest !== before.digest;
  // A site that updates in no time has sent no report in between.
  if (state === "committed" && digest !== before?.digest) events.push({ kind: "applying", bundle, digest });
  if (hasChanged && (state === "applying" || state === "committed" || state === "reverted"))
    events.push({ kind: state, bundle, digest });
  return events;
}
