import { randomUUID } from "node:crypto";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { type Cable, cable } from "../../contract/bus/cable.ts";
import { type Program, startProgram } from "../../lab/demo/program.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { freePort } from "../../support/free-port.ts";
import { mountDisk } from "./disk.ts";

export const DIST = join(import.meta.dirname, "../../../dist");
const WITH_BOOT_ID = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"';

type Ports = Readonly<Record<"https" | "http" | "monitoring", number>>;

/** A hub with its own disk, boot id and line to the database, as on a machine of its own. */
export class HubMachine {
  readonly dir: string;
  readonly ports: Ports;
  readonly lineToDatabase: Cable;
  #program: Program | null = null;

  private constructor(dir: string, ports: Ports, lineToDatabase: Cable) {
    this.dir = dir;
    this.ports = ports;
    this.lineToDatabase = lineToDatabase;
  }

  /** `files` is the folder that `skerry init` wrote for the hub. */
  static async create(dir: string, files: string, databasePort: number, undo: Undo): Promise<HubMachine> {
    const ports = { https: await freePort(), http: await freePort(), monitoring: await freePort() };
    const line = await cable(() => databasePort);
    undo.add(() => line.end());
    cpSync(files, dir, { recursive: true });
    mountDisk(join(dir, "data"), 32, undo);
    writeFileSync(join(dir, "boot"), `${randomUUID()}\n`);
    const hub = new HubMachine(dir, ports, line);
    undo.add(() => hub.kill());
    hub.configure({
      poll: "2s",
      tls: {
        names: ["127.0.0.1"],
        https: { host: "127.0.0.1", port: ports.https },
        certFile: "tls.pem",
        keyFile: "tls.pem",
      },
      http: { port: ports.http, tokenFile: "token" },
      login: { required: false },
      monitoring: { port: ports.monitoring },
      store: { postgres: `postgres://skerry@127.0.0.1:${line.port}/skerry` },
    });
    return hub;
  }

  configure(settings: object): void {
    const file = join(this.dir, "hub.yaml");
    writeFileSync(file, JSON.stringify({ ...(parse(readFileSync(file, "utf8")) as object), ...settings }));
  }

  start(): void {
    const node = ["unshare", "--mount", "sh", "-c", WITH_BOOT_ID, join(this.dir, "boot"), process.execPath];
    const args = ["run", "--config", join(this.dir, "hub.yaml")];
    this.#program = startProgram("hub", join(DIST, "skerry-hub.js"), args, `${this.dir}.log`, {}, node);
  }

  async kill(): Promise<void> {
    await this.#program?.kill();
  }

  signal(name: "SIGSTOP" | "SIGCONT"): void {
    if (this.#program !== null) process.kill(this.#program.pid, name);
  }

  /** `/readyz` passes only at the leader, and `/healthz` also at a standby. */
  passes(probe: "/readyz" | "/healthz"): Promise<boolean> {
    return fetch(`http://127.0.0.1:${this.ports.monitoring}${probe}`, { signal: AbortSignal.timeout(2_000) }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  /** Sends a command to this hub, past the load balancer. Returns whether it was acknowledged. */
  accepts(command: string): Promise<boolean> {
    const token = readFileSync(join(this.dir, "token"), "utf8").trim();
    return fetch(`http://127.0.0.1:${this.ports.http}/api/v1/${command}`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: JSON.stringify({ who: "ada", reason: `request ${randomUUID()}` }),
    }).then(
      ({ ok }) => ok,
      () => false,
    );
  }
}
