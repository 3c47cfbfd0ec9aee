/** Runs `skerry`, and kills it at a point of the journal: `node killed.ts EFFECT PLACE ARGS...`. */
import { flushCompileCache } from "node:module";
import { runSkerry } from "../../cli/program.ts";

const [effect, place, ...args] = process.argv.slice(2);

await runSkerry(args, {
  folder: process.cwd(),
  now: Date.parse("2026-11-21T08:00:00Z"),
  print: () => {},
  printError: console.error,
  journal: (reached, at) => {
    if (reached !== effect || at !== place) return;
    // Node saves compiled code only at a normal exit, and the next start needs it.
    flushCompileCache();
    process.kill(process.pid, "SIGKILL");
  },
});
