/** No command waits for a silent Git server without a limit, but slow work is not cut off. */
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { runWithHooks } from "../../cli/git/hooks.ts";
import { runGit } from "../../cli/git/run-git.ts";

const SILENCE_MS = 3_000;
let folder: string;

function git(...args: string[]): string {
  const author = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com"];
  return execFileSync("git", ["-C", folder, ...author, ...args], { encoding: "utf8" }).trim();
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skerry-silent-"));
  git("init", "--quiet", "--initial-branch=main");
  git("init", "--quiet", "--bare", "other.git");
  writeFileSync(join(folder, "large"), randomBytes(600_000));
  git("add", "large");
  git("commit", "--quiet", "-m", "Add a large file");
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function listen(serve: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    sockets.push(socket);
    serve(socket);
  });
  const sockets: Socket[] = [];
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

test.each([
  ["fetch", "http"],
  ["fetch", "git"],
  ["ls-remote", "https"],
  ["push", "http"],
])("git %s gives up on a silent %s server", async (command, scheme) => {
  const url = `${scheme}://127.0.0.1:${await listen(() => {})}/fleet.git`;
  await expect(runGit(folder, [command, url, "main"], { silenceMs: 300 })).rejects.toMatchObject({
    code: "unreachable",
    message: expect.stringMatching(new RegExp(`^git ${command} was stopped, because the Git server has been silent`)),
  });
});

test("a download that takes longer than the limit goes on while data arrives", async () => {
  const port = await listen(async (socket) => {
    const daemon = spawn("git", ["daemon", "--inetd", "--export-all", "--log-destination=none"]);
    socket.pipe(daemon.stdin.on("error", () => {}));
    for await (const chunk of daemon.stdout as AsyncIterable<Buffer>) {
      socket.write(chunk);
      await sleep((2 * SILENCE_MS * chunk.length) / 600_000);
    }
    socket.end();
  });
  const fetch = ["fetch", "--quiet", `git://127.0.0.1:${port}${folder}`, "main:main"];
  await runGit(join(folder, "other.git"), fetch, { silenceMs: SILENCE_MS });
  expect(git("-C", "other.git", "rev-parse", "main")).toBe(git("rev-parse", "main"));
});

test("a hook on this machine may take longer than the limit", async () => {
  writeFileSync(join(folder, ".git/hooks/pre-push"), `#!/bin/sh\nsleep ${SILENCE_MS / 1000 + 2}\n`, { mode: 0o755 });
  await runWithHooks(folder, ["push", "--quiet", "other.git", "main"], { silenceMs: SILENCE_MS });
  expect(git("-C", "other.git", "rev-parse", "main")).toBe(git("rev-parse", "main"));
});

test("a refused push gives the server's reason, and not the progress of the upload", async () => {
  const hook = "#!/bin/sh\necho main is protected\nexit 1\n";
  writeFileSync(join(folder, "other.git/hooks/pre-receive"), hook, { mode: 0o755 });
  await expect(runGit(folder, ["push", "--quiet", "other.git", "main"])).rejects.toThrow(
    /^git push failed: remote: main is protected \| To other.git/,
  );
});
