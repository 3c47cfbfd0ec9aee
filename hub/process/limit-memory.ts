import { setFlagsFromString } from "node:v8";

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
}
