import type { RunView } from "../../../shared/contract/api/fleet.ts";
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
  // The hub does not judge a rollout whose file it cannot read.
  if (!(isStopped ?? phase !== "completed")) return true;
  context.printNotes("warning", [
    `the version in rollouts/${rollout}.yaml is stopped. This command lifts the stop, and gives that version to the sites again. To roll out new site records only, add --records-only.`,
  ]);
  return context.isInteractive !== true || (await confirm(context, "Lift the stop?"));
}
