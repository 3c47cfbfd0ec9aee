import { execFileSync } from "node:child_process";
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { parseSemver } from "../../shared/semver.ts";
import { VERSION } from "../../shared/version.ts";

it("the programs have the version of the package", () => {
  const manifest = readFileSync(join(import.meta.dirname, "../../package.json"), "utf8");
  expect(VERSION).toBe(JSON.parse(manifest).version);
  expect(parseSemver(VERSION)).not.toBeNull();
});

it("a new version in package.json reaches the programs, the chart and each name of an image", () => {
  const cwd = mkdtempSync(join(tmpdir(), "skerry-version-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const path of ["deploy", "docs", "release", "shared/version.ts"])
    cpSync(join(import.meta.dirname, "../..", path), join(cwd, path), { recursive: true });
  writeFileSync(join(cwd, "package.json"), '{ "type": "module", "version": "7.20.0" }');
  execFileSync(process.execPath, ["release/set-version.ts"], { cwd });
  const having = (files: string, text: string) =>
    globSync(files, { cwd }).filter((file) => readFileSync(join(cwd, file), "utf8").includes(text));
  expect(having("shared/*.ts", '"7.20.0"')).toHaveLength(1);
  expect(having("deploy/*.yaml", VERSION)).toEqual([]);
  for (const start of ["skerry-agent:", "skerry-hub:", '"version":"'])
    expect(having("docs/**/*.{md,json}", start + VERSION)).toEqual([]);
});
