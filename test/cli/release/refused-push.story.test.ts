import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, releaseFleet } from "./release-fleet.ts";

const COMMANDS = [
  ["release", "pos"],
  ["site", "label", "s-1", "ring=shop"],
  ["site", "retire", "s-1", "--reason", "closed", "--push"],
];

test.each(COMMANDS)("%s %s: a protected main stays as it is, and --branch goes on", async (...command) => {
  const fleet = await releaseFleet();
  await addSites(fleet, { "s-1": "ring: lab" });
  if (command[0] === "release") await fleet.write("bundles/pos/manifests/till.yaml", `${TILL_YAML}# new\n`);
  const hook = join(fleet.origin, "hooks/update");
  writeFileSync(hook, '#!/bin/sh\ntest "$1" != refs/heads/main\n', { mode: 0o755 });
  const [refs, main] = [fleet.refs(), fleet.git("rev-parse", "main")];
  const { err } = await fleet.skerry(...command, ...ADA);
  const withoutHub = command[0] === "release" ? [expect.stringMatching(/^not checked: only the hub knows/)] : [];
  expect(err).toEqual([...withoutHub, expect.stringMatching(/^config: .*--branch NAME$/)]);
  expect([fleet.refs(), fleet.git("rev-parse", "HEAD")]).toEqual([refs, main]);
  await fleet.ok(...command, "--branch", "next", ...ADA);
  expect([fleet.git("branch", "--show-current"), fleet.git("status", "--short")]).toEqual(["next\n", ""]);

  rmSync(hook);
  const server = fleet.clone("server");
  server.git("merge", "--quiet", "--squash", "origin/next");
  server.commit("merged");
  server.git("push", "--quiet");
  fleet.git("switch", "--quiet", "main");
  fleet.git("pull", "--quiet", "--ff-only");
  expect(fleet.git("diff", "main", "next")).toBe("");
});

test("after a lost race, the cure in the error finishes the release", async () => {
  const fleet = await releaseFleet();
  const other = fleet.clone("other");
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("replicas: 2", "replicas: 3"));
  const pushFirst = (effect: string) => {
    if (effect !== "publish.push") return;
    other.commit("at the same time");
    other.git("push", "--quiet");
  };
  const { err } = await fleet.skerryWithJournal(pushFirst, "release", "pos", ...ADA);
  expect(err).toEqual([expect.stringMatching(/^busy: another publisher pushed at the same time [^|]*$/)]);
  fleet.git(...(/`git (.*)`/.exec(err.join())?.[1]?.split(" ") ?? []), "--quiet");
  await fleet.ok("release", "pos", ...ADA);
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain(`version: ${fleet.newest().version}`);
  expect(fleet.pushed("main", "bundles/pos/manifests/till.yaml")).toContain("replicas: 3");
});
