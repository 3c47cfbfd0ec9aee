import type { RunStatus } from "../common/contract/run-status.ts";
import { approvalsAfter } from "../common/waves/approvals.ts";
import { type Approval, openWave, type Run } from "./run.ts";

const EMERGENCY_APPROVALS = 2;

/**
 * The approvals for the wave with this index. The index after the last wave is the end of the run.
 */
export function approvalsFor(run: Run, wave: number): { needed: number; given: readonly Approval[] } {
  const { plan, spec, approvals = [], provenFrom = Number.POSITIVE_INFINITY } = run;
  const neededFirst = spec.lane === "emergency" ? EMERGENCY_APPROVALS : 0;
  const neededLater = wave < provenFrom ? approvalsAfter(spec, plan.waves[wave - 1]?.name) : 0;
  return { needed: wave === 0 ? neededFirst : neededLater, given: approvals.filter(({ opens }) => opens === wave) };
}

/** The approvals that the wave with this index lacks; null if it has them. */
export function missingApproval(run: Run, wave: number): Extract<RunStatus, { kind: "approval" }> | null {
  const { needed, given } = approvalsFor(run, wave);
  if (given.length >= needed) return null;
  const passed = run.plan.waves[wave - 1]?.name ?? null;
  return { kind: "approval", wave: passed, given: given.map(({ who }) => who), needed, notBy: run.startedBy ?? null };
}

/** The same run if this person has approved the wave before. */
export function withApproval(run: Run, { who, aliases, reason }: Named & { reason: string }, at: number): Run {
  const person = { who, ...(aliases && { aliases }) };
  const opens = (openWave(run) ?? -1) + 1;
  const { approvals = [] } = run;
  if (approvals.some((approval) => approval.opens === opens && isSamePerson(approval, person))) return run;
  return { ...run, approvals: [...approvals, { opens, ...person, reason, at }] };
}

type Named = Pick<Approval, "who" | "aliases">;

/** In doubt they are one: another person can approve, but an approval cannot be taken back. */
export function isSamePerson(a: Named, b: Named): boolean {
  const names = namesOf(a);
  return namesOf(b).some((name) => name !== "" && names.includes(name));
}

/**
 * A name may be followed by how it is known: `ada (by the hub's token)`. Git names an author as in
 * `Ada <ada@example.com>`, and GitHub may hide the address: `12+ada@users.noreply.github.com`.
 */
function namesOf({ who, aliases = [] }: Named): string[] {
  return [...who.replace(/ \(by .*\)$/, "").split(/[<>]/), ...aliases].map((name) =>
    name
      .trim()
      .toLowerCase()
      .replace(/^(?:\d+[+-])?([^@]+)@users\.noreply\..+$/, "$1")
      .replaceAll(/\s+/g, "-"),
  );
}
