import { describe, expect, it } from "vitest";
import { observePod } from "../../../agent/observe/observe-pod.ts";
import type { PlanInput } from "../../../agent/plan/apply-plan.ts";
import type { InventoryRow, JobRecord } from "../../../agent/store/store.ts";
import type { KubeObject, ObservedObject } from "../../../shared/kubernetes/kube-object.ts";
import { object } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { observed } from "../observe/sample.ts";
import { bundleOf, inWords, liveOf, planned, refName, row } from "./sample.ts";

const job: KubeObject = {
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "migrate", namespace: "shop" },
  spec: { template: { spec: { containers: [] } } },
};
const bundle = bundleOf([job]);
const own = row(bundle, "migrate");
const UNSEEN = { "batch/v1 Job": "not listed yet" };

/** The stored record of the Job: started (with or without a uid), or its result. */
function record(
  result: JobRecord["result"] = null,
  uid: string | null = "uid-migrate",
  digest = bundle.digest,
): JobRecord {
  const [{ ref } = { ref: own.object }] = bundle.objects;
  return { object: ref, digest, version: "1.0.0", uid, result };
}

const runs = { health: "progressing", reason: "0 of 1 completions" } as const;
const done = { health: "healthy" } as const;
const broken = { health: "failed", reason: "job failed: BackoffLimitExceeded" } as const;

interface Case {
  records?: JobRecord[];
  rows?: InventoryRow[];
  live?: ObservedObject[];
  unseen?: Record<string, string>;
  /** The update runs Jobs. The default is true. */
  run?: boolean;
  does: string[];
}

describe("in an upgrade, a Job", () => {
  it.each<[string, Case]>([
    ["is started", { does: ["start Job migrate"] }],
    [
      "waits until its kind is listed",
      { unseen: UNSEEN, does: ["waits for watch: batch/v1 Job shop/migrate not listed yet"] },
    ],
    ["is sent again after a kill before the answer", { records: [record(null, null)], does: ["start Job migrate"] }],
    [
      "is sent again after a kill after its creation, to learn its uid",
      {
        records: [record(null, null)],
        rows: [row(bundle, "migrate", { state: "intended", uid: null })],
        live: [observed(job, { verdict: done })],
        does: ["start Job migrate"],
      },
    ],
    [
      "needs nothing while it runs",
      { records: [record()], rows: [own], live: [observed(job, { verdict: runs })], does: [] },
    ],
    [
      "that is complete is recorded",
      {
        records: [record()],
        rows: [own],
        live: [observed(job, { verdict: done })],
        does: ["finish Job migrate: complete"],
      },
    ],
    [
      "that failed is recorded",
      {
        records: [record()],
        rows: [own],
        live: [observed(job, { verdict: broken })],
        does: ["finish Job migrate: failed"],
      },
    ],
    [
      "that is complete and recorded is deleted",
      {
        records: [record("complete")],
        rows: [own],
        live: [observed(job, { verdict: done })],
        does: ["delete Job migrate (finished)"],
      },
    ],
    [
      "that is complete and deleted leaves the inventory",
      { records: [record("complete")], rows: [own], does: ["forget Job migrate"] },
    ],
    ["that was complete is never started again", { records: [record("complete")], does: [] }],
    [
      "that was complete leaves a new Job with the same name alone",
      { records: [record("complete")], live: [observed(job, { uid: "other", bundle: "" })], does: [] },
    ],
    [
      "that failed is kept",
      { records: [record("failed")], rows: [own], live: [observed(job, { verdict: broken })], does: [] },
    ],
    [
      "that was deleted before its end needs a person",
      {
        records: [record()],
        rows: [own],
        does: [
          "waits for job: batch/v1 Job shop/migrate disappeared before its result was seen: check whether it did its work",
        ],
      },
    ],
    [
      "that was replaced before its end needs a person",
      {
        records: [record()],
        rows: [own],
        live: [observed(job, { uid: "other", verdict: done })],
        does: [
          "waits for job: batch/v1 Job shop/migrate disappeared before its result was seen: check whether it did its work",
        ],
      },
    ],
    [
      "does not count as deleted until its kind is listed",
      {
        records: [record()],
        rows: [own],
        unseen: UNSEEN,
        does: ["waits for watch: batch/v1 Job shop/migrate not listed yet"],
      },
    ],
    [
      "that is edited while it runs is healed",
      {
        records: [record()],
        rows: [own],
        live: [observed(job, { verdict: runs, live: "x" })],
        does: ["apply Job migrate: drift"],
      },
    ],
    [
      "replaces the one of an older version",
      {
        rows: [row(bundle, "migrate", { desired: "old" })],
        live: [observed(job, { verdict: broken })],
        does: ["delete Job migrate (predecessor)"],
      },
    ],
    [
      "waits until the old one is deleted",
      {
        rows: [row(bundle, "migrate", { desired: "old" })],
        live: [observed(job, { deleting: true })],
        does: ["waits for deletion: batch/v1 Job shop/migrate is being deleted"],
      },
    ],
    [
      "starts after the old one is deleted",
      { rows: [row(bundle, "migrate", { desired: "old" })], does: ["start Job migrate"] },
    ],
    [
      "that was started before a disk loss is adopted",
      { live: [observed(job, { verdict: runs })], does: ["start Job migrate"] },
    ],
    [
      "of another bundle is not adopted",
      {
        live: [observed(job, { bundle: "base" })],
        does: ["waits for taken: batch/v1 Job shop/migrate belongs to bundle base"],
      },
    ],
    [
      "ignores the records of other versions",
      { records: [record("complete", "u", "older")], does: ["start Job migrate"] },
    ],
  ])("%s", (_title, { records = [], rows = [], live = [], unseen = {}, run = true, does }) => {
    expect(inWords(planned(bundle, { jobs: { run, records }, inventory: rows, live: liveOf(live, unseen) }))).toEqual(
      does,
    );
  });
});

