import { expect, test } from "vitest";
import { movesByPolicy, movesToImage, type TagMoves } from "../../../cli/lock/move-tags.ts";

const TAGS = `15.4.0 15.5.0 17.1.0 17.2.0 17.1.0-alpine 17.2.0-alpine 17.1.0-pg15 17.2.0-pg17
  18.0.0-main.1 18.0.0-main.2 main-9 main-10`.split(/\s+/);
const usesOf = (tags: string) => tags.split(" ").map((tag) => `db:${tag}`);
const after = (tags: string, { moves }: TagMoves) =>
  usesOf(tags)
    .map((use) => moves.get(use) ?? use.slice("db:".length))
    .join(" ");
const follow = (tags: string, policy: object) => movesByPolicy(usesOf(tags), TAGS, { name: "db", ...policy });

test.each([
  ["15.4.0 17.1.0", { semver: "17.x" }, "15.4.0 17.2.0"],
  ["15.4.0 17.2.0", { semver: "17.1.x" }, "15.4.0 17.1.0"],
  ["17.1.0 17.1.0-alpine", { semver: "17.x" }, "17.2.0 17.2.0-alpine"],
  ["17-alpine", { semver: "17.x" }, "17.2.0-alpine"],
  ["17.1.0-rc.1-alpine", { semver: "17.x" }, "17.2.0-alpine"],
  ["17.1.0-rc.1", { semver: "17.x" }, "17.2.0"],
  ["18.0.0-main.1", { semver: ">=18.0.0-0" }, "18.0.0-main.2"],
  ["latest", { semver: "17.x" }, "17.2.0"],
  ["main-9 15.4.0", { pattern: "^main-(\\d+)$" }, "main-10 15.4.0"],
  ["17.1.0", { pattern: "^(.*)-alpine$", semver: "17.x" }, "17.2.0-alpine"],
])("%s under the policy %j becomes %s", (tags, policy, expected) => {
  const result = follow(tags, policy);
  expect([after(tags, result), result.warnings]).toEqual([expected, []]);
});

test.each([
  ["15.4.0", "17.2.0", "moves from 15.4.0 to 17.2.0, which is another major version"],
  ["17.1.0-pg15", "17.1.0-pg15", "has 17.2.0, but no 17.2.0-pg15"],
])("%s becomes %s with a warning", (tags, expected, warning) => {
  const result = follow(tags, { semver: "17.x" });
  expect([after(tags, result), result.warnings]).toEqual([expected, [expect.stringContaining(warning)]]);
});

test.each([
  ["15.4.0 17.1.0", { semver: ">=15" }, "as 15.4.0 and 17.1.0"],
  ["15.4.0 17.1.0", { pattern: "^[\\d.]+$" }, "as 15.4.0 and 17.1.0"],
  ["14.1.0 15.4.0", { semver: "17.x" }, "as 14.1.0 and 15.4.0"],
  ["15.4.0-slim", { semver: "15.x" }, "ends in -slim"],
])("%s under the policy %j is refused", (tags, policy, words) => {
  expect(() => follow(tags, policy)).toThrow(words);
});

test("a policy does not take the tag of another one", () => {
  const [old, next] = [
    { name: "db", semver: "15.x" },
    { name: "db", semver: "17.x" },
  ];
  expect(() => movesByPolicy(usesOf("17.1.0"), TAGS, old, [next])).toThrow("unclear");
});

test.each([
  ["15.4.0 17.1.0", "17.2.0", "15.4.0 17.2.0"],
  ["17.1.0 17.1.0-alpine", "17.2.0-alpine", "17.1.0 17.2.0-alpine"],
  ["15.4.0 15.5.0", "17.2.0", "17.2.0 17.2.0"],
])("%s with --image db:%s becomes %s", (tags, tag, expected) => {
  expect(after(tags, movesToImage(usesOf(tags), `db:${tag}`))).toBe(expected);
});

test("--image with a third major version is refused", () => {
  expect(() => movesToImage(usesOf("15.4.0 17.1.0"), "db:16.0.0")).toThrow("as 15.4.0 and 17.1.0");
});
