/** These commands are used on a fleet with stages and with a past. */
import { expect, onTestFinished, test } from "vitest";
import { limitedHub } from "../../hub/views/limited/limited-hub.ts";
import type { RunView } from "../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { statusOf } from "../../shared/findings/status/fleet-status.ts";
import { DAY_MS } from "../hub/crashes/crash-diary.ts";
import { ShopLab } from "../hub/views/shop-lab.ts";
import { statusAtHub } from "../hub/views/shown.ts";
import { filesOfBundle, signedBundle } from "../support/fleet.ts";
import { type DailyFleet, operator } from "./daily-fleet.ts";

const REVERT = ["rollout", "revert", "pos-north", "--reason", "wrong VAT", "--who", "ada"];

async function commandsOf(lab: ShopLab): Promise<DailyFleet["skerry"]> {
  const { skerry, end } = await operator(lab);
  onTestFinished(end);
  return skerry;
}

function stages(version: string, rules: object = {}): Record<string, object> {
  const after = [{ rollout: "pos-staging" }];
  return {
    "pos-north": { version, sites: { ring: "shop" }, after, ...rules },
    "pos-south": { version, sites: { ring: "south" }, after },
    "pos-staging": { version, sites: { ring: "lab" } },
  };
}

async function stagedLab(rules: object = {}): Promise<ShopLab> {
  const lab = await ShopLab.open();
  lab.addSite("s-5", { ring: "south" });
  await lab.push(stages("1.0.0"));
  await lab.push(stages("1.1.0", rules));
  return lab;
}

async function versionsOf(lab: ShopLab): Promise<string> {
  await lab.pass(10);
  return Array.from(lab.sites.values(), (site) => site.version("pos")).join(" ");
}

test("a bundle has one row, with its rollouts in the order of `after`", async () => {
  const lab = await stagedLab({ waves: [{ name: "first", take: 1, soak: "2h" }, { name: "rest" }] });
  const { out } = await (await commandsOf(lab))("fleet", "status");
  expect(out).toContain("pos  1.1.0  staging done > north 1 of 3, south done; next step at 10:00");
});

test("the entry of a reverted version also counts the sites of a run that has not completed", async () => {
  const lab = await stagedLab({ waves: [{ name: "first", take: 1, soak: "2h" }, { name: "rest" }] });
  await (await commandsOf(lab))(...REVERT.map((word) => word.replace("pos-north", "pos-south")));
  expect((await versionsOf(lab)).split(" ").filter((version) => version === "1.1.0")).toHaveLength(2);
  expect(statusAtHub(lab.hub.read()).entries.map(({ title }) => title)).toContain(
    "pos 1.1.0 was reverted, but still runs at 2 sites",
  );
});

test("a revert names the other rollouts of its version, and one entry then offers to revert them", async () => {
  const lab = await stagedLab();
  const skerry = await commandsOf(lab);
  const { code, err } = await skerry(...REVERT);
  expect([code, err.join()]).toEqual([
    0,
    expect.stringMatching(/keep pos 1.1.0: pos-south \(1 site\), pos-staging \(1 site\)/),
  ]);
  expect(await versionsOf(lab)).toBe("1.1.0 1.0.0 1.0.0 1.0.0 1.1.0");
  const status = statusAtHub(lab.hub.read());
  expect(status.entries).toMatchObject([
    {
      severity: "warning",
      title: "pos 1.1.0 was reverted, but still runs at 2 sites",
      steps: [{ verb: "revert" }, { verb: "start" }],
    },
  ]);
  expect(statusOf({ ...lab.fleet(), joining: null })).toEqual(status);

  const [, advice = ""] = /`skerry (.*)`/.exec(err.join()) ?? [];
  expect(await skerry(...advice.split(" "), "--who", "ada")).toMatchObject({ code: 0, err: [] });
  expect(await versionsOf(lab)).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
  expect(statusAtHub(lab.hub.read()).entries).toEqual([]);
});

