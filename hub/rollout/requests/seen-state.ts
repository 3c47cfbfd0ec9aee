/**
 * Several people may work on one run. So a command can name the state that its sender has seen, and
 * the hub refuses the command if the part of that state on which it acts has changed.
 */

import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import type { Verb } from "../../../shared/run-verbs.ts";
import type { Fleet } from "../../fleet/site.ts";
import type { Blocker } from "../facts/blockers.ts";
import { dryRunOf } from "../facts/dry-run.ts";
import type { Run } from "../model/run.ts";
import type { SeenRollout } from "../model/seen-rollout.ts";
import { unapprovedSites } from "./takeover.ts";

export interface StateOfRun {
  run: Run;
  blockers: readonly Blocker[];
  file: SeenRollout | undefined;
  members: Fleet;
}

interface Command {
  verb: Verb;
  wave?: string | undefined;
  seen?: string | undefined;
}

interface Part {
  /** Returns what a person decides about, without the figures that change by themselves. */
  of(state: StateOfRun): unknown;
  matters(command: Command): boolean;
  hasChanged: string;
}

/** These verbs end a pause or lift a stop. Nobody is ever kept from stopping a run. */
const LETS_RUN_GO_ON: ReadonlySet<Verb> = new Set(["resume", "promote", "retry", "start"]);

const PARTS: readonly Part[] = [
  {
    of: ({ blockers }) =>
      blockers.map(({ reason }) => [reason.kind, reason.wave, "who" in reason && [reason.who, reason.reason]]),
    matters: ({ verb }) => LETS_RUN_GO_ON.has(verb),
    hasChanged: "a pause has begun or ended",
  },
  {
    of: ({ run, members }) =>
      unapprovedSites(run).map((site) => {
        const member = members.get(site);
        return [site, run.sites.get(site)?.why, member && dryRunOf(run, member)?.diff];
      }),
    // An approval without a wave is for the takeovers, or else for the start of the run.
    matters: ({ verb, wave }) => verb === "approve" && wave === undefined,
    hasChanged: "the takeovers that wait for an approval have changed",
  },
  {
    of: ({ file }) => file?.sha256 ?? null,
    matters: ({ verb }) => verb === "start",
    hasChanged: "the rollout file has changed",
  },
];

/** Returns a short text that is the same for equal values. */
export function fingerprintOf(value: unknown): string {
  return sha256Hex(JSON.stringify(value)).slice(0, 12);
}

export function stateIdOf(state: StateOfRun): string {
  return PARTS.map(({ of }) => fingerprintOf(of(state))).join("-");
}

/** Says what has changed, or returns null if the command acts only on what the person has seen. */
export function changeSinceSeen(command: Command, state: StateOfRun): string | null {
  const seen = command.seen?.split("-");
  if (seen === undefined) return null;
  const changed = PARTS.find(({ of, matters }, index) => matters(command) && fingerprintOf(of(state)) !== seen[index]);
  return changed?.hasChanged ?? null;
}

/** `news` are sentences that say what is true now. */
export function outdatedError(change: string, ...news: string[]): AppError {
  return new AppError("usage", [`nothing was changed, because ${change} since you looked`, ...news].join(". "), {
    fix: "look again before you decide; in the web UI, close this dialog and open it anew",
  });
}
