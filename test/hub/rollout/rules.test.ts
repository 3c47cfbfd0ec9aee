/** Each row of the tables in test/golden/rules is one rule of the manual, with an example. */
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import * as z from "zod/mini";
import { AppError } from "../../../shared/errors.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { TableFleet } from "./tables/events.ts";
import { answer } from "./tables/questions.ts";

const FOLDER = new URL("../../golden/rules/", import.meta.url);
const row = z.strictObject({
  rule: z.string(),
  when: z.optional(z.string()),
  expect: z.record(z.string(), z.string()),
});
const table = z.array(z.strictObject({ given: z.string(), rules: z.array(row) }));

describe.each(readdirSync(FOLDER))("%s", (file) => {
  const rows = readYaml(readFileSync(new URL(file, FOLDER), "utf8"), file, table).flatMap(({ given, rules }) =>
    rules.map((each) => [each.rule, [...given.split(", "), ...(each.when?.split(", ") ?? [])], each.expect] as const),
  );

  it.each(rows)("%s", (_rule, events, expected) => {
    const fleet = new TableFleet();
    const refusals = events.flatMap((event) => refusalsOf(fleet, event));
    const { refusal, ...questions } = expected;
    expect(refusals).toEqual(refusal === undefined ? [] : [matcherOf(refusal)]);
    fleet.hub.expectSameAfterRestart();
    for (const [question, text] of Object.entries(questions)) {
      expect(answer(fleet, question), question).toEqual(matcherOf(text));
    }
  });
});

function refusalsOf(fleet: TableFleet, event: string): string[] {
  try {
    fleet.play(event);
    return [];
  } catch (error) {
    if (error instanceof AppError) return [error.message];
    throw error;
  }
}

/** A text between slashes is a regular expression. */
function matcherOf(text: string): unknown {
  return text.startsWith("/") ? expect.stringMatching(text.slice(1, -1)) : text;
}
