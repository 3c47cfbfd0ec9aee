import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { ClockSync, kernelSaysSynced } from "../../../shared/process/clock-sync.ts";
import { FakeClock } from "../../support/clock.ts";
import { waitFor } from "../../support/wait.ts";

let dir: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "skerry-clock-"));
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true });
});

/** Output of busybox 1.35 and Debian's adjtimex 1.29. */
const busybox = (status: string, value: string) => `    mode:         0
-o  offset:       0 us
-f  freq.adjust:  0 (65536 = 1ppm)
    maxerror:     16000000
    esterror:     16000000
    status:       ${status}
-p  timeconstant: 2
    precision:    1 us
    tolerance:    32768000
-t  tick:         10000 us
    time.tv_sec:  1797572993
    time.tv_usec: 85800
    return value: ${value}
`;
const debian = (status: number, value: number) => `         mode: 0
       offset: 0
    frequency: 0
     maxerror: 16000000
     esterror: 16000000
       status: ${status}
time_constant: 2
    precision: 1
    tolerance: 32768000
         tick: 10000
     raw time:  1797572993s 100132us = 1797572993.100132
 return value = ${value}
`;

describe("kernelSaysSynced", () => {
  const tool = (name: string, script: string) => {
    writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(dir, name), 0o755);
  };
  const prints = (name: string, text: string) =>
    tool(name, `while read -r line; do echo "$line"; done <<'END'\n${text}END`);

  beforeEach(() => vi.stubEnv("PATH", dir));

  it.each([
    ["busybox", busybox("8193 (PLL | NANO)", "0 (clock synchronized)"), true],
    ["busybox", busybox("64 (UNSYNC)", "5 (clock not synchronized)"), false],
    ["adjtimex", debian(8193, 0), true],
    // Announces a leap second.
    ["adjtimex", debian(8209, 1), true],
    ["adjtimex", debian(64, 5), false],
    ["timedatectl", "yes\n", true],
    ["timedatectl", "no\n", false],
    ["timedatectl", "maybe\n", false],
  ])("uses the answer of %s: %s", async (name, text, synced) => {
    prints(name, text);
    // A tool has two seconds, so a busy machine may need another try.
    await waitFor(async () => expect(await kernelSaysSynced()).toBe(synced));
  });

  it("is false without any tool, and asks the next one after a failure", async () => {
    expect(await kernelSaysSynced()).toBe(false);
    // busybox under the name `adjtimex` does not know --print.
    tool("adjtimex", "exit 1");
    prints("busybox", busybox("8193 (PLL | NANO)", "0 (clock synchronized)"));
    await waitFor(async () => expect(await kernelSaysSynced()).toBe(true));
  });

  it("stops a tool that does not answer", async () => {
    tool("adjtimex", "while :; do :; done");
    expect(await kernelSaysSynced()).toBe(false);
  });
});

describe("ClockSync", () => {
  const watched = (kernel: { synced: boolean }) => {
    const clock = new FakeClock(Date.parse("2026-11-02T08:00:00Z"));
    const asks = vi.fn(async () => kernel.synced);
    const onChange = vi.fn();
    const sync = new ClockSync({ file: join(dir, "synchronized"), kernelSaysSynced: asks, clock, onChange });
    const pass = async (ms: number) => {
      clock.advance(ms);
      await Promise.resolve();
      await Promise.resolve();
    };
    return { clock, asks, onChange, sync, pass };
  };

  it("uses the file of systemd-timesyncd where it exists", async () => {
    const { sync, asks, onChange, pass } = watched({ synced: false });
    writeFileSync(join(dir, "synchronized"), "");
    await sync.check();
    expect([sync.synced, asks.mock.calls.length]).toEqual([true, 0]);
    rmSync(join(dir, "synchronized"));
    expect([sync.synced, onChange.mock.calls.length]).toEqual([false, 0]);
    await pass(60_000);
    expect(onChange).toHaveBeenCalledTimes(1);
  });

  it("asks the kernel again after some time, and reports a change", async () => {
    const kernel = { synced: false };
    const { sync, asks, onChange, pass } = watched(kernel);
    await sync.check();
    kernel.synced = true;
    for (let each = 0; each < 100; each += 1) expect(sync.synced).toBe(false);
    expect(asks).toHaveBeenCalledTimes(1);
    await pass(60_000);
    expect([sync.synced, asks.mock.calls.length, onChange.mock.calls.length]).toEqual([true, 2, 1]);
    kernel.synced = false;
    await pass(600_000);
    expect([sync.synced, onChange.mock.calls.length]).toEqual([false, 2]);
    sync.stop();
    await pass(600_000);
    expect(asks).toHaveBeenCalledTimes(3);
  });

  it("is false after somebody set the clock", async () => {
    const { sync, clock } = watched({ synced: true });
    await sync.check();
    expect(sync.synced).toBe(true);
    const now = clock.now();
    vi.spyOn(clock, "now").mockReturnValue(now + 86_400_000);
    expect(sync.synced).toBe(false);
  });
});
