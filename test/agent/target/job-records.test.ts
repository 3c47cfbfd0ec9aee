import { describe, expect, it } from "vitest";
import type { BundleState } from "../../../agent/store/store.ts";
import { commit, giveUp, startUpdate, startVerifying } from "../../../agent/target/bundle-state.ts";
import { decide } from "../../../agent/target/decide.ts";
import { isUpgrade, withJobUpdates } from "../../../agent/target/job-records.ts";
import { assignmentOf, attemptOf, holdOf, marksOf, onDisk, SINCE, type SiteWords, siteAt, version } from "./sample.ts";

const UNHEALTHY = { code: "unhealthy", message: "not ready", needsPerson: false } as const;

describe("an update runs Jobs", () => {
  it.each<[string, SiteWords | null, string, boolean]>([
    ["for a first install", null, "v1", true],
    ["for a higher version", { runs: "committed v1" }, "v2", true],
    ["not for a downgrade", { runs: "committed v2" }, "v1", false],
    ["not for the same version with other values", { runs: "committed v2" }, "v2", false],
    ["for a higher version during an update", { runs: "applying v2", committed: "v1" }, "v3", true],
    ["for a lower version that is above the committed one", { runs: "applying v3", committed: "v1" }, "v2", true],
    ["not for the committed version during a downgrade", { runs: "applying v1", committed: "v2" }, "v2", false],
    ["again for a retry of a failed version", { runs: "reverted v1", committed: "v1", failed: ["v2"] }, "v2", true],
    ["again for a retry of a failed first install", { runs: "failed v1", committed: "none" }, "v1", true],
    ["for a lower version after a failed first install", { runs: "failed v2", committed: "none" }, "v1", true],
    ["for a lower version during a first install", { runs: "verifying v2", committed: "none" }, "v1", true],
  ])("%s", (_title, site, to, expected) => {
    const state = site === null ? null : holdOf(site);
    expect(isUpgrade(state, site === null ? null : marksOf(site), version(to))).toBe(expected);
  });

  it("not for a version that was committed before a disk loss", () => {
    const marks = marksOf({ runs: "committed v2" });
    expect([isUpgrade(null, marks, version("v2")), isUpgrade(null, marks, version("v3"))]).toEqual([false, true]);
    expect(isUpgrade(holdOf({ runs: "failed v2", committed: "none" }), marks, version("v2"))).toBe(false);
  });
});

describe("with a hotfix that was published after the next release", () => {
  const release = { ...version("v2"), version: "1.3.0" };
  const hotfix = { ...version("v3"), version: "1.2.1" };
  const onHotfix = { ...holdOf({ runs: "committed v3" }), running: hotfix, committed: hotfix };
  const moving = startUpdate(onHotfix, "pos", { state: release, run: "r-1", up: true }, SINCE);

  it("the release runs its Jobs, and the rollback to the hotfix runs none", () => {
    expect(isUpgrade(onHotfix, hotfix, release)).toBe(true);
    expect(isUpgrade(commit(moving, SINCE), hotfix, hotfix)).toBe(false);
  });

  it("a lower number that is new to the site runs its Jobs", () => {
    expect(isUpgrade({ ...commit(moving, SINCE), previous: null }, release, hotfix)).toBe(true);
  });

  it("an irreversible phase of the release forbids the rollback to the hotfix", () => {
    const site = {
      ...siteAt(),
      desired: assignmentOf("v3 back", onDisk("v3"), true),
      bundleState: moving,
      versionMarks: hotfix,
      progress: attemptOf({}),
    };
    const passed = { ...release, phase: "migrate" };
    const openJob = { object: "Job migrate", phase: "migrate", isFailing: false };
    expect(decide(site).do).toBe("start");
    expect(decide({ ...site, bundleState: { ...moving, passed } }).do).toBe("stay");
    expect(decide({ ...site, progress: { ...site.progress, openJob } }).do).toBe("stay");
  });
});

describe("Job records", () => {
  const ref = (name: string) => ({ apiVersion: "batch/v1", kind: "Job", namespace: "shop", name });
  const start = (before: BundleState | null, name: string, up = true) =>
    startUpdate(before, "pos", { state: version(name), run: "r-1", up }, SINCE);
  const words = (hold: BundleState) =>
    (hold.jobs ?? []).map(({ object, version: of, uid, result }) => `${object.name} ${of} ${uid} ${result}`);
  const ran = (hold: BundleState, result: "complete" | "failed") =>
    withJobUpdates(withJobUpdates(hold, [{ object: ref("a"), uid: "u" }]), [{ object: ref("a"), result }]);

  it("have the uid and the result", () => {
    const begun = withJobUpdates(start(null, "v1"), [{ object: ref("a") }, { object: ref("b") }]);
    expect(words(begun)).toEqual(["a v1 null null", "b v1 null null"]);
    expect(words(ran(begun, "complete"))).toEqual(["a v1 u complete", "b v1 null null"]);
    // A Job that is sent again after a kill keeps its record.
    expect(words(withJobUpdates(ran(begun, "complete"), [{ object: ref("a") }]))).toEqual([
      "a v1 u complete",
      "b v1 null null",
    ]);
  });

  it("survive a rollback, and are deleted by the next upgrade", () => {
    const one = commit(startVerifying(start(null, "v1"), SINCE), SINCE);
    const two = ran(start(one, "v2"), "complete");
    const back = giveUp(two, UNHEALTHY, SINCE);
    expect([back.up, words(back)]).toEqual([false, ["a v2 u complete"]]);
    expect(words(commit(back, SINCE))).toEqual(["a v2 u complete"]);
    expect(words(start(commit(back, SINCE), "v3"))).toEqual([]);
    expect(words(start(commit(startVerifying(two, SINCE), SINCE), "v1", false))).toEqual(["a v2 u complete"]);
  });

  it("of completed Jobs are kept when the same version is tried again", () => {
    const one = commit(startVerifying(start(null, "v1"), SINCE), SINCE);
    const stuck = giveUp(
      withJobUpdates(ran(start(one, "v2"), "complete"), [{ object: ref("b"), uid: "gone" }]),
      { code: "not-found", message: "", needsPerson: true },
      SINCE,
    );
    const again = start(stuck, "v2", false);
    expect([again.up, words(again)]).toEqual([true, ["a v2 u complete"]]);
    expect(words(start(giveUp(ran(start(null, "v1"), "failed"), UNHEALTHY, SINCE), "v1"))).toEqual([]);
  });
});
