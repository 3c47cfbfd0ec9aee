/**
 * `npm test` runs the quick tests, and with a filter it looks for stories, too. `--stories` runs only
 * stories. `--long` runs stories, including those with `@long` in their name, and `*.long.test.ts`.
 * `--coverage` runs quick tests and stories, and lists the lines of source that none of them ran.
 */
import { join } from "node:path";
import { closeWith, runVitest } from "./support/run-vitest.ts";
import { parseSuiteArgs } from "./support/suite-args.ts";

const { values, selection } = parseSuiteArgs({
  stories: { type: "boolean" },
  long: { type: "boolean" },
  coverage: { type: "boolean" },
});

const QUICK = ["quick", "quick-alone"];
const STORIES = ["stories", "stories-alone"];

function projects(): string[] {
  if (values.long) return [...STORIES, "long"];
  if (values.stories) return STORIES;
  return selection.filters.length === 0 && !values.coverage ? QUICK : [...QUICK, ...STORIES];
}

const config = join(import.meta.dirname, "vitest.config.ts");
closeWith(await runVitest(config, { ...selection, skipsLong: !values.long, coverage: values.coverage }, projects()));
