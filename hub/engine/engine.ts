import type { DriveContent } from "../../shared/contract/api/drives.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import { BUILT_AT } from "../../shared/process/built-at.ts";
import { SerialQueue } from "../../shared/process/serial-queue.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import type { Bus, BusEvents, Violation } from "../broker/bus.ts";
import { mustWaitToConnect } from "../fleet/clones.ts";
import { missingAtStart } from "../fleet/gaps.ts";
import { lastHeardAt, lostDecisions } from "../fleet/lost-decisions.ts";
import { hasNewFailure } from "../fleet/requests.ts";
import type { Site, Span } from "../fleet/site.ts";
import { Inbox } from "../messages/inbox.ts";
import { type IncomingMessage, receiveMessage } from "../messages/open-message.ts";
import { type Signer, signAssignments } from "../messages/sign-frame.ts";
import type { CommandOutcome, FleetCommand, FleetCommandResult, RunCommand, SiteCommand } from "../people/commands.ts";
import { forbidden, whyNotDuringPause } from "../people/limit-pause.ts";
import { type PolledRepository, RepositoryPoller } from "../repository/repository-poller.ts";
import type { RepositoryState } from "../repository/repository-state.ts";
import type { ArchivedRun } from "../rollout/model/archived-run.ts";
import { isFinal, type Run } from "../rollout/model/run.ts";
import type { RollbackPreview } from "../rollout/requests/record-revert.ts";
import { notice } from "../store/notice.ts";
import {
  type Batch,
  type CommitStatus,
  EVENT_DAYS,
  type ExpiredRows,
  type Notice,
  type Store,
  type Writer,
} from "../store/store.ts";
import { connectionOf, siteAsShown } from "../views/sites/connection.ts";
import type { HubPort, PreviewFacts, SitePreview, Snapshot } from "../views/snapshot.ts";
import { ArchiveReader } from "./archive-reader.ts";
import { logAuditEntry, operationAuditEntry, recordAuditEntries, rootAuditEntries } from "./audit-entries.ts";
import { planBundleRevert } from "./bundle-revert.ts";
import { ClockWatch } from "./clock-watch.ts";
import { planCommand } from "./commands.ts";
import { type DecisionInput, decide } from "./decide.ts";
import { DiffCollector } from "./diff-collector.ts";
import { driveContentFor, visitToStore } from "./drives.ts";
import type { EngineState } from "./engine-state.ts";
import { ErrorLog } from "./error-log.ts";
import { followFreezes, planFleetCommand, trustClockInput } from "./fleet-commands.ts";
import { nextFreezeChange } from "./freezes.ts";
import { planMarks } from "./mark-known.ts";
import { previewFile } from "./preview-file.ts";
import { type ProcessedMessages, processMessages } from "./process-messages.ts";
import { Publisher } from "./publisher.ts";
import { isRebuilt, REBUILT } from "./rebuilt-hub.ts";
import { ReconnectWait } from "./reconnect-wait.ts";
import { RefusalLog } from "./refusal-log.ts";
import { sitesWithNewRecords } from "./replaced-records.ts";
import { rewind } from "./rewind.ts";
import { rolloutChanges } from "./rollout-changes.ts";
import { afterCommandBy, planSiteCommand, previewSiteCommands } from "./site-commands.ts";
import { dueChecks, type ReadFiles, runChecks, withResults } from "./stop-checks.ts";
import { WakeTimer } from "./wake-timer.ts";

/** After a task that changed something or failed, the next decision follows within this time. */
const FOLLOW_UP_MS = 1_000;
/**
 * Each decision passes the gates of all runs, however few sites have reported, and some gates read
 * the whole fleet. So in a large fleet, stored messages wait for this multiple of the time that the
 * last decision took, and one decision covers all of them.
 */
const REST = 20;
const RESTS_FROM_SITES = 200;
/**
 * `skerry` waits 30 s for an answer. A command that `skerry` reports as failed must not run later.
 */
