/** `npm version` runs this script, which copies the new number from package.json to other files. */
import { readFileSync, writeFileSync } from "node:fs";
import { VERSION } from "../shared/version.ts";

const FILES = [
  "deploy/Chart.yaml",
  "deploy/agent.yaml",
  "deploy/hub.yaml",
  "deploy/values.yaml",
  "docs/develop/release.md",
  "docs/operate/daily-work.md",
  "docs/reference/openapi.json",
  "docs/sites/agent.md",
  "docs/sites/upgrade.md",
  "docs/start/images.md",
  // This file tells the old number, so it comes last, and an interrupted run can be repeated.
  "shared/version.ts",
];
/** A sentence such as "needs agent 0.9.0" stays true, so only these texts precede a match. */
const BEFORE = /skerry-(?:agent|hub)[:-]|(?:--|npm )version |[vV]ersion"?: ?"?|VERSION = "|agent {2,}|\bv/;

const { version } = JSON.parse(readFileSync("package.json", "utf8")) as { version: string };
const old = new RegExp(`(?<=${BEFORE.source})${VERSION.replaceAll(/[.+]/g, "\\$&")}\\b`, "g");
for (const file of FILES) writeFileSync(file, readFileSync(file, "utf8").replace(old, version));
