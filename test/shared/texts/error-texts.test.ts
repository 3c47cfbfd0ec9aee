import { expect, test } from "vitest";
import { problemFromError } from "../../../hub/http/problem-response.ts";
import { AppError } from "../../../shared/errors.ts";
import { eventText } from "../../../shared/texts/labels.ts";

test("the detail of a problem repeats neither its code nor its fix", async () => {
  const error = new AppError("sender", "ada may not pause it", { where: "pos-1", fix: "ask a person" });
  expect(await problemFromError(error).json()).toMatchObject({
    code: "forbidden",
    detail: "ada may not pause it (pos-1)",
    fix: "ask a person",
  });
});

test.each([
  ["record: it is too old", "it is too old"],
  ["rollout pos: record: it is too old", "rollout pos: it is too old"],
  ["the site record: too old", "the site record: too old"],
])("the event %j does not repeat its code", (words, text) => {
  expect(eventText({ kind: "refused", code: "record", words })).toBe(text);
});

test("an event does not show the number of an assignment", () => {
  expect(eventText({ kind: "assigned", code: null, words: "assignment 1.10" })).not.toContain("1.10");
});
