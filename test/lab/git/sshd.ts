/** Runs OpenSSH's server on 127.0.0.1, with its own keys and settings. It serves only Git. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { freePort } from "../../support/free-port.ts";
import { skipUnless } from "../../support/skip-unless.ts";
import { waitUntil } from "../../support/wait.ts";

const SSHD = "/usr/sbin/sshd";
export const LACKS_SSHD: boolean = !existsSync(SSHD);
export const NEEDS_SSHD = skipUnless(!LACKS_SSHD, "sshd is not installed");
export const GIT_SHELL = 'git-shell -c "$SSH_ORIGINAL_COMMAND"';

export interface Sshd {
  /** Relative paths start in this folder, which is deleted with the server. */
  folder: string;
  user: string;
  port: number;
  hostKey: string;
  /** Lets exactly these public keys in. */
  allow(...keys: string[]): void;
  /** Replaces the shell script that runs after each login. */
  serve(script: string): void;
  log(): string;
  stop(): Promise<void>;
}

/** Creates a private key in this file, and returns its public key. */
export function newSshKey(file: string, type = "ed25519"): string {
  execFileSync("ssh-keygen", ["-q", "-t", type, "-b", type === "rsa" ? "2048" : "256", "-N", "", "-C", "", "-f", file]);
  return readFileSync(`${file}.pub`, "utf8").trim();
}

/** `settings` are further lines of sshd_config. */
export async function startSshd(settings: readonly string[] = []): Promise<Sshd> {
  const folder = mkdtempSync(join(tmpdir(), "skerry-sshd-"));
  const port = await freePort();
  const hostKey = newSshKey(join(folder, "host-key"));
  const serve = (script: string) => writeFileSync(join(folder, "serve"), `cd ${folder}\n${script}\n`);
  serve(GIT_SHELL);
  const config = [
    ...settings,
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${folder}/host-key`,
    `AuthorizedKeysFile ${folder}/authorized_keys`,
    `ForceCommand sh ${folder}/serve`,
    `SetEnv HOME=${folder}`,
    "AuthenticationMethods publickey",
    "DisableForwarding yes",
    "PermitUserRC no",
    "PidFile none",
    // sshd would refuse every file below the temporary folder, because all users may write there.
    "StrictModes no",
  ];
  writeFileSync(join(folder, "sshd_config"), `${config.join("\n")}\n`);
  // As root, sshd needs this empty folder, which Debian creates only when it starts its service.
  if (userInfo().uid === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 });
  const server = spawn(SSHD, ["-D", "-e", "-f", join(folder, "sshd_config")], { stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(server, "exit");
  let log = "";
  server.stderr.on("data", (chunk: Buffer) => {
    log += chunk.toString();
  });
  await waitUntil(() => log.includes("Server listening") || server.exitCode !== null);
  if (server.exitCode !== null) throw new Error(`sshd does not start: ${log}`);
  return {
    folder,
    user: userInfo().username,
    port,
    hostKey,
    allow: (...keys) => writeFileSync(join(folder, "authorized_keys"), `${keys.join("\n")}\n`),
    serve,
    log: () => log,
    stop: async () => {
      server.kill();
      await exited;
      rmSync(folder, { recursive: true, maxRetries: 5 });
    },
  };
}
