import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "node:tls";
import { fetchStatus } from "../../../agent/status/client.ts";
import { waitUntil } from "../../support/wait.ts";
import { fillDisk } from "./disk.ts";
import type { HubMachine } from "./hub-machine.ts";
import { type Extra, SITES } from "./platform.ts";
import { beginRollout, finishRollout, loses, type Plot, passCanary, type Scene, survives } from "./plots.ts";
import { PATIENCE } from "./sites.ts";

export interface ProductionStory {
  story: string;
  extra?: Extra;
  play: Plot;
}

const RELEASE_HOLD = "sites/s-3/release";

export const PRODUCTION_STORIES: readonly ProductionStory[] = [
  { story: "leader-killed", play: survives(killLeader) },
  { story: "leader-frozen", play: survives(freezeLeader) },
  { story: "leader-cut-off", play: survives(cutOffLeader) },
  { story: "postgres-restarted", play: survives(crashDatabase) },
  { story: "postgres-cut-off", play: survives(cutOffDatabase) },
  { story: "postgres-full", play: survives(fillDatabase) },
  { story: "complete-replica", play: survives(({ database }) => database.copy("replica")()) },
  { story: "power-cut", play: survives(cutPower) },
  { story: "lost-pause", play: loses("rollout pause pos", replaceUnseen("folder")) },
  { story: "lost-hold", play: loses("site hold s-3", replaceUnseen("replica")) },
  { story: "lost-revert", play: loses("rollout revert pos", failOverUnderLeader) },
  { story: "lost-fleet-pause", play: loses("fleet pause", restoreDumpForNewHubs) },
  { story: "git-down", play: survives(takeOverWithoutGit) },
  { story: "hub-full", play: async (platform) => fillLeader(await beginRollout(platform)) },
  { story: "certificate", play: survives(renewCertificate) },
  { story: "pgbouncer-killed", extra: "pgbouncer", play: survives(killPgBouncer) },
  { story: "pgbouncer-postgres-restarted", extra: "pgbouncer", play: survives(crashDatabase) },
  { story: "pgbouncer-lost-pause", extra: "pgbouncer", play: loses("rollout pause pos", replaceUnseen("replica")) },
  { story: "broker-node", extra: "rabbitmq", play: survives(killBrokerNode) },
  { story: "broker-leader-frozen", extra: "rabbitmq", play: survives(freezeLeader) },
  { story: "broker-cluster", extra: "rabbitmq", play: survives(killBrokers) },
  { story: "broker-refuses", extra: "rabbitmq", play: survives(refuseLogins) },
];

async function killLeader(scene: Scene): Promise<void> {
  await scene.leader.kill();
  await passCanary(scene);
  scene.leader.start();
}

async function freezeLeader(scene: Scene): Promise<void> {
  const { leader } = scene;
  assert.ok(await leader.accepts("sites/s-3/sync"));
  leader.signal("SIGSTOP");
  await passCanary(scene);
  const lateCommand = leader.accepts(RELEASE_HOLD);
  await scene.sites.stayAt(scene.next, scene.next, scene.last);
  leader.signal("SIGCONT");
  assert.equal(await lateCommand, false);
}

async function cutOffLeader(scene: Scene): Promise<void> {
  const { leader } = scene;
  leader.lineToDatabase.silence();
  const lateCommand = leader.accepts(RELEASE_HOLD);
  await passCanary(scene);
  leader.lineToDatabase.repair();
  assert.equal(await lateCommand, false);
}

async function crashDatabase(scene: Scene): Promise<void> {
  await scene.database.kill();
  await outlastLease(scene);
  await scene.database.begin();
}

async function cutOffDatabase(scene: Scene): Promise<void> {
  for (const hub of scene.hubs) hub.lineToDatabase.silence();
  await outlastLease(scene);
  for (const hub of scene.hubs) hub.lineToDatabase.repair();
}

async function killPgBouncer(scene: Scene): Promise<void> {
  await scene.pgBouncer.kill();
  await outlastLease(scene);
  await scene.pgBouncer.start();
}

/** The canary becomes healthy meanwhile, but a hub that can store nothing must assign nothing. */
async function outlastLease({ leader, sites, last, next }: Scene): Promise<void> {
  sites.stalled = null;
  await waitUntil(async () => !(await leader.passes("/readyz")), "the lease expires", PATIENCE);
  await sites.stayAt(next, last, last);
}

async function fillDatabase({ dir, leader, sites, operator }: Scene): Promise<void> {
  const free = fillDisk(join(dir, "postgres"));
  // Writes succeed until a table needs another page.
  await waitUntil(async () => !(await leader.accepts("sites/s-2/sync")), "a command fails");
  sites.stalled = null;
  await operator.sees("skerry site sync s-2 --reason again || skerry fleet status", /cannot write to its database/);
  free();
}

