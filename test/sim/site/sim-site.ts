import { HubSession } from "../../../agent/hub-link/hub-session.ts";
import { type BundleReportInput, buildReport, withProblem } from "../../../agent/hub-link/report.ts";
import { neededRecords } from "../../../agent/sources/needed-content.ts";
import type { Trust } from "../../../agent/sources/trust.ts";
import type { AgentStore, VersionMarks } from "../../../agent/store/store.ts";
import { reportIntervalMs } from "../../../agent/target/active-adoption.ts";
import { type TrustedTime, trustedTime } from "../../../agent/target/trusted-time.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { TopicKind } from "../../../shared/contract/messages/protocol.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import {
  describeSuspensions,
  type ReportedSuspension,
  suspensionsOf,
} from "../../../shared/contract/messages/suspension.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import { noJournal } from "../../../shared/ports.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import type { VerifiedSiteRecord } from "../../../shared/verify/site-record.ts";
import { VERSION } from "../../../shared/version.ts";
import { quiet } from "../../support/quiet-log.ts";
import type { SimBroker } from "../hub/sim-broker.ts";
import { FLEET, type SimContext } from "../sim-context.ts";
import type { Version } from "../versions.ts";
import type { AgentProcess as Process } from "./agent-process.ts";
import { falseReport } from "./false-report.ts";
import { SimBundle } from "./sim-bundle.ts";
import type { SimCluster } from "./sim-cluster.ts";
import { SimContentStore, SimDownloads } from "./sim-content-store.ts";
import { holdAtMost, SimHold } from "./sim-hold.ts";
import { SimLink } from "./sim-link.ts";
import { SimPreparer } from "./sim-preparer.ts";

export interface SiteOptions {
  id: string;
  key: PrivateKey;
  root: TrustedRoot;
  record: VerifiedSiteRecord;
  /** By digest. */
  versions: ReadonlyMap<string, Version>;
  emptyDisk(): AgentStore;
  clusterOf(bundle: string): SimCluster;
  /** Null if no broker answers. */
  broker(): SimBroker | null;
}

/**
 * A site with the agent's real decisions and messages, and a simulated cluster, disk and sources.
 * Each cycle is like one of `agent/reconcile/loop.ts`.
 */
export class SimSite {
  readonly id: string;
  /** It has no connection to the hub. */
  dark = false;
  /** Says when `darken` last cut the site off. */
  darkSince = 0;
  /** It hears the hub, but all that it sends is lost. */
  isMute = false;
  /** It has no Git server and no mirror. */
  private isCutOff = false;
  /** It reports all assigned versions as healthy, without running them. */
  lies = false;
  /** `offset` is the error in ms. `synced`: the host claims that the clock is right. */
  readonly clock = { offset: 0, synced: true };
  readonly hold: SimHold;
  record: VerifiedSiteRecord;
  cache: AgentStore;
  private shelf = new SimContentStore();
  private readonly context: SimContext;
  private readonly options: SiteOptions;
  /** Version marks in the cluster, which survive a lost disk. */
  private readonly vault = new Map<string, VersionMarks>();
  /** By number: the records that it still has. No source has them any more. */
  private readonly olderRecords = new Map<number, SiteRecord>();
  private process: Process | null = null;
  private suspended: ReportedSuspension[] = [];

  constructor(context: SimContext, options: SiteOptions) {
    this.context = context;
    this.options = options;
    this.id = options.id;
    this.record = options.record;
    this.cache = options.emptyDisk();
    this.hold = new SimHold(context);
    this.boot();
  }

  get connected(): boolean {
    return this.process?.link.connected ?? false;
  }

  set(): AssignmentSet | null {
    return this.process?.talk.currentAssignment() ?? null;
  }

  /** Runs a cycle now, or after the present one. */
  wake(): void {
    const { process } = this;
    if (process === null) return;
    process.again = true;
    if (!process.running) void this.cycles(process);
  }

  learn(record: SiteRecord): void {
    if (record.number <= this.record.number) return;
    this.olderRecords.set(this.record.number, this.record);
    this.record = record as VerifiedSiteRecord;
    this.wake();
  }

  /** It has downloaded the version before anybody asks for it. */
  stock(version: Version): void {
    this.shelf.take(version, this.id);
  }

  darken(dark: boolean): void {
    if (dark && !this.dark) this.darkSince = this.context.queue.now;
    this.dark = dark;
    if (dark) this.process?.link.cut();
  }

  /** Connects again at once, and so sends what the hub has not confirmed. */
  reconnect(): void {
    this.process?.link.reconnect();
  }

  cutOff(isCutOff: boolean): void {
    this.isCutOff = isCutOff;
    this.wake();
  }

  /** Until the agent ends. */
  failCycles(isFailing: boolean): void {
    const { process } = this;
    if (process?.lastReport == null) return;
    process.failsAfter = isFailing ? (process.failsAfter ?? this.cache.counters().report) : null;
    this.wake();
  }