const COMMAND_WAIT_MS = 20_000;
/** People must be able to see and pause runs while the Git server is slow or silent. */
const FIRST_POLL_MS = 10_000;
const SYNC_TIMEOUT_MS = 60_000;
const MAX_CONNECTION_CHANGES = 1_000;
const MAX_FAULTS = 50_000;
const MAX_AWAITED_COMMITS = 100;

/**
 * The engine is the hub's only writer. Messages, commands, changes of the fleet repository and
 * timers become tasks in a queue, which run one after the other. A task stores its input, decides
 * based on the stored state, and stores the decision. Only then does it log, show, acknowledge and
 * publish anything. If it cannot store, nothing changes.
 */
export class Engine implements HubPort, BusEvents {
  private readonly options: EngineOptions;
  private readonly state: EngineState;
  private readonly signer: Signer;
  private readonly inbox: Inbox;
  private readonly repositoryPoller: RepositoryPoller;
  /** Holds what was read from the fleet repository but is not stored yet. */
  private repositoryState: RepositoryState | null = null;
  private readonly refusals: RefusalLog;
  private readonly errors: ErrorLog;
  private readonly publisher: Publisher;
  private readonly diffCollector: DiffCollector;
  private readonly reconnectWait: ReconnectWait;
  private readonly clockWatch: ClockWatch;
  private readonly archiveReader: ArchiveReader;
  private readonly wakeTimer: WakeTimer;
  private readonly subscribers = new Set<() => void>();
  private readonly queue = new SerialQueue();
  private readonly heardBeforeStartAt: number;
  /** Each of these commits has caused a poll already, and may never arrive. */
  private awaitedCommits: readonly string[] = [];
  private isDecisionQueued = false;
  /** Until this monotonic time, only a message about a failure leads to a decision at once. */
  private restsUntil = Number.NEGATIVE_INFINITY;
  /**
   * No stored time is later than this. It starts at infinity, so the first task checks all times.
   */
  private lastTime = Number.POSITIVE_INFINITY;
  private stopped = false;
  private hasDecided = false;
  private readonly firstDecision = Promise.withResolvers<void>();
  private readonly firstPoll = Promise.withResolvers<void>();
  /** This is a time of the monotonic clock. */
  private startedAt = Number.POSITIVE_INFINITY;

  constructor(options: EngineOptions) {
    this.options = options;
    const { fleet, state, assignKey: key, repository, pollMs, clock, log } = options;
    this.state = state;
    this.heardBeforeStartAt = lastHeardAt([...state.members.values()].map(({ site }) => site));
    this.signer = { fleet, key };
    this.errors = new ErrorLog(log);
    this.inbox = new Inbox({ clock, onBatch: () => void this.queue.run(() => this.receive()) });
    this.refusals = new RefusalLog({ clock, log, sites: state });
    this.publisher = new Publisher({ ...options, signer: this.signer });
    this.diffCollector = new DiffCollector({ ...options, refusals: this.refusals, publisher: this.publisher });
    this.reconnectWait = new ReconnectWait(state.members.values(), clock.monotonic());
    this.clockWatch = new ClockWatch(clock);
    this.archiveReader = new ArchiveReader(options.store);
    this.wakeTimer = new WakeTimer(clock, () => this.onTimer());
    const onPoll = (read: RepositoryState | null, message: string | null) => this.onPoll(read, message);
    const onRead = (read: RepositoryState) => this.onRead(read);
    this.repositoryPoller = new RepositoryPoller({ repository, everyMs: pollMs, clock, log, onRead, onPoll });
  }

  start(bus: Bus): void {
    this.startedAt = this.options.clock.monotonic();
    // The stored sets are held back at first, because a freeze may have begun while the hub was
    // down, and because a restored hub may have lost the pause that withdrew them.
    const resume = this.publisher.start(bus);
    const pauseIfRestored = () => (this.state.meta.restored === null ? undefined : this.decide({}));
    this.runInBackground(() => this.noteMissingSites());
    this.runInBackground(() => this.followTime().then(pauseIfRestored).finally(resume));
    this.onTimer();
    this.runInBackground(async () => this.firstDecision.resolve());
    this.repositoryPoller.start();
  }

