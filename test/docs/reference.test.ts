import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, describe, expect, it, test } from "vitest";
import * as z from "zod/mini";
import { readConfig as readAgentConfig } from "../../agent/config.ts";
import { readBundleSource } from "../../cli/build/bundle-source.ts";
import { writeRoot } from "../../cli/sign/write-root.ts";
import { draftRecords } from "../../cli/sign/write-site-records.ts";
import { readConfig as readHubConfig } from "../../hub/config.ts";
import { PROBLEMS } from "../../shared/contract/api/verb.ts";
import { generateAgeIdentity } from "../../shared/crypto/age-key.ts";
import { ERROR_CODES, formatError } from "../../shared/errors.ts";
import { noJournal } from "../../shared/ports.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { CREATED, keys, line, rootDocument } from "../support/fleet.ts";
import { indexTextsOf, referencePages } from "./all-pages.ts";
import { errorTextsOf } from "./errors.ts";
import { PAGES, type Page, TYPES } from "./pages.ts";
import { signedKeysOf, tablesOf, textsOf } from "./reference.ts";

const folder = mkdtempSync(join(tmpdir(), "skerry-reference-"));
afterAll(() => rmSync(folder, { recursive: true }));

describe.each(PAGES)("the page $name", (page) => {
  const rows = tablesOf(page).flatMap((table) => table.rows);
  const { keys: described, defaults = {}, sections = {}, signed = {}, examples } = textsOf(page);

  it("describes each key of the schema, and no other", () => {
    expect(Object.keys(described).toSorted()).toEqual(rows.map(({ path }) => path).toSorted());
    expect(Object.keys(signed).toSorted()).toEqual(
      signedKeysOf(page)
        .map(({ path }) => path)
        .toSorted(),
    );
    const titles = tablesOf(page).flatMap(({ name }) => name ?? []);
    expect(Object.keys(sections).toSorted()).toEqual(titles.toSorted());
  });

  it("has an example of each key", () => {
    expect(rows.filter(({ example }) => example === undefined).map(({ path }) => path)).toEqual([]);
  });

  it("names a default in words only where the program has none of its own", () => {
    const optional = rows.filter(({ requiredIn }) => requiredIn !== "");
    expect(Object.fromEntries(optional.map(({ path, defaultText }) => [path, defaultText]))).toMatchObject(defaults);
  });

  test.each(examples)("the program accepts the example: $title", async ({ text }) => {
    await READ[page.name](text);
  });
});

/** Each kind of file, read by the program that reads it. Throws where it is refused. */
const READ: Readonly<Record<Page["name"], (text: string) => unknown>> = {
  root: async (text) => {
    const signers = [keys.root, keys.root2, keys.assign, keys.head];
    for (const [, file = ""] of text.matchAll(/(\S+\.pub)/g)) write(file, line(signers.pop() ?? keys.stranger));
    const from = write("root.yaml", text);
    await writeRoot(folder, { from, first: true, createdAt: CREATED }, noJournal);
  },
  site: (text) => {
    const groupKeys = new Map(text.includes("groups:") ? [["north", generateAgeIdentity()]] : []);
    const options = { root: rootDocument(), createdAt: CREATED, minNumber: 1, groupKeys };
    return draftRecords(folder, [write("site.yaml", text)], options);
  },
  bundle: (text) => readBundleSource(text, "bundle.yaml"),
  rollout: (text) => openRolloutFile(Buffer.from(text), "rollouts/pos.yaml"),
  agent: (text) => readAgentConfig(write("agent.yaml", text)),
  hub: (text) => readHubConfig(write("hub.yaml", text)),
};

function write(name: string, text: string): string {
  const file = join(folder, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
}

test("docs/reference/errors.md explains each code, and no other", () => {
  const { codes, problems } = errorTextsOf();
  expect(Object.keys(codes).toSorted()).toEqual([...ERROR_CODES].toSorted());
  expect(Object.keys(problems).toSorted()).toEqual([...PROBLEMS].toSorted());
});

test("docs/reference/errors.md shows an error as the program writes it", () => {
  const [first = ""] = textsOf(PAGES.find(({ name }) => name === "bundle") as Page).examples.map(({ text }) => text);
  try {
    readBundleSource(first.replace("holdFor:", "holdfor:"), "bundles/pos/bundle.yaml");
    expect.fail("the typing mistake was accepted");
  } catch (error) {
    expect(errorTextsOf().intro).toContain(formatError(error));
  }
});

test("docs/reference/README.md explains each type, with examples that are of this type", () => {
  const { types } = indexTextsOf();
  expect(Object.keys(types).toSorted()).toEqual(TYPES.map(({ name }) => name).toSorted());
  for (const { name, schema } of TYPES) {
    const refused = types[name]?.examples.filter((example) => !z.safeParse(schema, example).success);
    expect([name, refused]).toEqual([name, []]);
  }
});

test("the pages are those that `npm run docs` writes", () => {
  for (const [name, text] of referencePages()) {
    const file = join(import.meta.dirname, "../../docs/reference", name);
    expect(readFileSync(file, "utf8"), "run `npm run docs`, and read what changed").toBe(text);
  }
});
