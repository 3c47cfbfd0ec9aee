import { durationMs, formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Visit } from "../../shared/contract/messages/drive.ts";
import type { JoinStatement } from "../../shared/contract/messages/join.ts";
import { fromRelay, type TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { joinRequestFor, joinToken } from "../../shared/crypto/join-secret.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { type ExplainedFailure, explainFailure } from "../../shared/http/explain-failure.ts";
import { HttpClient } from "../../shared/http/http-client.ts";
import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import type { Source } from "../../shared/source/source.ts";
import { extendRootChain } from "../../shared/verify/root-chain.ts";
import { VERSION } from "../../shared/version.ts";
import type { AgentConfig } from "../config.ts";
import { adoptRequestDir, readRequest, writeAnswer } from "../features/adopt/request-files.ts";
import { nextDelay } from "../hub-link/backoff.ts";
import { ownerOf, parseSecret, SECRET } from "../identity/backup-secret.ts";
import type { BackupReading } from "../identity/site-backup.ts";
import type { Kube } from "../kube/kube.ts";
import type { JoiningStatus } from "../status/status.ts";
import type { AgentStore } from "../store/store.ts";
import { storeAcceptance, verifyAcceptance } from "./accept-site.ts";
import { type AcceptedSite, saveAcceptedSite } from "./accepted-site.ts";
import { askToJoin } from "./ask-hub.ts";
import { type JoinAccess, joinAccess } from "./join-access.ts";
import type { Machine } from "./machine.ts";
import { openKeys, openMachineKeys } from "./machine-keys.ts";
import { readAcceptance } from "./read-acceptance.ts";
import { acceptedConfig, type JoiningConfig } from "./read-config.ts";

/**
 * After the answer `waiting`, the machine asks again within this time, because a technician may be
 * standing next to it.
 */
const WAITING_MAX_MS = 60_000;
const FIRST_RETRY_MS = 2_000;
const KUBE_RETRY_MS = 5_000;
const SILENCE_MS = 30_000;

export interface JoiningDeps {
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
  kube: Pick<Kube, "get">;
  connector: Connector;
  machine(): Machine;
  openStore(): AgentStore;
  /** Opens a folder that is laid out as a mirror. */
  openSource(folder: string): Source;
}

/** Asks a hub to make this machine a site, until the operator has accepted it. */
export class Joining {
  private readonly config: JoiningConfig;
  private readonly deps: JoiningDeps;
  private readonly access: JoinAccess;
  private state: ExplainedFailure | { message: string; fix: null } = { message: "starting", fix: null };
  /** This is true once the machine has asked the hub, or knows why it cannot ask. */
  hasTried = false;
  /** A person can take this request to the hub. It is null until the machine has its keys. */
  request: Visit | null = null;
  private words: string | null = null;
  private isStopped = false;
  private endWait = () => {};

  constructor(config: JoiningConfig, deps: JoiningDeps) {
    this.config = config;
    this.deps = deps;
    this.access = joinAccess(config);
  }

  status(): JoiningStatus {
    const { hostname, serial = null } = this.deps.machine();
    return { hub: this.access.url, hostname, serial, ...this.state, words: this.words };
  }

  /** Asks the hub at once, without waiting for the next attempt. */
  readonly askNow = () => this.endWait();

  stop(): void {
    this.isStopped = true;
    this.endWait();
  }

  /**
   * Returns the configuration of the accepted site, or null after `stop`. The agent can safely be
   * killed at any point.
   */
  async run(): Promise<AgentConfig | null> {
    const { config, deps } = this;
    const before = await this.readBackup();
    const pinned = before && firstRootDigest(before.backup, config.root.digest);
    // A site with a backup gets everything else from its sources. But if the hub is its only
    // source, it needs a root to know the hub's address.
    const needsHub = pinned === null && config.sources.every(({ mirror }) => mirror === "hub");
    if (before !== null && !needsHub) return this.finish(before.site, pinned ?? config.root.digest);
    const limits = { baseMs: FIRST_RETRY_MS, maxMs: durationMs(config.reconnect.atMost) };
    const backoff = { ...limits, firstSpreadMs: durationMs(config.reconnect.within) };
    await this.wait(nextDelay(0, deps.random(), backoff));
    for (let failures = 0; !this.isStopped;) {
      const backup = before?.backup ?? null;
      const accepted = (await this.adopt(backup)) ?? (await this.ask(backup)) ?? (await this.adopt(backup));
      if (accepted !== null) return accepted;
      failures = this.state.fix === null ? 0 : failures + 1;
      const maxMs = Math.min(WAITING_MAX_MS, limits.maxMs);
      await this.wait(failures === 0 ? deps.random() * maxMs : nextDelay(failures, deps.random(), backoff));
    }
    return null;
  }

  /**
   * Looks for the machine's record in the folder of a waiting `adopt` request. If the record is
   * there, the request stays, and the agent of the new site adopts the versions.
   */
  private async adopt(backup: BackupReading | null): Promise<AgentConfig | null> {
    const requestDir = adoptRequestDir(this.config.dataDir);
    const request = readRequest(requestDir);
    if (request === null) return null;
    try {
      if (!("folder" in request)) throw new AppError("config", "this machine is not a site yet");
      const { statement } = await this.statement(backup);
      const source = this.deps.openSource(request.folder);
      return this.accept(await readAcceptance(source, request.folder, statement.reportKey), statement);
    } catch (error) {
      writeAnswer(requestDir, { id: request.id, failed: true, lines: [formatError(error)] });
      return null;
    }
  }

  private accept(trust: TrustMessage, statement: JoinStatement): AgentConfig {
    const rootDigest = this.config.root.digest;
    const verified = verifyAcceptance(trust, { ...statement, rootDigest, site: this.access.site });
    const store = this.deps.openStore();
    try {
      storeAcceptance(store, verified);
    } finally {
      store.close();
    }
    return this.finish(verified.record.id, rootDigest);
  }

  /**
   * Returns null while the operator has not accepted the machine, or if the hub cannot be asked.
   */
  private async ask(backup: BackupReading | null): Promise<AgentConfig | null> {
    const { deps, access } = this;
    const { pins, secret } = access;
    const { host } = new URL(access.url);
    let client: HttpClient | undefined;
    try {
      const { statement, key } = await this.statement(backup);
      const request = joinRequestFor(statement, key, secret);
      const token = secret && joinToken(secret);
      this.request = { kind: "JoinRequest/v1", request, ...(token !== undefined && { token }) };
      client = new HttpClient({ url: access.url, pins, connector: deps.connector, idleTimeoutMs: SILENCE_MS });
      const answer = await askToJoin(client, access.url, request, token);
      if (answer.state === "waiting") {
        this.report({ message: "the hub knows this machine; an operator must accept it", fix: null });
        return null;
      }
      return this.accept(answer.trust, statement);
    } catch (error) {
      this.report(explainFailure(error, host, formatTimestamp(deps.clock.now())));
      return null;
    } finally {
      client?.close();
    }
  }

  private async statement(backup: BackupReading | null): Promise<{ statement: JoinStatement; key: PrivateKey }> {
    const { config, deps, access } = this;
    const { id, hostname, serial } = deps.machine();
    const keys = await (backup === null
      ? openMachineKeys(config.dataDir, id, deps)
      : openKeys(config.dataDir, backup, deps));
    const statement: JoinStatement = {
      fleet: config.fleet,
      root: config.root.digest,
      reportKey: keys.reportKey.publicLine,
      box: keys.boxKey.publicLine,
      agent: VERSION,
      hostname,
      ...(access.batch !== undefined && { batch: access.batch }),
      ...(serial !== undefined && { serial }),
      ...(access.site !== undefined && { site: access.site }),
    };
    if (access.secret === undefined && access.site !== undefined) {
      // The import is dynamic, because the word list takes memory that an accepted site does not
      // need.
      const { joinWords } = await import("../../shared/crypto/join-words.ts");
      this.words = joinWords({ ...statement, site: access.site });
    }
    return { statement, key: keys.reportKey.key };
  }

  /**
   * A site that has lost its disk is still the same site. This method waits for the API server,
   * because new keys would need a new site record.
   */
  private async readBackup(): Promise<{ site: string; backup: BackupReading } | null> {
    const { config, deps } = this;
    while (!this.isStopped) {
      try {
        const secret = await deps.kube.get(SECRET);
        const owner = ownerOf(secret);
        if (owner?.fleet !== config.fleet) return null;
        return { site: owner.site, backup: parseSecret(secret, owner) };
      } catch (error) {
        const fix = "check that k3s runs, and that the agent has its rights: `skerry-agent doctor`";
        this.report({ message: `cannot ask the API server of this cluster: ${formatError(error)}`, fix });
        await this.wait(KUBE_RETRY_MS);
      }
    }
    return null;
  }

  private finish(site: string, root: string): AgentConfig {
    const { config, deps } = this;
    const accepted: AcceptedSite = { fleet: config.fleet, site, root };
    saveAcceptedSite(config.dataDir, accepted);
    deps.log.info({ site }, "this machine is a site of the fleet now");
    return acceptedConfig(config, accepted);
  }

  private report(state: Joining["state"]): void {
    if (state.message !== this.state.message) {
      if (state.fix === null) this.deps.log.info({ hub: this.access.url }, state.message);
      else this.deps.log.warn({ hub: this.access.url, fix: state.fix }, state.message);
    }
    this.state = state;
    this.hasTried = true;
  }

  private wait(ms: number): Promise<void> {
    if (this.isStopped) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.deps.clock.after(ms, resolve);
    this.endWait = () => {
      cancel();
      resolve();
    };
    return promise;
  }
}

/**
 * Returns the digest of the root that the site began with, because its join file may be newer.
 * Returns null unless the roots in the backup lead to the root of the join file.
 */
function firstRootDigest(backup: BackupReading, ofJoinFile: string): string | null {
  const roots = "kept" in backup ? (backup.kept.roots ?? []).map(fromRelay) : [];
  if (roots[0] === undefined) return null;
  const first = sha256Hex(roots[0].body);
  const { newRoots } = extendRootChain(new Map(), roots, first);
  return newRoots.some(({ root }) => root.digest === ofJoinFile) ? first : null;
}