  /**
   * Resolves when the first decision and the first poll have ended, also if they have failed.
   * Before that, `read` lacks the stored runs and the names of versions.
   */
  async whenStarted(): Promise<void> {
    await this.firstDecision.promise;
    await withTimeout(this.firstPoll.promise, { clock: this.options.clock, ms: FIRST_POLL_MS, whenLate: () => {} });
  }

  /** Only a decision gives the stored runs their status. */
  knowsRuns(): boolean {
    return this.hasDecided;
  }

  private async noteMissingSites(): Promise<void> {
    const { store, clock, trouble } = this.options;
    const disconnects = await store.lastDisconnects();
    for (const { id, site } of this.state.members.values()) {
      const signs = { disconnectedAt: disconnects.get(id), connectedUntil: trouble?.connectedUntil(site) };
      if (site.heardAt <= this.heardBeforeStartAt) this.state.setPresence(missingAtStart(site, signs, clock.now()));
    }
  }

  /** Resolves after the last task. Waiting messages are refused, so that sites send them again. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.errors.end();
    this.wakeTimer.stop();
    this.repositoryPoller.stop();
    this.firstPoll.resolve();
    this.inbox.flush();
    await this.publisher.stop();
    await this.queue.finished();
  }

  isKnownSite(site: string): boolean {
    return this.state.record(site) !== undefined && !this.state.isRetired(site);
  }

  mustWait(site: string): boolean {
    return mustWaitToConnect(this.state.site(site), this.options.clock.now());
  }

  read(): Snapshot {
    const { fleet, clock, observe } = this.options;
    const wrongClock = this.clockWatch.wrongClock(this.state.members);
    return { ...this.state.snapshot(fleet, clock.now()), ...(wrongClock && { wrongClock }), ...observe?.() };
  }

  async readWithArchived(isWanted: (run: ArchivedRun) => boolean): Promise<Snapshot> {
    const snapshot = this.read();
    const page = await this.archiveReader.page(snapshot.archive.filter(isWanted));
    const read = new Set(page.map(({ run }) => run.id));
    return {
      ...snapshot,
      runs: [...page, ...snapshot.runs],
      archive: snapshot.archive.filter(({ id }) => !read.has(id)),
    };
  }

  subscribe(onChange: () => void): () => void {
    this.subscribers.add(onChange);
    return () => this.subscribers.delete(onChange);
  }

  readonly events: HubPort["events"] = (query) => this.options.store.events(query);
  readonly diff: HubPort["diff"] = (run, hash) => this.options.store.diff(run, hash);
  readonly findPerson: HubPort["findPerson"] = (hash) => this.options.store.findPerson(hash);
  readonly connectionChanges: HubPort["connectionChanges"] = (site) =>
    this.options.store.connections({ site, limit: MAX_CONNECTION_CHANGES });
  readonly objects: HubPort["objects"] = (site) => this.publisher.questions.objects(this.siteAsShown(site));

  async eventsCompleteSince(site?: string): Promise<number | null> {
    const cutAt = await this.options.store.eventsCutAt(site);
    // A site may have had no event for a long time before its oldest stored one.
    return cutAt === null ? null : Math.min(cutAt, this.logsKeptSince());
  }

  readonly faults: HubPort["faults"] = async (query) => {
    const faults = await this.options.store.faults({ ...query, limit: MAX_FAULTS });
    return { faults, completeSince: faults[MAX_FAULTS - 1]?.until ?? this.logsKeptSince() };
  };

  private logsKeptSince(): number {
    const { clock, retentionMs = Number.POSITIVE_INFINITY } = this.options;
    return clock.now() - Math.min(retentionMs, EVENT_DAYS * 86_400_000);
  }

  readonly logs: HubPort["logs"] = async (command) => {
    await this.queue.run(() => this.commit("logs", { audit: [logAuditEntry(command, this.options.clock.now())] }));
    return this.publisher.questions.logs(this.siteAsShown(command.site), command.query);
  };

  readonly operate: HubPort["operate"] = async (command) => {
    const { site, request, who } = command;
    const audit = () => [operationAuditEntry(command, this.options.clock.now())];
    if (request.do !== "result")
      await this.queue.run(() =>
        this.commit("repair", { audit: audit(), sites: afterCommandBy(who, this.state.site(site)) }),
      );
    const outcome = await this.publisher.questions.operate(this.siteAsShown(site), request);
    // Clients poll for the result of an action, so only the answer that has the output is audited.
    if (request.do === "result" && "run" in outcome && outcome.run?.state !== "running")
      await this.queue.run(() => this.commit("logs", { audit: audit() }));
    return outcome;
  };

  /**
   * The stored presence may date from before this hub started, so the connection is computed.
   */
  private siteAsShown(id: string): Site {
    const snapshot = this.read();
    const member = snapshot.members.find((each) => each.id === id);
    const site = this.state.site(id);
    if (member === undefined) return site;
    const runs = snapshot.runs.filter(({ run }) => !isFinal(run));
    return siteAsShown({ ...member, site }, connectionOf(member, { ...snapshot, runs }));
  }

