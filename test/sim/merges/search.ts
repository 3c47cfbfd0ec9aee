/** This file plays drawn months on the model. */

import { DrawnMonth, LAYOUTS } from "./drawn-month.ts";
import { type Layout, ModelStage } from "./model-stage.ts";
import { BrokenPromise } from "./oracle.ts";

/** With the waits between them, so many actions take about a month. */
const ACTIONS = 30;

export interface PlayedMonth {
  month: DrawnMonth;
  /** Says which promise is broken, or how the planner has crashed. */
  failure: string | null;
}

export async function playMonth(seed: number): Promise<PlayedMonth> {
  const stage = new ModelStage(LAYOUTS[seed % LAYOUTS.length] as Layout);
  const month = new DrawnMonth(seed, stage, await stage.look(), stage);
  try {
    await month.play(ACTIONS);
    return { month, failure: null };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { month, failure: error instanceof BrokenPromise ? error.message : (error.stack ?? error.message) };
  }
}

/** Prints each month that fails, with its whole story if only one is played. Counts the failures. */
export async function searchMonths(first: number, count: number, print: (line: string) => void): Promise<number> {
  const seen = new Map<string, number>();
  let failed = 0;
  for (let seed = first; seed < first + count; seed += 1) {
    const { month, failure } = await playMonth(seed);
    for (const each of month.seen) seen.set(each, (seen.get(each) ?? 0) + 1);
    if (count === 1) print(month.log.join("\n"));
    if (failure === null) continue;
    failed += 1;
    print(`seed ${seed}: ${failure}`);
  }
  const counts = [...seen].map(([what, months]) => `${what} ${months}`).toSorted();
  print(`${count} months, of which ${failed} break a promise. The months with each event: ${counts.join(", ")}`);
  if (failed > 0 && count > 1) print("`npm run sim -- --drawn-months 1 --seed S` tells the story of one month");
  return failed;
}
