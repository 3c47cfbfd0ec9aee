import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { keepConnected } from "../../../../agent/hub-link/reconnect.ts";
import { Engine } from "../../../../hub/engine/engine.ts";
import { EngineState } from "../../../../hub/engine/engine-state.ts";
import type { Store, Writer } from "../../../../hub/store/store.ts";
import { sha256Hex } from "../../../../shared/crypto/sha256.ts";
import { noJournal } from "../../../../shared/ports.ts";
import type { EventQueue } from "../../../sim/event-queue.ts";
import { SimRepository } from "../../../sim/hub/sim-repository.ts";
import { keys, line, NOW, signedRoot, siteDocument, trustedRoot } from "../../../support/fleet.ts";
import { quiet } from "../../../support/quiet-log.ts";
import { AGENT_BACKOFF, FLEET, FleetSite, reportKeyOf } from "../site.ts";
import { SimBus } from "./sim-bus.ts";
import { nodeAtRest, SimTime } from "./sim-time.ts";

const ROOT = { root: trustedRoot(), document: signedRoot() };
const LIFETIME_MS = 30 * 86_400_000;
const POLL_MS = 5_000;

/** What the hub wrote to its database. */
export interface Writes {
  commits: number;
  rows: number;
}

/**
 * The hub's engine with its real messages, decisions and database, and sites that sign. Only the
 * network, the clock and the fleet repository are simulated.
 */
export class SimulatedFleet {
  readonly time = new SimTime(NOW, () => this.#atRest());
  readonly writes: Writes = { commits: 0, rows: 0 };
  readonly sites: readonly FleetSite[];
  readonly bus = new SimBus(this.time);
  readonly #repository = new SimRepository(ROOT, { after: this.time.atHub } as EventQueue);
  readonly #store: Store;
  #engine: Engine | null = null;
  #starts = 0;

  constructor(count: number, store: Store) {
    this.#store = store;
    const clock = this.time.clock(this.time.atSites);
    this.sites = Array.from({ length: count }, (_, index) => new FleetSite(index, clock));
    for (const [index, { id }] of this.sites.entries()) {
      this.#repository.sign(siteDocument({ fleet: FLEET, id, reportKeys: [line(reportKeyOf(index))] }));
    }
    for (const seq of [1, 2]) {
      const digest = sha256Hex(Buffer.from(`pos ${seq}`));
      const marks = { pair: [1, seq] as const, floor: [1, 1] as const };
      this.#repository.publish({ bundle: "pos", version: `1.${seq}.0`, digest, ...marks } as never);
    }
  }

  async startHub(): Promise<void> {
    const { time } = this;
    this.#starts += 1;
    const writer = await this.#store.acquireLease(`hub-${this.#starts}`, 1);
    if (writer === null) throw new Error("the lease is taken");
    const stored = await this.#store.load();
    const records = new Map(stored.records.map(({ site, document }) => [site, this.#repository.held(document)]));
    const engine = new Engine({
      fleet: FLEET,
      store: this.#store,
      writer: this.#counted(writer),
      state: new EngineState(stored, stored.roots.length === 0 ? [] : [ROOT], records),
      repository: this.#repository.follower(),
      assignKey: keys.assign,
      lifetimeMs: LIFETIME_MS,
      pollMs: POLL_MS,
      clock: time.clock(time.atHub),
      random: Math.random,
      journal: noJournal,
      log: { ...quiet, error: (_, words) => process.stderr.write(`${words}\n`) },
    });
    this.#engine = engine;
    this.bus.hub = engine;
    engine.start(this.bus);
  }

  connect(): void {
    const clock = this.time.clock(this.time.atSites);
    for (const site of this.sites) {
      const options = { fleet: FLEET, site: site.id, clock, random: Math.random, backoff: AGENT_BACKOFF };
      site.connect((events) => keepConnected(options, (on) => this.bus.connect(site.id, on), events));
    }
  }

  /** The hub stops, and all connections end. Returns the memory that it had in use, MB. */
  async stopHub(): Promise<number> {
    const before = usedMemory();
    await this.#engine?.stop();
    this.#engine = null;
    await this.bus.close();
    return before - usedMemory();
  }

  /** Runs for so long. */
  async rest(ms: number): Promise<void> {
    const end = this.time.now + ms;
    this.time.atSites(ms, () => {});
    await this.time.until(() => this.time.now >= end);
  }

  deploy(version: string, waves = ""): void {
    const file = `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\n${waves}`;
    this.#repository.commit("pos", file, "ada");
  }

  isCompleted(run: string): boolean {
    return (
      this.#engine?.read().runs.some((each) => each.run.id === run && each.run.phase.kind === "completed") === true
    );
  }

  #counted(writer: Writer): Writer {
    return {
      ...writer,
      commit: async (effect, batch) => {
        this.writes.commits += 1;
        for (const part of Object.values(batch)) this.writes.rows += Array.isArray(part) ? part.length : 1;
        await writer.commit(effect, batch);
      },
    };
  }

  /** A command waits for all turns before it, and this one is refused. */
  async #atRest(): Promise<number> {
    const asking = await nodeAtRest();
    for (let turn = 0; turn < 2; turn += 1) {
      await this.#engine?.act({ run: "none", verb: "pause", who: "bench", reason: "" }).catch(() => {});
      await setImmediate();
    }
    return asking;
  }
}

/** MB that are reachable. */
function usedMemory(): number {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  // Buffers are freed in the background, and only the next collection waits for that.
  collect();
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 1e6;
}
