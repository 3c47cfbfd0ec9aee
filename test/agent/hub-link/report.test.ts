import { describe, expect, it } from "vitest";
import type { CompletedStep } from "../../../agent/apply/execute-plan.ts";
import { eventOf, eventsOfSteps } from "../../../agent/hub-link/events.ts";
import {
  type BundleReportInput,
  buildReport,
  isReportDue,
  type ReportInput,
  type UnnumberedReport,
} from "../../../agent/hub-link/report.ts";
import type { ApplyPlan } from "../../../agent/plan/apply-plan.ts";
import { sqliteStore } from "../../../agent/store/sqlite.ts";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { eventBatch } from "../../../shared/contract/messages/event.ts";
import { FRAME_NAMESPACE, topicOf } from "../../../shared/contract/messages/protocol.ts";
import { REPORTED_STATES, report } from "../../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { encodeFrame } from "../../../shared/crypto/signed-message.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { noJournal } from "../../../shared/ports.ts";
import { configMap, keys, NOW } from "../../support/fleet.ts";
import { holdOf, marksOf } from "../target/sample.ts";

const BOOT = "0123456789abcdef";

function situation(bundle: Partial<BundleReportInput> = {}, changes: Partial<ReportInput> = {}): ReportInput {
  const whole: BundleReportInput = {
    bundleState: holdOf({ runs: "committed v2", previous: "v1", failed: ["v3"] }),
    marks: marksOf({ runs: "committed v2" }),
    flags: [],
    summary: { total: 3, healthy: 2, verdict: { health: "progressing", reason: "a pod is not ready" } },
    drifted: 1,
    healthyForMs: 1_999,
    waitingOn: "a pod is not ready",
    ...bundle,
  };
  const numbers = {
    boot: BOOT,
    assignment: [1, 4] as const,
    root: 2,
    record: 3,
    now: NOW,
    synced: true,
    holdReason: null,
  };
  return { ...numbers, head: null, staleSince: null, bundles: [whole], refused: [], prepared: [], ...changes };
}

describe("a report", () => {
  it("has prepared versions only if there are any", () => {
    const prepared = { bundle: "till", digest: "d".repeat(32), values: "", record: 1, diff: "e".repeat(32) };
    expect(buildReport(situation({}, { prepared: [prepared] })).prepared).toEqual([prepared]);
    expect(buildReport(situation())).not.toHaveProperty("prepared");
  });

  it("names each kept object, with the reason", () => {
    const object = "v1 PersistentVolumeClaim shop/data";
    const made = buildReport(situation({ kept: [{ object, reason: "protected", message: `${object}: is kept` }] }));
    expect(made.kept).toEqual([{ bundle: "pos", object, message: "is kept" }]);
  });

  it("has the state and health of each bundle", () => {
    const made = buildReport(situation());
    expect(made.items[0]).toEqual({
      bundle: "pos",
      digest: `v2${"0".repeat(30)}`,
      values: "",
      record: 1,
      state: "committed",
      since: "2026-11-02T08:00:00Z",
      healthyFor: 1,
      marks: [
        [1, 2],
        [1, 1],
      ],
      previous: `v1${"0".repeat(30)}`,
      failed: { digest: `v3${"0".repeat(30)}`, record: 1, code: "unhealthy" },
      waitingOn: "a pod is not ready",
      objects: { total: 3, healthy: 2, drifted: 1 },
    });
  });

  it("has a flag between an irreversible phase and the next commit", () => {
    const passed = { version: "1.2.0", pair: [1, 2] as [number, number], phase: "migrate" };
    const bundleState = { ...holdOf({ runs: "verifying v2", committed: "v1" }), passed };
    expect(buildReport(situation({ bundleState, flags: ["epoch"] })).items[0]?.flags).toEqual(["epoch", "no-return"]);
    expect(buildReport(situation()).items[0]).not.toHaveProperty("flags");
  });

  it("has the values of the previous and the failed revision, unless they are empty", () => {
    const { bundleState: hold } = situation().bundles[0] ?? {};
    if (hold?.previous === undefined || hold.previous === null) throw new Error("no previous");
    const [values, other] = ["00000000000000aa", "00000000000000bb"];
    const failed = hold.failed.map((entry) => Object.assign({}, entry, { values: other, record: 2 }));
    const made = buildReport(situation({ bundleState: { ...hold, previous: { ...hold.previous, values }, failed } }));
    expect(made.items[0]).toMatchObject({
      previousValues: values,
      failed: { digest: `v3${"0".repeat(30)}`, values: other, record: 2, code: "unhealthy" },
    });
  });

  it("leaves out empty fields, and cuts long texts", () => {
    const hold = hex(holdOf({ runs: "applying v1", committed: "none" }));
    const made = buildReport(situation({ bundleState: hold, waitingOn: "x".repeat(500) }, { assignment: null }));
    const parsed = validate(report, { number: 1, ...made }, "report");
    expect(Object.keys(made)).not.toContain("assignment");
    expect(Object.keys(made)).not.toContain("refused");
    expect(Object.keys(made.items[0] ?? {})).not.toContain("previous");
    expect(parsed.items[0]?.waitingOn).toHaveLength(200);
  });

  it.each(REPORTED_STATES)("is valid in state %s", (state) => {
    const hold = {
      ...hex(holdOf({ runs: `${state} v2` })),
      failed: [{ ...hex(holdOf({ runs: "failed v3" })).running, code: "kube" as const }],
    };
    const made = buildReport(
      situation({ bundleState: hold }, { refused: [{ bundle: "pos", digest: "a".repeat(64), code: "scope" }] }),
    );
    expect(validate(report, { number: 1, ...made }, "report").items[0]?.state).toBe(state);
  });
});

