import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { copyDatabase } from "../../../shared/database/copy-database.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import { isAgentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { VERSION } from "../../../shared/version.ts";
import type { AgentConfig } from "../../config.ts";
import { HubSession } from "../../hub-link/hub-session.ts";
import {
  type HubAddress,
  hubAddress,
  openHubConnection,
  type PasswordCounter,
} from "../../hub-link/open-connection.ts";
import { HISTORY_FILE } from "../../network/history-file.ts";
import type { Site } from "../../process/site.ts";
import type { TrialAnswer, TrialRequest } from "../../process/trial-host.ts";
import { delegationsFor } from "../../rights/delegations-for.ts";
import { GRANT_COMMAND, missingRights } from "../../rights/missing-rights.ts";
import { rbacFor } from "../../rights/rbac-rules.ts";
import { pull } from "../../sources/pull.ts";
import { loadTrust, type SiteIdentity, type Trust } from "../../sources/trust.ts";
import type { BundleState } from "../../store/store.ts";
import { activeAdoption } from "../../target/active-adoption.ts";
import { decryptSecrets } from "../secrets/decrypt.ts";
import type { TrialCheck } from "./trial.ts";

/**
 * Two transports may time out before the third reaches the hub. The old agent takes its connection
 * back after 90 s.
 */
const HUB_ANSWER_MS = 80_000;

interface TrialSiteDeps {
  config: AgentConfig;
  /** Opens keys, database and sources in the data folder of the configuration. */
  openSite(config: AgentConfig): Promise<Site>;
  /** Returns null if the acting agent does not answer. */
  ask(request: TrialRequest): Promise<TrialAnswer | null>;
}

/**
 * Runs the checks of a new agent on a copy of the site's data, so that the acting agent's data
 * stays untouched.
 */
export class TrialSite {
  readonly checks: readonly TrialCheck[] = [
    () => this.open(),
    () => this.checkRights(),
    () => this.checkSources(),
    () => this.checkHub(),
  ];
  private readonly deps: TrialSiteDeps;
  private readonly folder: string;
  private opened: { site: Site; identity: SiteIdentity; trust: Trust } | null = null;

  constructor(deps: TrialSiteDeps) {
    this.deps = deps;
    this.folder = join(deps.config.dataDir, "trial");
  }

