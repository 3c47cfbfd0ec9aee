import { expect, test } from "vitest";
import { withButtonNames, withoutTold } from "../../../hub/ui/parts/page-words.ts";

const BUTTONS = new Map([
  ["rollout revert pos", '"Revert"'],
  ["rollout approve pos", '"Approve"'],
  ["rollout start pos", '"Start again"'],
]);

test.each([
  ["Release a fix, or run `skerry rollout revert pos --reason TEXT`.", 'Release a fix, or choose "Revert".'],
  ["Run `skerry rollout approve pos --wave lab --reason TEXT`.", 'Choose "Approve".'],
  ["Try it with `skerry rollout start pos --reason TEXT`.", 'Try it with "Start again".'],
])("a button is named in place of its command: %s", (text, expected) => {
  expect(withButtonNames(text, BUTTONS)).toBe(expected);
});

test.each([
  "Run `skerry rollout revert pos-north --reason TEXT`.",
  "Run `skerry rollout start pos --records-only --reason TEXT`.",
  "Run `skerry-agent status` at s-1.",
])("a command that no button runs stays: %s", (text) => {
  expect(withButtonNames(text, BUTTONS)).toBe(text);
});

test("a reason leaves out only a cause that was told above", () => {
  expect(withoutTold("pos failed with 1.2.0: no image", ["no image"])).toBe("pos failed with 1.2.0 (see above)");
  expect(withoutTold("pos failed with 1.2.0: no disk", ["no image"])).toBe("pos failed with 1.2.0: no disk");
});