const QUIET = {
  age: 1_234_567,
  total: 0,
  watched: 1_230_987,
  day: { crashes: 0, hours: 0, watched: 86_400 },
  before: { crashes: 1, hours: 1, watched: 604_800 },
};

it.each([
  ["", undefined, 205],
  [", also with its counts of crashes", QUIET, 270],
])("a report of one bundle without changes is small%s", (_, crashes, bytes) => {
  const bundleState = {
    ...holdOf({ runs: "committed v2" }),
    running: { ...hex(holdOf({ runs: "committed v2" })).running, digest: sha256Hex(Buffer.from("running")) },
    previous: { ...hex(holdOf({ runs: "committed v1" })).running, digest: sha256Hex(Buffer.from("previous")) },
  };
  const summary = { total: 41, healthy: 41, verdict: { health: "healthy" } as const };
  const made = buildReport(
    situation(
      { bundleState, summary, drifted: 0, waitingOn: null, crashes },
      { head: 77, boot: sha256Hex(Buffer.from("boot")).slice(0, 16) },
    ),
  );
  const json = stringifySorted({ number: 4_711, ...made });
  const topic = topicOf("shops", "s-1", "up/report");
  const frame = encodeFrame({
    topic,
    namespace: FRAME_NAMESPACE["up/report"],
    json,
    format: "deflate",
    key: keys.report,
  });
  expect(frame.byteLength).toBeLessThanOrEqual(bytes);
});

describe("a report is due", () => {
  const first = buildReport(situation());
  const after = (changes: Partial<ReportInput>, bundle: Partial<BundleReportInput> = {}): UnnumberedReport =>
    buildReport(situation(bundle, changes));
  const last = { report: first, at: 1_000 };
  const counted = (total: number, watched: number): UnnumberedReport => {
    const day = { crashes: total, hours: total, watched };
    return after({}, { crashes: { age: watched, total, watched, day, before: { crashes: 0, hours: 0, watched: 0 } } });
  };

  it.each<[string, boolean, UnnumberedReport, Parameters<typeof isReportDue>[1], number]>([
    ["before there was one", true, first, null, 0],
    ["not where nothing changed", false, first, last, 1_000],
    ["not for the passing of time", false, after({ now: NOW + 5_000 }, { healthyForMs: 6_999 }), last, 6_000],
    ["when health begins to hold", true, first, { report: after({}, { healthyForMs: 0 }), at: 0 }, 1],
    ["when health breaks", true, after({}, { healthyForMs: 0 }), last, 1_001],
    ["after a crash", true, counted(2, 60), { report: counted(1, 60), at: 0 }, 1],
    ["not for counts of crashes that only grow older", false, counted(1, 90), { report: counted(1, 60), at: 0 }, 1],
    ["when the agent can no longer count crashes", true, first, { report: counted(0, 60), at: 0 }, 1],
    ["when drift is seen", true, after({}, { drifted: 2 }), last, 1_001],
    ["when another assignment was taken", true, after({ assignment: [1, 5] }), last, 1_001],
    [
      "after a refusal",
      true,
      after({ refused: [{ bundle: "pos", digest: "a".repeat(64), code: "scope" }] }),
      last,
      1_001,
    ],
    ["not just before its time", false, first, last, 60_999],
    ["at its time", true, first, last, 61_000],
  ])("%s", (_title, expected, current, before, now) => {
    expect(isReportDue(current, before, now, 60_000)).toBe(expected);
  });
});

