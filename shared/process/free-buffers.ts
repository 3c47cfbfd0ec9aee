/**
 * V8 frees buffers only once about 64 MB of them have piled up, which a small site cannot spare. A
 * download makes a new buffer for each chunk, and a collection of the young generation frees these.
 */
import { getHeapStatistics } from "node:v8";
import { collectGarbage } from "./collect-garbage.ts";

const MAX_GROWTH_BYTES = 4 * 1024 * 1024;
const CHECK_MS = 20;

/** Frees unused buffers early, until the result is disposed. */
export function freeBuffersEarly(): Disposable {
  let kept = getHeapStatistics().external_memory;
  return setInterval(() => {
    const size = getHeapStatistics().external_memory;
    kept = Math.min(kept, size);
    if (size - kept < MAX_GROWTH_BYTES) return;
    collectGarbage({ type: "minor" });
    kept = size;
  }, CHECK_MS).unref();
}
