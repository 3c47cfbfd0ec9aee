import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";

/** From this size on, the young generation is a small part of the memory even if it grows. */
const LARGE_HEAP_BYTES = 512e6;
/** Below this capacity, the young generation may double. So it ends at 8 MB. */
const SMALL_YOUNG_BYTES = 6e6;

/**
 * Lets the heap grow by half of what is in use before V8 collects garbage. By default, the heap at
 * least doubles, and its young generation grows much larger. With less room, a hub would collect
 * without a break while its sites reconnect. `npm run bench -- retailer` checks memory and time.
 */
export function limitMemory(): void {
  setFlagsFromString("--heap-growing-percent=50");
  letYoungGenerationGrow(false);
  const collections = new PerformanceObserver(() => {
    // V8 shrinks the young generation of an idle hub to 1 MB. If it stayed at that size, a busy hub
    // would collect garbage eight times as often.
    if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES)
      return letYoungGenerationGrow(youngCapacity() < SMALL_YOUNG_BYTES);
    collectLessOften();
    collections.disconnect();
  });
  collections.observe({ entryTypes: ["gc"] });
}

function letYoungGenerationGrow(mayGrow: boolean): void {
  setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`);
}

function youngCapacity(): number {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}

/** Each collection takes longer in a larger heap, so a hub with a large fleet needs fewer. */
function collectLessOften(): void {
  letYoungGenerationGrow(true);
  // Otherwise every 64 MB of buffers cause a full collection, however large the heap is.
  setFlagsFromString("--external-memory-accounted-in-global-limit");
}
