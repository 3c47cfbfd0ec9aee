import { setTimeout as sleep } from "node:timers/promises";
import type { ActionAnswer, ActionResultRequest, ActionRunRequest } from "../../../shared/contract/api/actions.ts";
import type { ActionRun } from "../../../shared/contract/messages/action-run.ts";
import { AppError, type ErrorCode } from "../../../shared/errors.ts";
import type { HubClient } from "../../hub-client.ts";

/** The pause can be short, because a site delays each answer while the action is running. */
const PAUSE_MS = 1_000;
/** With these errors, the hub or the site says that it has started nothing. */
const REFUSALS: ReadonlySet<ErrorCode> = new Set(["busy", "sender", "not-found"]);
/** These errors would be the same for every site. */
const MISTAKES: ReadonlySet<ErrorCode> = new Set(["usage", "unsupported"]);

export interface ActionOutcome {
  site: string;
  /** `refused` means that nothing was started, and `unknown` that the action may have run. */
  result: "succeeded" | "failed" | "unknown" | "refused" | "not-asked";
  /** The message does not name the site, so that sites with the same result can be grouped. */
  message: string;
  run: ActionRun | null;
}

interface Following {
  hub: Pick<HubClient, "action">;
  /** How long the hub or the site may stay silent. */
  patienceMs: number;
  onWait(message: string): void;
}

/** Sends the request once, and then asks for the result until the run has ended. */
export async function followAction(
  site: string,
  request: ActionRunRequest | ActionResultRequest,
  { hub, patienceMs, onWait }: Following,
): Promise<ActionOutcome> {
  const { who, bundle, action } = request;
  let { id } = request;
  let answer = await hub.action(site, "reason" in request ? "run" : "result", request).catch(asValue);
  const message = (): string => (answer instanceof AppError ? answer.message : answer.words).replace(`${site}: `, "");
  if (answer instanceof AppError && MISTAKES.has(answer.code)) throw answer;
  if (answer instanceof AppError && REFUSALS.has(answer.code))
    return { site, result: "refused", message: message(), run: null };
  for (let heardAt = performance.now(); performance.now() - heardAt < patienceMs;) {
    if (hasEnded(answer)) break;
    onWait(message());
    if (!(answer instanceof AppError)) id = answer.run?.id;
    await sleep(PAUSE_MS);
    answer = await hub.action(site, "result", { who, bundle, action, id }).catch(asValue);
    if (!(answer instanceof AppError)) heardAt = performance.now();
  }
  if (answer instanceof AppError)
    return { site, result: "unknown", message: `${action} has no result yet (${message()})`, run: null };
  const { run = null } = answer;
  if (run === null && "reason" in request)
    return {
      site,
      result: "refused",
      message: `${action} was not started, because the request was lost: try again`,
      run,
    };
  const result = run === null ? "refused" : run.state === "running" ? "unknown" : run.state;
  return { site, result, message: message(), run };
}

function hasEnded(answer: ActionAnswer | AppError): boolean {
  return answer instanceof AppError ? answer.code === "sender" : answer.run?.state !== "running";
}

function asValue(error: unknown): AppError {
  if (error instanceof AppError) return error;
  throw error;
}
