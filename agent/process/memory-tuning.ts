import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const CHECK_MS = 500;
/**
 * While the process is busy, a garbage collection starts when the heap has grown by this many bytes
 * since the last one.
 */
const BUSY_MIN_GROWTH = 8 * 1024 * 1024;
/**
 * The process counts as idle after this many checks in which the heap grew by at most
 * `IDLE_MAX_GROWTH` bytes. A full collection takes up to 100 ms.
 */
const IDLE_CHECKS = 10;
const IDLE_MAX_GROWTH = 64 * 1024;
/**
 * While the process is idle, a garbage collection starts when this many bytes have been allocated
 * since the last idle collection.
 */
const IDLE_MIN_ALLOCATED = 1.5 * 1024 * 1024;

/**
 * Keeps the heap small for the lifetime of the process. By default, V8 compiles hot code to machine
 * code, and keeps a heap as large as the last update needed. The measurements are in
 * `docs/decisions/0013-agent-memory.md`.
 */
export function tuneMemory(): void {
  for (const flag of [
    "--no-opt",
    "--no-maglev",
    "--no-sparkplug",
    "--optimize-for-size",
    "--semi-space-growth-factor=1",
    "--scavenger-max-new-space-capacity-mb=1",
    "--expose-gc",
  ])
    setFlagsFromString(flag);
  const collect = runInNewContext("gc") as (how: { type: "major"; flavor: "regular" | "last-resort" }) => void;
  let usedAfterCollection = 0;
  let usedBefore = 0;
  let allocated = 0;
  let idleChecks = 0;
  const check = () => {
    const used = getHeapStatistics().used_heap_size;
    const growth = Math.max(0, used - usedBefore);
    allocated += growth;
    usedBefore = used;
    idleChecks = growth <= IDLE_MAX_GROWTH ? idleChecks + 1 : 0;
    const isIdle = idleChecks >= IDLE_CHECKS;
    if (isIdle ? allocated < IDLE_MIN_ALLOCATED : used - usedAfterCollection < BUSY_MIN_GROWTH) return;
    collect({ type: "major", flavor: isIdle ? "last-resort" : "regular" });
    usedAfterCollection = getHeapStatistics().used_heap_size;
    usedBefore = usedAfterCollection;
    if (isIdle) allocated = 0;
  };
  setInterval(check, CHECK_MS).unref();
}
