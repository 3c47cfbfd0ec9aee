import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { blockOf } from "./page-blocks.ts";
import { waitFor } from "./wait.ts";

export const hasHaproxy = process.env["SKERRY_HAPROXY"] === "1";

interface HubPorts {
  https: number;
  monitoring: number;
}

/** Starts haproxy with the configuration of the manual, and with ports of 127.0.0.1 as addresses. */
export async function startHaproxy(port: number, hubs: readonly HubPorts[]): Promise<{ stop(): Promise<void> }> {
  const servers = hubs.map(({ https, monitoring }) => `127.0.0.1:${https} port ${monitoring}`);
  const text = blockOf("hub/production.md", "# /etc/haproxy/haproxy.cfg")
    .replace(/bind .*/, `bind 127.0.0.1:${port}`)
    .replaceAll(/^( +server \S+) .*/gm, (_, server: string) => `${server} ${servers.shift()}`);
  const folder = mkdtempSync(join(tmpdir(), "skerry-haproxy-"));
  writeFileSync(join(folder, "haproxy.cfg"), text);
  const env = { ...process.env, PATH: `${process.env["PATH"]}${delimiter}/usr/sbin` };
  // Without `-n`, haproxy reserves memory for as many connections as the machine allows.
  const haproxy = spawn("haproxy", ["-db", "-n", "400", "-f", "haproxy.cfg"], { cwd: folder, env, stdio: "ignore" });
  await once(haproxy, "spawn");
  const exited = once(haproxy, "exit");
  await waitFor(async () => {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    socket.destroy();
  });
  return {
    async stop() {
      haproxy.kill();
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
