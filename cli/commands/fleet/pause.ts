import { Command } from "commander";
import type { FleetVerbAnswer } from "../../../hub/common/contract/verb.ts";
import { freezesEndedByResume, freezeText, pauseText } from "../../../hub/common/texts/freeze-text.ts";
import { REPEATED_REQUEST } from "../../../hub/common/texts/verb-effect.ts";
import { AppError } from "../../../shared/errors.ts";
import { wantsData } from "../../../shared/output/option.ts";
import type { FleetVerb } from "../../../shared/run-verbs.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";
import { freezeTime } from "./freeze-time.ts";

const TIME_FLAGS = ["from", "until", "freeze"] as const;
const MAX_CLOCK_DIFFERENCE_MS = 300_000;

type FleetVerbOptions = VerbOptions & Partial<Record<(typeof TIME_FLAGS)[number], string>>;

export function fleetPauseCommands(context: CliContext): Command {
  const pause = new Command("pause")
    .description("pause all rollouts, and each new one, until `resume`; sites keep what they run")
    .option("--from <time>", "begin a freeze then: 2026-12-24 (midnight UTC), 2026-12-24T18:00+01:00, or 12h from now")
    .option("--until <time>", "end the freeze then; an emergency with its approvals passes a freeze");
  const resume = new Command("resume")
    .description(
      "continue the rollouts that `pause` or a restore stopped; in a terminal, it asks before it ends a freeze",
    )
    .option("--freeze <time>", "cancel only the freeze that includes this time, also before it begins");
  return new Command("fleet")
    .addCommand(withVerbOptions(pause).action((options: FleetVerbOptions) => sendVerb(context, "pause", options)))
    .addCommand(withVerbOptions(resume).action((options: FleetVerbOptions) => sendVerb(context, "resume", options)));
}

async function sendVerb(context: CliContext, verb: FleetVerb, options: FleetVerbOptions): Promise<void> {
  const { reason, who, output } = options;
  const times = TIME_FLAGS.flatMap((flag) => {
    const text = options[flag];
    return text === undefined ? [] : [[flag, freezeTime(`--${flag}`, text, context.now)] as const];
  });
  const body = { reason, ...(who && { who }), ...Object.fromEntries(times) };
  const hub = new HubClient(context, options);
  const isFreeze = times.length > 0;
  if (verb === "resume" && !isFreeze && !(await mayEndFreezes(context, hub))) {
    context.printError("nothing was changed: the fleet stays frozen");
    return context.setExitCode(1);
  }
  const answer = await hub.runFleetVerb(verb, body).catch(explainOldHub);
  if (answer.isRepeated) context.printNotes("warning", [REPEATED_REQUEST]);
  if (isFreeze && answer.now !== undefined && Math.abs(Date.parse(answer.now) - context.now) > MAX_CLOCK_DIFFERENCE_MS)
    context.printNotes("warning", [`a freeze follows the clock of the hub, which differs from yours: ${answer.now}`]);
  if (wantsData(output)) context.printData(answer);
  else context.print(...answerLines(answer, isFreeze));
}

/** Only people in a terminal are asked, so that existing scripts can still end a freeze. */
async function mayEndFreezes(context: CliContext, hub: HubClient): Promise<boolean> {
  if (context.isInteractive !== true) return true;
  const freezes = freezesEndedByResume(await hub.sites());
  if (freezes.length === 0) return true;
  context.printNotes(
    "warning",
    freezes.map((freeze) => `this ends the freeze ${freezeText(freeze)}`),
  );
  const reply = await context.readLine?.("End the freeze, and let all rollouts continue? [y/N] ");
  return /^y(es)?$/i.test(reply?.trim() ?? "");
}

function answerLines(answer: FleetVerbAnswer, isFreeze: boolean): string[] {
  const { verb, runs, left, paused, freezes = [], cancelled, isRepeated } = answer;
  const isStillPaused = verb === "resume" && paused != null;
  const isSilent = runs.length === 0 && (isFreeze || isStillPaused || isRepeated === true);
  return [
    ...(isSilent ? [] : [`${verb}d: ${runs.join(", ") || "no rollout was under way"}`]),
    ...(verb === "pause" && !isFreeze ? ["new rollouts start paused, until `skerry fleet resume`"] : []),
    ...(cancelled?.map((freeze) => `cancelled the freeze ${freezeText(freeze)}`) ?? []),
    ...(verb === "resume" && isFreeze && cancelled === undefined ? ["the freeze is cancelled"] : []),
    ...(isStillPaused ? [`the fleet stays paused ${pauseText(paused)}`] : []),
    ...freezes.filter(({ hasBegun }) => !hasBegun || verb === "pause").map((each) => `freeze ${freezeText(each)}`),
    ...left.map(({ run, why }) => `${run} stays paused${/^(by|because) /.test(why) ? "" : ":"} ${why}`),
  ];
}

/** Hubs before 0.4.0 refuse the whole request, so they never pause the fleet without the dates. */
function explainOldHub(error: unknown): never {
  if (!(error instanceof AppError) || !/unknown key "(?:from|until|freeze)"/.test(error.message)) throw error;
  throw new AppError("unsupported", "this hub is too old for a freeze, and has changed nothing", {
    fix: "upgrade the hub, or pause without dates",
  });
}
