import { setImmediate } from "node:timers/promises";
import type { AgentStore } from "../../agent/store/store.ts";
import type { Engine } from "../../hub/engine/engine.ts";
import type { StoredRun } from "../../hub/rollout/model/stored-run.ts";
import type { Batch } from "../../hub/store/store.ts";
import { formatTimestamp, type LabelSelector } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { secretsOf } from "../../shared/contract/documents/site-secrets.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../shared/crypto/ssh-private-key.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import type { VerifiedSiteRecord } from "../../shared/verify/site-record.ts";
import type { InvariantChecker } from "../sim/checks/invariant-checker.ts";
import { EventQueue, promisesSettled } from "../sim/event-queue.ts";
import { HubHost } from "../sim/hub/hub-host.ts";
import { type MemoryStore, memoryStore } from "../sim/hub/memory-store.ts";
import { SimRepository } from "../sim/hub/sim-repository.ts";
import { Random } from "../sim/random.ts";
import { FLEET, type SimContext } from "../sim/sim-context.ts";
import { type Applied, SimCluster } from "../sim/site/sim-cluster.ts";
import { SimSite } from "../sim/site/sim-site.ts";
import { Trace } from "../sim/trace.ts";
import type { Version } from "../sim/versions.ts";
import { line, NOW, signedRoot, siteDocument, trustedRoot } from "../support/fleet.ts";
import { emptyDisk } from "./agent-disks.ts";
import type { DatedDeed, Deed, Facts, Held, Opening, Signed } from "./oracle/facts.ts";
import { show, watch } from "./terminal.ts";

const ROOT = { root: trustedRoot(), document: signedRoot() };
const KEYS = new Map<string, PrivateKey>();
/** More events than any wait has: something repeats without end. */
const ENDLESS = 20_000;

/** A site with its cluster's objects of `pos`, and of `base`, which `pos` may require. */
interface Site {
  agent: SimSite;
  pos: SimCluster;
  base: SimCluster;
}

export type Bundle = "pos" | "base";

/** Selects sites by their ids. */
export function named(operator: "In" | "NotIn", sites: readonly string[]): LabelSelector {
  return { matchExpressions: [{ key: "name", operator, values: [...sites] }] };
}

/** Nothing is left to chance, and machines are fast. */
class Steady extends Random {
  override delay(usual: number): number {
    return Math.min(usual, 100);
  }

  override between(least: number, most: number): number {
    return (least + most) / 2;
  }
}

/** The real hub and the agents' real decisions, over simulated clusters and without faults. */
export class World {
  readonly deeds: DatedDeed[] = [];
  readonly signed = new Map<string, Signed>();
  /** `site version` of what crashes. */
  readonly crashes = new Set<string>();
  /** `site version` of what the API server refuses, because another object is in the way. */
  readonly obstacles = new Set<string>();
  readonly sites = new Map<string, Site>();
  /** The bundles in the record of each site. */
  readonly bundles: Bundle[] = ["pos"];
  /** The values in the record of a site that joins. */
  valuesOfNewSites: SiteRecord["values"] = {};
  readonly repository: SimRepository;
  readonly host: HubHost;
  readonly trace: Trace;
  private readonly queue = new EventQueue(NOW);
  private readonly context: SimContext;
  private readonly versions = new Map<string, Version>();
  /** By `site number`. */
  private readonly records = new Map<string, SiteRecord>();
  private readonly database: MemoryStore;
  /** Each puts a copy of the database back. */
  private readonly copies: Record<"restore" | "new hub", (isMarked: boolean) => void>;
  private readonly disks: AgentStore[] = [];
  private readonly unreported = new Set<Applied>();
  /** By run. */
  private readonly phases = new Map<string, string>();
  /** By run: how many of its waves have passed. */
  private readonly passed = new Map<string, number>();
  private readonly openings: Opening[] = [];
  private hasNewPhase = false;
  private fault: string | null = null;

  constructor(isTraced: boolean) {
    const { queue } = this;
    this.trace = new Trace(() => this.now, isTraced);
    const network = { latency: 10, loss: 0, twice: 0, cut: 0 };
    // With `stretch`, the hub seldom polls and renews its lease.
    const stretch = 300;
    this.context = { queue, random: new Steady(1), trace: this.trace, checker: this.observer(), network, stretch };
    const machine = { boot: "boot-1", self: "hub", now: () => queue.now / stretch, isGone: () => true };
    const disk = memoryStore({ machine, copy: (value) => value });
    this.database = disk;
    this.copies = { restore: disk.backup(), "new hub": disk.backup() };
    this.repository = new SimRepository(ROOT, queue);
    const { context, repository } = this;
    this.host = new HubHost("hub", { context, disk, gone: new Set(), repository, root: ROOT });
  }