  async close(): Promise<void> {
    if (this.opened !== null) await closeSite(this.opened.site);
    this.opened = null;
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Shows that this version can read and migrate what the old version has stored. */
  private async open(): Promise<null> {
    const { config, openSite } = this.deps;
    rmSync(this.folder, { recursive: true, force: true });
    mkdirSync(this.folder);
    copyDatabase(join(config.dataDir, "agent.db"), join(this.folder, "agent.db"));
    for (const name of ["report.key", "box.key", HISTORY_FILE]) {
      const file = join(config.dataDir, name);
      if (existsSync(file)) copyFileSync(file, join(this.folder, name));
    }
    const site = await openSite({ ...config, dataDir: this.folder });
    const identity = {
      site: config.site,
      reportKey: site.reportKey.publicLine,
      box: site.boxKey.publicLine,
      rootDigest: config.root.digest,
      unseal: (...[bundle, record]: Parameters<SiteIdentity["unseal"]>) =>
        decryptSecrets(bundle, record, site.boxKey.identity),
    };
    this.opened = { site, identity, trust: loadTrust(site.store, identity, site.log) };
    return null;
  }

  /**
   * Kubernetes lets the agent grant only permissions that it already has, so a person must grant
   * the missing ones.
   */
  private async checkRights(): Promise<string | null> {
    const { site, trust } = this.trialData();
    if (trust.root === null || trust.record === null) return null;
    const delegations = delegationsFor(trust.root.document, trust.record.bundles);
    const missing = await missingRights(rbacFor(delegations, [], "required").objects, site.kube);
    if (missing.length === 0) return null;
    const message = `the root asks for rights that the agent does not have (${listFirst(missing, 3)}): run \`${GRANT_COMMAND}\``;
    await this.deps.ask({ ask: "wait", message });
    return message;
  }

  private async checkSources(): Promise<string | null> {
    const { site, identity, trust } = this.trialData();
    const problems: string[] = [];
    for (const source of site.sources) {
      try {
        const clock = { now: site.clock.now(), synced: false };
        await pull({ ...site, source, identity, trust, neededDigests: new Map(), clock, onTrustChange() {} });
        return null;
      } catch (error) {
        problems.push(`${source.address}: ${formatError(error)}`);
      }
    }
    const answer = await this.deps.ask({ ask: "check-sources" });
    if (this.isExcused(answer)) return null;
    return `the new agent reaches no source${onlyIfItWorks(answer)}: ${problems.join("; ")}`;
  }

  /**
   * The hub would take two boot nonces for two machines, so the old agent lends its nonce to the
   * new agent.
   */
  private async checkHub(): Promise<string | null> {
    const { config, ask } = this.deps;
    const address = hubAddress(config, this.trialData().trust.root?.document.hubs ?? []);
    if (address === undefined) return null;
    const loan = await ask({ ask: "borrow-hub" });
    if (loan?.boot === undefined) return "the old agent does not answer, so the connection to the hub is not checked";
    const problem = await this.sayHello(address, { boot: loan.boot, number: loan.number ?? 0 });
    const answer = await ask({ ask: "return-hub", reached: problem === null });
    if (problem === null || this.isExcused(answer)) return null;
    return `the new agent cannot reach the hub${onlyIfItWorks(answer)}: ${problem}`;
  }

  /**
   * A site that gets its agent from a person may never have a network. So a check that the old
   * agent fails too does not keep an adopted version on trial.
   */
  private isExcused(answer: TrialAnswer | null): boolean {
    const { store } = this.trialData().site;
    const isAdopted = ({ bundle, running }: BundleState): boolean => {
      const adoption = activeAdoption(store, bundle, store.assignment());
      const versions = adoption === null ? [] : [...(adoption.steps ?? []), adoption];
      const hasThisAgent = store.inventory(bundle).some(({ object }) => isAgentDeployment(object));
      return hasThisAgent && versions.some(({ digest }) => digest === running.digest);
    };
    return answer?.works === false && store.bundleStates().some(isAdopted);
  }

  private trialData() {
    if (this.opened === null) throw new AppError("internal", "the copy of the data is not open");
    return this.opened;
  }

  /**
   * Sends no reports and no events. The old agent would use their numbers again, and the hub
   * accepts each number only once.
   */
  private async sayHello(address: HubAddress, counter: PasswordCounter): Promise<string | null> {
    const { site, trust } = this.trialData();
    const { fleet, site: id, wire, reconnect } = this.deps.config;
    const config = { ...this.deps.config, reconnect: { ...reconnect, within: "0s" } };
    const before = site.store.lastAckAt();
    const { promise, resolve } = Promise.withResolvers<string | null>();
    const session = new HubSession({
      ...site,
      sender: { fleet, site: id, key: site.reportKey.key, format: wire },
      boot: counter.boot,
      agent: VERSION,
      trust: () => trust,
      onChange: () => {
        if (site.store.lastAckAt() !== before) resolve(null);
      },
      requestPull() {},
      onNews() {},
      onTrustMessage() {},
      siteLogs: async () => ({ missing: "a new agent is on trial: try again" }),
      siteObjects: async () => [],
    });
    const link = openHubConnection(config, site, address, session, counter, {
      onUp() {},
      onDown() {},
      onUntrusted() {},
    });
    session.setLink(link);
    const cancel = site.clock.after(HUB_ANSWER_MS, () =>
      resolve(
        link.connected ? "it does not answer" : `no connection to ${address.hubs.map(({ url }) => url).join(", ")}`,
      ),
    );
    const problem = await promise;
    cancel();
    await link.close();
    return problem;
  }
}

function onlyIfItWorks(answer: TrialAnswer | null): string {
  return answer?.works === true ? ", but the old one does" : ", and neither does the old one";
}

async function closeSite({ sources, kube, backupLive, store }: Site): Promise<void> {
  backupLive.close();
  await Promise.all(sources.map((source) => source.close()));
  kube.close();
  store.close();
}
