import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { cable } from "../../contract/bus/cable.ts";
import { PostgresServer } from "../../contract/store/postgres-server.ts";
import type { Cluster } from "../../lab/demo/cluster.ts";
import { labClusters } from "../../lab/demo/clusters.ts";
import { startProgram } from "../../lab/demo/program.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { createRepository } from "../../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../../lab/git/server.ts";
import { freePort } from "../../support/free-port.ts";
import { startHaproxy } from "../../support/haproxy.ts";
import { type RabbitNode, startRabbitCluster } from "../../support/rabbitmq.ts";
import { waitUntil } from "../../support/wait.ts";
import { mountDisk } from "./disk.ts";
import { DIST, HubMachine } from "./hub-machine.ts";
import { Operator } from "./operator.ts";
import { PgBouncer } from "./pgbouncer.ts";
import { PATIENCE, Sites } from "./sites.ts";

export const SITES = ["s-1", "s-2", "s-3"];

/** A part that only some fleets have. */
export type Extra = "pgbouncer" | "rabbitmq";
type Hubs = readonly [HubMachine, HubMachine];

/**
 * The production set-up of the manual: two hubs behind haproxy, PostgreSQL with an unprivileged
 * user, and three joined sites whose only source is the hub. Lease and backoffs have their defaults.
 */
export interface Platform {
  dir: string;
  /** This is the port of haproxy. */
  port: number;
  operator: Operator;
  sites: Sites;
  hubs: Hubs;
  git: GitServer;
  database: PostgresServer;
  pgBouncer: PgBouncer;
  brokers: readonly RabbitNode[];
  /** Stops the haproxy through which the brokers check logins. The result starts it again. */
  stopLoginProxy?(): Promise<() => Promise<void>>;
  /** These are the bodies that the webhook for alerts has received. */
  alerts: string[];
  /** This lists what went wrong while a story was looking elsewhere. */
  violations: string[];
}

/** All sites run the first release when this resolves. */
export async function openPlatform(dir: string, extra: Extra | undefined, undo: Undo): Promise<Platform> {
  mkdirSync(join(dir, "served"));
  const origin = createRepository(join(dir, "served"), "shops.git");
  const git = await startGitServer({ root: join(dir, "served") });
  undo.add(() => git.stop());
  const port = await freePort();
  const operator = new Operator(dir);
  await operator.run(`git clone ${origin} .; skerry init --hub 127.0.0.1:${port} --git ${git.url}/shops.git`);

  mountDisk(join(dir, "postgres"), 400, undo);
  const database = await PostgresServer.start([], join(dir, "postgres"));
  undo.add(() => database.remove());
  await database.ownedDatabase("skerry");
  const pgBouncer = new PgBouncer(dir, await freePort(), database.port);
  if (extra === "pgbouncer") await pgBouncer.start();
  undo.add(() => pgBouncer.kill());

  const files = join(dir, ".config/skerry/fleets/shops/hub");
  const createHub = (name: string): Promise<HubMachine> =>
    HubMachine.create(join(dir, name), files, (extra === "pgbouncer" ? pgBouncer : database).port, undo);
  const hubs = [await createHub("hub-a"), await createHub("hub-b")] as const;
  const haproxy = await startHaproxy(port, [hubs[0].ports, hubs[1].ports]);
  undo.add(() => haproxy.stop());
  const alerts = await receiveAlerts(hubs, undo);
  const mqtt = extra === "rabbitmq" ? await startBrokers(hubs, operator, undo) : { brokers: [] };
  for (const hub of hubs) hub.start();

  const clusters = await labClusters(SITES.length, undo);
  await joinSites(dir, operator, clusters, undo);
  const sites = new Sites(clusters);
  const violations = watch([() => sites.observe(), () => refuseTwoLeaders(hubs)], undo);
  await operator.release();
  await sites.reach(1, 1, 1);
  return { dir, port, operator, sites, hubs, git, database, pgBouncer, ...mqtt, alerts, violations };
}

/** Waits until one hub leads and the other stands by. */
export function rolesOf([a, b]: Hubs): Promise<{ leader: HubMachine; standby: HubMachine }> {
  const as = async (leader: HubMachine, standby: HubMachine) =>
    (await leader.passes("/readyz")) && (await standby.passes("/healthz")) && { leader, standby };
  return waitUntil(async () => (await as(a, b)) || as(b, a), "a leader and a standby", PATIENCE);
}

