import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const MODULE = new URL("../../../hub/process/limit-memory.ts", import.meta.url).href;

/**
 * Prints the size of the young generation in MB when the process is idle, and after it has been
 * busy. A collection of the last resort shrinks that generation, as a few idle seconds do.
 */
const IDLE_THEN_BUSY = `
  import { setImmediate } from "node:timers/promises";
  import { getHeapSpaceStatistics } from "node:v8";
  import { limitMemory } from "${MODULE}";
  function youngMb() {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    return Math.round((young.space_used_size + young.space_available_size) / 2 ** 20);
  }
  limitMemory();
  gc({ type: "major", execution: "sync", flavor: "last-resort" });
  const idle = youngMb();
  const kept = [];
  for (let turn = 0; turn < 2_000; turn += 1) {
    kept.push(Array.from({ length: 1_000 }, (_, index) => ({ index })));
    await setImmediate();
  }
  console.log(JSON.stringify({ idle, busy: youngMb() }));
`;

test("the young generation of a hub that was idle grows again, but only to 8 MB", async () => {
  const args = ["--expose-gc", "--input-type=module", "--eval", IDLE_THEN_BUSY];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args);
  expect([JSON.parse(stdout), stderr]).toEqual([{ idle: 1, busy: 8 }, ""]);
});
