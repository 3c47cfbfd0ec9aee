import type { Reason } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import { approvalGate, startApprovalGate, withTakeoversFirst } from "./approval-gate.ts";
import type { EntryGate, Gate, GateInput } from "./gate.ts";
import { lossGate } from "./losses.ts";
import { lostClaimGate } from "./lost-claims.ts";
import { noPodsAfterOtherRolloutGate, noPodsGate } from "./no-pods.ts";
import { brokenGate, silentGate } from "./passed-gate.ts";
import { staysBrokenGate } from "./stays-broken.ts";
import { troubleGate } from "./trouble-gate.ts";
import { failureGate, offlineGate, waveGate } from "./wave-gate.ts";

/**
 * A gate guards either the entry into a wave, or the end of the open wave. The last wave has an
 * end, too, which completes the run. People see the reasons in this order.
 */
const GATES: readonly ({ guards: "entry"; check: EntryGate } | { guards: "end"; check: Gate })[] = [
  { guards: "entry", check: startApprovalGate },
  { guards: "entry", check: noPodsAfterOtherRolloutGate },
  { guards: "end", check: offlineGate },
  { guards: "end", check: failureGate },
  { guards: "end", check: troubleGate },
  { guards: "end", check: brokenGate },
  { guards: "end", check: waveGate },
  { guards: "end", check: staysBrokenGate },
  { guards: "end", check: lostClaimGate },
  { guards: "end", check: noPodsGate },
  { guards: "end", check: lossGate },
  { guards: "end", check: approvalGate },
  { guards: "end", check: silentGate },
];

/** Returns the reasons why the wave with this index may not open at the time `now`. */
export function reasonsAgainstEntry(run: Run, index: number, now: number): Reason[] {
  const wave = run.plan.waves[index]?.name;
  if (wave === undefined) return [];
  return GATES.flatMap((gate) => (gate.guards === "entry" ? gate.check({ run, index, wave, now }) : []));
}

/** Returns the reasons why the open wave may not end, or a run in which a gate has noted a fact. */
export function reasonsAgainstEnd(input: Omit<GateInput, "found">): ReturnType<Gate> {
  const found: Reason[] = [];
  for (const gate of GATES) {
    const result = gate.guards === "end" ? gate.check({ ...input, found }) : [];
    if ("run" in result) return result;
    found.push(...result);
  }
  return withTakeoversFirst(found);
}
