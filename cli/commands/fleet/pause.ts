import { Command, Option } from "commander";
import type { FleetView } from "../../../shared/contract/api/fleet.ts";
import type { FleetVerbAnswer, SiteChange } from "../../../shared/contract/api/verb.ts";
import { wantsData } from "../../../shared/output/option.ts";
import type { FleetVerb } from "../../../shared/run-verbs.ts";
import { freezesEndedByResume, freezeText, pauseText, unfinishedTexts } from "../../../shared/texts/freeze-text.ts";
import { formatTime, withLocalTimes } from "../../../shared/texts/time-text.ts";
import { changeTexts, upgradeWaitLines } from "../../../shared/texts/upgrade-text.ts";
import { REPEATED_REQUEST } from "../../../shared/texts/verb-effect.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { readStatus } from "../../inspect/read-status.ts";
import { confirm } from "../../output/confirm.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";
import { freezeTime } from "./freeze-time.ts";

const TIME_FLAGS = ["from", "until", "freeze"] as const;
const MAX_CLOCK_DIFFERENCE_MS = 300_000;
const LOST_REVERTS = "the hub was restored, and does not know whether a version was reverted after the backup";

type FleetVerbOptions = VerbOptions & Partial<Record<(typeof TIME_FLAGS)[number], string>> & { trustHubClock?: true };

export function fleetPauseCommands(context: CliContext): Command {
  const pause = new Command("pause")
    .description("pause all rollouts, and each new one, until `resume`; sites keep what they run")
    .option("--from <time>", "begin a freeze then: 2026-12-24 (midnight UTC), 2026-12-24T18:00+01:00, or 12h from now")
    .option("--until <time>", "end the freeze then; an emergency with its approvals passes a freeze");
  const resume = new Command("resume")
    .description(
      "continue what `pause`, a restore or an upgrade of the hub holds; in a terminal, it asks before it ends a freeze",
    )
    .option("--freeze <time>", "cancel only the freeze that includes this time, also before it begins")
    .addOption(
      new Option(
        "--trust-hub-clock",
        "only let windows open, although the sites disagree with the hub's clock",
      ).conflicts("freeze"),
    );
  return new Command("fleet")
    .addCommand(withVerbOptions(pause).action((options: FleetVerbOptions) => sendVerb(context, "pause", options)))
    .addCommand(withVerbOptions(resume).action((options: FleetVerbOptions) => sendVerb(context, "resume", options)));
}

async function sendVerb(context: CliContext, verb: FleetVerb, options: FleetVerbOptions): Promise<void> {
  const { reason, who, output, trustHubClock } = options;
  const times = TIME_FLAGS.flatMap((flag) => {
    const text = options[flag];
    return text === undefined ? [] : [[flag, freezeTime(`--${flag}`, text, context.now)] as const];
  });
  const body = { reason, ...(who && { who }), ...(trustHubClock && { trustHubClock }), ...Object.fromEntries(times) };
  const hub = new HubClient(context, options);
  const isFreeze = times.length > 0;
  const declined = verb === "resume" && !isFreeze && !trustHubClock ? await askBeforeResume(context, hub) : null;
  if (declined !== null) {
    context.printError(`nothing was changed: ${declined}`);
    return context.setExitCode(1);
  }
  const answer = await hub.runFleetVerb(verb, body);
  if (answer.isRepeated) context.printNotes("warning", [REPEATED_REQUEST]);
  if (isFreeze && Math.abs(Date.parse(answer.now) - context.now) > MAX_CLOCK_DIFFERENCE_MS)
    context.printNotes("warning", [
      `a freeze follows the clock of the hub, which differs from yours: ${formatTime(answer.now, context.now)}`,
    ]);
  if (wantsData(output)) context.printData(answer);
  else if (trustHubClock) context.print("windows open by the hub's clock again");
  else context.print(...answerLines(answer, isFreeze, context.now));
}

/**
 * Says beforehand what `resume` sets off. Returns what stays as it is if the person declines, and
 * otherwise null. Only people in a terminal are asked, so that existing scripts keep working.
 */
async function askBeforeResume(context: CliContext, hub: HubClient): Promise<string | null> {
  const fleet = context.isInteractive ? await readPauses(hub) : await readPauses(hub).catch(() => null);
  if (fleet === null) return null;
  const changes = changeTexts(changesAfterRestore(fleet)).map((change) => `this allows the change of ${change}`);
  if (changes.length > 0) {
    context.printNotes("warning", [LOST_REVERTS, ...changes]);
    const mayGoOn = !context.isInteractive || (await confirm(context, "Let these sites catch up?"));
    return mayGoOn ? null : "the rollouts stay paused";
  }
  const freezes = freezesEndedByResume(fleet).map(
    (freeze) => `this ends the freeze ${freezeText(freeze, context.now)}`,
  );
  if (!context.isInteractive || freezes.length === 0) return null;
  context.printNotes("warning", freezes);
  return (await confirm(context, "End the freeze, and let all rollouts continue?")) ? null : "the fleet stays frozen";
}

type Pauses = Pick<FleetView, "paused" | "freezes" | "restored" | "runs" | "sites" | "rollouts">;

/** The sites matter only after a restore, and a very large fleet does not fit into one answer. */
async function readPauses(hub: HubClient): Promise<Pauses> {
  const { isRestored, paused, freezes } = await readStatus(hub);
  return isRestored ? await hub.sites() : { paused, freezes, runs: [], sites: [], rollouts: [] };
}

/** Lists who catches up after a restore, unless `resume` first ends a pause without dates. */
function changesAfterRestore({ paused, sites, rollouts }: Pauses): SiteChange[] {
  if (paused?.by.some(({ isFreeze }) => !isFreeze)) return [];
  return sites.flatMap(({ id, bundles, behind }) =>
    behind.flatMap(({ rollout, bundle, reason }) => {
      const from = bundles.find((each) => each.bundle === bundle)?.version ?? null;
      const to = rollouts.find(({ name }) => name === rollout)?.stable?.version;
      return reason === "restore" && to !== undefined ? [{ site: id, rollout, bundle, from, to }] : [];
    }),
  );
}

function answerLines(answer: FleetVerbAnswer, isFreeze: boolean, now: number): string[] {
  const { verb, runs, left, paused, freezes, cancelled, allowed = [], waiting = [], ended = [], isRepeated } = answer;
  const isStillPaused = verb === "resume" && paused !== null;
  const isSilent = runs.length === 0 && (isFreeze || isStillPaused || isRepeated === true || allowed.length > 0);
  return [
    ...(isSilent ? [] : [`${verb}d: ${runs.join(", ") || "no rollout was under way"}`]),
    ...(verb === "pause" && !isFreeze ? ["new rollouts start paused, until `skerry fleet resume`"] : []),
    ...(cancelled?.map((freeze) => `cancelled the freeze ${freezeText(freeze, now)}`) ?? []),
    ...(isStillPaused ? [`the fleet stays paused ${withLocalTimes(pauseText(paused), now)}`] : []),
    ...freezes
      .filter(({ hasBegun }) => !hasBegun || verb === "pause")
      .flatMap((each) => [`freeze ${freezeText(each, now)}`, ...unfinishedTexts(each.unfinished)]),
    ...ended.map((each) => `ended ${each}`),
    ...left.map(({ run, why }) => `${run} stays paused ${withLocalTimes(why, now)}`),
    ...changeTexts(allowed).map((change) => `allowed the change of ${change}`),
    ...upgradeWaitLines(waiting),
  ];
}