test("--all-rollouts takes a version back everywhere, also from a run that is under way", async () => {
  const lab = await stagedLab({ waves: [{ name: "first", take: 1, soak: "2h" }, { name: "rest" }] });
  const skerry = await commandsOf(lab);
  expect(await skerry(...REVERT.with(2, "pos-staging"), "--all-rollouts")).toMatchObject({ code: 0, err: [] });
  expect(await versionsOf(lab)).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
});

test("a reverted removal asks for no fix, and its advice gives the site updates again", async () => {
  const lab = await ShopLab.running();
  lab.repository.commit("bundles/pos", filesOfBundle(signedBundle({ seq: 5, remove: true }, [])), "1.4.0");
  await lab.push({
    pos: { version: "1.0.0" },
    "pos-remove": { version: "1.4.0", sites: { ring: "lab" }, exclusive: true },
  });
  expect(lab.site("s-1").version("pos")).toBe("1.4.0");
  await lab.ask("revert", "pos-remove-1");
  const skerry = await commandsOf(lab);
  const text = (await skerry("fleet", "status")).out.join("\n");
  expect(text).toContain("delete rollouts/pos-remove.yaml");
  expect(text).not.toMatch(/Release a fix|instead of/);
  await lab.release("1.1.0");
  expect(await versionsOf(lab)).toBe("1.1.0 1.1.0 1.1.0 1.1.0");
  expect(statusAtHub(lab.hub.read()).entries).toEqual([]);
});

test("a list of events that the hub has cut says from when it is complete", async () => {
  const lab = await ShopLab.running();
  const events = (first: number, length: number) =>
    Array.from({ length }, (_, index) => ({
      kind: "started" as const,
      at: formatTimestamp(lab.clock.now()),
      number: first + index,
    }));
  for (const site of lab.sites.values()) await site.event(...events(1, 1));
  await lab.kill();
  lab.clock.advance(200 * DAY_MS);
  await lab.start();
  for (let first = 2; first < 122; first += 20) await lab.site("s-2").event(...events(first, 20));
  const skerry = await commandsOf(lab);
  const warningsOf = async (...args: string[]): Promise<string[]> => (await skerry("fleet", "events", ...args)).err;
  // This is 90 days ago.
  const warning = expect.stringContaining("complete only since 20 Feb 08:00");
  expect(await warningsOf("--since", "210d", "--until", "190d")).toEqual([warning]);
  expect(await warningsOf("--since", "210d", "-o", "json")).toEqual([warning]);
  expect(await warningsOf("--since", "210d", "--site", "s-1")).toEqual([]);
  expect(await warningsOf("--since", "80d")).toEqual([]);
  expect((await skerry("site", "show", "s-2")).out).toContainEqual(warning);
});

test("the history of a rollout says from when it has all runs", async () => {
  const lab = await ShopLab.running();
  for (const version of ["1.1.0", "1.2.0", "1.3.0"]) await lab.release(version);
  const skerry = await commandsOf(lab);
  expect((await skerry("rollout", "history", "pos")).err).toEqual([]);
  await lab.hub.deleteExpired({ expiredRuns: ["pos-1"] });
  expect((await skerry("rollout", "history", "pos")).err).toEqual([
    expect.stringContaining("runs are complete only since 08:00"),
  ]);
  expect((await skerry("rollout", "history", "pos", "--last", "2")).err).toEqual([]);
});

const BY_ADA = ["--reason", "wrong VAT", "--who", "ada"];

test("status, pause and resume take the name of an application", async () => {
  const lab = await stagedLab({ waves: [{ name: "first", take: 1, soak: "2h" }, { name: "rest" }] });
  const skerry = await commandsOf(lab);
  const phases = async () => {
    const { code, out } = await skerry("rollout", "status", "pos", "-o", "json");
    return [code, ...JSON.parse(out.join("\n")).map(({ id, phase }: RunView) => `${id} ${phase}`)];
  };
  expect(await skerry("rollout", "pause", "pos", ...BY_ADA)).toMatchObject({ code: 0, out: [expect.any(String)] });
  expect(await phases()).toEqual([1, "pos-north-2 paused", "pos-south-2 completed", "pos-staging-2 completed"]);
  await skerry("rollout", "resume", "pos", ...BY_ADA);
  expect(await phases()).toEqual([3, "pos-north-2 rolling", "pos-south-2 completed", "pos-staging-2 completed"]);
  expect((await skerry("rollout", "revert", "pos", ...BY_ADA)).err.join()).toContain(
    "`skerry revert pos --reason TEXT`",
  );
});

