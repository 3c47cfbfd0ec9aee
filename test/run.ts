/**
 * `npm test` runs the quick tests, and with a filter it looks for stories, too. `--stories` runs only
 * stories. `--long` runs stories, including those with `@long` in their name, and `*.long.test.ts`.
 */
import { join } from "node:path";
import { closeWith, runVitest } from "./support/run-vitest.ts";
import { parseSuiteArgs } from "./support/suite-args.ts";

const { values, selection } = parseSuiteArgs({ stories: { type: "boolean" }, long: { type: "boolean" } });

const QUICK = ["quick", "quick-alone"];
const STORIES = ["stories", "stories-alone"];

function projects(): string[] {
  if (values.long) return [...STORIES, "long"];
  if (values.stories) return STORIES;
  return selection.filters.length === 0 ? QUICK : [...QUICK, ...STORIES];
}

const config = join(import.meta.dirname, "vitest.config.ts");
closeWith(await runVitest(config, { ...selection, skipsLong: !values.long }, projects()));
