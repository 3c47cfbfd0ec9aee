/**
 * Plays sequences of actions of people against a small fleet, and checks the promises of rollouts.
 *
 *  npm run promises -- [--depth N] [--rare N] [--scene NAME] [--part I/N]
 *                                                                every sequence of up to N actions
 *  npm run promises -- --pairs [--moments N] [--part I/N]        every pair of features
 *  npm run promises -- --seeds N [--length N]                    longer sequences, each from one seed
 *  npm run promises -- --motion N [--length N]                   the same for two regions in motion
 *  npm run promises -- --files N [--length N]                    the same with a file that is renamed or split
 *  npm run promises -- --climbs N [--length N]                   the same with a late site that needs steps
 *  npm run promises -- --play "SCENE, POLICY: ACTION, ACTION"    one sequence, with all that happens
 *  npm run promises -- --moves N [--length N]                    an object moves to another bundle, at one site
 *  npm run promises -- --play-move "ACTION, ACTION"              one such sequence
 *  npm run promises -- --ships N [--length N]                    a ship that is served by drive, and its online twin
 *  npm run promises -- --play-ship "ACTION, ACTION"              one such sequence
 *  npm run promises -- --bad-changes N [--length N]              versions that their own gate would let pass
 *  npm run promises -- --play-bad-change "ACTION, ACTION"        one such sequence
 *  npm run promises -- --cases                                   sequences with a written result
 *  npm run promises -- --planted                                 the oracle must notice each planted bug
 *
 * With `--play`, `--reorganized` shows the variant in which the files are really renamed or split.
 *
 * `--ends FILE` writes what the clusters held in each sequence. `--compare FILE` plays these
 * sequences again, in another checkout, and lists each difference.
 */
import { makeReplaceable } from "../sim/replace-functions.ts";
import { REPLACEABLE } from "../sim/replaceable-functions.ts";
import { PLANTED_BUGS } from "./planted-bugs.ts";

const replaceable: Record<string, readonly string[]> = { ...REPLACEABLE, "shared/cron.ts": ["lastOccurrence"] };
for (const key of PLANTED_BUGS.flatMap(({ functions }) => Object.keys(functions))) {
  const [module = "", name = ""] = key.split(" ");
  replaceable[module] = [...new Set(replaceable[module]).add(name)];
}
makeReplaceable(replaceable);
const { main } = await import("./main.ts");
await main(process.argv.slice(2));
