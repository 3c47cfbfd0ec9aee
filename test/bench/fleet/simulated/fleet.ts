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

/**
 * The hub's engine with its real messages, decisions and database, and sites that sign. Only the
 * network, the clock and the fleet repository are simulated.
 */
export class SimulatedFleet {
  readonly time = new SimTime(NOW, () => this.#atRest());
  rowsWritten = 0;
  readonly sites: readonly FleetSite[];
  readonly bus = new SimBus(this.time);
  readonly #repository = new SimRepository(ROOT, { after: this.time.atHub } as EventQueue);
  readonly #store: Store;
  #engine: Engine | null = null;
  #state: EngineState | null = null;
  #starts = 0;

  constructor(count: number, bundles: readonly string[], store: Store) {
    this.#store = store;
    const clock = this.time.clock(this.time.atSites);
    this.sites = Array.from({ length: count }, (_, index) => new FleetSite(index, clock));
    for (const [index, { id }] of this.sites.entries()) {
      this.#repository.sign(
        siteDocument({ fleet: FLEET, id, bundles: [...bundles], reportKeys: [line(reportKeyOf(index))] }),
      );
    }
  }

  async startHub(): Promise<void> {
    const { time } = this;
    this.#starts += 1;
    const writer = await this.#store.acquireLease(`hub-${this.#starts}`, 1);
    if (writer === null) throw new Error("the lease is taken");
    const stored = await this.#store.load();
    const records = new Map(stored.records.map(({ site, document }) => [site, this.#repository.held(document)]));
    this.#state = new EngineState(stored, stored.roots.length === 0 ? [] : [ROOT], records);
    const engine = new Engine({
      fleet: FLEET,
      store: this.#store,
      writer: this.#counted(writer),
      state: this.#state,
      repository: this.#repository.follower(),
      readFiles: () => Promise.reject(new Error("these versions have no files")),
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
    this.#state = null;
    await this.bus.close();
    return before - usedMemory();
  }

  /** Runs for so long. */
  async rest(ms: number): Promise<void> {
    const end = this.time.now + ms;
    this.time.atSites(ms, () => {});
    await this.time.until(() => this.time.now >= end);
  }

  /** Publishes the version `1.<seq>.0`, and rolls it out in the run `<bundle>-<seq>`. */
  release(bundle: string, seq: number): void {
    const [version, digest] = [`1.${seq}.0`, sha256Hex(Buffer.from(`${bundle} ${seq}`))];
    this.#repository.publish({ bundle, version, digest, pair: [1, seq], floor: [1, 1] } as never);
    this.#repository.commit(
      bundle,
      `kind: Rollout/v1\nbundle: ${bundle}\nversion: ${version}\nsites: {}\nwaves: []\n`,
      "ada",
    );
  }

  isCompleted(run: string): boolean {
    return this.#state?.runs.get(run)?.phase.kind === "completed";
  }

  #counted(writer: Writer): Writer {
    return {
      ...writer,
      commit: async (effect, batch) => {
        for (const part of Object.values(batch)) this.rowsWritten += Array.isArray(part) ? part.length : 1;
        for (const { sites } of batch.runs ?? []) this.rowsWritten += sites.length;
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
