import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { HARM_KINDS, HARM_NAME, type Harm, nameOfHarm, unaccepted } from "../../cli/build/harms.ts";

const HARM: Harm = { kind: "unsafe-move", subject: "printer", details: ["spooler"], message: "lost", fix: "keep it" };

test("a name excuses only its own harm", () => {
  const others = [
    { ...HARM, subject: "labels" },
    { ...HARM, details: ["spooler", "database"] },
  ];
  expect(unaccepted([HARM, ...others], { file: "bundle.yaml", names: [nameOfHarm(HARM)] })).toEqual(others);
});

test("a name needs no quotes, whatever its subject is", () => {
  const name = nameOfHarm({ ...HARM, subject: "a: b, ${C} #'d'" });
  expect(name).toMatch(HARM_NAME);
  expect(parse(`[${name}]`)).toEqual([name]);
});

test("the manual has a row for each kind of harm", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/reference/release-rules.md"), "utf8");
  const section = page.split("\n## ").find((part) => part.startsWith("Refusals")) ?? "";
  const rows = [...section.matchAll(/^\| `([a-z-]+)` \|/gm)].map(([, kind]) => kind);
  expect(rows.toSorted()).toEqual(HARM_KINDS.toSorted());
});
