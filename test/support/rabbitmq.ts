import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import type { KeyAndCertificate } from "../../shared/tls/certificate.ts";
import { freePort } from "./free-port.ts";
import { waitFor } from "./wait.ts";

/** On a busy machine, nodes that start together need more than the usual patience. */
const CLUSTER_START = { withinMs: 280_000, everyMs: 200 };

/** The folder in which conda-forge's package `rabbitmq-server` is installed; undefined without it. */
export const rabbitFolder = process.env["SKERRY_RABBITMQ"];

const DOCS = join(import.meta.dirname, "../../docs/reference/brokers.md");

export interface RabbitNode {
  /** Of MQTT with TLS. */
  port: number;
  isRunning(): boolean;
  /** As if the machine lost its power. */
  kill(): Promise<void>;
  /** Starts the node again after `kill`. */
  start(): Promise<void>;
}

export interface RabbitCluster {
  nodes: readonly RabbitNode[];
  stop(): Promise<void>;
}

export interface RabbitOptions {
  /** The hub's port for the questions of the broker. */
  hubPort: number;
  token: string;
  password: string;
  certificate: KeyAndCertificate;
}

/** Three nodes on 127.0.0.1, with the configuration of the manual. Only places and secrets differ. */
export async function startRabbitCluster(options: RabbitOptions): Promise<RabbitCluster> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-rabbitmq-"));
  writeFileSync(join(dir, "broker.crt"), options.certificate.cert);
  writeFileSync(join(dir, "broker.key"), options.certificate.key);
  writeFileSync(join(dir, "plugins"), "[rabbitmq_mqtt,rabbitmq_auth_backend_http,rabbitmq_auth_backend_cache].");
  writeFileSync(join(dir, ".erlang.cookie"), "skerry-test", { mode: 0o400 });
  const names = await Promise.all([1, 2, 3].map(async () => `rabbit${await freePort()}@localhost`));
  const epmdPort = await freePort();
  const epmd = spawn(program("epmd"), ["-port", String(epmdPort), "-address", "127.0.0.1"], { stdio: "ignore" });
  await once(epmd, "spawn");
  const nodes = await Promise.all(names.map((name) => startNode(name, { ...options, dir, names, epmdPort })));
  const stop = async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    await kill(epmd);
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    await Promise.all(nodes.map((node) => waitFor(() => answers(node.port), CLUSTER_START)));
  } catch (error) {
    await stop();
    throw error;
  }
  return { nodes, stop };
}

async function startNode(
  name: string,
  options: RabbitOptions & { dir: string; names: readonly string[]; epmdPort: number },
): Promise<RabbitNode> {
  const { dir, epmdPort } = options;
  const [port, distributionPort] = [await freePort(), await freePort()];
  const home = join(dir, name);
  mkdirSync(home);
  cpSync(join(dir, ".erlang.cookie"), join(home, ".erlang.cookie"));
  writeFileSync(join(home, "rabbitmq.conf"), configuration(port, options));
  const spawnServer = (): ChildProcess =>
    spawn(program("rabbitmq-server"), {
      // A process group, because the server is a child of a shell.
      detached: true,
      stdio: "ignore",
      env: {
        PATH: `${program("")}${delimiter}${process.env["PATH"]}`,
        HOME: home,
        ERL_EPMD_PORT: String(epmdPort),
        ERL_EPMD_ADDRESS: "127.0.0.1",
        RABBITMQ_NODENAME: name,
        RABBITMQ_DIST_PORT: String(distributionPort),
        RABBITMQ_MNESIA_BASE: join(home, "data"),
        RABBITMQ_LOG_BASE: join(home, "log"),
        RABBITMQ_CONFIG_FILE: join(home, "rabbitmq.conf"),
        RABBITMQ_ENABLED_PLUGINS_FILE: join(dir, "plugins"),
        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: "+S 1 -kernel inet_dist_use_interface {127,0,0,1}",
      },
    });
  let server = spawnServer();
  await once(server, "spawn");
  const start = async (): Promise<void> => {
    server = spawnServer();
    await waitFor(() => answers(port));
  };
  return { port, start, isRunning: () => isRunning(server), kill: () => kill(server, true) };
}

/** The block of the manual, with the places of this test. */
function configuration(
  port: number,
  { dir, names, hubPort, token, password }: RabbitOptions & { dir: string; names: readonly string[] },
): string {
  const places: readonly (readonly [documented: string, here: string])[] = [
    ["ssl.default = 8883", `ssl.default = 127.0.0.1:${port}`],
    ["/etc/rabbitmq/broker.", `${dir}/broker.`],
    ["change-this-password", password],
    ["change-this-token", token],
    ["hub.example.com:8080", `127.0.0.1:${hubPort}`],
    ...names.map((name, index) => [`rabbit@broker-${index + 1}`, name] as const),
  ];
  const [, documented] = /```ini\n(.*?)```/s.exec(readFileSync(DOCS, "utf8")) ?? [];
  if (documented === undefined) throw new Error(`${DOCS} has no configuration of RabbitMQ`);
  return places.reduce((text, [from, to]) => {
    if (!text.includes(from)) throw new Error(`the configuration in ${DOCS} does not have ${from}`);
    return text.replaceAll(from, to);
  }, documented);
}

function program(name: string): string {
  return join(rabbitFolder ?? "", "bin", name);
}

async function answers(port: number): Promise<void> {
  const socket = connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.destroy();
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

async function kill(child: ChildProcess, isGroup = false): Promise<void> {
  if (child.pid === undefined || !isRunning(child)) return;
  const exited = once(child, "exit");
  process.kill(isGroup ? -child.pid : child.pid, "SIGKILL");
  await exited;
}
