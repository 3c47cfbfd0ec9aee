import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import type { Clock } from "../ports.ts";

/**
 * Node cannot ask the kernel whether the clock is synchronised, so the first of these tools that
 * works is used instead.
 */
const TOOLS: readonly (readonly [tool: string, ...args: string[]])[] = [
  ["adjtimex", "--print"], // Debian's package
  ["busybox", "adjtimex"], // in the agent's image
  ["timedatectl", "show", "--property=NTPSynchronized", "--value"], // with systemd
];
const TOOL_TIMEOUT_MS = 2_000;
/**
 * The result of adjtimex(2) for a clock that is not synchronised, or has not been for hours. Lower
 * values announce leap seconds.
 */
const TIME_ERROR = 5;

/** Never rejects. Returns false if none of the tools works. */
export async function kernelSaysSynced(): Promise<boolean> {
  return (await askKernelIfSynced()) === true;
}

/** Returns null if none of the tools works, as on macOS and Windows. */
export async function askKernelIfSynced(): Promise<boolean | null> {
  for (const [tool, ...args] of TOOLS) {
    const synced = parseAnswer(await runTool(tool, args));
    if (synced !== null) return synced;
  }
  return null;
}

function runTool(tool: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    const options = { timeout: TOOL_TIMEOUT_MS, killSignal: "SIGKILL" } as const;
    execFile(tool, args, options, (error, output) => resolve(error ? "" : output));
  });
}

/** Returns null if the output is not recognised. */
function parseAnswer(output: string): boolean | null {
  const value = /^\s*return value\s*[:=]\s*(\d+)/m.exec(output)?.[1];
  if (value !== undefined) return Number(value) < TIME_ERROR;
  const word = output.trim();
  return word === "yes" || word === "no" ? word === "yes" : null;
}

/**
 * When a time daemon stops, the kernel takes hours to report an unsynchronised clock. When a daemon
 * starts, it sets the clock within minutes.
 */
const RECHECK_MS = { synced: 600_000, unsynced: 60_000 };
/**
 * A larger jump means that somebody set the clock or that the machine slept, which invalidates the
 * last check.
 */
const MAX_JUMP_MS = 5_000;

export interface ClockSyncDeps {
  /** While this file exists, the clock counts as synchronised, and the kernel is not asked. */
  file: string;
  kernelSaysSynced(): Promise<boolean>;
  clock: Clock;
  /** Called when the result of a check differs from the previous result. */
  onChange(): void;
}

export class ClockSync {
  private readonly deps: ClockSyncDeps;
  /**
   * The wall clock minus the monotonic clock at the last check, in ms. It is null if the kernel did
   * not report a synchronised clock.
   */
  private offset: number | null = null;
  /** The result of the last check, or null before the first check. */
  private lastSynced: boolean | null = null;
  private cancel = () => {};
  private stopped = false;

  constructor(deps: ClockSyncDeps) {
    this.deps = deps;
  }

  get synced(): boolean {
    if (existsSync(this.deps.file)) return true;
    return this.offset !== null && Math.abs(this.currentOffset() - this.offset) < MAX_JUMP_MS;
  }

  /** Checks immediately, and then periodically until `stop` is called. */
  async check(): Promise<void> {
    const { file, kernelSaysSynced: askKernel, clock, onChange } = this.deps;
    const isSynced = !existsSync(file) && (await askKernel());
    if (this.stopped) return;
    this.offset = isSynced ? this.currentOffset() : null;
    const before = this.lastSynced;
    this.lastSynced = this.synced;
    if (before !== null && this.lastSynced !== before) onChange();
    this.cancel = clock.after(RECHECK_MS[isSynced ? "synced" : "unsynced"], () => void this.check());
  }

  stop(): void {
    this.stopped = true;
    this.cancel();
  }

  private currentOffset(): number {
    return this.deps.clock.now() - this.deps.clock.monotonic();
  }
}
