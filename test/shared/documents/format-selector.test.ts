import { expect, it } from "vitest";
import { formatSelector } from "../../../shared/contract/documents/format-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";

it.each(["ring=lab", "ring!=lab,region in (north,south),!retired,till", "role notin (a,b)", ""])(
  "writes %j as it is read",
  (text) => expect(formatSelector(parseSelector(text))).toBe(text),
);

it("writes the labels of a file", () => {
  expect(formatSelector({ team: "north", role: "store" })).toBe("team=north,role=store");
  expect(formatSelector({ matchLabels: { team: "north" }, matchExpressions: [] })).toBe("team=north");
});
