import { randomBytes } from "node:crypto";
import { durationMs, formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { descriptionOf } from "../../shared/contract/documents/site-details.ts";
import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import { isActionRequest } from "../../shared/contract/messages/site-operation.ts";
import { describeSuspensions } from "../../shared/contract/messages/suspension.ts";
import { abbreviationWarning } from "../../shared/cron.ts";
import { freeDiskPercent, freeDiskSpace } from "../../shared/files/free-disk-space.ts";
import { ClockSync } from "../../shared/process/clock-sync.ts";
import { VERSION } from "../../shared/version.ts";
import type { AgentConfig } from "../config.ts";
import type { ActionRunner } from "../features/actions/action-runner.ts";
import { adoptionOutlook, adoptionTakeover } from "../features/adopt/adoption-outlook.ts";
import { adoptRequestDir } from "../features/adopt/request-files.ts";
import { watchAdoptRequests } from "../features/adopt/request-watcher.ts";
import { CrashCounter } from "../features/crashes/crash-counter.ts";
import { crashFile } from "../features/crashes/crash-file.ts";
import { CrashFinder } from "../features/crashes/crash-finder.ts";
import { podOwnerOf } from "../features/crashes/crash-owners.ts";
import { holdFiles, releaseHold, writeHoldRequest } from "../features/hold/hold-files.ts";
import { openHoldTracker } from "../features/hold/hold-tracker.ts";
import { ImageKeeper } from "../features/images/image-keeper.ts";
import { ImageLoop } from "../features/images/image-loop.ts";
import { RegistryProbe } from "../features/images/registry-probe.ts";
import { SiteMirror } from "../features/images/site-mirror.ts";
import { logSourceOf } from "../features/logs/log-source.ts";
import { readLogs } from "../features/logs/read-logs.ts";
import { operableBundleOf } from "../features/operations/operable-bundles.ts";
import { operationFiles, watchLocalRequests } from "../features/operations/operation-files.ts";
import { OperationTracker } from "../features/operations/operation-tracker.ts";
import { repairSite } from "../features/repair/repair-site.ts";
import { decryptSecrets } from "../features/secrets/decrypt.ts";
import { BundleTrials } from "../features/try/bundle-trials.ts";
import { HubSession } from "../hub-link/hub-session.ts";
import { siteObjects, workloadNamespaces } from "../hub-link/site-objects.ts";
import { listWorkloadPods } from "../hub-link/workload-pods.ts";
import { BackupSync } from "../identity/backup-sync.ts";
import { siteFingerprinter } from "../observe/fingerprint.ts";
import { LiveState } from "../observe/live-state.ts";
import { ReconcileLoop } from "../reconcile/loop.ts";
import { RootFollower } from "../rights/follow-root.ts";
import { neededDigests } from "../sources/needed-content.ts";
import { Puller } from "../sources/puller.ts";
import { loadTrust, type SiteIdentity, type Trust } from "../sources/trust.ts";
import { buildStatus } from "../status/build-status.ts";
import { socketPath } from "../status/client.ts";
import { metricsText } from "../status/metrics.ts";
import { serveStatus } from "../status/server.ts";
import type { Status } from "../status/status.ts";
import { whyNoOperation } from "../target/owner-rules.ts";
import { answerVisit } from "./answer-visit.ts";
import { FactsWatcher } from "./facts-watcher.ts";
import { HubAccess } from "./hub-access.ts";
import { namedImages } from "./named-images.ts";
import { SignedNetwork } from "./signed-network.ts";
import type { Site } from "./site.ts";
import { SiteOwner } from "./site-owner.ts";
import { readTrustedTime, recordClockChange, startedMessage } from "./site-time.ts";
import { answerTrial } from "./trial-host.ts";

/** Creates the parts of one running agent, and connects their notifications. */
export class Agent {
  private readonly config: AgentConfig;
  private readonly site: Site;
  private readonly identity: SiteIdentity;
  /** A random id for this start of the agent. */
  private readonly boot = randomBytes(8).toString("hex");
  private readonly startedAt: string;
  private trust: Trust;
  readonly hub: HubAccess;
  private readonly network: SignedNetwork;
  private readonly clockSync: ClockSync;
  private readonly backupSync: BackupSync;
  private readonly live: LiveState;
  private readonly crashFinder: CrashFinder;
  private readonly crashCounter: CrashCounter;
  private readonly hold: ReturnType<typeof openHoldTracker>;
  private readonly owner: SiteOwner | undefined;
  private readonly operationTracker: OperationTracker;
  private readonly stopWatchingRequests: () => void;
  private readonly trials: BundleTrials;
  private actions: Promise<ActionRunner> | undefined;
  private readonly hubSession: HubSession;
  private readonly facts: FactsWatcher;
  private readonly puller: Puller;
  private readonly loop: ReconcileLoop;
  /** Only an agent that runs in the cluster manages images. */
  private readonly images: { mirror: SiteMirror; keeper: ImageKeeper; loop: ImageLoop } | undefined;
  private readonly stopAdopting: () => Promise<void>;
  private stopServing = () => {};
  /** Requests a reconcile cycle. */
  private readonly wake = () => this.loop.wake();

  constructor(config: AgentConfig, site: Site) {
    const { store, clock, log, reportKey, boxKey } = site;
    this.config = config;
    this.site = site;
    this.startedAt = formatTimestamp(clock.now());
    this.identity = {
      site: config.site,
      reportKey: reportKey.publicLine,
      box: boxKey.publicLine,
      rootDigest: config.root.digest,
      unseal: (bundle, record) => decryptSecrets(bundle, record, boxKey.identity),
    };
    this.trust = loadTrust(store, this.identity, log);
    this.clockSync = new ClockSync({
      ...site,
      file: config.clock.syncedFile,
      onChange: () => {
        recordClockChange(store, clock, log, this.time());
        this.wake();
      },
    });
    this.backupSync = new BackupSync({
      ...site,
      reportKey: reportKey.privateText,
      boxKey: boxKey.privateText,
      network: { read: () => this.network.history, restore: (text) => this.network.restore(text, this.trust.record) },
      suspensions: {
        read: () => this.operationTracker.backup(),
        restore: (text) => this.operationTracker.restore(text),
      },
      onRoots: (message) => this.puller.acceptRelayed(message),
      onChange: this.wake,
    });
    const fingerprint = siteFingerprinter(boxKey.identity.secret);
    this.live = new LiveState({
      ...site,
      fingerprint,
      onChange: this.wake,
      onFailure: (failure) => this.crashFinder.onFailure(failure),
    });
    this.crashFinder = new CrashFinder({
      ...site,
      live: this.live,
      onChange: this.wake,
      ownerOf: (object, created) =>
        podOwnerOf(object, created, {
          live: this.live.view(),
          state: site.store.bundleState(object.bundle),
          view: this.loop.viewOf(object.bundle),
        }),
      onCrashes: (crashes) => this.crashCounter.add(crashes),
    });
    this.crashCounter = new CrashCounter({
      ...site,
      file: crashFile(config.dataDir, log),
      isClockSynced: () => this.time().synced,
      onChange: this.wake,
    });
    this.hold = openHoldTracker({
      ...site,
      files: holdFiles(config),
      maxHoldMs: () => this.loop.longestHoldMs(),
      onChange: this.wake,
    });
    for (const warning of config.owner?.windows?.map(({ zone }) => abbreviationWarning(zone, "owner.windows")) ?? [])
      if (warning !== null) log.warn({}, warning);
    this.owner =
      config.owner &&
      new SiteOwner(config.owner, {
        ...site,
        dataDir: config.dataDir,
        time: () => this.time(),
        holdMessage: () => this.hold.tracker.message(),
        waitingUpdates: () => this.loop.waitingUpdates(),
        onChange: this.wake,
      });
    this.operationTracker = new OperationTracker({
      ...site,
      files: operationFiles(config.dataDir, log),
      isClockSynced: () => this.time().synced,
      onChange: this.wake,
    });
    this.stopWatchingRequests = watchLocalRequests(config.dataDir, clock, () => this.operationTracker.update());
    this.trials = new BundleTrials({
      ...site,
      fleet: config.fleet,
      site: config.site,
      live: this.live,
      trust: () => this.trust,
      bundles: () => this.loop.runningBundles(),
      viewOf: (bundle) => this.loop.viewOf(bundle),
      isSuspended: (bundle) => this.operationTracker.message(bundle) !== null,
      onChange: this.wake,
    });
    this.facts = this.createFactsWatcher();
    this.hubSession = this.createHubSession();
    this.hub = new HubAccess({
      config,
      site,
      session: this.hubSession,
      boot: this.boot,
      trust: () => this.trust,
      isPaused: () => this.pauseReason() !== null,
      onUp: () => this.puller.pullNow(),
      onRoots: (message) => this.puller.acceptRelayed(message),
    });
    this.network = new SignedNetwork({ config, site, hub: this.hub, pull: () => this.puller.pullNow() }, this.wake);
    this.puller = this.createPuller();
    this.images = this.createImages();
    this.loop = this.createLoop(fingerprint);
    this.stopAdopting = this.watchAdoptions();
  }

  async start(): Promise<void> {
    const { store, clock } = this.site;
    this.stopServing = this.serveStatus();
    await this.clockSync.check();
    store.addEvents([{ at: this.startedAt, kind: "started", words: startedMessage(this.time()) }]);
    // Normally the pull that brings a new root reports this, but the agent may have been stopped at
    // that moment.
    if (this.trust.record === null && store.latestRecord() !== null) {
      const message = "the stored site record is not valid under the current root: no new version is accepted";
      store.addEvents([{ at: formatTimestamp(clock.now()), kind: "refused", code: "record", words: message }]);
    }
    if (this.config.joinFileWarning !== undefined) {
      this.site.log.error({}, this.config.joinFileWarning);
      store.addEvents([{ at: this.startedAt, kind: "refused", code: "config", words: this.config.joinFileWarning }]);
    }
    this.site.failover?.onPauseChange(() => this.onPauseChange());
    this.syncBackup();
    this.facts.start();
    if (this.operationTracker.update().runs.some(({ run }) => run.state === "running")) await this.actionRunner();
    if (this.trust.root !== null) this.onTrustChange(this.trust);
    this.wake();
    this.puller.pullNow();
  }

  /** Also closes the shared parts in `Site`. */
  async stop(): Promise<void> {
    const { backupLive, sources, kube, store } = this.site;
    this.site.failover?.onPauseChange(() => {});
    this.stopServing();
    this.clockSync.stop();
    this.facts.stop();
    this.images?.mirror.stop();
    await this.network.stop();
    await this.stopAdopting();
    await this.puller.stop();
    await this.loop.stop();
    this.crashFinder.stop();
    this.crashCounter.stop();
    this.hold.stop();
    (await this.actions)?.stop();
    this.stopWatchingRequests();
    this.operationTracker.stop();
    this.trials.stop();
    this.live.close();
    backupLive.close();
    await this.hub.close();
    await Promise.all(sources.map((source) => source.close()));
    // Closing the client ends a write of the backup that is waiting for the API server.
    kube.close();
    await this.backupSync.stop();
    store.close();
  }

  syncBackup(): void {
    this.backupSync.sync();
  }

  status(): Status {
    const { store, clock } = this.site;
    const { config, trust, hub, loop } = this;
    const { sources, lastSuccessAt } = this.puller.sourceStatus();
    const running = {
      since: this.startedAt,
      synced: this.time().synced,
      retired: trust.record?.retired === true,
      hub: hub.status(formatOptional(store.lastAckAt())),
      networkSettings: this.network.report,
      held: this.hold.tracker.status(),
      suspended: this.operationTracker.message() ?? describeSuspensions(this.trials.suspensions()),
      sources,
      sourcedAt: formatOptional(lastSuccessAt),
      latest: loop.latestReport(),
      assigned: loop.desiredVersions(),
      name: descriptionOf(trust.record?.values ?? {}).displayName,
      waiting: loop.waitingUpdates().flatMap(({ shown }) => shown ?? []),
      crashesOf: (bundle: string) => this.crashCounter.reported(bundle),
    };
    return buildStatus(config, store, running, clock.now());
  }

  private pauseReason(): string | null {
    return this.site.failover?.pauseReason() ?? null;
  }

  private onPauseChange(): void {
    const { store, clock } = this.site;
    this.hub.onPauseChange();
    this.wake();
    const message = "the agent goes on after a pause, in which its API server did not answer";
    if (this.pauseReason() === null)
      store.addEvents([{ at: formatTimestamp(clock.now()), kind: "started", words: message }]);
  }

  private time() {
    const { clock, store } = this.site;
    return readTrustedTime(clock, this.clockSync, store);
  }

  /** A site that adopts versions without a hub ignores what an earlier hub assigned. */
  private assignments(): AssignmentSet | null {
    return this.config.adopt === "always" ? null : this.hubSession.currentAssignment();
  }

  private createFactsWatcher(): FactsWatcher {
    return new FactsWatcher({
      ...this.site,
      volumeFree: this.site.trial.deployment === null ? null : () => freeDiskPercent(this.config.dataDir),
      onChange: this.wake,
      onDownNodes: (nodes) => this.live.setDownNodes(nodes),
      onTaintedNodes: (nodes) => this.live.setTaintedNodes(nodes),
      onDiskPressure: (words) => {
        const { store, clock, log } = this.site;
        log.warn({}, words);
        store.addEvents([{ at: formatTimestamp(clock.now()), kind: "disk", words }]);
      },
      onClockJump: () => {
        this.hubSession.forgetReport();
        this.wake();
      },
    });
  }

  private createHubSession(): HubSession {
    const { fleet, site, wire } = this.config;
    return new HubSession({
      ...this.site,
      sender: { fleet, site, key: this.site.reportKey.key, format: wire },
      boot: this.boot,
      agent: VERSION,
      trust: () => this.trust,
      onChange: this.wake,
      requestPull: () => this.puller.pullNow(),
      onSyncRequest: () => this.images?.keeper.endDiskWaits(),
      onNews: () => this.puller.expectNews(),
      onTrustMessage: (message) => this.puller.acceptRelayed(message),
      facts: () => this.facts.current(),
      networkSettings: () => this.network.report,
      onAck: () => this.hub.onAck(),
      silence: () => this.hub.silence,
      siteLogs: (query) =>
        readLogs(
          this.loop
            .runningBundles()
            .map((bundle) => logSourceOf(bundle, this.crashCounter.lastLog(bundle.state.bundle))),
          query,
          this.site.kube,
        ),
      operations: {
        carryOut: async (request) =>
          isActionRequest(request)
            ? (await this.actionRunner()).answer(request)
            : repairSite(request, this.operationDeps()),
        syncedTime: () => (this.time().synced ? this.site.clock.now() : null),
      },
      siteObjects: async () => {
        const { downNodes } = this.live.view();
        const pods = await listWorkloadPods(workloadNamespaces(this.loop.views()), { ...this.site, downNodes });
        const bundles = Array.from(this.loop.views(), ({ bundle, observed }) => {
          const suspension = this.operationTracker.message(bundle) ?? this.trials.message(bundle);
          return { bundle, observed, isSuspended: suspension !== null };
        });
        return siteObjects(bundles, pods);
      },
    });
  }

  private operationDeps() {
    const { owner, operationTracker: tracker } = this;
    const sources = () => {
      const ownerRefusal = owner && whyNoOperation(owner.state());
      return this.loop.runningBundles().map((bundle) => ({ ...operableBundleOf(bundle), ownerRefusal }));
    };
    return { ...this.site, tracker, sources };
  }

  /** Most agents never run an action, so this code is loaded at its first use. */
  private actionRunner(): Promise<ActionRunner> {
    this.actions ??= import("../features/actions/action-runner.ts").then(
      (loaded) => new loaded.ActionRunner({ ...this.operationDeps(), dataDir: this.config.dataDir }),
    );
    return this.actions;
  }

  private createPuller(): Puller {
    return new Puller({
      ...this.site,
      identity: this.identity,
      pollMs: durationMs(this.config.poll),
      hubTellsNews: () => this.hubSession.tellsNews(),
      isClockSynced: () => this.time().synced,
      trust: () => this.trust,
      neededDigests: () => neededDigests(this.site.store, this.assignments()),
      onTrustChange: (trust) => this.onTrustChange(trust),
      onRoundEnd: () => this.loop.wakeIfOutdated(),
    });
  }

  private createLoop(fingerprint: ReturnType<typeof siteFingerprinter>): ReconcileLoop {
    const { config, live, hubSession, backupSync, hold, boot, puller } = this;
    return new ReconcileLoop({
      ...this.site,
      site: config.site,
      unseal: this.identity.unseal,
      fingerprint,
      boxKey: this.site.boxKey.identity,
      live,
      hubSession,
      hub: this.hub,
      backupSync,
      holdTracker: hold.tracker,
      ownerState: this.owner?.state,
      operationTracker: this.operationTracker,
      trials: this.trials,
      crashCounter: this.crashCounter,
      crashFinder: this.crashFinder,
      imageLoop: this.images?.loop,
      rootFollower: new RootFollower(this.site),
      boot,
      pauseReason: () => this.pauseReason(),
      adopt: config.adopt === "always",
      freeBytes: () => freeDiskSpace(config.dataDir),
      time: () => this.time(),
      trust: () => this.trust,
      assignments: () => this.assignments(),
      onMissingVersions: (digests) => puller.fetchMissing(digests),
    });
  }

  private createImages(): Agent["images"] {
    const { deployment } = this.site.trial;
    if (deployment === null) return undefined;
    const { dataDir, images: limits = {} } = this.config;
    const mirror = new SiteMirror({ ...this.site, dataDir, limits, onChange: () => loop.wake() });
    const registries = new RegistryProbe(this.site.clock, this.site.connector);
    const keeper = new ImageKeeper({
      ...this.site,
      deployment,
      dataDir,
      namedImages: () => namedImages(this.site.store),
      ownNode: process.env["SKERRY_NODE"],
      mirror,
      registries,
    });
    const loop: ImageLoop = new ImageLoop({ ...this.site, keeper, onChange: this.wake });
    return { mirror, keeper, loop };
  }

  private watchAdoptions(): () => Promise<void> {
    return watchAdoptRequests({
      ...this.site,
      requestDir: adoptRequestDir(this.config.dataDir),
      site: this.config.site,
      trust: () => this.trust,
      assignmentNumber: () => {
        const set = this.assignments();
        return set === null ? null : [set.term, set.number];
      },
      pullOnce: (source, needed) => this.puller.pullOnce(source, needed),
      outlookOf: (bundle, adoption) =>
        adoptionOutlook(bundle, adoption, this.site.store, this.loop.decisionInputs(bundle)),
      takeoverOf: (bundle, adoption) =>
        adoptionTakeover(bundle, adoption, { ...this.site, live: this.live }, this.loop.decisionInputs(bundle)),
      pendingBundles: () =>
        this.status().bundles.flatMap(({ bundle, blocked }) =>
          this.config.adopt === "always" || blocked?.reason === "held" || blocked?.reason === "downloading"
            ? bundle
            : [],
        ),
      copyImages: async (source, images) =>
        (await this.images?.mirror.copyFrom(source, images)) ?? { nodes: [], missing: [] },
      onChange: this.wake,
    });
  }

  private onTrustChange(trust: Trust): void {
    this.trust = trust;
    this.hubSession.onTrustChange();
    this.hub.onTrustChange();
    this.network.follow(trust.record);
  }

  private serveStatus(): () => void {
    const { page, dataDir } = this.config;
    const files = holdFiles(this.config);
    const { hub, puller } = this;
    return serveStatus(
      {
        ...this.site,
        status: () => this.status(),
        metrics: () => this.metrics(),
        hold: (request) => {
          writeHoldRequest(files, { by: "page", ...request });
          this.wake();
        },
        release: () => {
          releaseHold(files);
          this.wake();
        },
        pull: () => this.puller.pullNow(),
        visit: (request) =>
          answerVisit(request, {
            ...this.site,
            loop: this.loop,
            hubSession: this.hubSession,
            status: () => this.status(),
          }),
        approve: (request) =>
          this.owner?.approve(request) ?? { refused: "this site has no `owner` in its configuration" },
        trial: (request) => answerTrial(request, { ...this.site, hub, puller }),
      },
      { listen: page === "none" ? null : page.listen, socket: socketPath(dataDir) },
    );
  }

  private metrics(): string {
    const { counters, store } = this.site;
    const { lastSuccessAt } = this.puller.sourceStatus();
    const ackAt = store.lastAckAt();
    if (lastSuccessAt !== null) counters.lastSuccess.set("source", lastSuccessAt);
    if (ackAt !== null) counters.lastSuccess.set("hub", ackAt);
    return metricsText(this.status(), counters, this.hub.bytes);
  }
}

function formatOptional(ms: number | null): string | null {
  return ms === null ? null : formatTimestamp(ms);
}
