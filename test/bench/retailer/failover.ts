import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { parse } from "yaml";
import type { FleetView, RolloutList } from "../../../shared/contract/api/fleet.ts";
import { PostgresServer } from "../../contract/store/postgres-server.ts";
import { type Program, startProgram } from "../../lab/demo/program.ts";
import { type RunningFleet, savedFleet } from "../../lab/demo/simulated-fleet.ts";
import type { SimulatedSite } from "../../lab/demo/simulated-site.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { freePort } from "../../support/free-port.ts";
import { isolateGit } from "../../support/isolate-git.ts";
import { waitUntil } from "../../support/wait.ts";
import { TREE } from "../checkout.ts";
import { type BenchResult, type Figure, figureOf, machine } from "../figures.ts";
import { memoryOf } from "../solo-site.ts";
import { BUNDLE, openDesk } from "./desk.ts";
import { get, SLOWLY, untilStarted, upgrade, useDefaultLease, usePostgres } from "./hub-work.ts";
import { type MemoryLimit, memoryLimit } from "./memory-limit.ts";
import { savedRetailer, say } from "./saved-retailer.ts";

/** These are the defaults of the agent. */
const RECONNECT = { firstSpreadMs: 10_000, baseMs: 1_000, maxMs: 60_000 };
/** These waves resemble those that the hub plans, with short soaks and the default timeouts. */
const WAVES = {
  waves: [
    { name: "canary", take: "5%", soak: "20s", success: "90%" },
    { name: "early", upTo: "25%", soak: "20s", success: "95%" },
    { name: "rest", success: "95%" },
  ],
  pace: { concurrent: 200 },
  failure: { over: "2%", minSample: 5 },
  site: {},
};
const NEVER = { goal: { of: "max", atMost: 0 } } as const;

export const FAILOVER_HELP: string = `npm run bench -- failover [--sites N] [--json]

Runs a leader and a standby with PostgreSQL for the fleet of \`retailer\`, of whose N sites (10500) about
5 % are offline. Each hub has the memory limit of the chart. When half of the sites have got a release,
the leader is killed. The standby takes over its ports, and nobody gives a command. On the same
machine, a standby need not wait for the lease to expire.

The bench needs root, cgroup v1, Debian's PostgreSQL, and a \`ulimit -n\` above N.
`;

/** The measurements that `FAILOVER_HELP` names. */
export async function failover(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { sites: { type: "string", default: "10500" } } });
  const sites = Number(values.sites);
  if (!(sites >= 30)) throw new Error(`usage: ${FAILOVER_HELP}`);
  isolateGit();
  const [before, undo] = [machine(), new Undo()];
  try {
    const { fleet, online } = await savedFleet(await savedRetailer(sites), join(TREE, "dist"), undo);
    return { name: `failover (${sites} sites)`, machine: before, runs: 1, figures: await play(fleet, online, undo) };
  } finally {
    await undo.all();
  }
}

