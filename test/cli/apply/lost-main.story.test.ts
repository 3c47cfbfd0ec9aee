import { expect, test } from "vitest";
import { ADA, releaseFleet } from "../release/release-fleet.ts";
import { greeting, team } from "./team.ts";

test.each([
  ["renamed", ["branch", "--move", "main", "production"]],
  ["deleted", ["update-ref", "-d", "refs/heads/main"]],
])("no command makes a new main, or plans without one, after it was %s", async (_, change) => {
  const { host, key, fleet } = await team();
  const clone = Object.assign(host.job(), { env: { HOME: fleet.base } });
  clone.git("switch", "--quiet", "--create", "experiment");
  greeting("unreviewed")(clone);
  clone.git("commit", "--quiet", "--all", "-m", "Try something");
  host.origin.git(...change);
  const refs = fleet.refs();

  for (const command of [
    ["release", "pos", ...key("ada")],
    ["release", "pos", "--branch", "review", ...key("ada")],
    ["apply", ...key("ada")],
    ["plan"],
    ["bundle", "revert", "pos", "1.4.3", "--to", "1.4.2", "--push"],
    ["init", "--fleet", "shops", "--hub", "hub.example.com"],
  ]) {
    const outcome = await clone.skerry(...command);
    expect(outcome, command.join(" ")).toMatchObject({ code: 1, text: expect.stringContaining("no branch main") });
  }
  expect(fleet.refs()).toBe(refs);
});

test("the first push of a new fleet makes main, but not from another branch", async () => {
  const fleet = await releaseFleet();
  fleet.git("-C", fleet.origin, "update-ref", "-d", "refs/heads/main");
  fleet.git("switch", "--quiet", "--create", "experiment");
  expect((await fleet.skerry("release", "pos", ...ADA)).err.join()).toContain("on the branch experiment");

  fleet.git("switch", "--quiet", "main");
  await fleet.ok("release", "pos", ...ADA);
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("version: 1.4.2");
});
