import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const run = promisify(execFile);

/** In a process of its own, because functions of the product are replaced when they load. */
async function sim(...args: string[]): Promise<string[]> {
  const { stdout } = await run(process.execPath, [join(import.meta.dirname, "run.ts"), ...args]).catch(
    (error) => error,
  );
  return String(stdout).trimEnd().split("\n");
}

it("a few stories hold all invariants, and replay exactly", async () => {
  const lines = await sim("--seeds", "3", "--sites", "6", "--twice");
  expect(lines.at(-1)).toBe("3 passed, 0 failed, 0 skipped");
});

it("runs and plans give no time that is too late, and exact times for instant sites @long", async () => {
  const lines = await sim("--calm", "--seeds", "4", "--sites", "6");
  expect(lines.at(-1)).toBe("4 passed, 0 failed, 0 skipped");
});

it("finds a planted bug, and prints how to replay it @long", async () => {
  const lines = await sim("--seed", "1", "--sites", "9", "--plant", "a wave passes with one healthy site too few");
  const words = lines.join("\n");
  expect(words).toContain("a wave opens only if the gate before it has passed");
  expect(words).toContain("replays with `npm run sim -- --seed 1 --sites 9");
  expect(lines.at(-1)).toBe("0 passed, 1 failed, 0 skipped");
});