  previewSite(site: string, bundles: readonly string[], facts: PreviewFacts = new Map()): SitePreview {
    return previewSiteCommands(site, bundles, { state: this.state, now: this.options.clock.now(), facts });
  }

  previewRollback(run: string, sites?: Pick<ReadonlySet<string>, "has">): RollbackPreview | null {
    return this.state.previewRollback(run, sites, this.options.clock.now());
  }

  readonly previewFile: HubPort["previewFile"] = (file) => previewFile(file, this.state, this.options.clock.now());

  driveContent(site: string): Promise<DriveContent> {
    return this.command(async () => {
      const { content, noted } = driveContentFor(site, this.state, this.signer, this.options.clock.now());
      if (noted !== null) await this.commit("ingest", { sites: [noted] });
      return content;
    });
  }

  readonly importReport: HubPort["importReport"] = (request) =>
    this.command(async () => {
      const batch = visitToStore(request, this.options, this.options.clock.now());
      if (batch === null) return false;
      await this.commit("ingest", batch);
      await this.decide({}).catch((error) => this.errors.add(error));
      return true;
    });

  pollRepository(awaited?: string): void {
    if (awaited !== undefined) {
      if (this.awaitedCommits.includes(awaited)) return;
      this.awaitedCommits = [awaited, ...this.awaitedCommits].slice(0, MAX_AWAITED_COMMITS);
    }
    this.repositoryPoller.pollSoon();
  }

  onMessage(message: IncomingMessage): Promise<void> {
    const { fleet } = this.options;
    return this.inbox.pushOpened(receiveMessage(message, { fleet, keysOf: (site) => this.state.keysOf(site) }));
  }

  onViolation(violation: Violation): void {
    this.runInBackground(() => this.commit("breach", { notices: this.refusals.violation(violation) }));
  }

  act(command: RunCommand): Promise<Run & CommandOutcome> {
    return this.command(async () => {
      this.checkLimits(command);
      const { input, more, result } = planCommand(command, this.state, this.options.clock.now());
      if (input === null) return { ...result(), isRepeated: true };
      await this.carryOut(input, more);
      return result();
    });
  }

  readonly previewRevert: HubPort["previewRevert"] = (question) =>
    planBundleRevert({ ...question, who: "", reason: "" }, this.state, this.options.clock.now()).preview;

  readonly revert: HubPort["revert"] = (command) =>
    this.command(async () => {
      const { input, preview } = planBundleRevert(command, this.state, this.options.clock.now());
      if (input !== null) await this.carryOut(input);
      return preview;
    });

  actOnSite(command: SiteCommand): Promise<string> {
    return this.command(async () => {
      this.checkLimits(command);
      const { batch, message } = planSiteCommand(command, this.state, this.options.clock.now());
      await this.commit("hold", batch);
      this.publisher.leaveProofAtSites();
      // A stop may concern the runs of other rollouts, and the comparison follows a poll.
      if (dueChecks(this.state, this.options.clock.now()).length > 0) this.pollRepository();
      // A stored request is in effect even if the following decision fails and must be repeated.
      await this.decide({}).catch((error) => this.errors.add(error));
      if (command.verb === "sync" || command.verb === "retry") {
        const id = `sync-${this.options.clock.now().toString(36)}`;
        this.publisher.ask({ site: command.site, id, timeoutMs: SYNC_TIMEOUT_MS, what: "sync" });
      }
      return message;
    });
  }

