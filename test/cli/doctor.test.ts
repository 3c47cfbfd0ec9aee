import { afterAll, beforeAll, expect, test } from "vitest";
import type { Finding } from "../../shared/finding.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";
import { fleetFixture } from "./fleet-fixture.ts";

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
});
afterAll(() => fleet.end());

/** Without the clock, which is that of the machine. */
async function wrong(...args: string[]): Promise<Finding[]> {
  const { out } = await fleet.skerry(...args, "-o", "json");
  return (JSON.parse(out.join("\n")) as Finding[]).filter(({ check, isOk }) => !isOk && check !== "clock");
}

test("in a clone of the fleet repository, with a token", async () => {
  const repository = await fleetFixture();
  expect(await wrong("--repo", repository.folder, "doctor")).toEqual([
    expect.objectContaining({ check: "published", fix: "run `skerry publish`" }),
  ]);
  await fleet.skerry("--repo", repository.folder, "publish");
  expect(await wrong("--repo", repository.folder, "doctor")).toEqual([]);
  const { out } = await fleet.skerry("--repo", repository.folder, "doctor");
  expect(out).toContain(
    "ok     root        root 1 of fleet demo, sha256:" + out.join().match(/sha256:([0-9a-f]{64})/)?.[1],
  );
  expect(out).toContain("ok     credentials the hub's shared token: admin");
  repository.git("remote", "set-url", "origin", `${repository.base}/none.git`);
  expect(await wrong("--repo", repository.folder, "doctor")).toEqual([
    expect.objectContaining({ check: "origin", message: expect.stringContaining("none.git") }),
  ]);
  await repository.remove();
});

test("outside of a repository, and with a token that the hub does not know", async () => {
  const findings = await wrong("doctor", "--token-file", "app.js");
  expect(findings.map(({ check }) => check)).toEqual(["repository", "credentials"]);
  for (const { fix } of findings) expect(fix).not.toBeNull();
});

test("an address that is none, and one that does not answer as a hub", async () => {
  expect(await wrong("doctor", "--hub", "hub")).toContainEqual(
    expect.objectContaining({ check: "hub", message: expect.stringContaining("--hub is not an HTTP address") }),
  );
});
