import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { hubWebAddress } from "../../shared/contract/documents/join-file.ts";
import { webAddressOf } from "../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { FileAnswer, FileRequest } from "../../shared/contract/messages/mirror-file.ts";
import type { TrustMessage } from "../../shared/contract/messages/relayed-documents.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { AgentConfig } from "../config.ts";
import type { HubSession } from "../hub-link/hub-session.ts";
import { HubSilence } from "../hub-link/hub-silence.ts";
import type { Link } from "../hub-link/link.ts";
import {
  type HubAddress,
  hubAddress,
  hubWebAddresses,
  openHubConnection,
  type PasswordCounter,
} from "../hub-link/open-connection.ts";
import { HUB_ANNOTATION, SECRET } from "../identity/backup-secret.ts";
import type { LinkProgress } from "../network/settings-trial.ts";
import type { HubConnection } from "../reconcile/hub-contact.ts";
import { RootFetcher } from "../sources/fetch-roots.ts";
import type { HubWebAddress } from "../sources/open-hub-mirror.ts";
import type { Trust } from "../sources/trust.ts";
import type { Status } from "../status/status.ts";
import type { Site } from "./site.ts";

interface HubAccessDeps {
  config: AgentConfig;
  site: Site;
  session: HubSession;
  boot: string;
  trust(): Trust;
  /** Returns true while the agent may not act, because another agent may have taken its place. */
  isPaused(): boolean;
  /** This is called when the hub is connected. */
  onUp(): void;
  /** Receives roots that are not verified yet. */
  onRoots(message: TrustMessage): void;
}

/**
 * If a newer agent ends without returning the connection, this agent takes it back after this time.
 */
const LEND_MS = 90_000;
/** A working link needs less than this to replace its connection. */
const RENEWAL_MS = 10_000;

/** The connection to a hub that the root names. A newer agent may borrow it for a moment. */
export class HubAccess implements HubConnection {
  readonly silence: HubSilence;
  private readonly deps: HubAccessDeps;
  private readonly counter: PasswordCounter;
  private address: HubAddress | null = null;
  /** The hub of the last connection. */
  private url: string | null = null;
  private link: Link | null = null;
  /**
   * This says why there is no connection. It is null while there is one, and before the first
   * attempt has ended.
   */
  private problem: string | null = null;
  /** When the last connection ended. It is null while there is one, and before the first one. */
  private lostAt: string | null = null;
  private attempts = { isAnswered: false, failures: 0 };
  /** Counts the connections. `answered` is the last one on which the hub has answered. */
  private readonly connections = { opened: 0, answered: 0 };
  private renewedAt = Number.NEGATIVE_INFINITY;
  private readonly rootFetcher: RootFetcher;
  /**
   * The hub address that the installer has left in the backup Secret, and the resource version of
   * that Secret.
   */
  private installed: { version: string; url: string | undefined } | null = null;
  /** Cancels the timer of the loan. It is null if the connection is not lent. */
  private cancelLoan: (() => void) | null = null;
  /** If this is true, the connection is opened again when the pause ends. */
  private waitsForPauseEnd = false;

  constructor(deps: HubAccessDeps) {
    this.deps = deps;
    this.counter = { boot: deps.boot, number: 0 };
    this.silence = new HubSilence({
      clock: deps.site.clock,
      random: deps.site.random,
      sendReport: () => deps.session.reportNow(),
      leaveBroker: () => this.link?.moveOn?.(),
    });
    this.rootFetcher = new RootFetcher({
      newestRoot: () => deps.trust().root?.document.number ?? null,
      onRoots: deps.onRoots,
      connector: deps.site.connector,
      log: deps.site.log,
    });
  }

  get connected(): boolean {
    return this.link?.connected === true;
  }

  /** `heardAt` is the time of the hub's last answer. Returns null if the site uses no hub. */
  status(heardAt: string | null): Status["hub"] {
    const { address, connected, problem, lostAt } = this;
    if (address === null) return null;
    const transport = connected && this.link?.network?.transport;
    return {
      url: this.url ?? address.hubs[0].url,
      connected,
      heardAt,
      ...(lostAt !== null && { lostAt }),
      ...(transport && { transport }),
      ...(problem !== null && { problem }),
    };
  }

  /** Returns null while the agent knows no hub, or may not connect to it. */
  progress(): LinkProgress | null {
    const { address, attempts, problem } = this;
    if (address === null || this.cancelLoan !== null || this.deps.isPaused()) return null;
    return { ...attempts, failures: attempts.failures / address.hubs.length, problem };
  }

  /** Call this for each signed acknowledgement of the hub. */
  onAck(): void {
    this.silence.onAck();
    if (!this.connected) return;
    this.attempts = { isAnswered: true, failures: 0 };
    this.connections.answered = this.connections.opened;
  }

  isInReach(): boolean {
    return this.connected || this.deps.site.clock.monotonic() - this.renewedAt < RENEWAL_MS;
  }

