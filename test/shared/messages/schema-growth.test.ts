import { expect, it } from "vitest";
import * as z from "zod/mini";
import { openEnum } from "../../../shared/open-enum.ts";
import { fieldsOf, forbiddenChanges } from "../../support/schema-growth.ts";

const ITEM = {
  name: z.string().check(z.maxLength(9)),
  note: z.optional(z.string()),
  state: openEnum(["up", "down"]),
  mode: z.enum(["a", "b"]),
};

function listOf(item: z.core.$ZodShape) {
  return fieldsOf({ list: z.array(z.object(item)) });
}

it.each([
  ["an optional field with required parts", { disk: z.optional(z.object({ free: z.int() })) }],
  ["a code that readers keep as text", { state: openEnum(["up", "down", "away"]) }],
])("a schema may gain %s", (_, change) => {
  expect(forbiddenChanges(listOf(ITEM), listOf({ ...ITEM, ...change }))).toEqual([]);
});

it.each([
  ["size is new, but not optional", { size: z.int() }],
  ["name is now optional", { name: z.optional(ITEM.name) }],
  ["note is now required", { note: z.string() }],
  ["name has another type or limit", { name: z.string().check(z.maxLength(10)) }],
  ["note has another type or limit", { note: z.optional(z.int()) }],
  ["state has lost a code", { state: openEnum(["up", "away"]) }],
  ["state refuses unknown codes", { state: z.enum(["up", "down"]) }],
  ["mode has a new code, which a released reader refuses", { mode: z.enum(["a", "b", "c"]) }],
])("it is a forbidden change if %s", (expected, change) => {
  expect(forbiddenChanges(listOf(ITEM), listOf({ ...ITEM, ...change }))).toEqual([`list/[]/${expected}`]);
});

it("it is a forbidden change if a field is gone", () => {
  const { note: _, ...rest } = ITEM;
  expect(forbiddenChanges(listOf(ITEM), listOf(rest))).toEqual(["list/[]/note is gone"]);
});

it("an unknown code is kept as text, unless it is too long or could control a terminal", () => {
  const isAccepted = (code: unknown) => ITEM.state.safeParse(code).success;
  expect(ITEM.state.parse("away")).toBe("away");
  expect(["", "a".repeat(64), "\u001b[2J", 1].map(isAccepted)).toEqual([false, false, false, false]);
});
