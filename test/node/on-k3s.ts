/**
 * `node test/node/on-k3s.ts --install-k3s`: runs all commands of `docs/start/first-shop.md` on this
 * machine. They install k3s and leave it there, so use a machine that you throw away afterwards.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { createRepository } from "../lab/git/repository.ts";
import { startGitServer } from "../lab/git/server.ts";
import { bashArguments, EXPECTED, SECTIONS } from "./first-shop.ts";

const TIMEOUT_MS = 40 * 60_000;
const DIAGNOSE = `sudo k3s kubectl get pods,events --all-namespaces
sudo k3s kubectl logs --namespace skerry-system --selector app=skerry-agent --tail 60`;

if (!process.argv.includes("--install-k3s")) {
  process.stderr.write("this installs k3s on this machine, with sudo: confirm it with --install-k3s\n");
  process.exit(2);
}
const hub = Object.values(networkInterfaces())
  .flat()
  .find((each) => each?.family === "IPv4" && !each.internal)?.address;
if (hub === undefined) throw new Error("this machine has no IPv4 address at which Pods can reach the hub");

const home = mkdtempSync(join(tmpdir(), "skerry-first-shop-"));
const env = { ...process.env, HOME: home, XDG_CONFIG_HOME: join(home, ".config") };
execFileSync("git", ["config", "--global", "user.name", "Ada"], { env });
execFileSync("git", ["config", "--global", "user.email", "ada@example.com"], { env });
createRepository(home, "shops.git");
const git = await startGitServer({ root: home });

const commands = `trap 'kill $(jobs -p) || true' EXIT\n${[...SECTIONS.values()].join("")}`;
const shell = spawn("bash", bashArguments(commands, { git: `${git.url}/shops.git`, hub }), {
  cwd: join(import.meta.dirname, "../.."),
  env,
  stdio: ["ignore", "pipe", "inherit"],
  timeout: TIMEOUT_MS,
});
let output = "";
shell.stdout.on("data", (chunk: Buffer) => {
  output += chunk.toString();
  process.stdout.write(chunk);
});
const [code] = await once(shell, "exit");
await git.stop();
// After a timeout, a command may still have the pipe.
shell.stdout.destroy();

const hasPassed = code === 0 && EXPECTED.test(output);
if (!hasPassed) {
  const log = join(home, "hub.log");
  if (existsSync(log)) process.stdout.write(readFileSync(log));
  await once(spawn("sh", ["-c", DIAGNOSE], { stdio: "inherit" }), "close");
}
process.stdout.write(`${Number(hasPassed)} passed, ${Number(!hasPassed)} failed, 0 skipped\n`);
process.exitCode = hasPassed ? 0 : 1;
