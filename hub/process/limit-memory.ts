import { getHeapStatistics, setFlagsFromString } from "node:v8";

/** From this size on, the young generation is a small part of the memory even if it grows. */
const LARGE_HEAP_BYTES = 256e6;
const CHECK_MS = 1_000;

/**
 * Lets the heap grow by half of what is in use before V8 collects garbage. By default, the heap
 * doubles, and its young generation grows to 48 MB. `npm run bench -- fleet` checks the hub's
 * memory against a limit.
 */
export function limitMemory(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
  setFlagsFromString("--heap-growing-percent=50");
  // A small young generation frees the buffers of downloads before they cause a full collection.
  setFlagsFromString("--scavenger-max-new-space-capacity-mb=4");
  const timer = setInterval(() => {
    if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES) return;
    collectLessOften();
    clearInterval(timer);
  }, CHECK_MS).unref();
}

/** Each collection takes longer in a larger heap, so a hub with a large fleet needs fewer. */
function collectLessOften(): void {
  setFlagsFromString("--semi-space-growth-factor=2");
  // Otherwise every 64 MB of buffers cause a full collection, however large the heap is. Node 22
  // does not know this flag.
  if (!process.version.startsWith("v22.")) setFlagsFromString("--external-memory-accounted-in-global-limit");
}
