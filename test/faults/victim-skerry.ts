/** `skerry` with the killing journal: `victim-skerry FOLDER NOW ARGS...`. */
import { runSkerry } from "../../cli/program.ts";
import { killingJournal } from "./killing-journal.ts";

const [folder = ".", now = "0", ...args] = process.argv.slice(2);
process.exitCode = await runSkerry(args, {
  folder,
  now: Number(now),
  print: () => {},
  printError: (line) => process.stderr.write(`${line}\n`),
  journal: killingJournal(),
});