  readonly markKnown: HubPort["markKnown"] = (command) =>
    this.command(async () => {
      const { batch, message } = planMarks(command, this.state, this.options.clock.now());
      await this.commit("hold", batch);
      return message;
    });

  actOnFleet(command: FleetCommand): Promise<FleetCommandResult> {
    return this.command(async () => {
      if (command.trustsHubClock) return this.trustClock(command);
      const { change, result } = planFleetCommand(command, this.state, this.options.clock.now());
      if (change === null) return { ...result(), isRepeated: true };
      await this.carryOut(change.input, change.more);
      return result();
    });
  }

  private async trustClock(command: FleetCommand): Promise<FleetCommandResult> {
    const undo = this.clockWatch.overrule(this.state.members);
    try {
      await this.carryOut(trustClockInput(command, this.options.clock.now()));
    } catch (error) {
      undo();
      throw error;
    }
    return { runs: [], left: [] };
  }

  /** A decision does not see the sites that are stored with it, so a second decision follows. */
  private async carryOut(input: DecisionInput, more: Batch = {}): Promise<void> {
    await this.decide(input, more);
    this.publisher.leaveProofAtSites();
    if (more.sites?.length) await this.decide({}).catch((error) => this.errors.add(error));
  }

  /**
   * Runs a command. No assignment is published meanwhile, and the command sees everything that
   * sites have sent so far.
   */
  private command<T>(work: () => Promise<T>): Promise<T> {
    const { clock } = this.options;
    const latest = clock.monotonic() + COMMAND_WAIT_MS;
    const resume = this.publisher.holdAssignments();
    const task = async () => {
      await this.inbox.drain(() => this.receive());
      await this.followTime();
      if (clock.monotonic() <= latest) return work();
      throw new AppError("busy", "the command waited too long in the hub, and has changed nothing", {
        fix: "give it again; if that fails too, see `skerry-hub doctor`",
      });
    };
    return this.queue.run(task).finally(resume);
  }

  /**
   * This check runs inside the command's task, because a pause may have begun while it was queued.
   */
  private checkLimits({ verb, isLimited }: RunCommand | SiteCommand): void {
    const refusal = isLimited === true ? whyNotDuringPause(verb, this.state.meta) : null;
    if (refusal !== null) throw forbidden(refusal);
  }

  /** Call this whenever the mirror lacks other versions than before, and also before `start`. */
  setUnavailable(digests: ReadonlySet<string>): void {
    this.state.unavailable = digests;
    if (Number.isFinite(this.startedAt)) this.queueDecision();
  }

  /** A run that has left the archive in the meantime is not deleted. */
  deleteExpired({ expiredRuns = [], ...logs }: ExpiredRows): Promise<void> {
    return this.queue.run(async () => {
      if (!this.stopped)
        await this.commit("decide", { ...logs, expiredRuns: expiredRuns.filter((id) => this.state.archive.has(id)) });
    });
  }

  recordSentStatus(status: CommitStatus): Promise<void> {
    return this.queue.run(() => this.commit("status", { statuses: [status] }));
  }

