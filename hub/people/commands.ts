import type { Origin } from "../../shared/audit/entry.ts";
import type { SiteChange } from "../../shared/contract/api/verb.ts";
import type { LogQuery } from "../../shared/contract/messages/site-logs.ts";
import type { OperationRequest, OperationResult } from "../../shared/contract/messages/site-operation.ts";
import type { FleetVerb, SiteVerb, Verb } from "../../shared/run-verbs.ts";
import type { Freeze } from "../fleet/pause-entry.ts";
import type { BundleRevertRequest } from "../rollout/requests/revert-bundle.ts";

/** What people can ask the hub to do, and the answers that they get. */

export interface RunCommand {
  run: string;
  /** `start` starts a new run of the rollout; `run` is then the last one. */
  verb: Verb;
  who: string;
  reason: string;
  /** Tells a new request from a repetition with the same reason. */
  id?: string | undefined;
  /** The `stateId` of the run that the person saw. */
  seen?: string | undefined;
  /** The wave that the person saw open. */
  wave?: string | undefined;
  /** Of `approve`: other names and addresses that may be those of `who`. */
  aliases?: readonly string[];
  /** Of `skip`. */
  site?: string | undefined;
  /** With `start`, the run brings new site records only, and each site keeps its version. */
  recordsOnly?: true | undefined;
  /** The person has no role without limits for this verb. */
  isLimited?: boolean;
  /**
   * Some sites of the bundle are outside the person's role. So `resume` accepts no crashes, and
   * `revert` and `abort` stop the version in no other rollout.
   */
  lacksSites?: boolean;
  origin?: Origin;
}

/** Asks what the revert of a bundle would do. */
export interface RevertQuestion extends BundleRevertRequest {
  /** Limits the answer to these sites. */
  sites?: Pick<ReadonlySet<string>, "has">;
}

export interface RevertCommand extends RevertQuestion {
  /** The `stateId` of the preview that the person saw. */
  seen?: string | undefined;
  who: string;
  reason: string;
  origin?: Origin;
}

export interface SiteCommand {
  site: string;
  verb: SiteVerb | "revert";
  who: string;
  reason: string;
  /** Only for these bundles; left out: all. `revert` needs exactly one. */
  bundles?: readonly string[];
  /** Of `revert`: the version to which the person expects the site to roll back. */
  to?: string | undefined;
  /** Of `release`: the time in ms at which the person saw the site's holds. */
  seenAt?: number | undefined;
  /** The person has no role without limits for this verb. */
  isLimited?: boolean;
  origin?: Origin;
}

/** Marks trouble as known until a time in ms. With null, it removes these marks. */
export interface KnownCommand {
  marks: readonly { site: string; cause: string; bundle?: string | undefined; subjects?: readonly string[] }[];
  until: number | null;
  who: string;
  reason: string;
  origin?: Origin;
}

export interface LogCommand {
  site: string;
  query: LogQuery;
  who: string;
  origin: Origin;
}

export interface OperationCommand {
  site: string;
  request: OperationRequest;
  who: string;
  /** Reading the result of an action needs no reason. */
  reason: string | null;
  origin: Origin;
}

/** Says which verb a person's role must allow for each request. */
export const VERB_OF_OPERATION = {
  restart: "restart",
  suspend: "suspend",
  resume: "suspend",
  run: "run",
  result: "run",
} as const satisfies Record<OperationRequest["do"], string>;

/** Without an answer, the site may have done it or not. */
export type OperationOutcome = OperationResult | { isUnanswered: true };

/** Pauses or resumes all rollouts. */
export interface FleetCommand {
  verb: FleetVerb;
  who: string;
  reason: string;
  /** Either of them makes a `pause` a freeze, ms. */
  from?: number;
  until?: number;
  /** `resume` cancels only the freezes that include this time. */
  freeze?: number;
  /** `resume` only overrules the hub's suspicion of its own clock. */
  trustsHubClock?: true;
  /** Tells a new request from a repetition with the same reason. */
  id?: string | undefined;
  /** The pauses or freezes that the person saw before `resume`. */
  pauses?: readonly { who: string; reason: string }[] | undefined;
  origin?: Origin;
}

export interface CommandOutcome {
  /** The command was carried out before, so it has changed nothing now. */
  isRepeated?: true;
  /** Names each pause or wait that the command has ended. */
  ended?: string[];
}

export interface FleetCommandResult extends CommandOutcome {
  /** The runs that it paused or resumed. */
  runs: string[];
  /** Runs that stay paused, each with all of its own pauses. */
  left: { run: string; why: string }[];
  /** The freezes that `resume` ended. */
  cancelled?: readonly Freeze[];
  /** The changes that had waited since an upgrade of the hub, and those that still wait. */
  allowed?: SiteChange[];
  waiting?: SiteChange[];
}
