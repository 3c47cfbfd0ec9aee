/**
 * `npm run test:install [-- FILTER...]`: installs the npm package and both images, and runs them.
 */
import { join } from "node:path";
import { closeWith, runVitest } from "../support/run-vitest.ts";
import { parseSuiteArgs } from "../support/suite-args.ts";

closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), parseSuiteArgs({}).selection));
