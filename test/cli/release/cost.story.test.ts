import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, releaseFleet } from "./release-fleet.ts";

test("a release of one line starts Git at most 50 times, and leaves no process behind", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, Object.fromEntries(["a", "b", "c", "d"].map((id) => [id, "role: store"])));
  await fleet.ok("release", "pos", ...ADA);
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("replicas: 2", "replicas: 3"));
  const started: ChildProcess[] = [];
  const count = (message: unknown) => started.push((message as { process: ChildProcess }).process);
  subscribe("child_process", count);
  await fleet.ok("release", "pos", ...ADA).finally(() => unsubscribe("child_process", count));
  expect(started.length, started.map(({ spawnargs }) => spawnargs.slice(3).join(" ")).join("\n")).toBeLessThanOrEqual(
    50,
  );
  expect(started.filter(({ exitCode }) => exitCode === null)).toEqual([]);
});

test("a forged record that is published already is never signed, and `publish` names it", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { a: "role: store", b: "role: store" });
  await fleet.ok("release", "pos", ...ADA);
  const forged = fleet.git("show", "HEAD:sites/a.json").replace("store", "forged");
  for (const branch of ["sites-c", "main"]) {
    fleet.git("checkout", "-q", branch);
    await fleet.write("sites/a.json", forged);
    fleet.git("add", "sites/a.json");
    fleet.commit("forge");
    fleet.git("push", "-q", "origin", branch);
  }
  expect((await fleet.skerry("site", "label", "a", "ring=lab", ...ADA)).code).toBe(1);
  await fleet.ok("site", "label", "b", "ring=lab", ...ADA);
  expect((await fleet.skerry("publish")).err.join("\n")).toContain("sites/a.json");
});

test("a change of many records is published, and so is a signed record that is not committed", async () => {
  const fleet = await releaseFleet();
  const ids = Array.from({ length: 40 }, (_, index) => `s-${index}`);
  await addSites(fleet, Object.fromEntries(["a", ...ids].map((id) => [id, "role: store"])));
  await fleet.ok("release", "pos", ...ADA);
  await fleet.write("sites/a.yaml", fleet.git("show", "HEAD:sites/a.yaml").replace("store", "depot"));
  await fleet.ok("site", "sign", "sites/a.yaml", ...ADA);
  await fleet.ok("site", "label", ...ids, "ring=early", ...ADA);
  const published = (id: string): string => fleet.git("show", `origin/sites-${sha256Hex(id)[0]}:sites/${id}.json`);
  expect(ids.filter((id) => !published(id).includes('"ring":"early"'))).toEqual([]);
  expect(published("a")).toContain('"role":"depot"');
});