  /** Since the start, ms. */
  get now(): number {
    return this.queue.now - NOW;
  }

  get hub(): Engine {
    if (this.host.hub === null) throw new Error("the hub does not run");
    return this.host.hub;
  }

  site(id: string): Site {
    const found = this.sites.get(id);
    if (found === undefined) throw new Error(`there is no site ${id}`);
    return found;
  }

  join(id: string, region?: string): void {
    const key = KEYS.get(id) ?? ed25519FromSeed(Buffer.from(sha256Hex(Buffer.from(id)), "hex"));
    KEYS.set(id, key);
    const { context, versions, bundles, valuesOfNewSites: values } = this;
    const labels = { name: id, ...(region !== undefined && { region }) };
    const record = siteDocument({ fleet: FLEET, id, labels, bundles, values, reportKeys: [line(key)] });
    this.sign(record);
    this.note({ did: "join", site: id });
    if (region !== undefined) this.note({ did: "label", site: id, region });
    const clusters = { pos: this.newCluster(id), base: this.newCluster(id) };
    const agent = new SimSite(context, {
      id,
      key,
      root: ROOT.root,
      record: record as VerifiedSiteRecord,
      versions,
      emptyDisk: () => {
        const disk = emptyDisk();
        this.disks.push(disk);
        return disk;
      },
      clusterOf: (bundle) => clusters[bundle as Bundle],
      broker: () => this.host.broker,
    });
    this.sites.set(id, { agent, ...clusters });
  }

  /** The site reads its new record at once, and the hub at its next poll. */
  sign(record: SiteRecord): void {
    this.records.set(`${record.id} ${record.number}`, record);
    this.repository.sign(record);
    this.sites.get(record.id)?.agent.learn(record);
  }

  backUp(): void {
    this.copies.restore = this.database.backup();
    this.note({ did: "backup" });
  }

  /** The hub starts a second later, with its last backup or with an empty database. */
  loseHub(next: "restore" | "new hub"): void {
    this.host.crash(1_000);
    this.copies[next](next === "restore");
    this.phases.clear();
    this.passed.clear();
  }

  /**
   * `v1`, `v2` and so on. Those of `base` are semantic versions, because `requires` compares them.
   */
  nextVersion(bundle: Bundle = "pos"): string {
    const seq = this.nextSequenceNumber(bundle);
    return bundle === "pos" ? `v${seq}` : `v${seq}.0.0`;
  }

  /** Returns the new version. */
  publish(signed: Signed = {}, bundle: Bundle = "pos", name: string = this.nextVersion(bundle)): string {
    const seq = this.nextSequenceNumber(bundle);
    const { floor = "v1", from, noReturn, notFor, laterAt, requires } = signed;
    const version: Version = {
      bundle,
      version: name,
      digest: sha256Hex(Buffer.from(`${bundle} ${seq}`)),
      pair: [1, seq],
      floor: [1, Number(floor.slice(1))],
      ...(from && { from: [...this.versions.values()].find((each) => each.version === from)?.pair }),
      createdAt: formatTimestamp(this.queue.now),
      scope: [
        ...(laterAt === undefined ? [] : [{ sites: named("In", laterAt), after: "390s" }]),
        { sites: notFor === undefined ? {} : named("NotIn", [notFor]) },
      ],
      ...(requires && { requires: [{ bundle: "base", atLeast: requires.slice(1) }] }),
      ...(noReturn && { phases: [{ name: "migrate", noReturn }] }),
      hasJob: noReturn === true,
      holdForMs: 0,
      deadlineMs: 120_000,
      holdAtMostMs: 3_600_000,
      badAt: 0,
      bad: [],
    };
    this.versions.set(version.digest, version);
    this.signed.set(version.version, signed);
    this.repository.publish(version);
    for (const { agent } of this.sites.values()) agent.stock(version);
    return version.version;
  }

  note<Noted extends Deed>(deed: Noted): Noted {
    this.deeds.push(Object.assign<Deed, { at: number }>(deed, { at: this.now }));
    return deed;
  }

