import { expect, test } from "vitest";
import type * as z from "zod/mini";
import { API_ROUTES } from "../../../hub/http/route-table.ts";
import { loginAnswer } from "../../../shared/contract/api/login.ts";
import { problem } from "../../../shared/contract/api/verb.ts";
import { changesSinceRecord, strictPlaces } from "../../support/schema-growth.ts";

const ANSWERS: Record<string, z.ZodMiniType> = { problem, login: loginAnswer };
for (const { name, answer } of API_ROUTES) if (answer !== "events") ANSWERS[name] = answer;

test("the answers of the API have only gained optional fields and codes", () => {
  expect(changesSinceRecord("api", ANSWERS)).toEqual([]);
});

/** Answers quote these parts of signed or hashed documents, in which no field may get lost. */
const QUOTED = [
  /^exportFleet\/versions\/\[\]\/(variables|scope)\//,
  /^exportFleet\/sites\/\[\]\/owner\/windows\//,
  /\/sites\/anyOf \d/, // a label selector
  /^listAudit\/entries\/\[\]$/,
  /^listJoins\/requests\/\[\]\/request$/,
];

test("no answer is refused for a field or a code of a later release", () => {
  expect(strictPlaces(ANSWERS).filter((path) => !QUOTED.some((pattern) => pattern.test(path)))).toEqual([]);
});
