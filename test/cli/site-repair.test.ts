import { afterAll, beforeAll, expect, test } from "vitest";
import { limitedHub } from "../../hub/views/limited/limited-hub.ts";
import { UNKNOWN_ORIGIN } from "../../shared/audit/entry.ts";
import type { OperationRequest, OperationResult } from "../../shared/contract/messages/site-operation.ts";
import type { Grant } from "../../shared/grants/grant.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const TILL = { bundle: "pos", kind: "Deployment", namespace: "shop", name: "till" };
const results = new Map<string, OperationResult>();

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
  await fleet.lab.site("s-1").hello({ agent: "0.11.0" });
  for (const name of ["s-2", "s-3", "s-5"]) {
    const site = fleet.lab.site(name);
    const ready = { words: "it is ready", restarted: { ...TILL, ready: true } };
    site.answerTo = ({ id, what }) => ({
      id,
      boot: site.boot,
      ...(what === "repair" && { repair: results.get(name) ?? ready }),
    });
  }
  await fleet.lab.settle();
});
afterAll(() => fleet.end());

const skerry = (line: string) => fleet.skerry("site", ...line.split(" "), "--reason", "it hangs", "--who", "bob");
const asked = (site: string) => fleet.lab.site(site).questions.filter(({ what }) => what === "repair");

test.each([
  ["restart s-3 till", "restart", { workload: "till" }],
  ["suspend s-3 pos --for 2h", "suspend", { bundles: ["pos"], for: "2h" }],
  ["resume s-3", "resume", {}],
])("%s is audited, and reaches the site", async (line, action, after) => {
  expect(await skerry(line)).toMatchObject({ code: 0, err: [] });
  expect(asked("s-3").at(-1)).toMatchObject({ request: { do: action, ...after } });
  expect(await fleet.lab.store.audit({ limit: 1 })).toMatchObject([
    { who: "bob (by the hub's token)", action, target: "site s-3", reason: "it hangs", after },
  ]);
});

test("a site is not asked where the request cannot be audited", async () => {
  const before = asked("s-3").length;
  fleet.lab.faults.store = true;
  const { code } = await skerry("restart s-3 till");
  fleet.lab.faults.store = false;
  expect([code === 0, asked("s-3").length]).toEqual([false, before]);
});

test.each([
  ["restart s-1 till", "upgrade it to 0.12.0"],
  ["restart s-4 till", "the site is offline"],
  ["suspend s-4 --for 1h", "the site is offline"],
  ["suspend s-1 --for soon", "must be a duration"],
  ["restart s-1", "name a site and a workload"],
])("%s fails at once: %s", async (line, words) => {
  const { code, err } = await skerry(line);
  expect([code === 0, err.join(), asked("s-1"), asked("s-4")]).toEqual([false, expect.stringContaining(words), [], []]);
});

test("a selector passes over an offline site, and stops where the workload does not come back", async () => {
  expect(await skerry("restart -l ring=shop till --at-once 2")).toMatchObject({
    code: 1,
    out: expect.arrayContaining(["s-5: it is ready", "restarted and ready at 3 of 4 sites"]),
  });
  results.set("s-3", { words: "it is not ready yet", restarted: { ...TILL, ready: false } });
  const before = asked("s-5").length;
  const { code, out } = await skerry("restart -l ring=shop till --timeout 1s");
  results.clear();
  expect([code, out.at(-1)]).toEqual([1, "restarted and ready at 1 of 4 sites; stopped, with 2 not asked"]);
  expect(asked("s-5")).toHaveLength(before);
}, 60_000);

test("a limited role restarts and suspends only its bundles at its sites", async () => {
  const ask = (limits: Omit<Grant, "roles">, request: OperationRequest) =>
    limitedHub(fleet.lab.hub, [{ roles: ["viewer"] }, { roles: ["operator"], ...limits }]).operate({
      site: "s-3",
      request,
      who: "eve",
      reason: "it hangs",
      origin: UNKNOWN_ORIGIN,
    });
  const restart = { do: "restart", workload: "till" } as const;
  for (const limits of [{ bundles: ["signs"] }, { sites: { region: "south" } }]) {
    await expect(ask(limits, restart)).rejects.toThrow("needs a role");
    await expect(ask(limits, { do: "resume" })).rejects.toThrow("needs a role");
  }
  await ask({ bundles: ["pos*"] }, { ...restart, bundles: ["pos", "signs"] });
  expect(asked("s-3").at(-1)).toMatchObject({ request: { bundles: ["pos"] } });
  await ask({ bundles: ["pos*"] }, { do: "suspend", for: "1h", note: "it hangs" });
  expect(asked("s-3").at(-1)).toMatchObject({ request: { do: "suspend", bundles: ["pos"] } });
});
