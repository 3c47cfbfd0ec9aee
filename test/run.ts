/**
 * `npm test` runs the quick tests, `npm run test:stories` the files `*.story.test.ts`, and `--long`
 * the files `*.long.test.ts`. With a filter, `npm test` looks for stories, too.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { closeWith, runVitest } from "./support/run-vitest.ts";
import { parseSuiteArgs } from "./support/suite-args.ts";

// The workers, and the programs that tests start, share compiled code through this folder.
const { directory } = enableCompileCache();
if (directory !== undefined) process.env["NODE_COMPILE_CACHE"] ??= directory;

const { values, selection } = parseSuiteArgs({ stories: { type: "boolean" }, long: { type: "boolean" } });

function projects(): string[] {
  if (values.long) return ["long"];
  if (values.stories) return ["stories"];
  return selection.filters.length === 0 ? ["starting", "others"] : ["starting", "others", "stories"];
}

closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), selection, projects()));