  sentWhileFailing({ boot, number }: Report): boolean {
    return this.process?.boot === boot && this.process.failsAfter !== null && number > this.process.failsAfter;
  }

  crash(backInMs: number): void {
    const { process } = this;
    if (process === null) return;
    this.process = null;
    process.ended = true;
    process.fetches.end();
    process.preparer.end();
    process.holding.stop();
    this.hold.killed();
    void process.link.close();
    this.context.queue.after(backInMs, () => this.boot());
  }

  loseDisk(backInMs: number): void {
    this.crash(backInMs);
    this.cache = this.options.emptyDisk();
    this.shelf = new SimContentStore();
    this.olderRecords.clear();
    this.suspended = [];
    this.hold.lostDisk();
    this.context.checker.atSites.diskLost(this.id);
  }

  /** As `skerry-agent suspend`. It replaces an earlier suspension. */
  suspend(bundle: string, forMs: number): void {
    const suspended: ReportedSuspension[] = [{ bundle, by: "site", note: "", seconds: forMs / 1000 }];
    this.suspended = suspended;
    this.context.queue.after(forMs, () => {
      if (this.suspended === suspended) this.suspended = [];
      this.wake();
    });
    this.wake();
  }

  /** As `skerry site restart`, which an agent refuses during an update. */
  restartPods(bundle: string, takesMs: number): void {
    if (this.process === null || this.bundle(this.process, bundle).isMoving()) return;
    this.options.clusterOf(bundle).restartPods(this.context.queue.now + takesMs);
    this.wake();
  }

  /** The objects of a bundle break down, or work again, and the agent sees that. */
  changeHealth(bundle: string, change: "breakDown" | "repair"): void {
    this.options.clusterOf(bundle)[change](this.context.queue.now);
    this.wake();
  }

  /** Objects were changed by hand, and the agent restored them. */
  drifts(times: number): void {
    const at = formatTimestamp(this.context.queue.now);
    const drift = { at, kind: "drift", words: "put back" } as const;
    this.cache.addEvents(Array.from({ length: times }, () => drift));
    this.wake();
  }

  private boot(): void {
    if (this.process !== null) return;
    const { context, cache, options } = this;
    const { trace, queue, random } = context;
    trace.event(`${this.id} boot`);
    const boot = random.boot();
    const clock = {
      now: () => queue.now + this.clock.offset,
      monotonic: () => queue.now,
      after: (ms: number, run: () => void) => queue.after(ms, run),
    };
    const process: Process = {
      boot,
      bundles: new Map(),
      fetches: new SimDownloads(context, this.id, this.shelf, {
        isCutOff: () => this.isCutOff,
        onCame: () => this.wake(),
      }),
      preparer: new SimPreparer({
        context,
        site: this.id,
        cache,
        versions: options.versions,
        boot,
        record: () => this.record,
        clusterOf: options.clusterOf,
        isForged: (digest) => this.shelf.isForged(digest),
        wanted: (bundle, set) => this.bundle(process, bundle).wanted(set, "prepare"),
        onChange: () => this.wake(),
      }),
      holding: this.hold.started(cache, {
        maxHoldMs: () => holdAtMost(cache, options.versions),
        onChange: () => this.wake(),
      }),
      marksKnown: cache.versionMarks().size > 0,
      lastReport: null,
      failsAfter: null,
      again: false,
      running: false,
      ended: false,
      cancelWake: () => {},
      talk: new HubSession({
        store: context.checker.atSites.watchStore(this.id, cache),
        clock,
        journal: noJournal,
        // The agent logs unexpected errors and continues. Here they fail the story.
        log: {
          ...quiet,
          error: (fields, words) => context.checker.fail("noFault", `${words}: ${JSON.stringify(fields)}`, [this.id]),
        },
        sender: { fleet: FLEET, site: this.id, key: options.key, format: "plain" },
        boot,
        agent: VERSION,
        trust: () => this.trust(),
        onChange: () => this.wake(),
        requestPull: () => {},
        onNews: () => {},
        onTrustMessage: () => {},
        siteLogs: async () => ({ logs: [], more: 0 }),
        siteObjects: async () => [],
      }),
      link: null as unknown as SimLink,
    };
    this.process = process;
    if (!process.marksKnown) queue.after(random.delay(3_000), () => this.readVault(process));
    process.link = new SimLink(context, {
      site: this.id,
      reach: () => (this.dark || this.isDeaf() ? null : options.broker()),
      isMute: () => this.isMute,
      will: () => process.talk.presenceFrame(false),
      onUp: () => {
        trace.event(`${this.id} connected`);
        void process.talk.onConnect();
      },
      onMessage: (kind, frame) => this.hear(process, kind, frame),
    });
    process.talk.setLink(process.link);
    this.wake();
  }