describe("without an upgrade, a Job", () => {
  const still = (changes: Partial<PlanInput>) => {
    const { records = [] } = changes.jobs ?? {};
    return inWords(planned(bundle, { ...changes, jobs: { run: false, records } }));
  };

  it("does not start", () => {
    expect(still({})).toEqual([]);
    expect(still({ live: liveOf([], UNSEEN) })).toEqual([]);
  });

  it("of an earlier upgrade runs to its end", () => {
    const live = liveOf([observed(job, { verdict: done })]);
    expect(still({ jobs: { run: false, records: [record()] }, inventory: [own], live })).toEqual([
      "finish Job migrate: complete",
    ]);
  });

  it("of a failed version is deleted at once", () => {
    const both = bundleOf([job, configMap("till")]);
    const plan = planned(both, {
      jobs: { run: false, records: [record()] },
      inventory: [own],
      live: liveOf([observed(job, { verdict: runs })]),
    });
    expect(inWords(plan)).toEqual(["apply ConfigMap till: absent", "delete Job migrate"]);
  });
});

it("lists Jobs and the objects that wait for them", () => {
  const both = bundleOf([job, configMap("till"), object("v1", "Service", "shop")]);
  const failed = planned(both, {
    phases: [{ name: "migrate", objects: { kind: "Job" } }],
    jobs: { run: true, records: [{ ...record("failed"), digest: both.digest }] },
    inventory: [row(both, "migrate")],
    live: liveOf([observed(job, { verdict: broken })]),
  });
  expect(failed.failedPhase).toBe(`phase migrate: ${refName(job)} has failed`);
  expect(failed.steps).toEqual([]);
});

it("a failed Job of a noReturn phase has no result while its Pod may still change data", () => {
  const planFor = (noReturn: boolean, phase: string) => {
    const pod = observePod(object("v1", "Pod", "shop", { status: { phase } }), undefined, [], 0);
    const pods = new Map([[refName(job), [{ ...pod, revision: "uid-migrate" }]]]);
    const live = { ...liveOf([observed(job, { verdict: broken })]), pods };
    const phases = [{ name: "data", objects: { kind: "Job" }, ...(noReturn && { noReturn }) }];
    return inWords(planned(bundle, { phases, live, inventory: [own], jobs: { run: true, records: [record()] } }));
  };
  expect(planFor(true, "Running")).toEqual([expect.stringContaining("has failed, but its Pod till has not ended")]);
  expect(planFor(true, "Failed")).toEqual(["finish Job migrate: failed"]);
  expect(planFor(false, "Running")).toEqual(["finish Job migrate: failed"]);
});
