import { PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { collectGarbage } from "../../shared/process/collect-garbage.ts";
import { CollectionSchedule } from "./collection-schedule.ts";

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
  ])
    setFlagsFromString(flag);
  const schedule = new CollectionSchedule({
    after: (ms, run) => setTimeout(run, ms).unref(),
    size: () => {
      const { used_heap_size: objects, external_memory: buffers } = getHeapStatistics();
      return { objects, buffers };
    },
    collect: (flavor) => collectGarbage({ type: "major", flavor }),
  });
  new PerformanceObserver((list) => schedule.onCollections(list.getEntries().length)).observe({ type: "gc" });
}
