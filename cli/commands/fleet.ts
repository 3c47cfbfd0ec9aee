import { Command } from "commander";
import type { FleetVerbAnswer } from "../../hub/common/contract/verb.ts";
import { freezeText, pauseText } from "../../hub/common/texts/freeze-text.ts";
import { AppError } from "../../shared/errors.ts";
import type { FleetVerb } from "../../shared/run-verbs.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { fleetEventsCommand } from "./fleet-events.ts";
import { fleetStatusCommand } from "./fleet-status.ts";
import { freezeTime } from "./freeze-time.ts";
import { type VerbOptions, withVerbOptions } from "./options.ts";

const TIME_FLAGS = ["from", "until", "freeze"] as const;
const MAX_CLOCK_DIFFERENCE_MS = 300_000;

type FleetVerbOptions = VerbOptions & Partial<Record<(typeof TIME_FLAGS)[number], string>>;

export function fleetCommand(context: CliContext): Command {
  const pause = new Command("pause")
    .description("pause all rollouts, and each new one, until `resume`; sites keep what they run")
    .option("--from <time>", "begin a freeze then: 2026-12-24 (midnight UTC), 2026-12-24T18:00+01:00, or 12h from now")
    .option("--until <time>", "end the freeze then; an emergency with its approvals passes a freeze");
  const resume = new Command("resume")
    .description(
      "continue the rollouts that `pause` or a restore stopped; those with a reason of their own stay paused",
    )
    .option("--freeze <time>", "cancel only the freeze that includes this time, also before it begins");
  return new Command("fleet")
    .description("see what happens in the whole fleet, and stop all rollouts")
    .addCommand(fleetStatusCommand(context))
    .addCommand(fleetEventsCommand(context))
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
  const answer = await new HubClient(context, options).runFleetVerb(verb, body).catch(explainOldHub);
  const isFreeze = times.length > 0;
  if (isFreeze && answer.now !== undefined && Math.abs(Date.parse(answer.now) - context.now) > MAX_CLOCK_DIFFERENCE_MS)
    context.printNotes("warning", [`a freeze follows the clock of the hub, which differs from yours: ${answer.now}`]);
  if (output === "json") context.printJson(answer);
  else context.print(...answerLines(answer, isFreeze));
}

function answerLines({ verb, runs, left, paused, freezes = [] }: FleetVerbAnswer, isFreeze: boolean): string[] {
  const isStillPaused = verb === "resume" && paused != null;
  const isSilent = runs.length === 0 && (isFreeze || isStillPaused);
  return [
    ...(isSilent ? [] : [`${verb}d: ${runs.join(", ") || "no rollout was under way"}`]),
    ...(verb === "pause" && !isFreeze ? ["new rollouts start paused, until `skerry fleet resume`"] : []),
    ...(verb === "resume" && isFreeze ? ["the freeze is cancelled"] : []),
    ...(isStillPaused ? [`the fleet stays paused ${pauseText(paused)}`] : []),
    ...freezes.filter(({ hasBegun }) => !hasBegun || verb === "pause").map((each) => `freeze ${freezeText(each)}`),
    ...left.map(({ run, why }) => `${run} stays paused: ${why}`),
  ];
}

/** Hubs before 0.4.0 refuse the whole request, so none of them pauses without the dates. */
function explainOldHub(error: unknown): never {
  if (!(error instanceof AppError) || !/unknown key "(?:from|until|freeze)"/.test(error.message)) throw error;
  throw new AppError("unsupported", "this hub is too old for a freeze, and has changed nothing", {
    fix: "upgrade the hub, or pause without dates",
  });
}
