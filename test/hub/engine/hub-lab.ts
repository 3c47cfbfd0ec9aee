import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import Sqlite from "better-sqlite3";
import { markRestored } from "../../../hub/admin/restore-command.ts";
import type { Bus } from "../../../hub/broker/bus.ts";
import { Engine } from "../../../hub/engine/engine.ts";
import { EngineState } from "../../../hub/engine/engine-state.ts";
import { finishUpgrade } from "../../../hub/first-start/finish-upgrade.ts";
import { TroubleWatch } from "../../../hub/process/trouble-watch.ts";
import { RecordProofs } from "../../../hub/repository/record-proof.ts";
import type { PolledRepository } from "../../../hub/repository/repository-poller.ts";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import { verifyStoredDocuments } from "../../../hub/repository/verify-stored-documents.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import type { Batch, Store, Writer } from "../../../hub/store/store.ts";
import type { Dependency } from "../../../hub/views/dependencies/dependency.ts";
import type { RunSnapshot } from "../../../hub/views/snapshot.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { parseTopic } from "../../../shared/contract/messages/protocol.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../../shared/crypto/ssh-private-key.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../../shared/errors.ts";
import { type Clock, type Journal, noJournal } from "../../../shared/ports.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import type { Files } from "../../lab/git/repository.ts";
import { FakeClock } from "../../support/clock.ts";
import {
  filesOfBundle,
  keys,
  line,
  NOW,
  signedBundle,
  signedFiles,
  signedRoot,
  signedSite,
  trustedRoot,
} from "../../support/fleet.ts";
import { MEMORY_FOLDER } from "../../support/memory-folder.ts";
import { quiet } from "../../support/quiet-log.ts";
import { writerOf } from "../../support/writer.ts";
import { type FleetMemory, fleetMemory } from "../repository/memory.ts";
import { FakeSite, FLEET } from "./fake-site.ts";

const ROOT = signedRoot();
const TRUSTED_ROOT = trustedRoot();

/** A hub with its real engine and store. The repository, the broker and the sites are in memory. */
export class HubLab {
  readonly clock = new FakeClock(NOW);
  readonly repository: FleetMemory = fleetMemory();
  readonly sites = new Map<string, FakeSite>();
  /** Retained messages, which are lost with the hub as with the embedded broker. */
  retained = new Map<string, Uint8Array>();
  /** Effects in their order. */
  readonly trace: string[] = [];
  readonly commits: { effect: string; batch: Batch }[] = [];
  /** `store`: true fails each commit, and a name those of this effect. */
  readonly faults: { store: boolean | string; bus: boolean } = { store: false, bus: false };
  /** The lines of the hub's log. */
  readonly logged: string[] = [];
  assignKey: PrivateKey = keys.assign;
  /** Commits wait for it. */
  slowStore: Promise<void> | null = null;
  /** How a site acknowledges a message that it has heard. */
  acknowledge: (site: FakeSite) => Promise<void> = async () => {};
  /** Puts a mirror between the repository and the engine. By default, sites have another source. */
  throughMirror = (repository: Pick<RepositoryReader, "poll">, _state: EngineState): PolledRepository => repository;
  dependencies: readonly Dependency[] = [];
  /**
   * From its next start on, the hub notes the ages of findings, with the default limits.
   */
  watchesTrouble = false;
  /** A test can say which sites the broker has a connection to. */
  connected: Set<string> | null = null;
  /** This runs when the engine exists, but has not started. */
  beforeStart = async (): Promise<void> => {};
  openStore = async (journal: Journal): Promise<Store> => sqliteStore({ file: join(this.dir, "hub.db"), journal });
  private polled: Promise<unknown> = Promise.resolve();
  readonly dir = mkdtempSync(join(MEMORY_FOLDER, "skerry-hub-loop-"));
  private running: { hub: Engine; store: Store; life: { alive: boolean } } | null = null;

  constructor() {
    this.repository.commit("trust", signedFiles("root/1.json", ROOT), "root 1");
  }

  get hub(): Engine {
    if (this.running === null) throw new Error("the hub is not running");
    return this.running.hub;
  }

  get store(): Store {
    if (this.running === null) throw new Error("the hub is not running");
    return this.running.store;
  }

