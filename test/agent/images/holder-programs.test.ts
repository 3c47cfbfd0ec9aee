import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { holderPrograms } from "../../../agent/features/images/holder-programs.ts";
import { waitFor } from "../../support/wait.ts";

const QEMU = "/usr/bin/qemu-aarch64-static";

it.for([
  { platform: "linux/amd64", arch: "x64", emulator: null },
  { platform: "linux/arm64", arch: "arm64", emulator: QEMU },
])(
  "on $platform, `true` exits with 0, and `sleep` waits in the kernel",
  async ({ platform, arch, emulator }, { skip }) => {
    const runner = process.arch === arch ? "/usr/bin/env" : emulator;
    if (process.platform !== "linux" || runner === null || !existsSync(runner)) {
      return skip(`this machine cannot run programs for ${platform}`);
    }
    const folder = mkdtempSync(join(tmpdir(), "skerry-holder-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const [name, content] of Object.entries(holderPrograms(platform)))
      writeFileSync(join(folder, name), Buffer.from(content, "base64"), { mode: 0o555 });
    expect(spawnSync(runner, [join(folder, "true")]).status).toBe(0);

    const sleep = spawn(runner, [join(folder, "sleep")]);
    const ended = once(sleep, "exit");
    onTestFinished(() => void sleep.kill("SIGKILL"));
    // The numbers of `pause` and `ppoll` on this machine.
    const waits = process.arch === "x64" ? /^(?:34|271) / : /^73 /;
    await waitFor(() => expect(readFileSync(`/proc/${sleep.pid}/syscall`, "utf8")).toMatch(waits));
    sleep.kill("SIGTERM");
    expect(await ended).toEqual([null, "SIGTERM"]);
  },
);
