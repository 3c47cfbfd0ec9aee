import { expect, it } from "vitest";
import { factsOfBundle } from "../../../hub/rollout/facts/bundle-facts.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { isRevertInGit } from "../../../hub/rollout/requests/file-change.ts";
import { runsToArchive } from "../../../hub/rollout/retention/runs-to-archive.ts";
import { byFile } from "./outlook.ts";
import { memberOf, runOf, targetOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const WEB = { ...targetOf(1), bundle: "web" };

it("the facts of a bundle have no run of another bundle, whether it is archived or not", () => {
  const { hub } = fleetAfter("a opens, north completes v1, north completes v2, north completes v3");
  expect(factsOfBundle("web", hub.state(), hub.now).history.rollouts.size).toBe(0);
});

it("a file that names another bundle with a lower version does not step back", () => {
  const { hub } = fleetAfter("a opens, north completes v2");
  expect(isRevertInGit(hub.run("north"), WEB, hub.facts().history)).toBe(false);
});

it.each<[string, Partial<Run>, string[]]>([
  ["the oldest of three runs is archived", {}, ["pos-1"]],
  ["it stays if it is the last run of its bundle", { target: WEB }, []],
  ["it stays until its phase shows that it has ended", { phase: { kind: "planned" } }, []],
  [
    "it stays if its rollback has not been counted",
    { revert: { because: byFile(""), covers: "rollout", jobs: [], at: 0, term: 1 } },
    [],
  ],
])("%s", (_, oldest, archived) => {
  const run: Run = { ...runOf([memberOf("a")]), phase: { kind: "superseded", by: "pos-4", at: 0 } };
  const runs = [
    { ...run, ...oldest },
    { ...run, id: "pos-2" },
    { ...run, id: "pos-3" },
  ];
  expect(runsToArchive(runs, new Map()).map(({ id }) => id)).toEqual(archived);
});
