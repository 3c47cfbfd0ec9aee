import { afterAll, beforeAll, expect, test } from "vitest";
import { limitedHub } from "../../hub/views/limited/limited-hub.ts";
import { UNKNOWN_ORIGIN } from "../../shared/audit/entry.ts";
import type { Grant } from "../../shared/grants/grant.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const LOG = {
  bundle: "pos",
  workload: "apps/v1 Deployment shop/till",
  pod: "till-1\u0007",
  container: "web",
  notes: [],
  lines: ["a secret\u001b[2J\u009b!"],
};

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
  const site = fleet.lab.site("s-3");
  await fleet.lab.site("s-1").hello({ agent: "0.11.0" });
  await fleet.lab.settle();
  site.answerTo = ({ id }) => ({ id, boot: site.boot, logs: { logs: [LOG], more: 0 } });
});
afterAll(() => fleet.end());

const logs = (...args: string[]) => fleet.skerry("site", "logs", ...args, "--who", "bob");
const asked = (site = "s-3") => fleet.lab.site(site).questions.filter(({ what }) => what === "logs");

test("the hub stores the request and no line, and a site cannot control the terminal", async () => {
  const out = ["==> Deployment shop/till, Pod till-1 , container web", "a secret [2J !"];
  expect(await logs("s-3", "till", "-p", "--tail", "5")).toEqual({ code: 0, out, err: [] });
  const query = { workload: "till", of: "previous", lines: 5 };
  expect(asked().at(-1)).toMatchObject({ query });
  expect(await fleet.lab.store.audit({ limit: 1 })).toMatchObject([
    { who: "bob (by the hub's token)", action: "logs", target: "site s-3", after: query },
  ]);
  expect((await logs("s-3", "-o", "json")).out.join("")).toContain(String.raw`a secret\u001b[2J\u009b!`);
  expect(JSON.stringify(fleet.lab.commits)).not.toContain("a secret");
});

test("a site is not asked where the request cannot be audited", async () => {
  const before = asked().length;
  fleet.lab.faults.store = true;
  const { code } = await logs("s-3", "till");
  fleet.lab.faults.store = false;
  expect([code === 0, asked().length]).toEqual([false, before]);
});

test.each([
  ["s-1", "its agent 0.11.0 is too old: upgrade it to 0.12.0"],
  ["s-4", "the site is offline"],
])("%s is not asked: %s", async (site, words) => {
  expect(await logs(site, "till")).toMatchObject({ code: 1, err: [expect.stringContaining(words)] });
  expect(asked(site)).toEqual([]);
});

test("--crashed asks for the log of a crash", async () => {
  expect(await logs("s-3", "--crashed")).toMatchObject({ code: 0 });
  expect(asked().at(-1)).toMatchObject({ query: { of: "crashed" } });
});

test("a limited role covers only the logs of its bundles and sites, whatever else the person may see", async () => {
  const ask = (limits: Omit<Grant, "roles">, bundles?: string[]) =>
    limitedHub(fleet.lab.hub, [{ roles: ["viewer"] }, { roles: ["operator"], ...limits }]).logs({
      site: "s-3",
      query: { of: "current", lines: 1, bundles },
      who: "eve",
      origin: UNKNOWN_ORIGIN,
    });
  for (const limits of [{ bundles: ["signs"] }, { sites: { region: "south" } }])
    await expect(ask(limits)).rejects.toThrow("logs need a role for their bundle at s-3");
  for (const bundles of [undefined, ["pos", "signs"]]) {
    await ask({ bundles: ["pos*"] }, bundles);
    expect(asked().at(-1)).toMatchObject({ query: { bundles: ["pos"] } });
  }
});
