/** Scripts read these kinds and fields of a run's status, so each reason has a fixed form. */
import { expect, it } from "vitest";
import { type Reason, type ReasonKind, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import { apiReason, apiStatus, reasonOfPause } from "../../../hub/rollout/status/api-status.ts";
import type { RunStatus } from "../../../shared/contract/api/run-status.ts";
import { ALL_COUNTED, sampleOf } from "./samples.ts";

const SITES = sampleOf("failed", "a");
const PROGRESS = { healthy: 2, of: 3, needed: 3, absent: ALL_COUNTED };
const MOVING = { kind: "moving", wave: "lab", healthy: 2, of: 3, needed: 3, waitingFor: SITES, ...ALL_COUNTED };
const OTHERS = { unhealthy: 1, of: 40 };

function reason(kind: ReasonKind, figures: object = {}): Reason {
  return { kind, wave: "lab", sites: SITES, ...figures } as Reason;
}

function suspect(trouble: string, figures: object = {}): Reason {
  return reason("suspect", { trouble, of: 3, since: 0, ...figures });
}

function statusOf(first: Reason, ...others: Reason[]): RunStatus {
  return apiStatus({ kind: "held", heldBy: [first, ...others] });
}

it("a suspicion appears as a wave that waits, and harm names the other bundle", () => {
  expect(statusOf(suspect("restarts"))).toStrictEqual(MOVING);
  expect(statusOf(suspect("silence"))).toMatchObject({ kind: "quorum", counted: 2, needed: 3, silent: true });
  const harm = { bundle: "base", others: OTHERS };
  expect(statusOf(suspect("harm", harm))).toStrictEqual({ ...MOVING, harm });
});

it("harm has no empty fields if a role may see neither the bundle nor the other sites", () => {
  expect(statusOf(suspect("harm"))).toStrictEqual({ ...MOVING, harm: {} });
});

it.each([
  ["a suspicion", suspect("restarts")],
  ["a rollback", reason("rolling-back")],
])("%s does not hide a broken wave or a conflict", (_title, first) => {
  expect(statusOf(first, reason("broken", PROGRESS))).toStrictEqual({ ...MOVING, broken: true });
  expect(statusOf(first, reason("conflict", PROGRESS))).toStrictEqual({ ...MOVING, conflict: true });
});

it("a reason that has a field of its own stays in front of a broken wave", () => {
  const broken = reason("broken", PROGRESS);
  expect(statusOf(suspect("harm"), broken)).toStrictEqual({ ...MOVING, harm: {} });
  expect(statusOf(reason("updating", PROGRESS), broken)).toStrictEqual(MOVING);
});

it.each<[string, object, string]>([
  ["restore", {}, "hub"],
  ["mirror", {}, "hub"],
  ["stopped", { rollout: "south" }, "rollout south"],
  ["staging", { rollout: "south" }, "rollout south"],
  ["stopped", { rollout: null }, "another run"],
])("a pause of the kind %s with %j is by %s", (kind, figures, who) => {
  const pause = { kind, ...WHOLE_RUN, message: "the cause", ...figures } as Reason;
  expect(apiReason(pause)).toEqual({ kind: "person", who, reason: "the cause" });
});

it("a pause that has no kind in the API is by the hub, and says why", () => {
  expect(apiReason(reason("restarted", { counted: 3, times: 4 }))).toEqual({
    kind: "person",
    who: "hub",
    reason: expect.stringMatching(/^(?!because).*restart/),
  });
});

it.each([
  reason("stayed-broken", { counted: 3, needed: 3 }),
  reason("cannot-pass", { counted: 3, needed: 3 }),
  reason("unhealthy-before", { leftOut: 1 }),
])("a stored pause of the kind $kind is read as it was written", (pause) => {
  expect(reasonOfPause(apiReason(pause))).toEqual(pause);
});
