/**
 * Plays sequences of actions of people against a small fleet, and checks the promises of rollouts.
 *
 *  npm run promises -- [--depth N] [--rare N] [--scene NAME] [--part I/N]
 *                                                                every sequence of up to N actions
 *  npm run promises -- --seeds N [--length N]                    longer sequences, each from one seed
 *  npm run promises -- --play "SCENE, POLICY: ACTION, ACTION"    one sequence, with all that happens
 *  npm run promises -- --cases                                   sequences with a written result
 */
import { makeReplaceable } from "../sim/replace-functions.ts";
import { REPLACEABLE } from "../sim/replaceable-functions.ts";

makeReplaceable(REPLACEABLE);
const { main } = await import("./main.ts");
await main(process.argv.slice(2));
