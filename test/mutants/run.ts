/** `npm run mutants [-- FILE...]` lists the conditions of the hub's rules that no test notices. */
import { join } from "node:path";
import { parseOptions } from "../support/parse-options.ts";
import { closeWith, runVitest } from "../support/run-vitest.ts";

process.env["SKERRY_MUTANTS"] = JSON.stringify(parseOptions({ allowPositionals: true }).positionals);
closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), { filters: [] }));