  /** An open connection proves nothing, because it needs no DNS, and firewalls let it live. */
  reconnect(forMs: number): () => string | null {
    const { opened } = this.connections;
    if (this.connected) this.renewedAt = this.deps.site.clock.monotonic();
    this.link?.renew?.(forMs);
    return () => {
      if (this.connections.answered > opened) return null;
      // The first failure is only the end of the old connection.
      const cause = this.problem !== null && this.attempts.failures > 1 ? ` (${this.problem})` : "";
      return `the hub has not answered on a new connection since the update${cause}`;
    };
  }

  /** Replaces the connection, because the network settings have changed. */
  reopen(): void {
    if (this.cancelLoan === null) this.open(this.deps.config);
  }

  webAddresses(): HubWebAddress[] {
    return hubWebAddresses(this.address ?? undefined);
  }

  /** Call this when a server does not present the hub's certificate. */
  fetchRoots(webAddress: string): void {
    this.rootFetcher.fetch(webAddress);
  }

  /** Returns undefined if the site is not connected to the hub at this `https://host:port`. */
  askForFile(webAddress: string, request: FileRequest): Promise<FileAnswer> | undefined {
    const { url, link } = this;
    return url !== null && webAddressOf({ url }) === webAddress ? link?.askForFile?.(request) : undefined;
  }

  get bytes(): Link["bytes"] {
    return this.link?.bytes ?? { up: 0, down: 0 };
  }

  /** The root names the hubs, so a new root may move the site to another hub. */
  onTrustChange(): void {
    const address = hubAddress(this.deps.config, this.deps.trust().root?.document.hubs ?? []);
    if (address === undefined || equalJson(this.address, address)) return;
    this.address = address;
    this.url = null;
    this.reopen();
  }

  /**
   * Closes the connection, because a hub that sees two connections at once takes the site for a
   * clone.
   */
  async lend(): Promise<PasswordCounter> {
    this.cancelLoan?.();
    this.cancelLoan = this.deps.site.clock.after(LEND_MS, () => this.takeBack());
    await this.link?.close();
    return { ...this.counter };
  }

  /** Ends the loan, and reconnects without a delay. */
  takeBack(): void {
    if (this.cancelLoan === null) return;
    this.cancelLoan();
    this.cancelLoan = null;
    this.openAtOnce();
  }

  /**
   * A paused agent keeps its connection, to tell the hub what is wrong. It opens no new connection,
   * because that would end the connection of a successor, and the hub would take the site for a
   * clone.
   */
  onPauseChange(): void {
    if (this.deps.isPaused()) {
      if (this.connected) return;
      this.waitsForPauseEnd = true;
      void this.link?.close();
    } else if (this.waitsForPauseEnd) {
      this.waitsForPauseEnd = false;
      if (this.cancelLoan === null) this.openAtOnce();
    }
  }

  async close(): Promise<void> {
    this.cancelLoan?.();
    this.rootFetcher.stop();
    await this.link?.close();
    this.silence.stop();
  }

  /**
   * The hub may have moved while the site was offline. The site only fetches roots from the
   * installer's address, and connects to it once a newer root names it.
   */
  private async askInstalledAddress(): Promise<void> {
    const { kube, storage } = this.deps.site;
    const version = storage.watchedVersion();
    if (version !== this.installed?.version) {
      const secret = await kube.get(SECRET).catch(() => undefined);
      const url = hubWebAddress.safeParse(objectAt(secret?.metadata ?? {}, "annotations")[HUB_ANNOTATION]).data;
      if (secret !== undefined) this.installed = { version, url };
    }
    const url = this.installed?.url;
    if (url !== undefined && !this.address?.hubs.some((hub) => webAddressOf(hub) === url)) this.fetchRoots(url);
  }

  private openAtOnce(): void {
    const { config } = this.deps;
    this.open({ ...config, reconnect: { ...config.reconnect, within: "0s" } });
  }

  private open(config: AgentConfig): void {
    const { site, session, onUp } = this.deps;
    if (this.address === null) return;
    void this.link?.close();
    this.attempts = { isAnswered: false, failures: 0 };
    this.waitsForPauseEnd = this.deps.isPaused();
    if (this.waitsForPauseEnd) return;
    this.problem = null;
    const setProblem = (problem: string | null) => {
      if (this.link === link) this.problem = problem;
    };
    const link: Link = openHubConnection(config, site, this.address, session, this.counter, {
      onUp: (url) => {
        this.url = url;
        this.connections.opened += 1;
        this.lostAt = null;
        setProblem(null);
        onUp();
      },
      onDown: (problem) => {
        setProblem(problem);
        if (this.link === link) this.attempts = { isAnswered: false, failures: this.attempts.failures + 1 };
        if (this.connections.opened > 0 && !this.connected) this.lostAt ??= formatTimestamp(site.clock.now());
        if (this.deps.isPaused()) this.onPauseChange();
        void this.askInstalledAddress();
      },
      onUntrusted: (webAddress) => this.fetchRoots(webAddress),
    });
    this.link = link;
    session.setLink(link);
  }
}
