import { setImmediate } from "node:timers/promises";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { ReconcileLoop } from "../../../agent/reconcile/loop.ts";
import type { AgentStore } from "../../../agent/store/store.ts";
import type { VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { Assignment, AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { trustUnder } from "../../agent/hub-link/session-site.ts";
import { siteLoop } from "../../agent/reconcile/site-loop.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import {
  configMap,
  NOW,
  rootDocument,
  signedBundle,
  signedRoot,
  signedSite,
  trustedRoot,
} from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";
import type { ConfigMapCluster } from "./cluster.ts";
import { BUNDLES, bundleOf, MOVED, VERSIONS, type VersionName } from "./versions.ts";

const ROOT = { bundles: rootDocument().bundles.map((delegation) => ({ ...delegation, pattern: "p*" })) };
const SIGNED_ROOT = signedRoot(ROOT);
const RECORD = signedSite({ bundles: [...BUNDLES] });
const TRUST = trustUnder(trustedRoot(ROOT), RECORD);
const FLOOR: VersionOrder = [1, 1];

/** Each version also has a ConfigMap with its bundle's name, which shows what the cluster runs. */
const PUBLISHED = new Map(
  (Object.keys(VERSIONS) as VersionName[]).map((name) => {
    const [bundle, seq] = [bundleOf(name), Number(name.at(-1))];
    const copy = configMap(MOVED, { from: name });
    if (VERSIONS[name] === "annotated") copy.metadata["annotations"] = { "skerry.dev/moves-to": "printer" };
    const objects = [configMap(bundle, { version: name }), ...(VERSIONS[name] === "none" ? [] : [copy])];
    const version = `${seq}.0.0`;
    const health = { holdFor: "2s", deadline: "6s" };
    const signed = signedBundle({ name: bundle, version, seq, floor: FLOOR, health }, objects);
    return [name, { signed, stored: { bundle, version, digest: signed.digest, pair: [1, seq] as VersionOrder } }];
  }),
);

/** The agent's real reconcile loop and store, on a clock that only the check moves. */
export class MovingSite {
  private readonly clock = new FakeClock(NOW);
  private readonly cluster: ConfigMapCluster;
  private store = newDisk();
  private agent: { loop: ReconcileLoop; live: LiveState } | null = null;
  private set: AssignmentSet | null = null;

  constructor(cluster: ConfigMapCluster) {
    this.cluster = cluster;
  }

  /** The agent reconciles the bundles in this order. A new `run` retries a failed version. */
  async assign(versions: readonly { version: VersionName; run: string }[]): Promise<void> {
    const items = versions.map(({ version, run }): Assignment => {
      const { stored } = PUBLISHED.get(version) as {
        stored: Pick<Assignment, "bundle" | "version" | "digest" | "pair">;
      };
      return { ...stored, record: 1, mode: "run", run, wave: "all", values: {}, back: true, retry: true };
    });
    this.set = { fleet: "shops", site: "s-1", term: 1, number: 1, root: 1, expires: "2999-01-01T00:00:00Z", items };
    this.agent?.loop.wake();
    await this.pass(0);
  }

  /** Lets the agent work for this many seconds. */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second <= seconds; second += 1) {
      this.clock.advance(second === 0 ? 0 : 1000);
      await setImmediate();
    }
  }

  /** Returns the state that the site reports for each bundle, such as `committed, healthy`. */
  reported(): Map<string, string> {
    const items = this.agent?.loop.latestReport()?.items ?? [];
    return new Map(
      items.map(({ bundle, state, objects }) => {
        const isHealthy = objects !== undefined && objects.healthy === objects.total;
        return [bundle, `${state}, ${isHealthy ? "healthy" : "not healthy"}`];
      }),
    );
  }

  /** Stops the agent for `offMs`, and starts it again. */
  async restart({ offMs = 0, losesDisk = false } = {}): Promise<void> {
    await this.stop();
    this.clock.advance(offMs);
    if (losesDisk) {
      this.store.close();
      this.store = newDisk();
    }
    const { clock, store } = this;
    const common = { kube: this.cluster.kube, clock, random: () => 0.5, log: quiet, fingerprint };
    const live = new LiveState({ ...common, onChange: () => this.agent?.loop.wake() });
    const loop = siteLoop({
      ...common,
      store,
      live,
      time: () => ({ now: clock.now(), synced: true }),
      trust: () => TRUST,
      assignments: () => this.set,
    });
    this.agent = { loop, live };
    loop.wake();
    await this.pass(0);
  }

  async close(): Promise<void> {
    await this.stop();
    this.store.close();
  }

  private async stop(): Promise<void> {
    await this.agent?.loop.stop();
    this.agent?.live.close();
  }
}

/** All versions are on the disk. The agent fetches an old version again if it needs it. */
function newDisk(): AgentStore {
  const store = inMemoryAgentStore();
  store.saveRoot(1, SIGNED_ROOT);
  store.saveRecord({ number: 1, root: 1, document: RECORD });
  for (const { signed, stored } of PUBLISHED.values()) {
    store.saveManifest({ ...stored, root: 1, floor: FLOOR }, [...signed.checked.keys()], signed.document);
    for (const bytes of signed.files.values()) store.saveBlob(sha256Hex(bytes), bytes);
  }
  return Object.assign(Object.create(store) as AgentStore, { deleteVersion: () => {} });
}
