import { Command } from "commander";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import type { VerbAnswer } from "../../../shared/contract/api/verb.ts";
import { AppError } from "../../../shared/errors.ts";
import { wantsData } from "../../../shared/output/option.ts";
import { VERBS, type Verb } from "../../../shared/run-verbs.ts";
import { strandedText } from "../../../shared/texts/revert-text.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import { REPEATED_REQUEST, resumesLateSites } from "../../../shared/texts/verb-effect.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { siteIdAtHub } from "../../inspect/site-names.ts";
import { waitForMain } from "../../inspect/wait-for-main.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";
import { rolloutsNamed } from "./names.ts";
import { runLine } from "./output.ts";
import { planRevert, revertOthers } from "./revert.ts";
import { mayLiftStop } from "./start.ts";
import { findRun } from "./status.ts";

interface RunVerbOptions extends VerbOptions {
  run?: string;
  wave?: string;
  site?: string;
  recordsOnly?: true;
  allRollouts?: true;
}

const DESCRIPTIONS: Readonly<Record<Verb, string>> = {
  pause: "stop assigning the version to more sites",
  resume: "continue a paused run; exit code 1 if it has another pause, or its failures pause it again",
  approve:
    "approve the open wave; the next one opens when the gate passes, too. Without --wave, approve the takeovers that wait",
  promote: "open the next wave now, without waiting for the gate",
  skip: "take one site out of the run",
  retry: "assign the version again to failed sites, and repeat the dry run where a site was not ready",
  revert: "undo one run, such as a change of values; for a bad version, use `skerry revert`",
  abort: "end the run; sites keep the version that they have",
  start: "start a new run of the file's version, which lifts a stop, or a run of new site records only",
};

export function rolloutVerbCommands(context: CliContext): Command {
  const group = new Command("rollout");
  for (const verb of Object.keys(VERBS) as Verb[]) {
    const takesBundle = verb === "pause" || verb === "resume";
    const command = group
      .command(verb)
      .description(`${DESCRIPTIONS[verb]} (phases: ${VERBS[verb].join(", ")})`)
      .argument("<name>", takesBundle ? "name of the rollout, or of its application" : "name of the rollout")
      .option("--run <id>", "run to change (default: the latest)");
    if (verb === "skip") command.requiredOption("--site <site>", "site to take out");
    else if (verb === "start") {
      command.option("--records-only", "roll out new site records on the version that each site runs; lifts no stop");
    } else {
      command.option("--wave <name>", "fail unless this wave is open; required to approve or promote a wave");
    }
    if (verb === "revert") command.option("--all-rollouts", "also revert the other rollouts that have this version");
    if (verb === "approve") command.option("--site <site>", "approve only the takeover of this site");
    withVerbOptions(command).action(async (name: string, options: RunVerbOptions) => {
      const client = new HubClient(context, options);
      if (options.run === undefined) await waitForMain(context, client, takesBundle ? {} : { concern: [name] });
      const names = takesBundle ? await rolloutsNamed(client, name) : [name];
      if (names.length === 1) await changeRun(context, client, verb, names[0] as string, options);
      else await changeAll(context, client, verb, { bundle: name, names }, options);
    });
  }
  return group;
}

async function changeRun(
  context: CliContext,
  client: HubClient,
  verb: Verb,
  name: string,
  options: RunVerbOptions,
): Promise<void> {
  const { reason, wave, who, recordsOnly, output } = options;
  if (verb === "start") {
    // The other verbs need neither Git nor site records, and start sooner without that code.
    const { waitForRecords } = await import("../../inspect/wait-for-records.ts");
    await waitForRecords(context, client);
  }
  const site = options.site && (await siteIdAtHub(client, options.site));
  const run = await findRun(client, name, options.run);
  if (verb === "start" && !recordsOnly && !(await mayLiftStop(context, client, run))) {
    context.printError("nothing was changed: the version stays stopped");
    return context.setExitCode(1);
  }
  const revert = verb === "revert" ? await planRevert(context, client, run, options.allRollouts === true) : undefined;
  if (revert === null) {
    context.printError("nothing was changed");
    return context.setExitCode(1);
  }
  const { others = [], stranded = [] } = revert ?? {};
  // A person may take minutes to answer the question whether to lift a stop.
  const seen = verb === "start" && context.isInteractive ? run.stateId : undefined;
  const body = { reason, recordsOnly, seen, ...(wave && { wave }), ...(site && { site }), ...(who && { who }) };
  // The first rollout may have been reverted already, before the person learnt of the others.
  const isDone = others.length > 0 && (run.phase === "reverting" || run.phase === "reverted");
  const changed: VerbAnswer = isDone ? run : await client.runVerb(run, verb, body);
  if (changed.isRepeated) context.printNotes("warning", [REPEATED_REQUEST]);
  if (wantsData(output)) context.printData(changed);
  else context.print(...answerLines(changed, context.now));
  if (verb === "resume") failIfStillPaused(context, run, changed);
  await revertOthers(context, client, others, options);
  if (stranded.length === 0) return;
  context.printError(strandedText(stranded));
  context.setExitCode(1);
}

function answerLines(answer: VerbAnswer, now: number): string[] {
  const ended = answer.ended?.map((each) => `${answer.id}: ended ${withLocalTimes(each, now)}`) ?? [];
  return [runLine(answer, now), ...ended];
}

/** A script must not take a run for resumed that has another pause, or has paused again. */
function failIfStillPaused(context: CliContext, before: RunView, after: RunView): void {
  if (after.phase !== "paused" || resumesLateSites(before)) return;
  const again = resumesLateSites(after) ? null : "A further resume needs another --reason.";
  const sentences = [`${after.id} is still paused.`, after.words, after.next, again];
  context.printError(sentences.filter(Boolean).join(" "));
  context.setExitCode(1);
}

/** Pauses or resumes those rollouts of an application whose last run allows it. */
async function changeAll(
  context: CliContext,
  client: HubClient,
  verb: Verb,
  { bundle, names }: { bundle: string; names: readonly string[] },
  { reason, wave, who, run: id, output }: RunVerbOptions,
): Promise<void> {
  const { runs } = await client.rollouts(id === undefined ? { last: 1 } : { run: id });
  const open = runs.filter(({ rollout, verbs }) => names.includes(rollout) && verbs.includes(verb));
  if (open.length === 0) {
    throw new AppError("busy", `no rollout of ${bundle} has a run that you can ${verb} now`, {
      fix: `run \`skerry rollout status ${bundle}\` to see the state of each one`,
    });
  }
  const changed: VerbAnswer[] = [];
  for (const run of open) {
    const answer = await client.runVerb(run, verb, { reason, wave, who });
    if (!wantsData(output)) context.print(...answerLines(answer, context.now));
    if (answer.isRepeated) context.printNotes("warning", [REPEATED_REQUEST]);
    if (verb === "resume") failIfStillPaused(context, run, answer);
    changed.push(answer);
  }
  if (wantsData(output)) context.printData(changed);
}
