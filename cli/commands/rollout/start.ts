import type { RunView } from "../../../shared/api/fleet.ts";
import { AppError } from "../../../shared/errors.ts";
import type { CliContext } from "../../context.ts";
import type { HubClient } from "../../hub-client.ts";
import { confirm } from "../../output/confirm.ts";

/**
 * Warns if `start` lifts a stop, and returns false if the person does not want that. Only people in
 * a terminal are asked, so that existing scripts still work.
 */
export async function mayLiftStop(context: CliContext, hub: HubClient, run: RunView): Promise<boolean> {
  const { rollout, phase, verbs } = run;
  if (!verbs.includes("start")) return true;
  const { rollouts } = await hub.rollouts({ rollout, last: 1 });
  const isStopped = rollouts.find(({ name }) => name === rollout)?.isStopped;
  // Hubs before 0.6.0 do not say whether the version is stopped, and cannot send records alone.
  if (!(isStopped ?? phase !== "completed")) return true;
  const advice = isStopped === undefined ? "" : " To roll out new site records only, add --records-only.";
  context.printNotes("warning", [
    `the version in rollouts/${rollout}.yaml is stopped. This command lifts the stop, and gives that version to the sites again.${advice}`,
  ]);
  return context.isInteractive !== true || (await confirm(context, "Lift the stop?"));
}

/** Hubs before 0.6.0 refuse the whole request, so they never start a stopped version instead. */
export function explainOldHub(error: unknown): never {
  if (!(error instanceof AppError) || !error.message.includes('unknown key "recordsOnly"')) throw error;
  throw new AppError("unsupported", "this hub is too old for --records-only, and has changed nothing", {
    fix: "upgrade the hub. Without the option, the sites also get the version in the file, even if it was reverted",
  });
}
