/** `SKERRY_SEED` and `SKERRY_STORIES` choose other and more weeks. */
import { onTestFinished, test } from "vitest";
import { Undo } from "../../lab/demo/undo.ts";
import { Shops } from "./shops.ts";
import { Week } from "./week.ts";

const FIRST = Number(process.env["SKERRY_SEED"] ?? 1);
const SEEDS = Array.from({ length: Number(process.env["SKERRY_STORIES"] ?? 3) }, (_, index) => FIRST + index);

test.each(SEEDS)(
  "in week %i, each advised command works, and each revert ends where its preview said",
  async (seed) => {
    const undo = new Undo();
    onTestFinished(() => undo.all());
    const week = new Week(await Shops.open(3, undo), seed);
    await week.play().catch((cause: Error) => {
      throw new Error(`${week.diary.join("\n")}\n\nWeek ${seed}: ${cause.message}`, { cause });
    });
  },
  1_800_000,
);
