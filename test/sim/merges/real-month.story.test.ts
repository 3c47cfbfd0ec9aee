import { expect, onTestFinished, test } from "vitest";
import { Undo } from "../../lab/demo/undo.ts";
import { DrawnMonth, STAGED } from "./drawn-month.ts";
import { realStage } from "./real-stage.ts";

const LONG = { timeout: 1_800_000 };

/** With `after`, versions wait behind a run although no days pass. */
const LAYOUT = { shape: STAGED, sites: ["staging", "prod", "prod"] };

/**
 * Nobody accepts a certain harm in these months, because a real site would notice that harm, and a
 * model site does not.
 */
test.each([
  ["a short month", 22, 6, ["cancelled job", "rollback", "refused: reverted"]],
  ["a month with an acceptance @long", 6, 12, ["acceptance", "job without the hub", "waiting version"]],
  ["a month with values @long", 15, 12, ["values", "revert", "rollback", "waiting version"]],
  ["a month with a release @long", 3, 12, ["release", "refused: loss", "refused: reverted"]],
  ["a month with a crash @long", 12, 12, ["pause", "revert", "job without the hub"]],
])(
  "the real programs keep the promises, and agree with the model, in %s",
  LONG,
  async (_name, seed, actions, events) => {
    const undo = new Undo();
    onTestFinished(() => undo.all(), LONG.timeout);
    const stage = await realStage(undo, LAYOUT);
    const month = new DrawnMonth(seed, stage, await stage.look(), null);
    await month.play(actions).catch((error: unknown) => {
      process.stderr.write(`${month.log.join("\n")}\n`);
      throw error;
    });
    expect([...month.seen]).toEqual(expect.arrayContaining(events));
  },
);
