import { join } from "node:path";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import { followFile } from "../../shared/files/follow-files.ts";
import { processIdentity } from "../../shared/process/process-identity.ts";
import { doctorToken } from "../admin/local-hub.ts";
import { certificateAlertMs, type HubConfig, readAssignKey, readToken, retentionOf } from "../config.ts";
import { Engine } from "../engine/engine.ts";
import { EngineState } from "../engine/engine-state.ts";
import { SiteJoins } from "../engine/site-joins.ts";
import type { Alerts } from "../features/alerts/alerts.ts";
import { DEFAULT_OFFLINE, DEFAULT_STUCK } from "../features/alerts/config.ts";
import { HubCounters } from "../features/metrics/counters.ts";
import { hubMetrics } from "../features/metrics/hub-metrics.ts";
import { maySiteRead } from "../features/mirror/may-site-read.ts";
import { RepositoryMirror } from "../features/mirror/repository-mirror.ts";
import { readSmallFile } from "../features/mirror/small-file.ts";
import type { HubGroup } from "../features/standby/hub-group.ts";
import { finishUpgrade } from "../first-start/finish-upgrade.ts";
import { SiteLogin } from "../http/auth/site-login.ts";
import { apiServer } from "../http/server.ts";
import { SiteProofs } from "../messages/site-proofs.ts";
import { RecordProofs } from "../repository/record-proof.ts";
import { RepositoryReader } from "../repository/repository-reader.ts";
import { SeenHistory } from "../repository/seen-history.ts";
import { verifyStoredDocuments } from "../repository/verify-stored-documents.ts";
import { acquireLease, openStore } from "../store/leader-lease.ts";
import { notice } from "../store/notice.ts";
import type { SiteView } from "../tls/choose-certificate.ts";
import { PinWatch } from "../tls/pin-watch.ts";
import { isPrivateHost } from "../tls/private-host.ts";
import { type DependencyFacts, dependencyStates } from "../views/dependencies/dependency-states.ts";
import { startDailyBackups } from "./daily-backups.ts";
import type { HubEnvironment } from "./environment.ts";
import { hubHealth, watchDatabaseFile } from "./hub-health.ts";
import { STANDBY_LOGIN } from "./leader-mirror.ts";
import { logAuditHead } from "./log-audit-head.ts";
import { brokerQuestions, openBroker, serverCertificate } from "./open-broker.ts";
import { openPeople } from "./open-people.ts";
import { openRepository } from "./open-repository.ts";
import { openHubStore } from "./open-store.ts";
import { servedMirror } from "./served-mirror.ts";
import { startAlerts } from "./start-alerts.ts";
import { type StatusSender, startStatusSender } from "./start-status-sender.ts";
import { trackTokens } from "./track-tokens.ts";
import { TroubleWatch } from "./trouble-watch.ts";

export interface RunningHub {
  /** The address of the API and the web UI. If `http` has no port, this is the address with TLS. */
  url: string;
  /** This is null if `tls` is not configured. */
  httpsUrl: string | null;
  /** This is empty if sites connect only through `tls`. */
  mqttUrl: string;
  /** Resolves when another hub has taken the lease, which means that this hub has to stop. */
  lost: Promise<void>;
  /** This is false while the lease has expired, and until the hub has evaluated its runs. */
  isReady(): boolean;
  metrics(): Promise<string>;
  stop(): Promise<void>;
}

