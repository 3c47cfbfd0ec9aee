import { equalJson } from "../../shared/documents/canonical-json.ts";
import { hubWebAddress } from "../../shared/documents/join-file.ts";
import { webAddressOf } from "../../shared/documents/root.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { FileAnswer, FileRequest } from "../../shared/messages/mirror-file.ts";
import type { TrustMessage } from "../../shared/messages/relayed-documents.ts";
import type { AgentConfig } from "../config.ts";
import type { HubSession } from "../hub-link/hub-session.ts";
import type { Link } from "../hub-link/link.ts";
import { type HubAddress, hubAddress, openHubConnection, type PasswordCounter } from "../hub-link/open-connection.ts";
import { HUB_ANNOTATION, SECRET } from "../identity/backup-secret.ts";
import { RootFetcher } from "../sources/fetch-roots.ts";
import type { Trust } from "../sources/trust.ts";
import type { Status } from "../status/status.ts";
import type { Site } from "./site.ts";

interface HubAccessDeps {
  config: AgentConfig;
  site: Site;
  session: HubSession;
  boot: string;
  trust(): Trust;
  /** The agent may not act for now, so another one may have taken its place. */
  isPaused(): boolean;
  /** The hub is connected. */
  onUp(): void;
  /** Unverified. */
  onRoots(message: TrustMessage): void;
}

/** A newer agent that ends without giving the connection back keeps it for this long. */
const LEND_MS = 90_000;

/** The connection to a hub that the root names. A newer agent may borrow it for a moment. */
export class HubAccess {
  private readonly deps: HubAccessDeps;
  private readonly counter: PasswordCounter;
  private address: HubAddress | null = null;
  /** The hub of the last connection. */
  private url: string | null = null;
  private link: Link | null = null;
  /** Why there is no connection; null while there is one, or no attempt has ended. */
  private problem: string | null = null;
  private readonly rootFetcher: RootFetcher;
  /** The address that the installer has left, and the version of the Secret that has it. */
  private installed: { version: string; url: string | undefined } | null = null;
  /** Ends the loan; null where the connection is not lent. */
  private cancelLoan: (() => void) | null = null;
  /** The connection is opened again when the pause ends. */
  private waitsForPauseEnd = false;

  constructor(deps: HubAccessDeps) {
    this.deps = deps;
    this.counter = { boot: deps.boot, number: 0 };
    this.rootFetcher = new RootFetcher({
      newestRoot: () => deps.trust().root?.document.number ?? null,
      onRoots: deps.onRoots,
      proxy: process.env,
      log: deps.site.log,
    });
  }

  get connected(): boolean {
    return this.link?.connected === true;
  }

  /** `heardAt`: the last answer of the hub. null where the site uses no hub. */
  status(heardAt: string | null): Status["hub"] {
    const { address, connected, problem } = this;
    if (address === null) return null;
    return { url: this.url ?? address.hubs[0].url, connected, heardAt, ...(problem !== null && { problem }) };
  }

  /** Call it when a server does not have the certificate of the hub. */
  fetchRoots(webAddress: string): void {
    this.rootFetcher.fetch(webAddress);
  }

  /** Undefined where the site is not connected to the hub at this `https://host:port`. */
  askForFile(webAddress: string, request: FileRequest): Promise<FileAnswer> | undefined {
    const { url, link } = this;
    return url !== null && webAddressOf({ url }) === webAddress ? link?.askForFile?.(request) : undefined;
  }

  get bytes(): Link["bytes"] {
    return this.link?.bytes ?? { up: 0, down: 0 };
  }

  /** The root names the hubs, so a new root may move the site to another one. */
  onTrustChange(): void {
    const address = hubAddress(this.deps.config, this.deps.trust().root?.document.hubs ?? []);
    if (address === undefined || equalJson(this.address, address)) return;
    this.address = address;
    this.url = null;
    if (this.cancelLoan === null) this.open(this.deps.config);
  }

  /** Closes the connection, because a hub that sees two at once takes the site for a clone. */
  async lend(): Promise<PasswordCounter> {
    this.cancelLoan?.();
    this.cancelLoan = this.deps.site.clock.after(LEND_MS, () => this.takeBack());
    await this.link?.close();
    return { ...this.counter };
  }

  /** Connects at once. */
  takeBack(): void {
    if (this.cancelLoan === null) return;
    this.cancelLoan();
    this.cancelLoan = null;
    this.openAtOnce();
  }

  /**
   * A paused agent keeps its connection, to tell the hub what is wrong. It opens no new one: that
   * would end the connection of a successor, and the hub would take the site for a clone.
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
  }

  /** The hub may have moved while the site was offline. A newer root must name the address. */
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
    this.waitsForPauseEnd = this.deps.isPaused();
    if (this.waitsForPauseEnd) return;
    this.problem = null;
    const setProblem = (problem: string | null) => {
      if (this.link === link) this.problem = problem;
    };
    const link: Link = openHubConnection(config, site, this.address, session, this.counter, {
      onUp: (url) => {
        this.url = url;
        setProblem(null);
        onUp();
      },
      onDown: (problem) => {
        setProblem(problem);
        if (this.deps.isPaused()) this.onPauseChange();
        void this.askInstalledAddress();
      },
      onUntrusted: (webAddress) => this.fetchRoots(webAddress),
    });
    this.link = link;
    session.setLink(link);
  }
}