  async start(): Promise<void> {
    const journal: Journal = (effect, place) => {
      if (place === "after" && this.trace.at(-1) !== effect) this.trace.push(effect);
    };
    const store = await this.openStore(journal);
    const state = await store.load();
    const life = { alive: true };
    const digest = sha256Hex(ROOT.body);
    const recordProofs = new RecordProofs(this.assignKey, digest);
    const { roots, records } = await verifyStoredDocuments(state, digest, { recordProofs, log: quiet });
    const reader = new RepositoryReader({ source: this.repository.source, journal, digest, roots, records });
    const repository = { poll: () => (this.polled = reader.poll()) };
    const write = (_fields: object, words: string) => void this.logged.push(words);
    const log = { ...quiet, info: write, warn: write, error: write };
    const writer = recordProofs.addTo(this.failing(await writerOf(store)));
    const upgraded = await finishUpgrade(state, { store, writer, records, clock: this.clock, log });
    const engineState = new EngineState(upgraded, roots, records);
    const clock: Clock = {
      now: () => this.clock.now(),
      monotonic: () => this.clock.monotonic(),
      after: (ms, run) => this.clock.after(ms, () => life.alive && run()),
    };
    const watched = {
      stored: state.trouble,
      members: [...engineState.members.values()],
      offlineMs: 3_600_000,
      stuckMs: 7_200_000,
    };
    const watch = this.watchesTrouble
      ? new TroubleWatch({ ...watched, read: () => hub.read(), store, writer, clock, log })
      : null;
    await watch?.load();
    watch?.start();
    const hub: Engine = new Engine({
      fleet: FLEET,
      store,
      writer,
      state: engineState,
      repository: this.throughMirror(repository, engineState),
      readFiles: (bundle, version) => reader.filesOf(bundle, version),
      trouble: watch ?? undefined,
      observe: () => ({
        dependencies: this.dependencies,
        trouble: watch?.current,
        ...(this.connected && { connected: this.connected }),
      }),
      assignKey: this.assignKey,
      lifetimeMs: 30 * 86_400_000,
      pollMs: 5_000,
      clock,
      random: () => 0.5,
      journal,
      log,
    });
    this.running = { hub, store, life };
    await this.beforeStart();
    hub.start(this.bus());
    await this.settle();
  }

  /** Ends the hub as SIGKILL does. */
  async kill(): Promise<void> {
    const { running } = this;
    this.running = null;
    this.retained = new Map();
    if (running !== null) running.life.alive = false;
    await running?.store.close();
  }

  /**
   * Copies the database of a stopped hub. The returned function restores the copy, and marks it as
   * `skerry-hub restore` does.
   */
  copyStore(): (isMarked: boolean) => Promise<void> {
    const file = join(this.dir, "hub.db");
    const copy = readFileSync(file);
    return async (isMarked) => {
      writeFileSync(file, copy);
      if (!isMarked) return;
      const store = sqliteStore({ file, journal: noJournal });
      const { meta } = await store.load();
      await (await writerOf(store)).commit("restore", { meta: markRestored(meta) });
      await store.close();
    };
  }

  changeStore(sql: string): void {
    new Sqlite(join(this.dir, "hub.db")).exec(sql).close();
  }

  loseStore(): void {
    for (const suffix of ["", "-wal", "-shm"]) rmSync(join(this.dir, `hub.db${suffix}`), { force: true });
  }

  async end(): Promise<void> {
    await this.running?.hub.stop();
    await this.running?.store.close();
    rmSync(this.dir, { recursive: true, force: true });
  }

  /** A second record of a site replaces the first. */
  addSite(id: string, labels: Record<string, string>, otherKeys: readonly PrivateKey[] = [], number = 1): FakeSite {
    const key = siteKey(id);
    const document = signedSite({ id, number, labels, bundles: ["pos*"], reportKeys: [key, ...otherKeys].map(line) });
    const branch = recordBranch(sha256Hex(Buffer.from(id)));
    this.repository.add(branch, signedFiles(`sites/${id}.json`, document), `record of ${id}`);
    return this.sites.get(id) ?? this.addBox(id, key);
  }

