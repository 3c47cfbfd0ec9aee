import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import manifest from "../package.json" with { type: "json" };

const PRETEND = "Object.defineProperty(process.versions,'node',{value:'20.19.0'})";

it("an installation with a Node.js that cannot run TypeScript says which version it needs", () => {
  const env = { ...process.env, NODE_OPTIONS: `--no-strip-types --import=data:text/javascript,${PRETEND}` };
  const cwd = join(import.meta.dirname, "..");
  const { status, stderr } = spawnSync(manifest.scripts.prepare, { shell: true, cwd, env, encoding: "utf8" });
  expect(stderr).toBe("Skerry needs Node.js 26 or newer, but this is 20.19.0. Install it from https://nodejs.org.\n");
  expect(status).toBe(2);
});

it.each(["skerry", "skerry-agent", "skerry-hub"])(
  "%s checks the version of Node.js before it loads its code",
  (name) => {
    // An old Node parses a whole file before it runs the first line, and fails at newer syntax.
    const entry = readFileSync(join(import.meta.dirname, `../dist/${name}.js`), "utf8");
    expect(entry).toContain("Skerry needs Node.js");
    expect(entry).not.toMatch(/\busing \w+=/);
  },
);
