/**
 * `node play.ts SITES BUNDLES` plays one simulated fleet, and prints its costs as JSON. Each fleet
 * has a process of its own, which collects garbage as the hub does.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { limitMemory } from "../../../../hub/process/limit-memory.ts";
import { sqliteStore } from "../../../../hub/store/sqlite.ts";
import { noJournal } from "../../../../shared/ports.ts";
import { BUNDLES } from "../site.ts";
import { SimulatedFleet } from "./fleet.ts";

/** Says what one phase took. `seconds` are simulated, and the other times are processor time. */
export interface Cost {
  seconds: number;
  hubMs: number;
  /** This is the time of the threads that sign, verify and collect garbage. */
  otherMs: number;
  rows: number;
  messages: number;
}

export interface Played {
  rollout: Cost;
  back: Cost;
  /** The hub needs this long to load its state and make its first decision. */
  startMs: number;
  /** This is what the hub has in use after the rollout, in MB. */
  memory: number;
}

async function play(fleet: SimulatedFleet, bundles: readonly string[]): Promise<Played> {
  const { time, sites } = fleet;
  await fleet.startHub();
  await fleet.rest(2_000);
  await costOf("all sites connect", fleet, async () => {
    fleet.connect();
    await time.until(() => sites.every(({ joined }) => joined > 0));
  });
  await costOf("they get their bundles", fleet, async () => {
    for (const bundle of bundles) fleet.release(bundle, 1);
    await time.until(() => bundles.every((bundle) => fleet.isCompleted(`${bundle}-1`)));
  });
  const rollout = await costOf("a rollout", fleet, async () => {
    fleet.release("pos", 2);
    await time.until(() => fleet.isCompleted("pos-2"));
  });
  const memory = await fleet.stopHub();
  let startMs = 0;
  const back = await costOf("all sites reconnect", fleet, async () => {
    startMs = await time.asHub(() => fleet.startHub());
    await time.until(() => sites.every(({ joined }) => joined > 1));
  });
  return { rollout, back, startMs, memory };
}

/** Apart from `seconds`, the cost includes the work that follows until the fleet is at rest. */
async function costOf(name: string, fleet: SimulatedFleet, work: () => Promise<void>): Promise<Cost> {
  const { time, bus, sites } = fleet;
  const messages = () => bus.up.messages + bus.down.messages;
  const before = { at: time.now, hubMs: time.hubMs, rows: fleet.rowsWritten, messages: messages() };
  const [all, main] = [process.cpuUsage(), process.threadCpuUsage()];
  await work();
  const seconds = (time.now - before.at) / 1000;
  await time.until(() => sites.every(({ isIdle }) => isIdle));
  await fleet.rest(60_000);
  process.stderr.write(`${sites.length} sites: ${name}: ${seconds.toFixed(0)} s\n`);
  const sum = ({ user, system }: NodeJS.CpuUsage) => (user + system) / 1000;
  return {
    seconds,
    hubMs: time.hubMs - before.hubMs,
    otherMs: sum(process.cpuUsage(all)) - sum(process.threadCpuUsage(main)),
    rows: fleet.rowsWritten - before.rows,
    messages: messages() - before.messages,
  };
}

limitMemory();
const names = BUNDLES.slice(0, Number(process.argv[3]));
const dir = mkdtempSync(join(tmpdir(), "skerry-simulated-"));
const store = sqliteStore({ file: join(dir, "hub.db"), journal: noJournal });
try {
  const played = await play(new SimulatedFleet(Number(process.argv[2]), names, store), names);
  process.stdout.write(JSON.stringify(played));
} finally {
  await store.close();
  rmSync(dir, { recursive: true, force: true });
}