  private hear(process: Process, kind: TopicKind, frame: Uint8Array): void {
    if (process.ended) return;
    const before = process.talk.currentAssignment();
    process.talk.onMessage(kind, frame);
    const after = process.talk.currentAssignment();
    if (after !== null && after !== before) this.context.checker.atSites.assignmentAccepted(this.id, after);
  }

  private readVault(process: Process): void {
    if (process.ended) return;
    for (const [bundle, marks] of this.vault) this.cache.raiseVersionMarks(bundle, marks);
    process.marksKnown = true;
    this.wake();
  }

  private async cycles(process: Process): Promise<void> {
    process.running = true;
    while (process.again && !process.ended) {
      process.again = false;
      process.cancelWake();
      await this.cycle(process);
    }
    process.running = false;
  }

  private async cycle(process: Process): Promise<void> {
    const { context, cache } = this;
    const now = context.queue.now;
    context.trace.event(`${this.id} cycle`);
    const set = process.talk.currentAssignment();
    if (process.failsAfter !== null && process.lastReport !== null) {
      const interval = reportIntervalMs(set?.items ?? []);
      void process.talk.sendReport(
        withProblem(process.lastReport, { kind: "cycle", message: "a bug" }, false),
        interval,
      );
      process.cancelWake = context.queue.after(5_000 * context.stretch, () => this.wake());
      return;
    }
    const time = this.time();
    const { marksKnown: versionMarksKnown } = process;
    const maintenanceHold = process.holding.update();
    if (process.holding.message() !== null && this.hold.isOver(holdAtMost(cache, this.options.versions)))
      context.checker.fail("held", `${this.id} reports a hold for longer than its versions allow`, [this.id]);
    const names = [...(set?.items ?? []), ...cache.bundleStates()].map(({ bundle }) => bundle);
    const situations: BundleReportInput[] = [];
    for (const name of new Set(names)) {
      const suspension = describeSuspensions(suspensionsOf({ suspended: this.suspended }, name));
      const situation = this.bundle(process, name).run(set, { time, versionMarksKnown, maintenanceHold, suspension });
      if (situation !== null) situations.push(situation);
    }
    const prepared = process.preparer.look(set, { time, versionMarksKnown, now: now + this.clock.offset });
    for (const number of this.olderRecords.keys())
      if (!neededRecords(cache, set).has(number)) this.olderRecords.delete(number);
    if (this.isDeaf()) process.link.cut();
    const every = reportIntervalMs(set?.items ?? []);
    const report = buildReport({
      boot: process.boot,
      assignment: set === null ? null : [set.term, set.number],
      root: 1,
      record: this.record.number,
      head: null,
      staleSince: null,
      now: now + this.clock.offset,
      synced: time.synced,
      holdReason: process.holding.message(),
      suspended: this.suspended,
      bundles: situations,
      prepared,
      refused: this.shelf.refused(set),
      decisions: [...process.bundles.values()].flatMap(({ lastDecision }) => lastDecision ?? []),
    });
    process.lastReport = report;
    void process.talk.sendReport(this.lies && set !== null ? falseReport(report, set) : report, every);
    if (!process.ended) this.sleep(process, every);
  }

  private sleep(process: Process, every: number): void {
    const now = this.context.queue.now;
    const waits = [...process.bundles.values()].map((bundle) => bundle.wakeIn(now));
    const soonest = [...waits, process.preparer.wakeIn(now), process.talk.wakeIn(every)].filter(
      (wait) => wait !== null,
    );
    if (soonest.length === 0) return;
    process.cancelWake = this.context.queue.after(Math.min(...soonest), () => this.wake());
  }

  private bundle(process: Process, name: string): SimBundle {
    const known = process.bundles.get(name);
    if (known !== undefined) return known;
    const { context, options } = this;
    const fresh = new SimBundle(name, {
      context,
      site: this.id,
      cache: this.cache,
      vault: this.vault,
      cluster: options.clusterOf(name),
      versions: options.versions,
      boot: process.boot,
      hold: this.hold,
      record: () => this.record,
      recordOnDisk: (number) => (number === this.record.number ? this.record : this.olderRecords.get(number)),
      trust: () => this.trust(),
      time: () => this.time(),
      stored: (digest) => this.shelf.stored(digest),
      fetch: (version) => process.fetches.begin(version),
    });
    process.bundles.set(name, fresh);
    return fresh;
  }

  private isDeaf(): boolean {
    const { now } = this.context.queue;
    return this.cache.bundleStates().some(({ bundle }) => this.options.clusterOf(bundle).isDeaf(now));
  }

  private time(): TrustedTime {
    return trustedTime(
      { now: this.context.queue.now + this.clock.offset, synced: this.clock.synced },
      this.cache.minimumTime(),
    );
  }

  private trust(): Trust {
    const { root } = this.options;
    return { roots: new Map([[1, root]]), root, record: this.record, head: null };
  }
}
