import { expect, it } from "vitest";
import { comesAfter, inheritsFrom, withInherited } from "../../../hub/rollout/facts/lineage.ts";

const EAST = { id: "east-2", rollout: "east", inherits: { north: 3 } };

it.each([
  ["an earlier run of its own rollout", "east-1", true],
  ["the last run that it has inherited", "north-3", true],
  ["a run that the old name had before that", "north-1", true],
  ["itself", "east-2", false],
  ["a run that the old name has started later", "north-4", false],
  ["a run of another rollout", "south-1", false],
])("whether a run comes after %s", (_, id, expected) => {
  expect(comesAfter(EAST, id)).toBe(expected);
});

it("a run inherits only from the rollouts that it names", () => {
  expect(["north", "south", "constructor"].filter((name) => inheritsFrom(EAST, name))).toEqual(["north"]);
});

it("a run inherits what its predecessor has inherited, but nothing from its own rollout", () => {
  expect(withInherited({ id: "north-4", rollout: "north" }, [EAST])).toHaveProperty("inherits", { east: 2 });
  expect(withInherited({ id: "coast-1", rollout: "coast" }, [EAST])).toHaveProperty("inherits", { east: 2, north: 3 });
  expect(withInherited({ id: "coast-1", rollout: "coast" }, [])).not.toHaveProperty("inherits");
});
