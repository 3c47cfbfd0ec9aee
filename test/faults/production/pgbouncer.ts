import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { serverUser } from "../../contract/store/postgres-server.ts";

/** Debian's PgBouncer, which gives each transaction another connection to the server. */
export class PgBouncer {
  readonly port: number;
  readonly #config: string;
  #process: ChildProcess | null = null;

  constructor(dir: string, port: number, serverPort: number) {
    this.port = port;
    this.#config = join(dir, "pgbouncer.ini");
    writeFileSync(
      this.#config,
      `[databases]
skerry = host=127.0.0.1 port=${serverPort} user=skerry
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_round_robin = 1
`,
    );
  }

  async start(): Promise<void> {
    this.#process = spawn("/usr/sbin/pgbouncer", [this.#config], { ...serverUser(), stdio: "ignore" });
    await once(this.#process, "spawn");
  }

  async kill(): Promise<void> {
    if (this.#process?.kill("SIGKILL") === true) await once(this.#process, "exit");
  }
}