  /** Throws what the hub has logged as its own fault. */
  async pass(ms: number): Promise<void> {
    const { queue } = this;
    const end = queue.now + ms;
    const mute = [...this.sites.values()].flatMap(({ agent, pos, base }) => (agent.isMute ? [pos, base] : []));
    const start = queue.now;
    queue.after(ms, () => {});
    await promisesSettled();
    for (let events = 0, run = queue.next(end); run !== null; events += 1, run = queue.next(end)) {
      if (events > ENDLESS) throw new Error("the fleet does not come to rest");
      run();
      await promisesSettled();
      // The hub's inbox goes on in the next turn of the event loop.
      await setImmediate();
      if (this.hasNewPhase) this.watch();
    }
    for (const applied of mute.flatMap(({ history }) => history))
      if (applied.since >= start) this.unreported.add(applied);
    if (this.deeds.at(-1)?.did !== "watch" && this.host.hub !== null && ms > 1_000) this.watch();
    if (this.fault !== null) throw new Error(this.fault);
  }

  async facts(isAtRest: boolean): Promise<Facts> {
    const { now, deeds, signed } = this;
    const all = [...this.sites];
    const clusters = new Map(
      this.bundles.map((bundle) => [bundle, new Map(all.map(([id]) => [id, this.held(id, bundle)]))]),
    );
    const silent = new Set(all.flatMap(([id, { agent }]) => (agent.isMute || !agent.connected ? id : [])));
    const openings = [...this.openings];
    return { now, deeds: [...deeds], openings, signed, clusters, silent, isAtRest, shown: await show(this.hub) };
  }

  close(): void {
    for (const disk of this.disks) disk.close();
  }

  private nextSequenceNumber(bundle: Bundle): number {
    return [...this.versions.values()].filter((version) => version.bundle === bundle).length + 1;
  }

  private newCluster(site: string): SimCluster {
    const cluster = new SimCluster(this.context.random, ({ version }) =>
      this.obstacles.has(`${site} ${version}`) ? "refused" : this.crashes.has(`${site} ${version}`) ? "broken" : "good",
    );
    // Each state between takes a report, and so time. One slow site has these states.
    Object.assign(cluster.slowness, { apply: 0, start: 0 });
    return cluster;
  }

  private held(site: string, bundle: Bundle): Held[] {
    const { history } = this.site(site)[bundle];
    return history.map((applied, index) => {
      const { version, given, record, since, at, healthyAt, nature, migrates, brokeAt, repairedAt } = applied;
      const until = history[index + 1]?.since ?? this.queue.now;
      const values = this.records.get(`${site} ${record}`)?.values ?? {};
      return {
        bundle,
        version,
        replicas: Number(given["REPLICAS"] ?? 0),
        record,
        secret: bundle === "pos" ? secretsOf({ values }).number : 0,
        at: since - NOW,
        healthyAt: nature === "good" && healthyAt <= until ? healthyAt - NOW : null,
        hasFailed: nature !== "good" && healthyAt <= until,
        brokeAt: brokeAt === undefined ? null : brokeAt - NOW,
        repairedAt: repairedAt === undefined ? null : repairedAt - NOW,
        isUnreported: this.unreported.has(applied),
        hasMigrated: migrates && at <= until,
      };
    });
  }

  private watch(): void {
    this.hasNewPhase = false;
    for (const [rollout, line] of watch(this.hub.read())) {
      const last = this.deeds.findLast((deed) => deed.did !== "watch" || deed.rollout === rollout);
      if (last?.did !== "watch" || last.line.split(":")[0] !== line.split(":")[0])
        this.note({ did: "watch", rollout, line });
    }
  }

  private noteOpening({ id, rollout, stage, plan }: StoredRun["run"]): void {
    const passed = stage.kind === "rolling" ? stage.wave : stage.kind === "completed" ? plan.waves.length : 0;
    if (passed > (this.passed.get(id) ?? passed)) this.openings.push({ rollout, at: this.now, passed });
    this.passed.set(id, passed);
  }

  /** In place of the simulation's checks, which know the product's rules. */
  private observer(): InvariantChecker {
    const ignore = (): void => {};
    const observer = {
      runs: new Map(),
      committed: (_: string, { runs = [] }: Batch) => {
        for (const { run } of runs) {
          const phase = `${run.phase.kind} ${"because" in run.phase ? run.phase.because.kind : ""}`;
          this.hasNewPhase ||= this.phases.get(run.id) !== phase;
          this.phases.set(run.id, phase);
          this.noteOpening(run);
        }
      },
      fail: (invariant: string, words: string) => {
        if (invariant === "noFault") this.fault ??= words;
      },
      hubStarted: ignore,
      published: ignore,
      arrives: () => ignore,
      atSites: {
        watchStore: (_: string, store: unknown) => store,
        assignmentAccepted: ignore,
        updateStarted: ignore,
        revisionCommitted: ignore,
        diskLost: ignore,
      },
    };
    return observer as unknown as InvariantChecker;
  }
}