describe("events of completed steps", () => {
  const ref = refOf(configMap("till"));
  const apply = (because: "absent" | "changed" | "drift" | "unsettled") =>
    ({ do: "apply", stage: 2, ref, object: configMap("till"), hash: "h", because }) as const;
  const remove = { do: "delete", stage: 98, ref, uid: "u", because: "pruned" } as const;
  const twenty = Array.from({ length: 20 }, () => remove);
  const kinds = (runs: string, steps: ApplyPlan["steps"], more: Partial<CompletedStep> = {}) =>
    eventsOfSteps(
      holdOf({ runs }),
      steps.map((step) => ({ step, ...more })),
    ).map(({ kind, words }) => [kind, words]);

  it("report drift in a settled bundle", () => {
    expect(kinds("committed v1", [apply("drift"), apply("absent"), apply("unsettled")])).toEqual([
      ["drift", "edited; restored"],
      ["drift", "deleted; created again"],
      ["drift", "edited or deleted; restored"],
    ]);
  });

  it("name the differences where they are known", () => {
    const found = { outcome: "applied", differences: ".data.a changed by kubectl-edit" } as const;
    expect(kinds("committed v1", [apply("drift")], found)).toEqual([
      ["drift", ".data.a changed by kubectl-edit; restored"],
    ]);
  });

  it("report drift that is not healed, but no changes of an autoscaler", () => {
    const look = { do: "look", stage: 2, ref, object: configMap("till"), hash: "h" } as const;
    expect(
      kinds("committed v1", [look, apply("drift")], { outcome: "left", differences: ".data.a changed by x" }),
    ).toEqual([
      ["drift", ".data.a changed by x; not restored: the bundle sets drift mode `report`"],
      ["drift", "contested: .data.a changed by x again and again; restored less often"],
    ]);
    expect(
      kinds("committed v1", [apply("drift")], { outcome: "kept", differences: ".spec.replicas changed by hpa" }),
    ).toEqual([]);
  });

  it("report a recreated object during an update too", () => {
    expect(kinds("applying v1", [apply("changed")], { outcome: "recreated" })).toEqual([
      ["recreated", "an immutable field changed"],
    ]);
  });

  it("report no drift of an object that a failed version never applied", () => {
    expect(kinds("failed v1", [apply("unsettled")])).toEqual([]);
  });

  it.each(["applying v1", "verifying v1", "reverting v1"])("report no drift in state %s", (runs) => {
    expect(kinds(runs, [apply("drift"), apply("absent")])).toEqual([]);
  });

  it("report deleted objects, and untracked ones only if they are gone", () => {
    const forget = { do: "forget", stage: 98, ref, gone: false } as const;
    expect(kinds("applying v1", [remove, forget])).toEqual([["pruned", undefined]]);
    expect(kinds("applying v1", [{ ...forget, gone: true }])).toEqual([["pruned", "was already deleted"]]);
  });

  it("are summed up if there are many", () => {
    expect(kinds("committed v1", twenty)).toHaveLength(20);
    expect(kinds("committed v1", [...twenty, apply("drift")])).toEqual([
      ["pruned", "20 objects"],
      ["drift", "1 objects"],
    ]);
  });

  it("are valid with any length of text", () => {
    const made = eventOf(
      "pos",
      { kind: "refused", digest: "a".repeat(64), code: "scope", words: "x".repeat(999), object: "y".repeat(600) },
      NOW,
    );
    const store = sqliteStore({ file: ":memory:", journal: noJournal });
    store.addEvents([made]);
    const [event] = validate(eventBatch, { boot: BOOT, events: store.nextEventBatch(1) }, "event").events;
    store.close();
    expect(event).toMatchObject({ bundle: "pos", digest: "a".repeat(32), at: "2026-11-02T08:00:00Z" });
    expect(event?.words).toHaveLength(300);
    expect(event?.object).toHaveLength(400);
  });
});

/** The tables use readable digests, but a report needs hexadecimal ones. */
function hex(hold: ReturnType<typeof holdOf>): typeof hold {
  const digest = hold.running.digest.replace("v", "a");
  return { ...hold, running: { ...hold.running, digest }, previous: null };
}