  /** Stores what sites have sent, acknowledges it, and queues a decision. */
  private async receive(): Promise<void> {
    const { messages, accept, reject } = this.inbox.take();
    // A command has already processed the messages.
    if (messages.length === 0) return accept();
    try {
      if (this.stopped) throw new AppError("unreachable", "the hub is stopping");
      await this.followClock();
      const { clock } = this.options;
      const received = processMessages(messages, this.state, clock.now(), clock.monotonic() - this.startedAt);
      const reported = received.sites.filter(({ id, report }) => report !== this.state.site(id).report);
      const hasFailure = reported.some(
        ({ id, report }) => report !== null && hasNewFailure(report.body, this.state.site(id).report?.body),
      );
      await this.storeReceived(received);
      for (const [site, time] of received.siteTimes) this.clockWatch.noteTime(site, Date.parse(time));
      await this.commit("preview", this.diffCollector.verifyAnswers(received.answers));
      accept();
      this.publisher.answer(received);
      for (const site of received.presences) this.state.setPresence(site);
      this.state.unstoredConnections = received.unstoredConnections;
      // The hub needs a site's time before it opens a window.
      for (const site of received.siteTimes.keys()) this.reconnectWait.siteReturned(site, clock.monotonic());
      if (received.presences.length > 0) this.wakeTimer.wakeWithin(FOLLOW_UP_MS);
      if (received.sites.length > 0) this.decideWithin(hasFailure ? 0 : this.restsUntil - clock.monotonic());
      else if (received.presences.length > 0) this.notifySubscribers();
    } catch (error) {
      reject(error);
      this.errors.add(error);
    }
  }

  private async storeReceived(received: ProcessedMessages): Promise<void> {
    const { sites, events, connections, refused, clones, restored } = received;
    const notices = this.refusals.messageRefusals(refused);
    notices.push(...clones.map((message) => notice(this.options.clock.now(), "held", message)));
    const batch = { sites, events, connections, notices };
    if (restored === null) await this.commit("ingest", batch);
    else {
      const cause = `this hub was restored from an older state: ${restored.message}`;
      const since = Math.min(restored.heardAt, this.heardBeforeStartAt);
      await this.pauseAsRestored(lostDecisions(cause, since), restored.term, batch);
    }
    for (const message of clones) this.options.log.warn({}, message);
  }

  /**
   * Stores the batch in the same transaction as the pause. A hub that is killed between two
   * transactions would otherwise continue the runs.
   */
  private async pauseAsRestored(cause: string, term: number, batch: Batch = {}): Promise<void> {
    const message = `${cause}; runs are paused, term ${term}`;
    const notices = [...(batch.notices ?? []), notice(this.options.clock.now(), "refused", message)];
    await this.decide({}, { ...batch, notices, meta: { ...this.state.meta, term, restored: cause } });
    this.options.log.error({ term }, message);
  }

  private decideWithin(ms: number): void {
    if (ms > 0) this.wakeTimer.wakeWithin(ms);
    else this.queueDecision();
  }

  private queueDecision(): void {
    if (this.isDecisionQueued || this.stopped) return;
    this.isDecisionQueued = true;
    this.runInBackground(async () => {
      this.isDecisionQueued = false;
      await this.followTime();
      await this.decide({});
    });
  }

  /**
   * Makes a decision from the stored state and `input`, stores it with `more`, and publishes it.
   */
  private async decide(input: DecisionInput, more: Batch = {}): Promise<void> {
    const { state } = this;
    const { fleet: fleetName, lifetimeMs, clock, log } = this.options;
    let nextDecisionMs = FOLLOW_UP_MS;
    try {
      for (const archived of state.archivedRunsToLoad()) await this.unarchive(archived);
      const returning = this.reconnectWait.status(clock.monotonic());
      const { root: rootNumber } = state;
      const fleetState = {
        ...state.hubFacts(more.meta),
        suspectsClock: this.clockWatch.wrongClock(state.members) !== null,
        gaps: this.options.trouble?.gaps,
        assignments: state.assignments,
        crashes: state.crashes,
        rootNumber,
        fleetName,
        lifetimeMs,
        returning,
      };
      const [now, since] = [clock.now(), state.takeChanges()];
      const beganAt = clock.monotonic();
      const decision = decide(fleetState, input, now, since);
      const restMs = state.members.size < RESTS_FROM_SITES ? 0 : REST * (clock.monotonic() - beganAt);
      this.restsUntil = clock.monotonic() + Math.min(FOLLOW_UP_MS, restMs);
      const { runs, archive, rollouts, crashes, audit } = decision;
      const assignments = await signAssignments(this.signer, decision.sets);
      const notices = [...(more.notices ?? []), ...decision.notices];
      if (input.command === undefined) state.setStatusesOfStoredRuns(decision);
      this.hasDecided = true;
      const rows = { runs: state.runRows(runs), obsoleteDiffs: this.diffCollector.obsoleteRuns(runs) };
      const batch = { ...more, ...rows, archive, rollouts, crashes, assignments, notices, audit };
      await this.commit("decide", batch, () => state.applyDecision(decision));
      for (const { event } of decision.notices) log.info({ code: event.code }, event.words ?? event.kind);
      this.publisher.sendAssignments(assignments);
      const isSettled = runs.length + assignments.length === 0 && since?.changed.size === 0;
      if (isSettled) nextDecisionMs = decision.cache.nextCheckAt - now;
      // The wait may have ended during this decision, which has still counted with it.
      if (returning !== null) this.wakeTimer.wakeWithin(this.reconnectWait.remainingMs(clock.monotonic()));
    } finally {
      const freezeMs = nextFreezeChange(clock.now(), state.meta) - clock.now();
      this.wakeTimer.wakeWithin(Math.min(nextDecisionMs, freezeMs));
    }
  }

