import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import Sqlite from "better-sqlite3";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import type { Clock } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { DAY_MS } from "../../hub/crashes/crash-diary.ts";
import { FLEET } from "../../hub/engine/fake-site.ts";
import { keys } from "../../support/fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { PATIENCE_MS } from "../../support/wait.ts";
import { createRepository } from "../git/repository.ts";
import { startGitServer } from "../git/server.ts";
import { type Program, startProgram } from "./program.ts";
import { type Release, RetailerRepository, retailerRoot, writeOperatorKeys } from "./retailer-repository.ts";
import { storeAt } from "./shops.ts";
import { type SavedSite, SimulatedSite } from "./simulated-site.ts";
import type { Hub } from "./stage.ts";
import type { Undo } from "./undo.ts";

const DIST = join(import.meta.dirname, "../../../dist");
const PAST_CLOCK = `--import=${join(import.meta.dirname, "../released/past-clock.ts")}`;
/** The root names no real port, so that a saved fleet can start on other ports. */
const HUB_NAME = "hub.invalid";
const CONNECTING_AT_ONCE = 200;

/** The real hub and a Git server, with hundreds or thousands of simulated sites in this process. */
export interface RunningFleet {
  dir: string;
  gitUrl: string;
  root: TrustedRoot;
  clock: Clock;
  hub: Pick<Hub, "url" | "programs" | "configFile"> & { pid(): number };
  sites: readonly SimulatedSite[];
  /** Starts the hub again with a clock that is this far in the past, and connects these sites. */
  restart(agoMs: number, online: readonly SimulatedSite[]): Promise<void>;
  /** Stops the hub, and disconnects all sites. */
  stop(): Promise<void>;
  /** Starts a second hub, which stands by. The result kills the leader, and waits for the other. */
  addStandby(): Promise<(online: readonly SimulatedSite[]) => Promise<void>>;
  connect(sites: readonly SimulatedSite[]): Promise<void>;
  /** Clones the fleet repository, and puts an operator's keys into `config`. Returns the clone. */
  clone(): Promise<string>;
  /** Stops the fleet, and copies it into a folder for `savedFleet`. */
  save(folder: string): Promise<void>;
}

export interface SimulatedFleet extends RunningFleet {
  /** Publishes the records of these sites, and connects them. */
  open(sites: readonly SimulatedSite[]): Promise<void>;
  /** Publishes these versions, and commits their rollout files. */
  release(subject: string, releases: readonly Release[]): Promise<void>;
}

export async function simulatedFleet(
  count: number,
  undo: Undo,
  programs: string = DIST,
  secrets?: readonly string[],
): Promise<SimulatedFleet> {
  const dir = temporaryFolder(undo);
  mkdirSync(join(dir, "served"));
  const { key, cert } = selfSigned([HUB_NAME, "127.0.0.1"], Date.now() - 365 * DAY_MS);
  writeFileSync(join(dir, "hub.key"), key, { mode: 0o600 });
  writeFileSync(join(dir, "hub.crt"), cert);
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign, "assign"), { mode: 0o600 });
  const fleet = await fleetIn(dir, count, programs, undo);
  const bare = createRepository(join(dir, "served"), "fleet.git");
  const repository = new RetailerRepository(bare, fleet.root.document, secrets);
  return {
    ...fleet,
    open: async (sites) => {
      await repository.addSites(sites.map((site) => fleet.sites.indexOf(site)));
      // The hub refuses the sites until it has read their records, so only one tries at first.
      await fleet.connect(sites.slice(0, 1));
      await fleet.connect(sites.slice(1));
    },
    release: (subject, releases) => repository.release(subject, releases, fleet.clock.now()),
  };
}

/** Returns a copy of a saved fleet, and its sites that were online. `restart` starts it. */
export async function savedFleet(
  folder: string,
  programs: string,
  undo: Undo,
): Promise<{ fleet: RunningFleet; online: SimulatedSite[] }> {
  const dir = temporaryFolder(undo);
  cpSync(folder, dir, { recursive: true });
  const saved = JSON.parse(readFileSync(join(dir, "sites.json"), "utf8")) as (SavedSite | null)[];
  const fleet = await fleetIn(dir, saved.length, programs, undo);
  for (const [index, state] of saved.entries()) if (state !== null) fleet.sites[index]?.restore(state);
  return { fleet, online: fleet.sites.filter((_, index) => saved[index] !== null) };
}