async function play(fleet: RunningFleet, online: readonly SimulatedSite[], undo: Undo): Promise<Figure[]> {
  const postgres = await PostgresServer.start();
  undo.add(() => postgres.remove());
  await upgrade(fleet, online);
  useDefaultLease(fleet);
  await usePostgres(fleet, postgres);
  const desk = await openDesk(fleet);
  const leader = await startHub(fleet, "hub", undo);
  await leader.line(({ msg }) => msg === "ready", SLOWLY.withinMs);
  const standby = await startHub(fleet, "standby", undo);
  await fleet.connect(online);
  for (const site of online) Object.assign(site.backoff, RECONNECT);
  await untilStarted({ ...fleet, hub: { ...fleet.hub, pid: () => leader.pid } }, online);
  await waitUntil(() => hasStandby(fleet), "the standby is ready", SLOWLY);
  say("the standby is ready");

  const old = new Map(online.map((site) => [site, site.version(BUNDLE)]));
  const updated = (): SimulatedSite[] => online.filter((site) => site.version(BUNDLE) !== old.get(site));
  desk.editProduction(WAVES);
  await desk.changeLine("debug");
  await desk.skerry(`release ${BUNDLE}`, /published/);
  const isHalfWay = (): boolean => updated().length >= online.length / 2;
  await waitUntil(isHalfWay, "half of the sites have the version", { ...SLOWLY, everyMs: 20 });
  const [leaderPeak, standbyPeak] = [memoryOf(leader.pid).peak, memoryOf(standby.pid).peak];
  await leader.kill();
  const killedAt = performance.now();
  say(`the leader is killed, and ${updated().length} of ${online.length} sites have the version`);

  await standby.line(({ msg }) => msg === "ready", SLOWLY.withinMs);
  const leadsMs = performance.now() - killedAt;
  const acks = new Map(online.map((site) => [site, site.acks.length]));
  const areBack = (): boolean => online.every((site) => site.acks.length !== acks.get(site));
  await waitUntil(areBack, "the new leader has answered each site", SLOWLY);
  const backMs = performance.now() - killedAt;
  await untilCompleted(fleet);
  const completedMs = performance.now() - killedAt;
  const endedLeases = readFileSync(join(fleet.dir, "standby.log"), "utf8").split("the lease has ended").length - 1;
  const limit = { limit: { name: "the chart's limit", value: chartLimit() / 1e6 } };
  return [
    figureOf("from the kill until the standby leads", "ms", [leadsMs]),
    figureOf("  until all sites are back", "ms", [backMs]),
    figureOf("  until the release has completed", "ms", [completedMs]),
    figureOf("connected sites that have the version by then", "sites", [updated().length], {
      limit: { name: "all", value: online.length },
    }),
    figureOf("highest memory of the leader", "MB", [leaderPeak], limit),
    figureOf("  of the standby before the kill", "MB", [standbyPeak], limit),
    figureOf("  of the standby as the leader", "MB", [memoryOf(standby.pid).peak], limit),
    figureOf("killed for a lack of memory", "processes", [leader.kills() + standby.kills()], NEVER),
    figureOf("the new leader's lease has ended", "times", [endedLeases], NEVER),
  ];
}

/** Both hubs have the same main ports, which only the leader opens. */
async function startHub({ dir, hub }: RunningFleet, name: string, undo: Undo): Promise<Program & MemoryLimit> {
  const config = join(dir, `${name}-replica.yaml`);
  writeFileSync(config, readFileSync(hub.configFile, "utf8").replace(/(?<=^dataDir: ).*/m, name));
  appendFileSync(config, `monitoring: { host: 127.0.0.1, port: ${await freePort()} }\n`);
  const limit = memoryLimit(name, chartLimit(), undo);
  const [script, log] = [join(hub.programs, "skerry-hub.js"), join(dir, `${name}.log`)];
  const program = startProgram(`the ${name}`, script, ["run", "--config", config], log, {}, limit.node);
  undo.add(() => program.stop());
  return Object.assign(program, limit);
}

function chartLimit(): number {
  const { resources } = parse(readFileSync(join(TREE, "deploy/values.yaml"), "utf8"));
  return Number(/^(\d+)Gi$/.exec(resources.limits.memory)?.[1]) * 2 ** 30;
}

async function hasStandby(fleet: RunningFleet): Promise<boolean> {
  const { dependencies = [] } = (await (await get(fleet, "/api/v1/fleet")).json()) as FleetView;
  return dependencies.some(({ name, message }) => name === "standby" && message?.includes("is ready to take over"));
}

/** A question about a large fleet takes the hub seconds, so they are rare. */
async function untilCompleted(fleet: RunningFleet): Promise<void> {
  let words: string | undefined;
  const hasCompleted = async (): Promise<boolean> => {
    const { runs } = (await (await get(fleet, "/api/v1/rollouts?last=1")).json()) as RolloutList;
    const open = runs.find(({ bundle, phase }) => bundle === BUNDLE && phase !== "completed");
    words = open?.words;
    if (open?.phase === "paused") throw new Error(`the release needs a person: ${words}`);
    return open === undefined;
  };
  await waitUntil(hasCompleted, () => `the release has completed (${words})`, { ...SLOWLY, everyMs: 5_000 });
}
