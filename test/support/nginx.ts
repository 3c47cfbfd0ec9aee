import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import type { KeyAndCertificate } from "../../shared/tls/certificate.ts";
import { blockOf } from "./page-blocks.ts";
import { skipUnless } from "./skip-unless.ts";
import { waitFor } from "./wait.ts";

export const NEEDS_NGINX = skipUnless(
  process.env["SKERRY_NGINX"] === "1",
  "set SKERRY_NGINX=1 where nginx is installed",
);

/** Starts nginx with the configuration of the manual, and with ports of 127.0.0.1 as addresses. */
export async function startNginx(
  port: number,
  hubPort: number,
  { key, cert }: KeyAndCertificate,
): Promise<{ stop(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), "skerry-nginx-"));
  mkdirSync(join(folder, "temp"));
  writeFileSync(join(folder, "proxy.pem"), key + cert);
  const file = join(folder, "nginx.conf");
  writeFileSync(file, nginxConfig(folder, port, hubPort));
  const nginx = spawn("/usr/sbin/nginx", ["-c", file, "-p", folder], { stdio: ["ignore", "ignore", "inherit"] });
  const exited = once(nginx, "exit");
  await waitFor(async () => {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    socket.destroy();
  });
  return {
    async stop() {
      nginx.kill();
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

function nginxConfig(folder: string, port: number, hubPort: number): string {
  const server = [
    ["listen 443 ssl", `listen 127.0.0.1:${port} ssl`],
    ["hub.example.com", "localhost"],
    ["/etc/ssl/hub.crt", join(folder, "proxy.pem")],
    ["/etc/ssl/hub.key", join(folder, "proxy.pem")],
    ["127.0.0.1:8443", `127.0.0.1:${hubPort}`],
  ].reduce(
    (text, [from = "", to = ""]) => {
      expect(text).toContain(from);
      return text.replaceAll(from, to);
    },
    blockOf("hub/production.md", "map $http_upgrade"),
  );
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${folder}/temp;`);
  const user = process.getuid?.() === 0 ? "user root;" : "";
  return `${user} daemon off; pid ${folder}/nginx.pid; error_log stderr;
events {}
http {
access_log off; ${paths.join(" ")}
${server}
}
`;
}
