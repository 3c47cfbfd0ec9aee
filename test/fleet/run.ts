/** `npm run test:fleet [-- FILTER...]`: stories with dozens of real agents. */
import { join } from "node:path";
import { closeWith, runVitest } from "../support/run-vitest.ts";
import { parseSuiteArgs } from "../support/suite-args.ts";

closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), parseSuiteArgs({}).selection));