test("after the revert of one rollout, the first advice does not spread the version", async () => {
  const lab = await stagedLab({ waves: [{ name: "first", take: 1, soak: "2h" }, { name: "rest" }] });
  const skerry = await commandsOf(lab);
  await skerry("rollout", "revert", "pos-south", ...BY_ADA);
  const [, advice = ""] = /`skerry (.*?)`/.exec((await skerry("fleet", "status")).out.join("\n")) ?? [];
  expect(await skerry(...advice.split(" "), "--who", "ada")).toMatchObject({ code: 0 });
  expect(await versionsOf(lab)).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
});

test("if the rollouts differ, `skerry revert` lists commands that work, and changes nothing", async () => {
  const lab = await stagedLab();
  await lab.push({ "pos-staging": { version: "1.2.0", sites: { ring: "lab" } } });
  const skerry = await commandsOf(lab);
  const { code, err } = await skerry("revert", "pos", ...BY_ADA);
  expect([code, await versionsOf(lab)]).toEqual([2, "1.2.0 1.1.0 1.1.0 1.1.0 1.1.0"]);
  const results: string[] = [];
  for (const [, advice = ""] of err.join().matchAll(/`skerry (.*?)`/g)) {
    await skerry(...advice.split(" "), "--who", "ada");
    results.push(await versionsOf(lab));
  }
  expect(results).toEqual(["1.1.0 1.1.0 1.1.0 1.1.0 1.1.0", "1.0.0 1.0.0 1.0.0 1.0.0 1.0.0"]);
});

test("a limited role reverts the rollouts that it may change, and learns nothing of hidden ones", async () => {
  const lab = await stagedLab();
  const south = { roles: ["operator" as const], sites: { ring: "south" } };
  const request = { bundle: "pos", who: "eve", reason: "wrong VAT" };
  expect(limitedHub(lab.hub, [south, { roles: ["viewer"] }]).previewRevert(request).otherRollouts).toHaveLength(2);
  const answer = await limitedHub(lab.hub, [south]).revert(request);
  expect(JSON.stringify(answer)).not.toMatch(/north|staging|s-[1-4]/);
  expect(await versionsOf(lab)).toBe("1.1.0 1.1.0 1.1.0 1.1.0 1.0.0");
  const oneShop = limitedHub(lab.hub, [{ roles: ["operator"], bundles: ["till"] }, { roles: ["viewer"] }]);
  await expect(oneShop.revert(request)).rejects.toThrow("revert needs a role");
});

test("the revert of a run of site records says that the version stays, and its advice works", async () => {
  const lab = await stagedLab();
  const skerry = await commandsOf(lab);
  await skerry("rollout", "start", "pos-north", "--records-only", ...BY_ADA);
  await lab.pass(10);
  const { err } = await skerry(...REVERT);
  const [, advice = ""] = /the version of pos stays.*`skerry (.*?)`/.exec(err.join()) ?? [];
  await skerry(...advice.split(" "), "--who", "ada");
  expect(await versionsOf(lab)).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
});

test("the status shows a revert that came after a run of site records", async () => {
  const lab = await stagedLab();
  const skerry = await commandsOf(lab);
  await skerry("rollout", "start", "pos-north", "--records-only", ...BY_ADA);
  await lab.pass(10);
  await skerry("revert", "pos", ...BY_ADA);
  await lab.pass(10);
  expect((await skerry("fleet", "status")).out.join("\n")).not.toContain("done");
  expect((await skerry("rollout", "status", "pos-north")).out.join(" ")).toMatch(
    /1.1.0 was reverted.* It now runs at 0 of 3 sites/,
  );
});
