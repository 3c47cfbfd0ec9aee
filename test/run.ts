/**
 * `npm test` and `npm run test:stories`: the tests that need no more than Node, git and ssh-keygen.
 * `npm test -- FILTER...` runs the files of both whose paths contain a filter.
 */
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { closeWith, runVitest } from "./support/run-vitest.ts";

// The workers, and the programs that tests start, share compiled code through this folder.
const { directory } = enableCompileCache();
if (directory !== undefined) process.env["NODE_COMPILE_CACHE"] ??= directory;

const { values, positionals } = parseArgs({ options: { stories: { type: "boolean" } }, allowPositionals: true });
const projects = values.stories ? ["stories"] : positionals.length === 0 ? ["starting", "others"] : [];
closeWith(await runVitest(join(import.meta.dirname, "vitest.config.ts"), positionals, projects));