  private async unarchive(archived: ArchivedRun): Promise<void> {
    const { state } = this;
    const run = await this.archiveReader.take(archived);
    if (run === undefined) return;
    await this.commit("decide", { unarchived: [run.id] }, () => state.unarchive(run));
  }

  /**
   * This runs before each decision, so that no decision assigns a version after a freeze has begun.
   */
  private async followTime(): Promise<void> {
    try {
      await this.followClock();
    } catch (error) {
      this.wakeTimer.wakeWithin(FOLLOW_UP_MS);
      throw error;
    }
    const change = followFreezes(this.state, this.options.clock.now());
    if (change !== null) await this.decide(change.input, change.more).finally(this.publisher.holdAssignments());
  }

  /**
   * If the clock went back, the stored times are moved back too, unless the clock is certainly
   * wrong.
   */
  private async followClock(): Promise<void> {
    const { state } = this;
    const now = this.options.clock.now();
    if (now < BUILT_AT) return;
    if (now < this.lastTime) {
      // The next decision must not reuse the deadlines that the last decision computed.
      state.takeChanges();
      const moved = rewind(state.timedState(), now);
      if (moved !== null) {
        const message = "the clock of the hub went back: later times of runs and sites are moved into the past";
        const batch = { ...moved, runs: state.runRows(moved.runs), notices: [notice(now, "run", message)] };
        await this.commit("decide", batch, () => state.setRuns(moved.runs));
        this.options.log.warn({}, message);
      }
    }
    this.lastTime = now;
  }

  private onTimer(): void {
    this.queueDecision();
    if (this.diffCollector.requestDiffs()) this.wakeTimer.wakeWithin(FOLLOW_UP_MS);
  }

  /**
   * A new hub accepts its sites while its mirror is still filling. Versions and rollouts wait until
   * the mirror is complete.
   */
  private async onRead(read: RepositoryState): Promise<void> {
    if (this.state.roots.length > 0) return;
    const store = () => this.storeDocuments(read, [], { bundles: new Map(), rollouts: null });
    await this.queue.run(store).catch((error) => this.errors.add(error));
  }

  private async onPoll(read: RepositoryState | null, message: string | null): Promise<void> {
    this.repositoryState = read ?? this.repositoryState;
    const notices = message === null ? [] : [notice(this.options.clock.now(), "source", message)];
    const stored = this.queue.run(() => this.storeRepository(notices));
    await stored.catch((error) => this.errors.add(error)).finally(this.firstPoll.resolve);
    await this.checkStops().catch((error) => this.errors.add(error));
  }

  /**
   * The files are read outside the queue, because a slow Git server must not delay a revert. If
   * that fails, the next poll tries again.
   */
  private async checkStops(): Promise<void> {
    const { state } = this;
    const { clock, readFiles } = this.options;
    // Until the hub has read the whole repository, a version would look as if it were deleted.
    const due = this.stopped || state.rolloutFiles === null ? [] : dueChecks(state, clock.now());
    const results = await runChecks(due, readFiles, (error) => this.errors.add(error));
    if (results.size === 0) return;
    await this.queue.run(async () => {
      if (this.stopped) return;
      await this.followTime();
      await this.decide({ runs: withResults(state.runs, results) });
    });
  }

