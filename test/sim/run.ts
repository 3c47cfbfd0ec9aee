/**
 * Plays random stories of a fleet, each from one seed, and checks the invariants.
 *
 *  npm run sim -- [--seeds N] [--sites N] [--weeks] [--twice]   --twice checks that each story replays exactly
 *  npm run sim -- --seed S                                      replays one story
 *  npm run sim -- --releases N [--sites N] [--seed S]           counts the good releases that need a person
 *  npm run sim -- --bad-releases N [--sites N] [--seed S]       counts the sites that bad versions hurt
 *                 [--worlds FILE] [--situation NAME] [--file imported]
 *  npm run sim -- --drawn-months N [--seed S]                   checks the promises of the planner in N months of merges
 *  npm run sim -- --planted N [--count N] [--plant BUG]         plants bugs, one at a time: each must be found within N seeds
 *
 * A failed story is printed with the relevant lines of its trace. `--count` plays at least that
 * many stories of each bug. `--plant` without `--planted` plants one bug in all stories.
 */
import { makeReplaceable } from "./replace-functions.ts";
import { REPLACEABLE } from "./replaceable-functions.ts";

makeReplaceable(REPLACEABLE);
const { main } = await import("./main.ts");
await main(process.argv.slice(2));
