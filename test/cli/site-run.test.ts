import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { followAction } from "../../cli/commands/site/follow-action.ts";
import { limitedHub } from "../../hub/views/limited/limited-hub.ts";
import { UNKNOWN_ORIGIN } from "../../shared/audit/entry.ts";
import type { ActionRequest, OperationResult } from "../../shared/contract/messages/site-operation.ts";
import { AppError } from "../../shared/errors.ts";
import type { Grant } from "../../shared/grants/grant.ts";
import { NO_PAPER, RUNNING, runAnswer } from "../support/action-run.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const TARGET = { bundle: "pos", action: "printer-test", id: "a" };
/** The next answers of each site. After them, it answers with a success. */
const answers = new Map<string, OperationResult[]>();

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
  await fleet.lab.site("s-1").hello({ agent: "0.11.0" });
  for (const name of ["s-2", "s-3", "s-5"]) {
    const site = fleet.lab.site(name);
    site.answerTo = ({ id, what }) => ({
      id,
      boot: site.boot,
      ...(what === "repair" && { repair: answers.get(name)?.shift() ?? runAnswer() }),
    });
  }
  await fleet.lab.settle();
});
beforeEach(() => answers.clear());
afterAll(() => fleet.end());

const skerry = (line: string) => fleet.skerry("site", ...line.split(" "), "--who", "bob");
const run = (line: string) => skerry(`run ${line} --reason test --id a`);
const asked = (site: string) => fleet.lab.site(site).questions.filter(({ what }) => what === "repair");

test("the command waits for the end, and the audit log has the start and the reading of the output", async () => {
  answers.set("s-3", [RUNNING, RUNNING, { ...NO_PAPER, lines: ["no\u001b[2Jpaper"] }].map(runAnswer));
  expect(await run("s-3 pos printer-test -p PRINTER=back")).toMatchObject({
    code: 1,
    err: ["id: a", "waiting: s-3: printer-test is running"],
    out: ["no [2Jpaper", "s-3: printer-test failed with exit code 3 (started 2026-11-21T08:00:00Z)"],
  });
  const after = { bundles: ["pos"], action: "printer-test", id: "a" };
  expect(await fleet.lab.store.audit({ limit: 2 })).toMatchObject([
    { action: "result", target: "site s-3", after },
    { action: "run", target: "site s-3", reason: "test", after: { ...after, parameters: ["PRINTER=back"] } },
  ]);
  expect(await skerry("result s-3 pos printer-test")).toMatchObject({ code: 0, out: ["printed", expect.anything()] });
});

test.each([
  ["s-1 pos printer-test", "its agent 0.11.0 is too old: upgrade it to 0.12.0"],
  ["s-4 pos printer-test", "the site is offline"],
  ["s-1 pos", "name a site, a bundle and an action"],
  ["s-1 pos printer-test -l ring=shop", "name a site, a bundle and an action"],
  ["s-1 pos printer-test -p back", "is not NAME=VALUE"],
  ["s-1 pos printer-test -p A=a;b", "letters, digits"],
])("run %s fails at once: %s", async (line, message) => {
  const { code, out, err } = await run(line);
  expect([code === 0, [...out, ...err].join(), asked("s-1")]).toEqual([false, expect.stringContaining(message), []]);
});

test("a selector goes on after a failure, and groups equal results", async () => {
  answers.set("s-2", [runAnswer(NO_PAPER)]);
  expect(await run("-l ring=shop pos printer-test")).toMatchObject({
    code: 1,
    out: [
      "==> s-3, s-5: printer-test succeeded with exit code 0",
      "    printed",
      "==> s-2: printer-test failed with exit code 3",
      "    no paper",
      expect.stringContaining("==> s-4: the site is offline"),
      "succeeded at 2 of 4 sites",
    ],
  });
});

test("a selector asks no further site while one has no result", async () => {
  answers.set("s-2", [runAnswer(RUNNING), ...Array.from({ length: 9 }, () => ({ refused: "try again" }))]);
  const before = asked("s-3").length;
  const { out } = await run("-l ring=shop pos printer-test --timeout 1s");
  expect([out.join(), asked("s-3").length]).toEqual([
    expect.stringMatching(/s-3, s-4, s-5: not asked.*--id a/),
    before,
  ]);
});

test("after a lost answer, the command only asks for the result", async () => {
  const errors = [new AppError("unreachable", "cannot reach the hub"), new AppError("busy", "the site is offline")];
  const verbs: string[] = [];
  const action = async (site: string, verb: string) => {
    verbs.push(verb);
    if (errors.length > 0) throw errors.shift();
    return { site, verb, ...runAnswer() };
  };
  const following = { hub: { action }, patienceMs: 60_000, onWait: () => {} };
  const { result } = await followAction("s-3", { ...TARGET, reason: "test" }, following);
  expect([result, verbs]).toEqual(["succeeded", ["run", "result", "result"]]);
});

test.each<ActionRequest>([
  { do: "run", ...TARGET, parameters: {} },
  { do: "result", ...TARGET },
])("$do needs a role for the bundle at the site", async (request) => {
  const ask = (limits: Omit<Grant, "roles">) =>
    limitedHub(fleet.lab.hub, [{ roles: ["viewer"] }, { roles: ["operator"], ...limits }]).operate({
      site: "s-3",
      request,
      who: "eve",
      reason: null,
      origin: UNKNOWN_ORIGIN,
    });
  await expect(ask({ bundles: ["signs"] })).rejects.toThrow("needs a role");
  await expect(ask({ sites: { region: "south" } })).rejects.toThrow("needs a role");
  expect(await ask({ bundles: ["pos*"] })).toEqual(runAnswer());
});
