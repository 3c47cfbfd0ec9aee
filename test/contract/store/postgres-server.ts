import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { Client } from "pg";
import { freePort } from "../../support/free-port.ts";
import { skipUnless } from "../../support/skip-unless.ts";

/** Tests on PostgreSQL need Debian's package, so they run only where `.ci/run` has installed it. */
export const hasPostgres = process.env["SKERRY_POSTGRES"] === "1";
export const NEEDS_POSTGRES = skipUnless(hasPostgres, "set SKERRY_POSTGRES=1 where PostgreSQL is installed");

const START_MS = 120_000;
const PACKAGES = "/usr/lib/postgresql";

/** A server of PostgreSQL of its own, with the user `hub` and a database for each store. */
export class PostgresServer {
  readonly port: number;
  readonly #folder: string;
  readonly #settings: readonly string[];
  #process: ChildProcess | null = null;

  private constructor(folder: string, port: number, settings: readonly string[]) {
    this.#folder = folder;
    this.port = port;
    this.#settings = settings;
  }

  /** `settings` as in `max_connections=5`. */
  static async start(settings: readonly string[] = [], disk = tmpdir()): Promise<PostgresServer> {
    const folder = mkdtempSync(join(disk, "skerry-postgres-"));
    const { uid, gid } = serverUser();
    if (uid !== undefined && gid !== undefined) chownSync(folder, uid, gid);
    const args = ["-D", join(folder, "data"), "-U", "hub", "--auth=trust", "--encoding=UTF8", "--no-locale", "-N"];
    execFileSync(program("initdb"), args, { ...serverUser(), stdio: "pipe" });
    const server = new PostgresServer(folder, await freePort(), settings);
    await server.begin();
    return server;
  }

  get pid(): number {
    return this.#process?.pid ?? 0;
  }

  /** Starts the server again after `kill` or `end`. */
  async begin(more: readonly string[] = []): Promise<void> {
    const settings = [`port=${this.port}`, "listen_addresses=127.0.0.1", `unix_socket_directories=${this.#folder}`];
    const args = [...settings, ...this.#settings, ...more].flatMap((setting) => ["-c", setting]);
    const data = join(this.#folder, "data");
    this.#process = spawn(program("postgres"), ["-D", data, ...args], { ...serverUser(), stdio: "ignore" });
    const end = performance.now() + START_MS;
    while (!(await this.#answers())) {
      if (performance.now() > end) throw new Error("PostgreSQL does not start");
      await setTimeout(50);
    }
  }

  /** As a power cut for the server's processes: nothing is written any more. */
  async kill(): Promise<void> {
    const postmaster = this.#process?.pid ?? 0;
    const children = readFileSync(`/proc/${postmaster}/task/${postmaster}/children`, "latin1").trim().split(" ");
    for (const pid of [postmaster, ...children.filter(Boolean).map(Number)]) signal(pid, "SIGKILL");
    await this.#closed();
  }

  async end(): Promise<void> {
    // "Fast": ends the connections of others, too.
    this.#process?.kill("SIGINT");
    await this.#closed();
  }

  /**
   * Copies the running server. The result kills the server, and starts the copy at the same address.
   * A `replica` has received nothing since, and is promoted.
   */
  copy(kind: "replica" | "folder"): () => Promise<void> {
    const [data, copy] = [join(this.#folder, "data"), join(this.#folder, "copy")];
    const options = ["--checkpoint=fast", "--no-sync", ...(kind === "replica" ? ["--write-recovery-conf"] : [])];
    execFileSync(program("pg_basebackup"), ["-d", this.url("postgres"), "-D", copy, ...options], {
      ...serverUser(),
      cwd: this.#folder,
    });
    return async () => {
      await this.kill();
      rmSync(data, { recursive: true });
      renameSync(copy, data);
      await this.begin(["primary_conninfo="]);
      if (kind === "replica") await this.sql("SELECT pg_promote()");
    };
  }

  /** Dumps a database. The result restores the dump into the same database, without a restart. */
  dump(url: string): () => Promise<void> {
    const input = execFileSync(program("pg_dump"), ["--format=custom", url]);
    return async () =>
      void execFileSync(program("pg_restore"), ["--clean", "--single-transaction", "-d", url], { input });
  }

  async remove(): Promise<void> {
    if (this.#process !== null) await this.end();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Runs SQL, and returns the rows of its last statement. */
  async sql(text: string, url = this.url("postgres")): Promise<Record<string, unknown>[]> {
    const client = new Client({ connectionString: url });
    client.on("error", () => {});
    await client.connect();
    try {
      return [await client.query(text)].flat().at(-1)?.rows ?? [];
    } finally {
      await client.end();
    }
  }

  /** Creates a database, and returns its address. */
  async database(name: string): Promise<string> {
    await this.sql(`CREATE DATABASE ${name}`);
    return this.url(name);
  }

  /** Creates a database and an owner of the same name without privileges, as the manual does. */
  async ownedDatabase(name: string): Promise<string> {
    await this.sql(`CREATE USER ${name}`);
    await this.sql(`CREATE DATABASE ${name} OWNER ${name}`);
    return this.url(name).replace("hub@", `${name}@`);
  }

  url(database: string): string {
    return `postgres://hub@127.0.0.1:${this.port}/${database}`;
  }

  #answers(): Promise<boolean> {
    return this.sql("SELECT 1").then(
      () => true,
      () => false,
    );
  }

  async #closed(): Promise<void> {
    const ending = this.#process;
    this.#process = null;
    if (ending !== null && ending.exitCode === null && ending.signalCode === null) {
      await new Promise((resolve) => ending.once("close", resolve));
    }
  }
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended already.
  }
}

/** PostgreSQL refuses to run as root. */
export function serverUser(): { uid?: number; gid?: number } {
  if (process.getuid?.() !== 0) return {};
  const id = (flag: string) => Number(spawnSync("id", [flag, "postgres"]).stdout.toString());
  return { uid: id("-u"), gid: id("-g") };
}

export function program(name: string): string {
  const versions = existsSync(PACKAGES) ? readdirSync(PACKAGES).toSorted((a, b) => Number(b) - Number(a)) : [];
  return join(PACKAGES, versions[0] ?? "", "bin", name);
}