function temporaryFolder(undo: Undo): string {
  const dir = mkdtempSync(join(tmpdir(), "skerry-demo-"));
  undo.add(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

async function fleetIn(dir: string, count: number, programs: string, undo: Undo): Promise<RunningFleet> {
  const git = await startGitServer({ root: join(dir, "served") });
  undo.add(() => git.stop());
  const gitUrl = `${git.url}/fleet.git`;
  const ports = { mqtt: await freePort(), http: await freePort(), https: await freePort() };
  const ca = readFileSync(join(dir, "hub.crt"), "utf8");
  const root = retailerRoot({ url: `mqtts://${HUB_NAME}:443`, ca });
  const configFile = join(dir, "hub.yaml");
  writeFileSync(configFile, hubConfig(root, gitUrl, ports));
  const args = ["run", "--config", configFile];
  let agoMs = 0;
  const clock: Clock = { ...systemClock, now: () => Date.now() - agoMs };
  // A large fleet sends five reports a second.
  const common = { root, clock, reportEveryMs: Math.max(30_000, 200 * count), isOfLastRelease: programs !== DIST };
  const sites = Array.from(
    { length: count },
    (_, index) => new SimulatedSite({ ...common, id: storeAt(index).id, applyMs: 1_000 + ((index * 997) % 6_000) }),
  );
  let program: Program | undefined;
  const stop = async (): Promise<void> => {
    await program?.stop();
    await Promise.all(sites.map((site) => site.disconnect()));
  };
  undo.add(stop);
  const connect = async (wanted: readonly SimulatedSite[]): Promise<void> => {
    // Sites connect as joined sites do. Only the past is played without TLS, to save time.
    const url = agoMs > 0 ? `mqtt://127.0.0.1:${ports.mqtt}` : `mqtts://127.0.0.1:${ports.https}`;
    for (let first = 0; first < wanted.length; first += CONNECTING_AT_ONCE)
      await Promise.all(wanted.slice(first, first + CONNECTING_AT_ONCE).map((site) => site.connect(url)));
  };
  return {
    dir,
    gitUrl,
    root,
    clock,
    hub: {
      url: `http://127.0.0.1:${ports.http}`,
      programs,
      configFile,
      pid: () => (program?.hasEnded === false ? program.pid : 0),
    },
    sites,
    connect,
    stop,
    restart: async (ms, online) => {
      await stop();
      const isLater = program !== undefined && ms !== agoMs;
      agoMs = ms;
      if (isLater) skipTime(join(dir, "hub/hub.db"), clock.now(), online);
      const env = { SKERRY_TEST_CLOCK: `${clock.now()} ${Date.now()}` };
      const node = [process.execPath, ...(ms > 0 ? [PAST_CLOCK] : [])];
      program = startProgram("the hub", join(programs, "skerry-hub.js"), args, join(dir, "hub.log"), env, node);
      await program.line(({ msg }) => msg === "ready", PATIENCE_MS);
      for (const site of sites) site.isInstant = ms > 0;
      await connect(online);
    },
    addStandby: async () => {
      const standby = startProgram("the standby", join(programs, "skerry-hub.js"), args, join(dir, "standby.log"));
      undo.add(() => standby.stop());
      await standby.line(({ msg }) => /stand/.test(String(msg)), PATIENCE_MS);
      return async (online) => {
        await program?.kill();
        await stop();
        program = standby;
        await standby.line(({ msg }) => msg === "ready", 2 * PATIENCE_MS);
        await connect(online);
      };
    },
    clone: async () => {
      const clone = join(dir, "clone");
      await promisify(execFile)("git", ["clone", "--config", "gc.auto=0", gitUrl, clone]);
      writeOperatorKeys(join(dir, "config"));
      return clone;
    },
    save: async (folder) => {
      const online = new Set(sites.filter((site) => site.isOnline));
      await stop();
      cpSync(dir, folder, { recursive: true, filter: (file) => !/\.log$|backup\.db$/.test(file) });
      const saved = sites.map((site) => (online.has(site) ? site.save() : null));
      writeFileSync(join(folder, "sites.json"), JSON.stringify(saved));
    },
  };
}

/** The long lease is for a busy machine. */
function hubConfig(root: TrustedRoot, gitUrl: string, ports: Record<"mqtt" | "http" | "https", number>): string {
  return `fleet: ${FLEET}
dataDir: hub
root: { digest: "${root.digest}" }
repository: { git: "${gitUrl}" }
poll: 1s
lease: 2m
assignKey: assign
mqtt: { host: 127.0.0.1, port: ${ports.mqtt} }
http: { host: 127.0.0.1, port: ${ports.http} }
login: { required: false }
tls:
  names: [${HUB_NAME}, 127.0.0.1]
  https: { host: 127.0.0.1, port: ${ports.https} }
  certFile: hub.crt
  keyFile: hub.key
`;
}

/**
 * The hub is meant to have run all the time, and is only restarted to move its clock. So it must
 * not take the gap for an outage, of itself or of the sites that are online. Nor must it wait a
 * minute for the sites that are gone.
 */
function skipTime(file: string, now: number, online: readonly SimulatedSite[]): void {
  const database = new Sqlite(file);
  database.prepare("UPDATE trouble SET body = json_set(body, '$.at', ?)").run(now);
  const [ids, listed] = [JSON.stringify(online.map(({ id }) => id)), "(SELECT value FROM json_each(?))"];
  database.prepare(`UPDATE sites SET body = json_set(body, '$.heardAt', ?) WHERE id IN ${listed}`).run(now, ids);
  database
    .prepare(`UPDATE sites SET body = json_set(body, '$.presence', 'offline') WHERE id NOT IN ${listed}`)
    .run(ids);
  database.close();
}
