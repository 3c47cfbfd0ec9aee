/** These commands are used on a fleet with stages and with a past. */
import { expect, onTestFinished, test } from "vitest";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";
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
  expect(out).toContain("pos  1.1.0  staging done > north 1 of 3, south done; next at 10:00");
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
      steps: [{ verb: "revert" }, { verb: "revert" }, { verb: "start" }],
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
