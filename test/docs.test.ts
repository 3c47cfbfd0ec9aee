import { execFileSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, test } from "vitest";
import { LAYERS } from "./support/import-rules.ts";
import { messagesIn } from "./support/texts.ts";

const ROOT = join(import.meta.dirname, "..");
const pages = execFileSync("git", ["-C", ROOT, "ls-files", "*.md", ":!test/applications/originals"])
  .toString()
  .trim()
  .split("\n");
const textOf = (page: string) => readFileSync(join(ROOT, page), "utf8").replaceAll(/^```.*?^```$/gms, "");

/** The anchors that GitHub makes from the headings of a page. */
function anchorsOf(page: string): string[] {
  return [...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
}

test.each(pages)("%s: its links lead somewhere", (page) => {
  const links = [...textOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = ""]) => link);
  const broken = links.filter((link) => {
    if (/^https?:/.test(link)) return false;
    const [path = "", anchor] = link.split("#");
    const target = path === "" ? page : relative(ROOT, join(ROOT, dirname(page), path));
    if (!existsSync(join(ROOT, target))) return true;
    return anchor !== undefined && !anchorsOf(target).includes(anchor);
  });
  expect(broken).toEqual([]);
});

test.each(pages)("%s: the files of this repository that it names are there", (page) => {
  const named = [...textOf(page).matchAll(/`((?:agent|cli|hub|shared|test|deploy|examples)\/[\w./-]+)`/g)];
  expect(named.flatMap(([, path = ""]) => (existsSync(join(ROOT, path)) ? [] : path))).toEqual([]);
});

test("the index leads to each page of the manual", () => {
  const manual = pages.filter((page) => /^docs\/(?!reference\/|decisions\/|README\.md)/.test(page));
  expect(manual.filter((page) => !textOf("docs/README.md").includes(`(${relative("docs", page)})`))).toEqual([]);
});

test("no guide names an old release of Skerry", () => {
  const [, ...older] = textOf("CHANGELOG.md").matchAll(/^## (\d+\.\d+\.\d+)/gm);
  const releases = new Set(older.map(([, name]) => name));
  expect(releases).toContain("0.1.0");
  const guides = pages.filter((page) => /^docs\/(?!reference\/|decisions\/|develop\/|upgrading\.md)/.test(page));
  const named = guides.flatMap((page) =>
    (textOf(page).match(/\d+(?:\.\d+){2,}/g) ?? []).filter((name) => releases.has(name)).map((name) => [page, name]),
  );
  expect(named).toEqual([]);
});

test.each(Object.keys(LAYERS))("%s/modules.yaml says what each module does", (program) => {
  const withoutTask = textOf(`${program}/modules.yaml`).match(/(?<!^# .*\n)^[\w-]+(?=:)/gm);
  expect(withoutTask).toBeNull();
});

/** Messages of the programs that the pages quote, without their variable parts. */
const QUOTED: Readonly<Record<string, readonly string[]>> = {
  "docs/reference/build-rules.md": ["left out:"],
  "docs/reference/drift-rules.md": ["cannot be put back"],
  "docs/reference/site-messages.md": [
    "signed by a key that the root no longer has; keeps running",
    "of its delegation; keeps running",
    "up to date (head ",
    "updates may be withheld since ",
    "gets no new versions",
    "newer than",
  ],
  "docs/troubleshooting.md": ["too few sites are available", "no site can show that the version works"],
  "docs/reference/login-rules.md": [
    "(by the hub's token)",
    "the identity provider cannot be reached",
    "the clocks of the hub and the identity provider differ",
    "has no role at this hub",
    "it was used before, or is too old",
    "audit log: ",
  ],
  "docs/bundles/publish.md": ["left out:"],
};

test("messages that the pages quote are those of the programs", () => {
  const messages = globSync("{agent,cli,hub,shared}/**/*.{ts,tsx}", { cwd: ROOT })
    .flatMap((path) => messagesIn(path, readFileSync(join(ROOT, path), "utf8")))
    .map(({ text }) => text)
    .join("\n");
  for (const [page, quotes] of Object.entries(QUOTED)) {
    const text = textOf(page).replaceAll(/\s+/g, " ");
    expect([page, quotes.filter((quote) => !text.includes(quote))]).toEqual([page, []]);
    expect([page, quotes.filter((quote) => !messages.includes(quote))]).toEqual([page, []]);
  }
});
