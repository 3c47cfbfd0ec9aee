import { afterEach, beforeEach, expect, test } from "vitest";
import { UNKNOWN_ORIGIN } from "../../../shared/audit/entry.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { line, signedFiles, signedSite } from "../../support/fleet.ts";
import { HubLab, hubWithSites, rollout, siteKey } from "./hub-lab.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
});

afterEach(() => lab.end());

/** Agents of version 0.1.0 refuse items with other fields. */
const KNOWN_TO_0_1_0 =
  "bundle version digest pair record mode back retry ended run wave values notBefore reportEvery".split(" ");

const by = { who: "ada", reason: "the till hangs" };

test("redeploy assigns the same version to one site again, with its current record", async () => {
  const record = {
    id: "s-1",
    labels: { ring: "lab" },
    bundles: ["pos*"],
    number: 2,
    reportKeys: [line(siteKey("s-1"))],
  };
  const branch = recordBranch(sha256Hex(Buffer.from("s-1")));
  lab.repository.add(branch, signedFiles("sites/s-1.json", signedSite(record)), "record of s-1");
  lab.site("s-1").holds.record = 2;
  await lab.pass(6);
  // A running site keeps its record until a person asks for the new one.
  expect(lab.site("s-1").set?.items).toMatchObject([{ record: 1 }]);
  const other = lab.site("s-2").set;
  expect(await lab.hub.actOnSite({ site: "s-1", verb: "redeploy", ...by })).toBe(
    "s-1: pos is assigned again with site record 2",
  );
  await lab.pass(5);
  expect(lab.site("s-1").set?.items).toMatchObject([{ version: "1.0.0", record: 2 }]);
  expect(lab.site("s-2").set).toEqual(other);
  expect(lab.run("pos-1").run.sites.get("s-1")?.outcome).toBe("succeeded");
  expect(await lab.notices()).toContain(
    "s-1: redeploy by ada: pos is assigned again with site record 2; reason: the till hangs",
  );
});

test("retry makes a site try its failed version again, once for each request", async () => {
  const site = lab.site("s-2");
  await expect(lab.hub.actOnSite({ site: "s-2", verb: "retry", ...by })).rejects.toMatchObject({
    code: "usage",
    message: "nothing to retry at s-2: no assigned version failed",
  });
  site.sick.add("1.1.0");
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  // It is the only site of the last wave, so the run pauses.
  await lab.pass(60);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("reverted");
  await expect(lab.hub.actOnSite({ site: "s-2", verb: "retry", ...by })).rejects.toThrow("pos-2 is paused");
  await lab.hub.act({ run: "pos-2", verb: "promote", wave: "rest", ...by });
  const tried = new Set<string | undefined>();
  // The version fails again each time, so only the request before that failure is a repetition.
  for (const reason of ["first try", "first try", "second try"]) {
    const retry = () => lab.hub.actOnSite({ site: "s-2", verb: "retry", ...by, reason });
    expect(await retry()).toContain("is assigned again");
    expect(await retry()).toContain("was done before");
    await lab.pass(3);
    const item = site.set?.items[0];
    expect(item).toMatchObject({ version: "1.1.0", retry: true });
    expect(KNOWN_TO_0_1_0).toEqual(expect.arrayContaining(Object.keys(item ?? {})));
    // An agent retries once for each run name.
    tried.add(item?.run);
  }
  expect(tried.size).toBe(3);
  site.sick.clear();
  await lab.hub.actOnSite({ site: "s-2", verb: "retry", ...by });
  await lab.pass(5);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("succeeded");
});

test("retry ends the pause of a site that waits for disk space", async () => {
  const site = lab.site("s-1");
  site.images = [{ bundle: "pos", digest: "ab".repeat(32), state: "downloading", message: "", needsDiskSpace: true }];
  await site.report();
  expect(await lab.hub.actOnSite({ site: "s-1", verb: "retry", ...by })).toContain("tries its download again");
  expect(site.questions).toMatchObject([{ what: "sync" }]);
  await site.say("presence", { online: false, boot: site.boot });
  await expect(lab.hub.actOnSite({ site: "s-1", verb: "retry", ...by, reason: "once more" })).rejects.toThrow(
    "s-1 waits for disk space, but is not connected",
  );
});

test("sync asks a connected site to check its sources", async () => {
  const site = lab.site("s-1");
  await lab.hub.actOnSite({ site: "s-1", verb: "sync", ...by });
  // Agents of version 0.1.0 refuse a question with other fields.
  expect(site.questions).toEqual([{ id: expect.any(String), deadline: expect.any(String), what: "sync" }]);
  await site.say("presence", { online: false, boot: site.boot });
  await expect(lab.hub.actOnSite({ site: "s-1", verb: "sync", ...by })).rejects.toThrow("s-1 is not connected");
  await expect(lab.hub.actOnSite({ site: "s-9", verb: "sync", ...by })).rejects.toMatchObject({ code: "not-found" });
  expect(site.questions).toHaveLength(1);
});

