/** `npm run mutants [-- FILE...]` lists the conditions of the hub's rules that no test notices. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { closeWith, runVitest } from "../support/run-vitest.ts";

process.env["SKERRY_MUTANTS"] = JSON.stringify(parseArgs({ allowPositionals: true }).positionals);
closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), { filters: [] }));
