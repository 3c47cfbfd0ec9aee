/** This part of the table of reasons has those that come from people, files and other rollouts. */
import { listFirst } from "../../../shared/list-first.ts";
import { formatProgress } from "../../../shared/texts/time-text.ts";
import { isRollbackRun } from "../model/purpose.ts";
import type { Reason, ReasonKind } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import { command, type OwnView, type Rows } from "./reason-row.ts";
import { firstOf } from "./site-texts.ts";

/** Replaces the name of a rollout, run or site that the person may not see. */
const ANOTHER = "another";
const NAMED_CHANGES = 3;

/** These reasons name no site, so every role may see them. */
const OPEN = { effect: "pauses", finding: "run-paused", limited: () => null } as const;
const FAILING = { ...OPEN, finding: "run-failed" } as const;
const BY_PERSON = {
  ...OPEN,
  cause: ({ who, reason }: Reason<"person" | "fleet" | "freeze">) => `by ${who}: ${reason}`,
};

export const BLOCKER_REASONS = {
  person: {
    ...BY_PERSON,
    meaning: "A person has paused the run",
    remedy: (_, run) => `To continue, run ${command("resume", run)}`,
  },
  elsewhere: {
    ...FAILING,
    meaning: "The version has failed in another rollout",
    cause: ({ message }) => `because ${message}`,
    remedy: (_, run) => `Release a fix, or go on here anyway with ${command("resume", run)}`,
  },
  crashes: {
    ...FAILING,
    meaning: "The version crashes more than the one before it",
    cause: ({ message }) => `because ${message}`,
    remedy: (_, run) => `To accept the crashes so far and continue, run ${command("resume", run)}`,
  },
  // The message of a restore already ends with the command that lifts it.
  restore: { ...OPEN, meaning: "The hub was restored, or has lost its database", cause: byAuthor },
  fleet: {
    ...BY_PERSON,
    meaning: "A person has paused the fleet",
    remedy: () => "To continue, run `skerry fleet resume --reason TEXT`",
  },
  freeze: {
    effect: "suspends",
    meaning: "The fleet is frozen",
    cause: BY_PERSON.cause,
    remedy: () => "The run continues by itself when the freeze ends",
    limited: OPEN.limited,
  },
  file: {
    ...FAILING,
    meaning: "The rollout file is deleted or invalid",
    cause: ({ message }) => `because its file cannot be used: ${message}`,
    remedy: (_, { rollout }) => `Push a valid rollouts/${rollout}.yaml`,
  },
  staging: {
    ...FAILING,
    meaning: "A rollout in `after` has reverted the version with other values",
    cause: byAuthor,
    remedy: (_, run) => `To continue, run ${command("resume", run)}`,
    limited: limitStop,
  },
  stopped: {
    ...FAILING,
    meaning: "The version was reverted or aborted",
    cause: byAuthor,
    remedy: afterStop,
    limited: limitStop,
  },
  "stopped-change": {
    ...FAILING,
    meaning: "The version still has a change of a reverted or aborted version",
    cause: keptChange,
    // `skerry revert` would also take out what is new in this version.
    remedy: (_, run) =>
      `Take that change out of main, and release again. If it is wanted, run ${command("resume", run)}`,
    // The names of objects and fields are content, which needs a role for all sites.
    limited: ({ stopped, good, changes }, own) =>
      own.seesWholeBundle ? null : { stopped, good, changes: changes && [] },
  },
  comparing: {
    effect: "waits",
    meaning: "The hub compares the version with those that were reverted or aborted",
    sentences: () => [
      "The run waits until the hub has compared its version with the stopped ones, for which it reads the fleet repository",
    ],
    limited: OPEN.limited,
  },
  mirror: {
    effect: "suspends",
    meaning: "The hub's mirror lacks the version",
    cause: byAuthor,
    remedy: () =>
      "The run continues by itself when the mirror has the version. For the cause, run `skerry fleet status`",
    limited: OPEN.limited,
  },
  after: {
    effect: "waits",
    meaning: "A rollout in `after` has not completed and soaked with the version",
    sentences: ({ rollout, forSeconds, soakSeconds }) => [
      forSeconds === null
        ? `The run waits for rollout ${rollout} to complete with this version`
        : `The run waits for rollout ${rollout}, which has soaked for ${formatProgress(forSeconds, soakSeconds)}`,
    ],
    limited: ({ rollout, forSeconds, soakSeconds }, own) =>
      own.seesRollout(rollout) ? null : { rollout: ANOTHER, forSeconds, soakSeconds },
  },
  queued: {
    effect: "waits",
    meaning: "Another rollout updates some of the same sites first",
    sentences: ({ first: { run, rollout, site, sites }, partial }) => [
      partial
        ? `The run waits for ${run === rollout ? "another run" : run}, which updates some of the same sites`
        : `The run waits for ${run} of rollout ${rollout}, which updates the same sites`,
      !partial && { text: `They share ${firstOf([site], sites)}`, sites: [site] },
    ],
    limited: ({ first: { run, rollout } }, own) => {
      if (own.seesRollout(rollout) && own.part(null) === null) return null;
      const names = own.seesRollout(rollout) ? { run, rollout } : { run: ANOTHER, rollout: ANOTHER };
      const shared = own.sharedWith(run);
      return { first: { ...names, site: shared[0] ?? ANOTHER, sites: shared.length } };
    },
  },
} satisfies Partial<Rows<ReasonKind>>;

function keptChange({ stopped, changes }: Reason<"stopped-change">, version: string): string {
  if (stopped.join() === version) return `because another rollout has reverted or aborted ${version} with other values`;
  const others = `${stopped.join(" and ")}, which ${stopped.length === 1 ? "was" : "were"} reverted or aborted`;
  if (changes === null) return `because ${version} may have a change of ${others}, and the hub cannot read their files`;
  const names = changes.length === 0 ? "" : `: ${listFirst(changes, NAMED_CHANGES)}`;
  return `because ${version} still has a change of ${others}${names}`;
}

/** The version is probably bad, so the command that spreads it comes last. */
function afterStop(_: Reason, run: Run): string {
  const revert = isRollbackRun(run) ? "Release a fix" : `To revert it here too, run ${command("revert", run)}`;
  return `${revert}. To give this version to further sites anyway, run ${command("start", run)}`;
}

function byAuthor(reason: Reason<"restore" | "mirror" | "stopped" | "staging">): string {
  return `by ${whoPaused(reason)}: ${reason.message}`;
}

/** Returns null if the cause is what happened at the sites, or the rollout file. */
export function whoPaused(reason: Reason): string | null {
  if (reason.kind === "restore" || reason.kind === "mirror") return "hub";
  if (reason.kind !== "stopped" && reason.kind !== "staging") return "who" in reason ? reason.who : null;
  return reason.rollout === null ? "another run" : `rollout ${reason.rollout}`;
}

/** The message names the other rollout, and may name its failed sites. */
function limitStop(_: Reason, own: OwnView): { rollout: null; message: string } | null {
  return own.seesWholeBundle ? null : { rollout: null, message: "it has stopped this version" };
}
