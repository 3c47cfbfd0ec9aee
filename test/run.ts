/**
 * `npm test` runs the quick tests, and with a filter it looks for stories, too. `--stories` runs only
 * stories. `--long` runs stories, including those with `@long` in their name, and `*.long.test.ts`.
 * `--coverage` runs quick tests and stories, and lists the lines of source that none of them ran.
 * `--suite NAME` runs a suite that has its own vitest configuration, and needs no other set-up.
 */
import { join } from "node:path";
import { type Counts, closeWith, runVitest } from "./support/run-vitest.ts";
import { parseSuiteArgs } from "./support/suite-args.ts";

const { values, selection } = parseSuiteArgs({
  stories: { type: "boolean" },
  long: { type: "boolean" },
  coverage: { type: "boolean" },
  suite: { type: "string" },
});

const SUITES = ["browser", "fleet", "install", "mutants"];
const QUICK = ["quick", "quick-alone"];
const STORIES = ["stories", "stories-alone"];

function projects(): string[] {
  if (values.long) return [...STORIES, "long"];
  if (values.stories) return STORIES;
  return selection.filters.length === 0 && !values.coverage ? QUICK : [...QUICK, ...STORIES];
}

function runSuite(name: string): Promise<Counts> {
  if (!SUITES.includes(name)) {
    process.stderr.write(`There is no suite ${name}. Name one of: ${SUITES.join(", ")}.\n`);
    process.exit(2);
  }
  const config = join(import.meta.dirname, name, "vitest.config.ts");
  if (name !== "mutants") return runVitest(config, selection);
  // These filters name the source files to change, and not the tests to run.
  process.env["SKERRY_MUTANTS"] = JSON.stringify(selection.filters);
  return runVitest(config, { filters: [] });
}

function runTests(): Promise<Counts> {
  const config = join(import.meta.dirname, "vitest.config.ts");
  return runVitest(config, { ...selection, skipsLong: !values.long, coverage: values.coverage }, projects());
}

closeWith(await (values.suite === undefined ? runTests() : runSuite(values.suite)));