async function cutPower({ database, leader, standby }: Scene): Promise<void> {
  await Promise.all([leader.kill(), standby.kill(), database.kill()]);
  standby.start();
  await database.begin();
  leader.start();
}

/** The standby sees nothing of the command, and the leader is lost together with the database. */
function replaceUnseen(kind: "folder" | "replica"): Parameters<typeof loses>[1] {
  return async ({ database, leader, standby, sites, last, next }, decide) => {
    standby.signal("SIGSTOP");
    const replace = database.copy(kind);
    await decide();
    await sites.stayAt(next, last, last);
    await leader.kill();
    await replace();
    standby.signal("SIGCONT");
    startWithEmptyDisk(leader);
  };
}

async function failOverUnderLeader({ database, sites, last }: Scene, decide: () => Promise<void>): Promise<void> {
  const promote = database.copy("replica");
  await decide();
  await sites.reach(last, last, last);
  await promote();
}

async function restoreDumpForNewHubs({ database, hubs }: Scene, decide: () => Promise<void>): Promise<void> {
  const restore = database.dump(database.url("skerry"));
  await decide();
  await Promise.all(hubs.map((hub) => hub.kill()));
  await restore();
  for (const hub of hubs) startWithEmptyDisk(hub);
}

function startWithEmptyDisk(hub: HubMachine): void {
  const disk = join(hub.dir, "data");
  for (const name of readdirSync(disk)) rmSync(join(disk, name), { recursive: true });
  hub.start();
}

async function takeOverWithoutGit(scene: Scene): Promise<void> {
  const { git, operator, sites, last, next } = scene;
  // The standby copies the release in this time.
  await sites.stayAt(next, last, last);
  git.faults.cut = true;
  await operator.sees("skerry fleet status", /cannot read the fleet repository/);
  await killLeader(scene);
  git.faults.cut = false;
}

/** The rollout under way completes, and the next release waits until there is room for it. */
async function fillLeader(scene: Scene): Promise<void> {
  const { leader, operator, sites, next } = scene;
  const free = fillDisk(join(leader.dir, "data"));
  sites.stalled = null;
  await sites.reach(next, next, next);
  await operator.release();
  await operator.sees("skerry fleet status", /✗ .*the disk of the mirror is full/);
  await sites.stayAt(next, next, next);
  free();
  await finishRollout(scene);
}

/** The leader takes the certificate without a restart. A takeover then makes all sites check it. */
async function renewCertificate(scene: Scene): Promise<void> {
  const file = join(scene.leader.dir, "tls.pem");
  const renewed = execFileSync("openssl", ["x509", "-in", file, "-key", file, "-days", "90"], { encoding: "utf8" });
  const pem = readFileSync(file, "utf8").replace(/-----BEGIN CERTIFICATE-----.*-----END CERTIFICATE-----\n/s, renewed);
  for (const hub of scene.hubs) writeFileSync(join(hub.dir, "tls.pem"), pem);
  const isServed = async (): Promise<boolean> => {
    const socket = connect({ host: "127.0.0.1", port: scene.port, rejectUnauthorized: false });
    await once(socket, "secureConnect");
    const { raw } = socket.getPeerCertificate();
    socket.destroy();
    return raw.equals(new X509Certificate(renewed).raw);
  };
  await waitUntil(isServed, "the leader serves the new certificate", PATIENCE);
  await killLeader(scene);
  assert.ok(await isServed());
}

async function killBrokerNode(scene: Scene): Promise<void> {
  await untilSitesUseBroker(scene);
  await scene.brokers[0]?.kill();
  await passCanary(scene);
  await scene.brokers[0]?.start();
}

async function killBrokers(scene: Scene): Promise<void> {
  await untilSitesUseBroker(scene);
  await Promise.all(scene.brokers.map((node) => node.kill()));
  await passCanary(scene);
  await scene.operator.sees("skerry fleet status", /cannot connect to the MQTT broker/);
  await Promise.all(scene.brokers.map((node) => node.start()));
  await untilSitesUseBroker(scene);
}

/** The hub's own account still works, so only the sites notice that the cluster refuses them. */
async function refuseLogins(scene: Scene): Promise<void> {
  const { brokers, operator } = scene;
  await untilSitesUseBroker(scene);
  const startLoginProxy = await scene.stopLoginProxy?.();
  await brokers[0]?.kill();
  await operator.sees("skerry fleet status", /! .*no site gets into the MQTT cluster.*\/mqtt\/auth\//);
  await passCanary(scene);
  await startLoginProxy?.();
  await brokers[0]?.start();
}

async function untilSitesUseBroker({ dir, port }: Scene): Promise<void> {
  for (const site of SITES) {
    const usesBroker = async (): Promise<boolean> => {
      const hub = (await fetchStatus(join(dir, site)))?.hub;
      return hub?.connected === true && hub.url?.includes(`:${port}`) === false;
    };
    await waitUntil(usesBroker, `${site} uses the MQTT cluster`, PATIENCE);
  }
}
