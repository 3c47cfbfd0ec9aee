/** Times the commands, routes and pages of a fleet. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { PostgresServer } from "../../contract/store/postgres-server.ts";
import { releaseOf } from "../../lab/demo/retailer.ts";
import { type RunningFleet, savedFleet } from "../../lab/demo/simulated-fleet.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { processorMs } from "../processor-time.ts";
import { BUNDLE, type Desk, openDesk } from "../retailer/desk.ts";
import { atRest, get, releaseToAll, restart, upgrade, usePostgres } from "../retailer/hub-work.ts";
import { firstScreenBytes, pagesOf } from "../retailer/pages.ts";
import { cpuWithChildren } from "../solo-site.ts";
import { USUAL } from "./grown-fleet.ts";

/** Has the processor time of each piece of work, in ms. */
export type Times = Map<string, number>;
/** Resolves to the processor time that it has spent outside of the hub and its database. */
type Work = () => Promise<number>;

export interface FleetOptions {
  folder: string;
  factor: number;
  programs: string;
  hasPostgres: boolean;
}

export async function timeFleet({ folder, factor, programs, hasPostgres }: FleetOptions): Promise<Times> {
  const undo = new Undo();
  try {
    const postgres = hasPostgres ? await PostgresServer.start() : null;
    undo.add(() => postgres?.remove());
    const { fleet, online } = await savedFleet(folder, programs, undo);
    await upgrade(fleet, online);
    const token = await createToken(fleet);
    const desk = await openDesk(fleet, { SKERRY_TOKEN: token });
    if (postgres !== null) await usePostgres(fleet, postgres);
    await restart(fleet, online);
    const spentMs = (): number =>
      cpuWithChildren(fleet.hub.pid()) + (postgres === null ? 0 : cpuWithChildren(postgres.pid));
    const times: Times = new Map([["the hub's start", cpuWithChildren(fleet.hub.pid())]]);
    const rows = [
      ...(hasPostgres ? [] : repositoryWork(fleet, desk, factor)),
      ...hubWork(fleet, desk, token),
      ...changes(fleet, desk),
    ];
    for (const [name, work] of rows) {
      const before = spentMs();
      times.set(name, (await work()) + spentMs() - before);
    }
    return times;
  } finally {
    await undo.all();
  }
}

async function createToken({ hub }: RunningFleet): Promise<string> {
  const args = ["token", "create", "--config", hub.configFile, "--name", "ada", "--role", "admin"];
  const { stdout } = await promisify(execFile)(process.execPath, [join(hub.programs, "skerry-hub.js"), ...args]);
  return stdout.trim();
}

function hubWork(fleet: RunningFleet, desk: Desk, token: string): [string, Work][] {
  const site = fleet.sites[1]?.id;
  const routes = [
    "/api/v1/bundles",
    `/api/v1/bundles/${BUNDLE}`,
    "/api/v1/commits",
    "/api/v1/audit",
    "/api/v1/audit?find=nothing",
    "/api/ui/audit.csv",
    "/metrics",
  ];
  const commands = [
    "fleet status",
    "fleet events",
    "rollout ls",
    `rollout history ${BUNDLE}-production`,
    "site ls",
    `site show ${site}`,
    "audit ls",
    "audit verify",
  ];
  const { programs, configFile } = fleet.hub;
  const backUp = [join(programs, "skerry-hub.js"), "backup", "--config", configFile, join(fleet.dir, "backup")];
  return [
    ...pagesOf(fleet).map((page) => inHub(`the page of ${page.join(" and ")}`, () => firstScreenBytes(fleet, page))),
    ...routes.map((route) => inHub(route, async () => (await get(fleet, route, { token })).arrayBuffer())),
    ...commands.map((command) => atDesk(desk, command)),
    ["skerry-hub backup", () => processorMs([process.execPath, ...backUp], {})],
  ];
}

function repositoryWork(fleet: RunningFleet, desk: Desk, factor: number): [string, Work][] {
  const site = fleet.sites[1]?.id;
  const [first, last] = [1, factor * USUAL.versions].map((round) => `${BUNDLE}@${releaseOf(BUNDLE, round).version}`);
  const commands = [
    "bundle ls",
    `bundle ls ${BUNDLE}`,
    `bundle show ${last}`,
    `bundle diff ${first} ${last}`,
    `bundle render ${last} --site ${site}`,
    `bundle check bundles/${BUNDLE}`,
    "secret ls",
    `secret get point-of-sale PASSWORD_1 --site ${site}`,
    "plan",
  ];
  return commands.map((command) => atDesk(desk, command));
}

/** Each of these changes what the sites run, and includes the hub's work for that. */
function changes(fleet: RunningFleet, desk: Desk): [string, Work][] {
  const commands = [
    `site label ${fleet.sites[1]?.id} format=express`,
    "secret set point-of-sale PASSWORD_1 --random",
    `revert ${BUNDLE} --reason test`,
  ];
  const release = async (): Promise<number> => {
    await desk.changeLine("debug");
    return releaseToAll(fleet, desk);
  };
  const others = commands.map((command): [string, Work] => {
    const [name, work] = atDesk(desk, command);
    return [name, () => work().finally(() => atRest(fleet))];
  });
  return [[`skerry release ${BUNDLE}`, release], ...others];
}

function inHub(name: string, ask: () => Promise<unknown>): [string, Work] {
  return [name, () => ask().then(() => 0)];
}

function atDesk(desk: Desk, command: string): [string, Work] {
  return [`skerry ${command.replaceAll(/@\S+/g, "@VERSION")}`, () => desk.skerry(command, /\S/)];
}
