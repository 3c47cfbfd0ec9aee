/** `npm run test:browser`: checks the pages of the hub and of a site in Chromium. */
import { join } from "node:path";
import { closeWith, runVitest } from "../support/run-vitest.ts";
import { parseSuiteArgs } from "../support/suite-args.ts";

closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), parseSuiteArgs({}).selection));