  /**
   * Stores new documents and applies changed rollout files. If that fails, the next poll tries
   * again.
   */
  private async storeRepository(notices: Notice[]): Promise<void> {
    const { repositoryState: read, state } = this;
    if (read === null) return this.commit("follow", { notices });
    await this.storeDocuments(read, notices);
    const people = await this.options.store.listPeople();
    await this.followTime();
    const past = { seen: state.rollouts, runs: state.runs.values(), people };
    await this.decide({ changes: rolloutChanges(read, past) });
    if (read.rollouts !== null) state.mainCommits = read.mainCommits;
    this.repositoryState = null;
    this.notifySubscribers();
  }

  /**
   * Stores roots and site records. `withheld` overrides the parts that must not take effect yet.
   */
  private async storeDocuments(
    read: RepositoryState,
    notices: Notice[],
    withheld: Partial<RepositoryState> = {},
  ): Promise<void> {
    const { state, refusals } = this;
    const now = this.options.clock.now();
    // What a new hub finds in the repository is not a change, so it gets no audit entries.
    const isFirst = state.roots.length === 0;
    if (isFirst && state.meta.restored === null && isRebuilt(read, this.signer.key.public))
      await this.pauseAsRestored(lostDecisions(REBUILT, 0), state.meta.term + 1);
    for (const accepted of read.roots.slice(state.roots.length)) {
      const root = { number: accepted.root.document.number, document: accepted.document };
      await this.commit("root", { root, audit: isFirst ? [] : rootAuditEntries(state.roots.at(-1), accepted, now) });
      state.roots = [...state.roots, accepted];
    }
    const records = [...read.records].filter(([site, accepted]) => state.record(site) !== accepted);
    notices.push(...refusals.newFileRefusals(read.refusals));
    const sites = sitesWithNewRecords(records, state, now);
    await this.commit("follow", {
      notices,
      sites,
      records: records.map(([site, { document, root }]) => ({ site, root, document })),
      audit: isFirst
        ? []
        : records.flatMap(([site, next]) => recordAuditEntries(state.record(site), next, read.roots, now)),
    });
    state.applyRepository({ ...read, ...withheld }, records);
    refusals.markReported(read.refusals);
    this.publisher.documentsChanged();
  }

  /**
   * Stores the batch in one transaction, unless it is empty. `onStored` runs before subscribers are
   * notified.
   */
  private async commit(effect: string, batch: Batch, onStored = (): void => {}): Promise<void> {
    const parts: unknown[] = Object.values(batch);
    if (parts.every((part) => Array.isArray(part) && part.length === 0)) return onStored();
    await this.options.writer.commit(effect, batch);
    onStored();
    this.state.applyCommitted(batch);
    this.errors.clear();
    this.notifySubscribers();
  }

  private runInBackground(work: () => Promise<void>): void {
    void this.queue.run(work).catch((error) => this.errors.add(error));
  }

  private notifySubscribers(): void {
    for (const onChange of this.subscribers) onChange();
  }
}

interface EngineOptions {
  fleet: string;
  store: Store;
  writer: Pick<Writer, "commit">;
  state: EngineState;
  repository: PolledRepository;
  readFiles: ReadFiles;
  /** Returns the part of a snapshot that describes only this moment and is never stored. */
  observe?(): Pick<
    Snapshot,
    "connected" | "dependencies" | "upkeep" | "trouble" | "alerts" | "lostHistory" | "isDatabaseGone"
  >;
  trouble?: { gaps: readonly Span[] | undefined; connectedUntil(site: Site): number } | undefined;
  assignKey: PrivateKey;
  /** Says how long an assignment set is valid. */
  lifetimeMs: number;
  pollMs: number;
  retentionMs?: number | undefined;
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
}
