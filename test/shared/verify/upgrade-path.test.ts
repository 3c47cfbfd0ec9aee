import { expect, it } from "vitest";
import { type PathVersion, upgradePath } from "../../../shared/verify/upgrade-path.ts";

/**
 * `history` lists the versions in the order of publication. `1.2.0<1.1.0` has `from: 1.1.0`, a
 * version with `!` may not be a step, and one with `?` is not known any more.
 */
function pathOf(history: string, committed: string | null, target: string): string {
  const words = history.split(" ");
  const names = words.map((word) => word.replace(/^[!?]|<.*/g, ""));
  const versionOf = (name: string): PathVersion => {
    const from = words[names.indexOf(name)]?.split("<")[1];
    return { version: name, pair: [1, names.indexOf(name) + 1], from: from ? [1, names.indexOf(from) + 1] : undefined };
  };
  const without = (marks: RegExp) => names.filter((_, index) => !marks.test(words[index] ?? "")).map(versionOf);
  const choices = { usable: without(/^[!?]/), published: without(/^\?/) };
  const path = upgradePath(committed === null ? null : versionOf(committed), versionOf(target), choices);
  if (path.kind === "missing") return `${path.before} needs ${path.missing}`;
  return path.steps.map(({ version }) => version).join(" ");
}

it.each([
  ["no step without `from`", "1.0.0 1.1.0 1.2.0", "1.0.0", "1.2.0", ""],
  ["no step for a site that meets `from`", "1.0.0 1.1.0 1.2.0<1.1.0", "1.1.0", "1.2.0", ""],
  ["no step for a site that lacks the bundle", "1.0.0 1.1.0 1.2.0<1.1.0", null, "1.2.0", ""],
  ["no step on the way back", "1.0.0 1.1.0<1.0.0 1.2.0<1.1.0", "1.2.0", "1.1.0", ""],
  ["the version that `from` names", "1.0.0 1.1.0 1.1.1 1.2.0<1.1.0", "1.0.0", "1.2.0", "1.1.0"],
  ["several steps", "1.0.0 1.1.0 1.2.0<1.1.0 1.2.1 1.3.0<1.2.0", "1.0.0", "1.3.0", "1.1.0 1.2.0"],
  ["a higher version in place of a stopped one", "1.0.0 !1.1.0 1.1.1 1.2.0<1.1.0", "1.0.0", "1.2.0", "1.1.1"],
  ["around a dead end", "1.0.0 !1.1.0 1.2.0<1.1.0 1.2.1 1.3.0<1.2.0", "1.0.0", "1.3.0", "1.2.1"],
  ["a step for a site with a later hotfix", "1.0.0 1.1.0 1.0.1 1.2.0<1.1.0", "1.0.1", "1.2.0", "1.1.0"],
  ["names that are no numbers, by publication", "a1 !b2 c3 d4<b2", "a1", "d4", "c3"],
  ["no hotfix with a lower number", "1.0.0 !1.1.0 1.0.1 1.2.0<1.1.0", "1.0.0", "1.2.0", "1.2.0 needs 1.1.0"],
  ["no version above the target", "1.0.0 !1.1.0 1.2.0<1.1.0 1.3.0", "1.0.0", "1.2.0", "1.2.0 needs 1.1.0"],
  ["no step down", "1.0.0 1.1.0 1.0.1 1.2.0<1.0.1", "1.1.0", "1.2.0", "1.2.0 needs 1.0.1"],
  ["the first missing step", "1.0.0 !1.1.0 1.2.0<1.1.0 1.3.0<1.2.0", "1.0.0", "1.3.0", "1.2.0 needs 1.1.0"],
  ["no guess if `from` is unknown", "1.0.0 ?1.1.0 1.0.1 1.2.0<1.1.0", "1.0.0", "1.2.0", "1.2.0 needs null"],
])("upgrade path: %s", (_name, history, committed, target, expected) => {
  expect(pathOf(history, committed, target)).toBe(expected);
});

it("a long history without a way names the step at its start", () => {
  const later = Array.from(
    { length: 200 },
    (_, index) => `2.${index + 1}.0<${index < 9 ? "1.1.0" : `2.${index - 8}.0`}`,
  );
  expect(pathOf(["1.0.0 !1.1.0", ...later].join(" "), "1.0.0", "2.200.0")).toMatch(/needs 1\.1\.0$/);
});