test("a held site gets nothing new until its release, also after a restart of the hub", async () => {
  const hold = { site: "s-2", verb: "hold", who: "ada", reason: "stock-taking" } as const;
  expect(await lab.hub.actOnSite(hold)).toContain("s-2: begins no update until it is released");
  const before = lab.site("s-2").set?.items;
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(30);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("held");
  expect(lab.run("pos-2").heldBy[0]).toMatchObject({
    kind: "quorum",
    absent: { held: { count: 1, first: [{ site: "s-2" }] } },
  });
  await expect(lab.hub.actOnSite({ ...hold, verb: "redeploy" })).rejects.toMatchObject({ code: "usage" });

  await lab.kill();
  await lab.start();
  for (const site of lab.sites.values()) await site.hello();
  lab.publish(3);
  lab.deploy(rollout("1.2.0"));
  await lab.pass(30);
  expect(lab.site("s-2").set?.items).toEqual(before);
  expect(lab.site("s-1").version("pos")).toBe("1.2.0");

  await lab.hub.actOnSite({ ...hold, verb: "release", reason: "all is counted" });
  await lab.pass(5);
  expect(lab.site("s-2").version("pos")).toBe("1.2.0");
  expect(lab.run("pos-3").run.sites.get("s-2")?.outcome).toBe("succeeded");
  await expect(lab.hub.actOnSite({ ...hold, verb: "release" })).rejects.toThrow("s-2 is not held from the hub");
  expect(await lab.notices()).toContain("s-2: hold by ada: stock-taking");
  const audit = await lab.store.audit({ limit: 9 });
  expect(audit.filter(({ by: proof }) => proof !== "commit")).toMatchObject([
    { action: "release", target: "site s-2", who: "ada", reason: "all is counted" },
    { action: "hold", target: "site s-2", who: "ada", reason: "stock-taking" },
  ]);
});

test("a hold also stops an update that the site has accepted and not begun", async () => {
  const site = lab.site("s-2");
  site.waits = true;
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(15);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("applying");
  await lab.hub.actOnSite({ site: "s-2", verb: "hold", ...by });
  await lab.settle();
  // With `ended`, which version 0.1.0 knows, agents continue what they have begun, and begin nothing.
  expect(site.set?.items).toMatchObject([{ version: "1.0.0", ended: true }]);
  site.waits = false;
  await lab.pass(5);
  expect(site.set?.items).toMatchObject([{ version: "1.0.0" }]);
  await lab.hub.actOnSite({ site: "s-2", verb: "release", ...by });
  await lab.pass(5);
  expect(site.set?.items).toMatchObject([{ version: "1.1.0" }]);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("succeeded");
});

test("a hold lets an update go on that has begun", async () => {
  const site = lab.site("s-2");
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  site.applies = true;
  await lab.pass(20);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("applying");
  await lab.hub.actOnSite({ site: "s-2", verb: "hold", ...by });
  await lab.pass(3);
  expect(site.set?.items).toMatchObject([{ version: "1.1.0", ended: true }]);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("applying");
  site.applies = false;
  await lab.pass(3);
  expect(lab.run("pos-2").run.sites.get("s-2")?.outcome).toBe("succeeded");
});

test("a site that is two machines counts for no wave until a person releases it, also after a restart", async () => {
  const site = lab.site("s-1");
  const copy = "00000000000000cc";
  for (const boot of [site.boot, copy, site.boot, copy, site.boot]) {
    void site.hello({ boot });
    await lab.pass(1);
  }
  expect(await lab.notices()).toContainEqual(
    expect.stringMatching(/^s-1: two machines .* `skerry site release s-1 --reason TEXT`$/),
  );
  expect([lab.hub.mustWait("s-1"), lab.hub.mustWait("s-2")]).toEqual([true, false]);
  expect(lab.run("pos-1").run.sites.get("s-1")?.outcome).toBe("held");

  await lab.kill();
  await lab.start();
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(120);
  expect(lab.run("pos-2").heldBy[0]).toMatchObject({ kind: "quorum", absent: { held: { count: 1 } } });
  expect([site.version("pos"), lab.site("s-2").version("pos")]).toEqual(["1.0.0", "1.0.0"]);

  await lab.hub.actOnSite({ site: "s-1", verb: "release", ...by });
  expect(lab.hub.mustWait("s-1")).toBe(false);
  await lab.pass(120);
  expect(lab.run("pos-2").siteSummary.completion).toMatchObject({ healthy: 2 });
});

const release = () => lab.hub.actOnSite({ site: "s-1", verb: "release", who: "bob", reason: "nightly" });

test("a script that always gives the same reason ends each new hold", async () => {
  for (const reason of ["stock", "stock again"]) {
    await lab.hub.actOnSite({ site: "s-1", verb: "hold", who: "ada", reason });
    expect(await release()).toBe(`s-1: may begin updates again; this has ended the hold by ada: ${reason}`);
  }
});

test.each<[string, () => unknown]>([
  ["ten minutes", () => lab.clock.advance(600_000)],
  ["somebody else's sync", () => lab.hub.actOnSite({ site: "s-1", verb: "sync", ...by })],
  [
    "somebody else's attempt at a repair",
    () => lab.hub.operate({ site: "s-1", request: { do: "resume" }, origin: UNKNOWN_ORIGIN, ...by }).catch(() => {}),
  ],
  ["somebody else's skip", () => lab.hub.act({ run: "pos-2", verb: "skip", site: "s-1", ...by })],
])("the same request for a site is new after %s", async (_title, happen) => {
  await lab.hub.actOnSite({ site: "s-1", verb: "hold", ...by });
  lab.site("s-1").verifies = true;
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(6);
  await release();
  await lab.hub.actOnSite({ site: "s-1", verb: "sync", who: "bob", reason: "nightly" });
  await lab.hub.actOnSite({ site: "s-2", verb: "hold", ...by });
  await lab.pass(3);
  expect(await release()).toContain("was done before");
  await happen();
  await expect(release()).rejects.toThrow("s-1 is not held");
});
