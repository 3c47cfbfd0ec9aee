/** `rollout revert` says first what it would do, and can include other rollouts of the version. */

import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { messageOf } from "../../../shared/errors.ts";
import { wantsData } from "../../../shared/output/option.ts";
import { command } from "../../../shared/texts/behind-reasons.ts";
import { releaseName } from "../../../shared/texts/labels.ts";
import { bringsVersion, revertCommand } from "../../../shared/texts/revert-advice.ts";
import { keptVersionWarnings, otherRolloutsText, revertWarnings } from "../../../shared/texts/verb-effect.ts";
import type { CliContext } from "../../context.ts";
import type { HubClient } from "../../hub-client.ts";
import { confirm } from "../../output/confirm.ts";
import type { VerbOptions } from "../options.ts";
import { leftOutLines, runLine } from "./output.ts";

type OtherRun = Pick<RunView, "id" | "rollout">;

interface RevertPlan {
  others: readonly OtherRun[];
  /** These sites cannot roll back. */
  stranded: readonly string[];
}

/**
 * Returns null if the person declines. A deletion cannot be undone, so a person in a terminal is
 * asked. Scripts are only warned.
 */
export async function planRevert(
  context: CliContext,
  client: HubClient,
  run: RunView,
  includesOthers: boolean,
): Promise<RevertPlan | null> {
  if (!includesOthers && !run.verbs.includes("revert")) return { others: [], stranded: [] };
  const { others = [], ...own } = await client.revertPreview(run);
  const included = includesOthers ? others : [];
  const previews = [own, ...(await Promise.all(included.map((other) => client.revertPreview(other))))];
  context.printNotes("warning", [
    ...versionStays(run),
    ...previews.flatMap((preview, index) => revertWarnings(preview, (included[index - 1] ?? run).rollout)),
    ...keptVersionWarnings(run, own),
  ]);
  const left = previews.flatMap((preview) => preview.left);
  context.printNotes("warning", leftOutLines(left));
  const plan = { others: included, stranded: left.map(({ site }) => site) };
  if (others.length > included.length) {
    context.printNotes("warning", [
      `other rollouts keep ${releaseName(run)}: ${otherRolloutsText(others)}. To revert them too, run ${bringsVersion(run) ? revertCommand(run) : command(`rollout revert ${run.rollout} --run ${run.id} --all-rollouts`)}`,
    ]);
  }
  if (previews.every(({ deletes, needed }) => (deletes ?? needed) === undefined) || context.isInteractive !== true)
    return plan;
  return (await confirm(context, "Revert, and delete these objects?")) ? plan : null;
}

function versionStays({ id, bundle, recordsOnly, keepsContent }: RunView): string[] {
  if (!recordsOnly && !keepsContent) return [];
  return [
    `${id} only brought new values, so this command reverts only those, and the version of ${bundle} stays. To revert the version, run ${command(`revert ${bundle}`)}`,
  ];
}

/** A rollout that the hub refuses to revert does not keep the others on the bad version. */
export async function revertOthers(
  context: CliContext,
  client: HubClient,
  runs: readonly OtherRun[],
  { reason, who, output }: VerbOptions,
): Promise<void> {
  for (const run of runs) {
    try {
      const line = runLine(await client.runVerb(run, "revert", { reason, ...(who && { who }) }), context.now);
      if (wantsData(output)) context.printError(line);
      else context.print(line);
    } catch (error) {
      context.printError(`the revert of rollout ${run.rollout} has failed: ${messageOf(error)}`);
      context.setExitCode(1);
    }
  }
}
