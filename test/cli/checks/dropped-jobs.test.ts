import { expect, it } from "vitest";
import { versionsToSearchForJobs } from "../../../cli/checks/dropped-jobs.ts";
import type { VersionToCheck } from "../../../cli/checks/version-to-check.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { accepting, job, other, pos, refusalText, refused, update, workload } from "./version-lab.ts";

const TILL = workload("till");
const CENTS = job("db-prices-to-cents");
const INDEX = job("db-add-index");
const NAME = "skipped-migration:shop/db-prices-to-cents";
const FIRST = pos(1, [TILL]);
const SECOND = pos(2, [TILL, CENTS]);
const late = { others: [other("older", FIRST, "ship")] };

it("a dropped Job is refused whatever its name, and whatever the sites run", () => {
  expect(refused(update(SECOND, pos(3, [TILL, INDEX])))).toEqual([NAME]);
  expect(refusalText(update(SECOND, pos(3, [TILL]), late))).toMatch(/so ship would never run it; add `from: 1.2.0`/);
});

it("`from` or a name answers for the Job, and it is asked once", () => {
  const next = (settings = {}) => update(SECOND, pos(3, [TILL, INDEX], settings), late);
  expect(refused(next({ from: [1, 2] }))).toEqual([]);
  expect(refused(next({ from: [1, 1] }))).toEqual([NAME]);
  expect(refused({ ...next(), mayBeSkipped: true })).toEqual([]);
  expect(refused(accepting(next(), NAME))).toEqual([]);
  const others = [...late.others, other("older", SECOND, "s-2")];
  expect(refused(update(pos(3, [TILL, INDEX]), pos(4, [workload("till", { tag: "2" }), INDEX]), { others }))).toEqual(
    [],
  );
});

it("an old `from` answers only for the Jobs that its version had", () => {
  const stable = pos(3, [TILL, CENTS, INDEX], { from: [1, 2] });
  const version = update(stable, pos(4, [TILL], { from: [1, 2] }), { others: [other("older", SECOND)] });
  expect(refused(version)).toEqual(["skipped-migration:shop/db-add-index"]);
});

it.each<[string, KubeObject, KubeObject, number]>([
  ["another version", job("migrate-1-2-0", ["up"]), job("migrate-1-3-0", ["up"], "2"), 0],
  ["another hash", job("setup-5f7c9d", ["up"]), job("setup-a81be0", ["up"]), 0],
  ["another version and another command", job("migrate-v1", ["cents"]), job("migrate-v2", ["index"]), 1],
  ["another word", job("migrate-prices", ["up"]), job("migrate-orders", ["up"]), 1],
  ["another word that has a digit", job("import-utf8mb4", ["up"]), job("import-oauth2", ["up"]), 1],
])("a name with %s gives the right number of refusals", (_title, before, after, count) => {
  expect(refused(update(pos(1, [before]), pos(2, [after])))).toHaveLength(count);
});

it.each(["unfinished", "waiting"] as const)(
  "the Job of a version that is %s counts, and `from` is not advised",
  (standing) => {
    const others = [other(standing, SECOND)];
    const version = update(FIRST, pos(3, [TILL, INDEX]), { others });
    expect(refused(version)).toEqual([NAME]);
    expect(refusalText(version)).not.toContain("from: 1.2.0");
  },
);

it("the Job of a version that only staging has completed counts", () => {
  expect(refused(update(FIRST, pos(3, [TILL, INDEX]), { others: [other("older", SECOND, "lab")] }))).toEqual([NAME]);
});

it("the Job of an unfinished version may go only with the rest of that version", () => {
  const others = [other("unfinished", pos(2, [workload("till", { tag: "2" }), CENTS]), "s-1")];
  expect(refused(update(FIRST, pos(3, [TILL, workload("menu")]), { others }))).toEqual([]);
  expect(refused(update(FIRST, pos(3, [workload("till", { tag: "3" })]), { others }))).toEqual([NAME]);
});

it.each([FIRST, SECOND])("the Job of a stopped version does not count", (stable) => {
  const baseline = {
    named: SECOND,
    others: [other("stopped", SECOND, "s-1")],
    stops: [{ stopped: SECOND, good: FIRST }],
  };
  expect(refused(update(stable, pos(3, [TILL, INDEX]), baseline))).toEqual([]);
});

function withHistory(version: VersionToCheck): VersionToCheck {
  const versions = [...version.history.versions, { commit: "", digest: "", manifest: SECOND.manifest }];
  return { ...version, history: { ...version.history, versions } };
}

it("a promotion does not pass over the Job of a version in between", () => {
  const version = { ...withHistory(update(FIRST, pos(3, [TILL, INDEX]))), folder: null, isPublished: true };
  expect(versionsToSearchForJobs(version)).toEqual(["1.2.0"]);
  expect(refused(version, { versionsWithJobs: [SECOND] })).toEqual([NAME]);
});

it("`from` may go only when no site needs its step", () => {
  const next = (baseline = {}) => withHistory(update(pos(3, [TILL], { from: [1, 2] }), pos(4, [TILL]), baseline));
  const facts = { versionsWithJobs: [SECOND] };
  const fleet = { sites: [] } as unknown as VersionToCheck["fleet"];
  expect(versionsToSearchForJobs(next())).toEqual(["1.2.0"]);
  expect(refused({ ...next(late), fleet }, facts)).toEqual([NAME]);
  expect(refused(next(), facts)).toEqual([NAME]);
  expect(refused({ ...next(), fleet }, facts)).toEqual([]);
});