  /** Replaces the machine of the site. */
  addBox(id: string, key: PrivateKey): FakeSite {
    const send = async (message: { topic: string; client: string; frame: Uint8Array }) => {
      if (this.running === null) throw new AppError("unreachable", "no hub");
      await this.running.hub.onMessage(message);
    };
    const site = new FakeSite({ id, key, root: TRUSTED_ROOT, clock: this.clock, send });
    this.sites.set(id, site);
    return site;
  }

  site(id: string): FakeSite {
    const site = this.sites.get(id);
    if (site === undefined) throw new Error(`no site ${id}`);
    return site;
  }

  publish(
    seq: number,
    change: (files: Map<string, Uint8Array>) => void = () => {},
    changes: Partial<BundleManifest> = {},
  ): void {
    this.repository.commit("bundles/pos", this.bundleFiles(seq, changes, change), `1.${seq - 1}.0`);
  }

  bundleFiles(
    seq: number,
    changes: Partial<BundleManifest> = {},
    change: (files: Map<string, Uint8Array>) => void = () => {},
  ): Files {
    const bundle = signedBundle({ seq, ...changes });
    const files = new Map(bundle.files);
    change(files);
    return filesOfBundle({ document: bundle.document, files });
  }

  /** Writes `rollouts/pos.yaml`; null deletes it. */
  deploy(text: string | null): void {
    this.repository.commit("main", text === null ? { "README.md": "" } : { "rollouts/pos.yaml": text }, "deploy");
  }

  /** In each second every site reports. */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second += 1) {
      this.clock.advance(1_000);
      await this.settle();
      for (const site of this.sites.values()) if (this.running !== null) await site.report().catch(() => {});
      await this.settle();
    }
  }

  /** All I/O is immediate here, so two rounds of the event loop finish all work. */
  async settle(): Promise<void> {
    // Other threads verify site records.
    await this.polled.catch(() => {});
    await setImmediate();
    await setImmediate();
  }

  run(id: string): RunSnapshot {
    const snapshot = this.hub.read().runs.find(({ run }) => run.id === id);
    if (snapshot === undefined) throw new Error(`no run ${id}`);
    return snapshot;
  }

  /** Texts of the events of the hub itself, oldest first. */
  async notices(code?: string): Promise<string[]> {
    const events = await this.hub.events({ site: "", limit: 200 });
    const wanted = events.filter(({ event }) => code === undefined || event.code === code);
    return wanted.map(({ event }) => event.words ?? "").toReversed();
  }

  private failing(writer: Writer): Pick<Writer, "commit"> {
    return {
      commit: async (effect, batch) => {
        if (this.slowStore !== null) await this.slowStore;
        if (this.faults.store === true || this.faults.store === effect)
          throw new AppError("storage", "the disk is full");
        await writer.commit(effect, batch);
        this.commits.push({ effect, batch });
      },
    };
  }

  private bus(): Bus {
    return {
      url: "mqtt://memory",
      publish: async (topic, frame, { retain }) => {
        if (this.faults.bus) throw new AppError("unreachable", "the bus is down");
        if (retain) this.retained.set(topic, frame);
        const site = this.sites.get(parseTopic(topic).site);
        site?.hear(topic, frame);
        if (site !== undefined && retain) await this.acknowledge(site);
      },
      close: async () => {},
    };
  }
}

/** The report key of the site `s-<n>`. */
export function siteKey(id: string): PrivateKey {
  return ed25519FromSeed(new Uint8Array(32).fill(Number(id.replace(/\D/g, "")) + 100));
}

export function rollout(version: string, rest = ""): string {
  return `kind: Rollout/v1
bundle: pos
version: ${version}
sites: {}
waves:
  - { name: lab, sites: { ring: lab }, soak: 8s }
  - { name: rest }
site: { deadline: 60s, offlineAfter: 30s, reportEvery: 5s }
${rest}`;
}

/**
 * Starts a hub with the first version, and with a site s-1, s-2 and so on for each set of labels.
 */
export async function hubWithSites(
  sites: readonly Record<string, string>[] = [{ ring: "lab" }, { ring: "shop" }],
  manifest: Partial<BundleManifest> = {},
): Promise<HubLab> {
  const lab = new HubLab();
  for (const [index, labels] of sites.entries()) lab.addSite(`s-${index + 1}`, labels);
  lab.publish(1, undefined, manifest);
  await lab.start();
  return lab;
}
