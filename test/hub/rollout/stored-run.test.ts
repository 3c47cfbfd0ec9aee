import { expect, it } from "vitest";
import { countedWaves } from "../../../hub/rollout/model/archived-run.ts";
import { allOf, type Reason, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import { pendingProgress, type SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { changesToStore, runFromStore } from "../../../hub/rollout/model/stored-run.ts";
import { withPhase } from "../../../hub/rollout/status/phase.ts";
import { held } from "./outlook.ts";
import { memberOf, runOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

it.each<[rule: string, site: string, progress: Partial<SiteProgress>, rows: string[]]>([
  ["a site in its initial state has no row", "a", {}, []],
  ["a site with an outcome has a row", "a", { outcome: "skipped" }, ["a"]],
  ["a site that is pending again has a row", "a", { since: 5 }, ["a"]],
  ["a site that a revert covers has a row", "a", { rollbackTo: null }, ["a"]],
  ["a site that is retried has a row", "a", { retriedAt: 0 }, ["a"]],
  ["a site that joined later has a row", "c", {}, ["c"]],
])("%s", (_, site, progress, rows) => {
  const planned = runOf([memberOf("a"), memberOf("b")]);
  const run = { ...planned, sites: planned.sites.with([[site, { ...pendingProgress(0, 0), ...progress }]]) };
  const stored = changesToStore(run, undefined);
  expect(stored.sites.map(([id]) => id)).toEqual(rows);
  expect([...runFromStore(stored).sites]).toEqual([...run.sites]);
});

it("only the changed sites of a stored run are written, even if they are in their initial state again", () => {
  const before = runOf([memberOf("a"), memberOf("b")]);
  const run = { ...before, sites: before.sites.with([["a", pendingProgress(0, 0)]]) };
  run.sites.with([["b", pendingProgress(0, 1)]]);
  expect(changesToStore(run, before).sites.map(([id]) => id)).toEqual(["a"]);
});

it("an archived run keeps the counts of its waves", () => {
  const { hub } = fleetAfter("a opens, north completes v1, north completes v2, north completes v3");
  expect([...hub.archive.values()].flatMap(countedWaves)).toMatchObject([{ name: "rest", counts: { succeeded: 1 } }]);
});

it.each([
  "north names v2 approved, a commits, approve north --wave lab",
  "north completes v2, revert north, a commits",
  "north completes v2, north names v1",
  "north names v2 prepared one-by-one nightly, abort north",
  "a has a new record, a is redeployed",
  "north is renamed east",
  "north names v2, revert north, north is renamed east",
  "north names v2, abort north, north is renamed east",
  "a has a new secret, start north --records-only",
  "north names v2, a fails, retry north",
  "north names v2 three-waves, a commits, a falls ill",
  "north names v2, a has a conflict",
  "north names v2 prepared, a is not ready",
])("after `%s`, storing the facts as JSON changes nothing", (events) => {
  const { hub } = fleetAfter(`a opens, b opens, north completes v1, ${events}`);
  const runs = [...hub.runs.values()].map((run) => changesToStore(run, undefined));
  const facts = { runs, members: [...hub.fleet.values()] };
  expect(JSON.parse(JSON.stringify(facts))).toStrictEqual(facts);
});

it("the plan of an ordinary run does not list what its sites had", () => {
  const { hub } = fleetAfter("a opens, north completes v1, north names v2 one-by-one");
  expect(hub.run("north").plan).not.toHaveProperty("had");
});

const SITES = { wave: "lab", sites: allOf([{ site: "a", outcome: "succeeded", code: null }]) };

it.each<Reason>([
  { kind: "fleet", ...WHOLE_RUN, who: "ada", reason: "tills are down" },
  { kind: "freeze", ...WHOLE_RUN, who: "ada", reason: "Christmas" },
  { kind: "restore", ...WHOLE_RUN, message: "the hub was restored" },
  { kind: "mirror", ...WHOLE_RUN, message: "the mirror lacks 1.2.0" },
  { kind: "stopped", ...WHOLE_RUN, rollout: "south", message: "it has reverted 1.2.0" },
  { kind: "crashes", ...WHOLE_RUN, message: "1.2.0 crashes too often" },
  { kind: "file", ...WHOLE_RUN, message: "it has no version" },
  { kind: "restarted", ...SITES, counted: 1, times: 3 },
  { kind: "harmed", ...SITES, counted: 1, needed: 1, bundle: "dns", seconds: 90 },
])("the pause $kind is no new pause after a restart", (reason) => {
  const pauses = reason.wave === null ? [] : [{ kind: "gate", verdict: reason } as const];
  const run = withPhase({ ...runOf([memberOf("a")]), pauses }, held(reason), 5);
  const loaded = runFromStore(JSON.parse(JSON.stringify(changesToStore(run, undefined))));
  expect(withPhase(loaded, held(reason), 9)).toBe(loaded);
});