async function joinSites(dir: string, operator: Operator, clusters: readonly Cluster[], undo: Undo): Promise<void> {
  await operator.sees("skerry fleet status -o json", /"root": [1-9]/);
  writeFileSync(join(dir, "sites.csv"), `site,bundles,name\n${SITES.map((id) => `${id},*,${id}\n`).join("")}`);
  await operator.run("skerry join create all --from ../sites.csv --each");
  for (const [index, { server, agentTokenFile: tokenFile }] of clusters.entries()) {
    const id = `s-${index + 1}`;
    const file = join(dir, `${id}.yaml`);
    const config = {
      join: `shops/joins/all/${id}.yaml`,
      dataDir: id,
      kube: { server, tokenFile },
      clock: { syncedFile: file },
      page: "none",
    };
    writeFileSync(file, JSON.stringify(config));
    const agent = startProgram(id, join(DIST, "skerry-agent.js"), ["run", "--config", file], join(dir, `${id}.log`));
    undo.add(() => agent.kill());
  }
  await operator.sees("skerry site accept --batch all --push >&2; ls sites/*.yaml", /s-1.*s-2.*s-3/);
}

async function receiveAlerts(hubs: Hubs, undo: Undo): Promise<string[]> {
  const alerts: string[] = [];
  const port = await freePort();
  const server = createServer((request, response) => {
    void text(request)
      .then(
        (body) => alerts.push(body),
        () => {},
      )
      .finally(() => response.end());
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
  undo.add(() => void server.close());
  for (const hub of hubs)
    hub.configure({ alerts: { webhook: { url: `http://127.0.0.1:${port}/`, secretFile: "token" } } });
  return alerts;
}

async function startBrokers(
  hubs: Hubs,
  operator: Operator,
  undo: Undo,
): Promise<Pick<Platform, "brokers" | "stopLoginProxy">> {
  const hubPort = await freePort();
  const plain = ({ ports }: HubMachine) => ({ ...ports, https: ports.http });
  let haproxy = await startHaproxy(hubPort, hubs.map(plain));
  undo.add(() => haproxy.stop());
  const certificate = selfSigned(["127.0.0.1"], Date.now());
  const secrets = { token: "token-of-the-broker", password: "password-of-the-hub" };
  const { nodes, stop } = await startRabbitCluster({ hubPort, certificate, ...secrets });
  undo.add(stop);
  // All clients use the first node that runs, so the loss of that node concerns them all.
  const balancer = await cable(() => (nodes.find((node) => node.isRunning()) ?? (nodes[0] as RabbitNode)).port);
  undo.add(() => balancer.end());
  for (const hub of hubs) {
    for (const [name, content] of Object.entries({ ...secrets, ca: certificate.cert }))
      writeFileSync(join(hub.dir, `broker-${name}`), content);
    const files = { passwordFile: "broker-password", caFile: "broker-ca", tokenFile: "broker-token" };
    hub.configure({
      broker: { url: `mqtts://127.0.0.1:${balancer.port}`, user: "hub", ...files },
      mqtt: { host: "127.0.0.1", port: await freePort() },
    });
  }
  await operator.addAddress(balancer.port, certificate.cert);
  return {
    brokers: nodes,
    stopLoginProxy: async () => {
      await haproxy.stop();
      return async () => {
        haproxy = await startHaproxy(hubPort, hubs.map(plain));
      };
    },
  };
}

/** The first hub is asked again, because the lease may have moved between two answers. */
async function refuseTwoLeaders([a, b]: Hubs): Promise<void> {
  for (const hub of [a, b, a]) if (!(await hub.passes("/readyz"))) return;
  throw new Error("both hubs lead");
}

/** Repeats each check in the background, and collects their errors. */
function watch(checks: readonly (() => Promise<void>)[], undo: Undo): string[] {
  const errors: string[] = [];
  const end = new AbortController();
  const loops = checks.map(async (check) => {
    for (; !end.signal.aborted; await sleep(300)) await check().catch((error: unknown) => errors.push(String(error)));
  });
  undo.add(async () => {
    end.abort();
    await Promise.all(loops);
  });
  return errors;
}