/** Waits for the store's lease, then runs a hub. Returns null if `signal` aborted the wait. */
export async function runHub(
  config: HubConfig,
  environment: HubEnvironment,
  signal: AbortSignal,
  group?: Pick<HubGroup, "standBy" | "lead" | "standbys">,
): Promise<RunningHub | null> {
  const { journal, log, clock, random, gitChild, assets, holder = processIdentity.self } = environment;
  const assignKey = readAssignKey(config.assignKey);
  const { tokenFile, hookSecretFile } = config.http;
  const token = tokenFile === undefined ? undefined : followFile(tokenFile, readToken);
  const hookSecret = hookSecretFile === undefined ? undefined : followFile(hookSecretFile, readToken);
  const cleanups: (() => Promise<void>)[] = [];
  const stop = async () => {
    for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
  };
  const onStandby = () => group?.standBy();
  try {
    const opened = await openStore(() => openHubStore(config, journal, log), { clock, log, onStandby }, signal);
    if (opened === null) return null;
    const isDatabaseGone = watchDatabaseFile(config);
    const store = trackTokens(opened, { clock, log });
    cleanups.push(() => store.close());
    const leaderLease = await acquireLease(
      { store, holder, ms: durationMs(config.lease), clock, log, onStandby },
      signal,
    );
    if (leaderLease === null) {
      await stop();
      return null;
    }
    cleanups.push(() => leaderLease.release());
    await group?.lead();
    const stored = await store.load();
    const recordProofs = new RecordProofs(assignKey, config.root.digest);
    const { roots, records, unproven } = await verifyStoredDocuments(stored, config.root.digest, { recordProofs, log });
    const mirrorFolder = join(config.dataDir, "mirror");
    const source = openRepository(config.repository, { dir: join(config.dataDir, "git"), child: gitChild });
    const repository = new RepositoryReader({ source, journal, digest: config.root.digest, roots, records });
    const mirror = new RepositoryMirror({ folder: mirrorFolder, source, log });
    const report = (message: string) =>
      leaderLease.commit("mirror", { notices: [notice(clock.now(), "source", message)] });
    // Cleanups run in reverse order. The source closes first, which aborts a download that the
    // mirror would wait for.
    cleanups.push(() => mirror.stop());
    cleanups.push(() => source.close());
    const upgraded = await finishUpgrade(stored, { store, writer: leaderLease, records, clock, log });
    const state = new EngineState(upgraded, roots, records);
    const counters = new HubCounters(clock);
    const writer = counters.countCommits(recordProofs.addTo(leaderLease));
    // This happens once after an upgrade of the hub, or after a change of the assign key.
    if (unproven.length > 0) {
      const onError = (error: unknown) =>
        log.warn({}, `the next start verifies all site records again: ${formatError(error)}`);
      await writer.commit("record-proofs", { records: unproven }).catch(onError);
    }
    const retentionMs = retentionOf(config);
    const served = servedMirror({ repository, mirror, retentionMs, state, engine: () => engine, report, clock, log });
    const address = config.tls && { ...config.tls, hasBroker: config.broker !== undefined };
    const pins = address && new PinWatch(address);
    const siteView = (): SiteView | null =>
      address && repository.root ? { address, root: repository.root.document, now: clock.now() } : null;
    let judgedRoot = repository.root?.document.number;
    let statuses: StatusSender | undefined;
    let alerts: Alerts | undefined;
    const dependencyFacts = (): DependencyFacts => ({
      database: { failure: leaderLease.writeFailure(), isLeaseValid: leaderLease.isValid() },
      repository: { failure: counters.pollFailure, result: repository.result, read: counters.mainRead },
      broker: {
        failure: bus.failure?.() ?? null,
        hasMessages: counters.messages.size > 0,
        cluster: bus.clusterUse?.(),
      },
      mirror: served.facts(),
      trust: {
        fleet,
        root: repository.root,
        failure: repository.result?.trust ?? null,
        assignKey: assignKey.public.spki,
      },
      certificate: certificate && {
        ...certificate.facts,
        alertMs: certificateAlertMs(config),
        pins: pins?.result ?? null,
      },
      standbys: group?.standbys() ?? [],
      receivers: alerts?.deliveries() ?? [],
      statuses: statuses?.deliveries,
    });
    const checkPins = () => {
      if (certificate === undefined || repository.root === null) return;
      const { document } = repository.root;
      // Sites get a new root at once, so the certificate that it pins must not wait for the timer.
      if (document.number !== judgedRoot) certificate.readAgain();
      judgedRoot = document.number;
      void pins?.check(certificate.current.cert, document);
    };
    const history = new SeenHistory({ file: join(config.dataDir, "seen-history.json"), source, report, clock, log });
    const poll: typeof served.poll = async (onRead) => {
      const read = await served.poll(onRead).finally(checkPins);
      if (read !== null) await history.follow(read);
      return read;
    };
    const trouble = new TroubleWatch({
      stored: stored.trouble,
      members: [...state.members.values()],
      offlineMs: durationMs(config.alerts?.offline ?? DEFAULT_OFFLINE),
      stuckMs: durationMs(config.alerts?.stuck ?? DEFAULT_STUCK),
      read: () => engine.read(),
      store,
      writer,
      clock,
      log,
    });
    await trouble.load();
    const engine: Engine = new Engine({
      fleet: config.fleet,
      store,
      writer,
      state,
      repository: counters.countPolls({ poll }),
      readFiles: (bundle, version) => repository.filesOf(bundle, version),
      trouble,
      observe: () => ({
        connected: bus.connections(),
        lostHistory: history.lost(),
        ...(isDatabaseGone() && { isDatabaseGone: true }),
        dependencies: dependencyStates(dependencyFacts(), clock.now()),
        upkeep: health.upkeep(),
        trouble: trouble.current,
        alerts: alerts?.open.bind(alerts),
      }),
      assignKey,
      lifetimeMs: durationMs(config.assignmentsExpire),
      pollMs: durationMs(config.poll),
      retentionMs,
      clock,
      random,
      journal,
      log,
    });
    await served.check();
    const { fleet, tls } = config;
    const keysOf = (site: string) => state.keysOf(site);
    const mayRead = (site: string, path: string) => maySiteRead(state.record(site)?.record, path);
    const siteLogin = new SiteLogin({
      fleet,
      keysOf: (site) => {
        if (site === STANDBY_LOGIN) return [assignKey.public];
        return state.isRetired(site) ? undefined : keysOf(site);
      },
      mayRead: (site, path) => site === STANDBY_LOGIN || mayRead(site, path),
      clock,
    });
    const proofs = new SiteProofs({
      fleet,
      keysOf,
      passwords: state.passwords,
      hubUrls: () => state.rootsForSites.flatMap(({ root }) => root.document.hubs.map(({ url }) => url)),
    });
    const certificate = tls && (await serverCertificate(tls, { dataDir: config.dataDir, siteView }, environment));
    if (certificate !== undefined) cleanups.push(async () => certificate.close());
    const backUp = config.store?.externalBackups === true ? undefined : environment.backUp;
    const backups = backUp && startDailyBackups(config, { backUp, clock, log });
    if (backups !== undefined) cleanups.push(backups.stop);
    const health = hubHealth(config, { store, certificate, backups, clock });
    const isLeading = () => leaderLease.isValid();
    const bus = await openBroker(config, {
      isLeading,
      engine: counters.countMessages(engine),
      state,
      proofs,
      certificate,
      readFile: (request, site) => {
        if (!mayRead(site, request.path)) return { kind: "missing" };
        void served.onRequest(request.path);
        return readSmallFile(mirrorFolder, request);
      },
      environment,
    });
    cleanups.push(() => bus.close());
    // The web UI, metrics and alerts keep running, so that people can see what is wrong.
    leaderLease.watch({
      onRenewalFailed: () => void (counters.failedCommits += 1),
      onExpired: () => {
        log.warn({}, "the lease has ended: this hub takes no sites until it can write to its database again");
        bus.disconnect();
      },
    });
    cleanups.push(() => engine.stop());
    const { host, port, names = [] } = config.http;
    const leaderNames = config.leaderUrl === undefined ? [] : [new URL(config.leaderUrl).hostname];
    const joins = new SiteJoins({ fleet, stored, state, writer: leaderLease, clock, log });
    const questions = brokerQuestions(config, { engine, proofs });
    const sources = {
      read: () => engine.read(),
      connections: () => bus.connections(),
      counters,
      ...health,
    };
    let hasStarted = false;
    const started = engine.whenStarted().then(() => void (hasStarted = true));
    const metrics = () => started.then(() => hubMetrics(sources));
    const api = await apiServer({
      hub: engine,
      isLeading,
      knowsRuns: () => started.then(() => engine.knowsRuns()),
      joins,
      connections: () => bus.connections(),
      host,
      port,
      names: [...names, ...leaderNames],
      ...(token !== undefined && { token }),
      people: openPeople(config, { store, writer: leaderLease, stored, clock, log }),
      ...(config.login.required && { siteLogin }),
      ...(hookSecret !== undefined && { hookSecret }),
      ...(questions && { brokerQuestions: questions }),
      doctorToken: doctorToken(assignKey),
      assets,
      mirror: mirrorFolder,
      onMirrorRequest: (path) => served.onRequest(path),
      audit: (entry) => leaderLease.commit("images", { audit: [entry] }),
      metrics,
      refresh: health.backupAt,
      ...(tls &&
        certificate && {
          https: {
            ...tls.https,
            names: [...tls.names, ...leaderNames],
            certificate,
            siteLogin,
            admitHandshake: bus.admitHandshake,
            onSite: bus.accept,
          },
        }),
      clock,
      log,
    });
    cleanups.push(() => api.stop());
    const stopAuditLog = logAuditHead(store, { clock, log });
    cleanups.push(async () => stopAuditLog());
    const { status } = config.repository;
    if (status !== undefined) {
      statuses = startStatusSender(status, { engine, state, environment });
      cleanups.push(statuses.stop);
    }
    if (config.alerts !== undefined) {
      alerts = await startAlerts(config.alerts, { sources, started, stored: stored.alerts, writer, environment });
      cleanups.push(async () => alerts?.stop());
    }
    if (config.mqtt !== undefined && !isPrivateHost(config.mqtt.host))
      log.warn({}, `mqtt listens on ${config.mqtt.host} without TLS: use \`tls\` for the internet`);
    trouble.start();
    cleanups.push(() => trouble.stop());
    checkPins();
    engine.start(leaderLease.fence(bus));
    const isReady = () => isLeading() && hasStarted && engine.knowsRuns();
    return { url: api.url, httpsUrl: api.httpsUrl, mqttUrl: bus.url, lost: leaderLease.lost, isReady, metrics, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
