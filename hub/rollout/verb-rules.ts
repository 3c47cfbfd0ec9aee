import { isVerbAllowed, RESULTING_PHASE, type RunVerb, VERBS, type Verb, WAVE_VERBS } from "../../shared/run-verbs.ts";
import { approvalsAfter } from "../common/waves/approvals.ts";
import { isPausedWithFleet } from "./fleet-pause.ts";
import { isAutomatic, openWave, rollbackOf } from "./phase.ts";
import type { Approval, Run, RunAction } from "./run.ts";
import { FAILURES } from "./sites/outcome.ts";
import type { SiteProgress } from "./sites/site-progress.ts";

/** `wave` and `site` may be left out where the verb does not need them. */
export function runAction(request: {
  verb: RunVerb;
  who: string;
  aliases?: readonly string[];
  reason: string;
  wave?: string | undefined;
  site?: string | undefined;
}): RunAction {
  const { verb, who, aliases, reason, wave, site = "" } = request;
  const common = { who, reason, ...(aliases && { aliases }), ...(wave !== undefined && { wave }) };
  return verb === "skip" ? { kind: verb, site, ...common } : { kind: verb, ...common };
}

/** Why a person's action is refused; null if it is allowed. */
export function refusalReason(run: Run, action: RunAction): string | null {
  const { id, phase } = run;
  const { kind, who, wave } = action;
  if (!isVerbAllowed(kind, phase.kind)) {
    return `${id} is ${phase.kind}; ${kind} is possible in these phases: ${VERBS[kind].join(", ")}`;
  }
  const index = openWave(run);
  const open = index === null ? undefined : run.plan.waves[index]?.name;
  if (wave !== undefined && wave !== open) {
    const isNext = WAVE_VERBS.has(kind) && run.plan.waves[(index ?? -1) + 1]?.name === wave;
    const fix = isNext ? `; to open ${wave}, ${kind} ${open === undefined ? "without a wave" : `wave ${open}`}` : "";
    return `wave ${wave} of ${id} is not open: ${open === undefined ? "no wave" : `wave ${open}`} is open now${fix}`;
  }
  if (WAVE_VERBS.has(kind) && open !== undefined && wave === undefined) {
    return `${kind} needs the name of the wave that is open: ${open}`;
  }
  if (kind === "approve" && run.startedBy !== undefined && isSamePerson(action, { who: run.startedBy })) {
    return `${who} started ${id}: somebody else must approve it`;
  }
  if (kind === "approve" && run.author !== undefined && isSamePerson(action, { who: run.author })) {
    return `${who} wrote the commit that ${run.target.version} was built from: somebody else must approve it`;
  }
  if (kind === "skip" && !run.sites.has(action.site)) return `${id} has no site ${action.site}`;
  return verbBlocker(run, kind);
}

/** Why a verb that the phase allows cannot be used now; null if it can. */
export function verbBlocker(run: Run, verb: Verb): string | null {
  const { id, phase, behind } = run;
  const suspended = phase.kind === "paused" ? phase.resume.to : undefined;
  if (suspended !== undefined && verb !== "resume" && verb !== "abort") {
    return `${id} was ${suspended.kind} when this hub was restored: resume it first`;
  }
  switch (verb) {
    case "promote": {
      // Otherwise two rollouts would update a site at the same time.
      if (behind != null && openWave(run) === null) return `${behind.run} also updates ${behind.site} and goes first`;
      const missing = missingApprovals(run);
      return missing === 0 ? null : `${missing} more ${missing === 1 ? "approval" : "approvals"} required`;
    }
    case "retry":
      if (phase.kind === "completed" && isPausedWithFleet(run)) return "the fleet is paused";
      return hasSiteToRetry(run) ? null : "no site to retry: none has failed";
    case "revert": {
      const rollback = rollbackOf(run);
      if (rollback !== null && !(isAutomatic(rollback) && leftSites(run))) return `${id} is ${phase.kind} already`;
      return run.back ? `${id} is a return to an older version: change the version in its file` : null;
    }
    default:
      return null;
  }
}

/** An automatic rollback has left the version at sites, which a person's revert may take back. */
function leftSites({ takesBack, repeats, target }: Run): boolean {
  return (takesBack === false && repeats !== "records") || target.noReturn === true;
}

/** The same person asked for the same before, and may not have received the answer. */
export function isAlreadyDone({ phase }: Run, { kind, who, reason }: RunAction): boolean {
  if (RESULTING_PHASE[kind] !== (phase.kind === "reverted" ? "reverting" : phase.kind)) return false;
  const cause = "because" in phase ? phase.because : phase;
  return "who" in cause && cause.who === who && cause.reason === reason;
}

type Named = Pick<Approval, "who" | "aliases">;

/** In doubt they are one: another person can approve, but an approval cannot be taken back. */
function isSamePerson(a: Named, b: Named): boolean {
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

const EMERGENCY_APPROVALS = 2;

/**
 * The approvals for the wave with this index. The index after the last wave is the end of the run.
 */
export function approvalsFor(run: Run, wave: number): { needed: number; given: readonly Approval[] } {
  const { plan, spec, approvals = [] } = run;
  const neededFirst = spec.lane === "emergency" ? EMERGENCY_APPROVALS : 0;
  const changesSites = wave < (run.unchangedFrom ?? Number.POSITIVE_INFINITY);
  const neededLater = changesSites ? approvalsAfter(spec, plan.waves[wave - 1]?.name) : 0;
  const needed = wave === 0 ? neededFirst : neededLater;
  return { needed, given: approvals.filter(({ opens }) => opens === wave) };
}

function missingApprovals(run: Run): number {
  const { needed, given } = approvalsFor(run, (openWave(run) ?? -1) + 1);
  return Math.max(0, needed - given.length);
}

/** The same run if this person has approved the wave before. */
export function withApproval(run: Run, { who, aliases, reason }: RunAction, at: number): Run {
  const person = { who, ...(aliases && { aliases }) };
  const opens = (openWave(run) ?? -1) + 1;
  const { approvals = [] } = run;
  if (approvals.some((approval) => approval.opens === opens && isSamePerson(approval, person))) return run;
  return { ...run, approvals: [...approvals, { opens, ...person, reason, at }] };
}

function hasSiteToRetry({ sites }: Run): boolean {
  for (const [, progress] of sites) if (canRetry(progress)) return true;
  return false;
}

export function canRetry({ outcome, notReady }: SiteProgress): boolean {
  return notReady === true || FAILURES.has(outcome);
}
