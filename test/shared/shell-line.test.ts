import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { shellLine } from "../../shared/shell-line.ts";

test("a shell reads the words back exactly", () => {
  const characters = Array.from({ length: 126 }, (_, code) => String.fromCharCode(code + 1));
  const words = ["", "old repo", "$(date)", "it's", "{a,b}", "[::1]:5000", "größe", ...characters];
  const printed = execFileSync("sh", ["-c", shellLine("printf", "%s\\0", ...words)], { encoding: "utf8" });
  expect(printed.split("\0").slice(0, -1)).toEqual(words);
});

test("ordinary words get no quotes", () => {
  const line = "skerry bundle sign pos@1.0.0+a --key=/keys/ada_1";
  expect(shellLine(...line.split(" "))).toBe(line);
});

test("no message puts a path or an address into a command without quoting it", () => {
  const top = join(import.meta.dirname, "../..");
  const unquoted =
    /\\`(?:skerry[\w-]*|git|sops|helm|flux|kubectl|docker|ssh|openssl) [^`\n]*\$\{[\w.]*(?:path|file|folder|url|host|branch)\}/g;
  const found = globSync("{agent,cli,hub,shared}/**/*.ts", { cwd: top }).flatMap((file) =>
    (readFileSync(join(top, file), "utf8").match(unquoted) ?? []).map((command) => `${file}: ${command}`),
  );
  expect(found).toEqual([]);
});
