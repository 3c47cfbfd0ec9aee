/** The alert rules of users match the label `reason`, so each reason keeps its released value. */
import { expect, it } from "vitest";
import { waitLabel } from "../../../hub/features/metrics/wait-label.ts";
import type { Reason, ReasonKind } from "../../../hub/rollout/model/reason.ts";
import { REASONS } from "../../../hub/rollout/status/reasons.ts";

const reason = (kind: string, trouble = "broken") => ({ kind, trouble }) as Reason;
const labelOf = (...heldBy: Reason[]) => waitLabel({ kind: "rolling" }, heldBy);

it.each<[string, ReasonKind[]]>([
  ["preparing", ["preparing"]],
  ["moving", ["updating", "conflict", "too-few-healthy", "broken", "rolling-back", "suspect"]],
  ["soaking", ["soaking"]],
  ["quorum", ["quorum", "reconnecting", "silent", "drives"]],
  ["approval", ["approval", "takeovers"]],
  ["after", ["after"]],
  ["queued", ["queued"]],
  ["paused-failures", ["failures"]],
  ["paused-cannotPass", ["cannot-pass", "stayed-broken", "harmed"]],
  ["paused-notReady", ["not-ready"]],
  ["paused-nobody", ["no-sites", "unhealthy-before", "lost-claims", "no-pods"]],
  ["paused-silent", ["too-many-offline"]],
  ["paused-file", ["file"]],
  ["paused-crashes", ["crashes"]],
  ["paused-person", ["person", "fleet", "freeze", "restore", "mirror", "elsewhere", "stopped", "staging"]],
  ["paused-person", ["restarted", "losses", "stopped-change"]],
])("the label %s stands for %j", (label, kinds) => {
  expect(kinds.map((kind) => labelOf(reason(kind)))).toEqual(kinds.map(() => label));
});

it("the label of a reason begins with `paused-` if, and only if, it pauses the run", () => {
  for (const [kind, { effect }] of Object.entries(REASONS))
    expect(labelOf(reason(kind))?.startsWith("paused-"), kind).toBe(effect === "pauses" || effect === "suspends");
});

it("suspect silence counts as a missing quorum, unless a wave is broken or in conflict", () => {
  const silence = reason("suspect", "silence");
  expect(labelOf(silence)).toBe("quorum");
  expect(labelOf(silence, reason("broken"))).toBe("moving");
  expect(labelOf(silence, reason("conflict"))).toBe("moving");
});

it("a run that nothing holds has a label only while it reverts", () => {
  expect(waitLabel({ kind: "reverting" }, [])).toBe("reverting");
  expect(waitLabel({ kind: "reverted" }, [])).toBeNull();
});
