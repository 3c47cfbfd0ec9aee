import { Command } from "commander";
import type { EventView } from "../../../shared/contract/api/fleet.ts";
import { type RolloutDetails, rolloutDetails } from "../../../shared/contract/api/rollout.ts";
import { positiveInteger } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { PHASE, runVersion } from "../../../shared/texts/labels.ts";
import { formatTime, incompleteText } from "../../../shared/texts/time-text.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { readEvents } from "../../inspect/read-events.ts";
import { waitForMain } from "../../inspect/wait-for-main.ts";
import type { Cell } from "../../output/table.ts";
import { toned } from "../../output/tone.ts";
import { withHubOptions } from "../options.ts";

type Run = RolloutDetails["runs"][number];

/** What a person did to a run. */
interface Action {
  at: string;
  who: string;
  what: string;
}

export function rolloutHistoryCommand(context: CliContext): Command {
  const command = new Command("history")
    .description("show the last runs of a rollout, and who committed, approved, paused or ended them")
    .argument("<name>", "name of the rollout")
    .option("--last <number>", "how many runs", parseCount, 5);
  return withHubOptions(command).action(async (name: string, options: HubOptions & OutputOption & { last: number }) => {
    const hub = new HubClient(context, options);
    await waitForMain(context, hub, { concern: [name] });
    const { runs, completeSince } = await hub.get(rolloutDetails, `/api/v1/rollouts/${encodeURIComponent(name)}`);
    const shown = runs.slice(0, options.last);
    const start = shown.at(-1)?.startedAt;
    const warn = (what: string, at: string): void =>
      context.printNotes("warning", [incompleteText(what, at, context.now)]);
    if (completeSince !== undefined && (shown.length < options.last || (start ?? "") < completeSince))
      warn("runs", completeSince);
    const onIncomplete = (at: string): void => warn("pauses and other commands", at);
    const events =
      start === undefined
        ? []
        : await readEvents(hub, { site: "", since: start, isNew: ({ at }) => at >= start, onIncomplete });
    const history = shown.map((run) => ({ ...run, actions: actionsOf(run, events) }));
    if (wantsData(options.output)) return context.printData(history);
    if (history.length === 0) return context.print(`${name} has no run yet`);
    context.printDetails(
      history.flatMap((run, index) => [...(index === 0 ? [] : [[""]]), ...runRows(run, context.now)]),
    );
  });
}

/**
 * Returns what people did to the run, oldest first. The start and the approvals come from the run
 * itself, because the hub keeps runs longer than events.
 */
function actionsOf(
  { id, startedAt, startedBy, reason, commit, approvals }: Run,
  events: readonly EventView[],
): Action[] {
  const start = reason === null ? `committed it in ${commit.slice(0, 9)}` : `started it: ${reason}`;
  const kept: Action[] = [
    { at: startedAt, who: startedBy ?? "unknown", what: start },
    ...approvals.map(({ at, who, reason: why, ...waves }) => ({
      at,
      who,
      what: `approved ${approvedText(waves)}: ${why}`,
    })),
  ];
  const known = new Set(kept.map(({ at, who }) => `${at} ${who}`));
  const others = events.flatMap(({ at, who, words }): Action[] => {
    const isOfRun = (words ?? "").split(/[\s:]+/).includes(id);
    return who == null || !isOfRun || known.has(`${at} ${who}`) ? [] : [{ at, who, what: words ?? "" }];
  });
  return [...kept, ...others].toSorted((a, b) => (a.at < b.at ? -1 : 1));
}

/** Names the wave as `skerry rollout approve` does. */
function approvedText({ approved, wave }: Pick<Run["approvals"][number], "approved" | "wave">): string {
  const next = wave === null ? "the end" : `the start of wave ${wave}`;
  return approved == null ? next : `wave ${approved}, for ${next}`;
}

function runRows(run: Run & { actions: Action[] }, now: number): Cell[][] {
  const { id, phase, result, since, words, counts, actions } = run;
  // Sites that are retired, or cannot run the version, were never meant to get it.
  const sites = Object.values(counts).reduce((sum, count) => sum + count, 0) - (counts.ineligible ?? 0);
  const state = result === undefined ? phase : `${result}, ${phase}`;
  const withPerson = ({ who, what }: Action) => {
    if (what.includes(who)) return what;
    return what.startsWith(id) ? `${what} by ${who}` : `${who} ${what}`;
  };
  return [
    [
      toned(id, PHASE[phase]?.tone ?? "unknown"),
      `${runVersion(run)}, ${state} since ${formatTime(since, now)}, ${counts.succeeded ?? 0} of ${sites} sites`,
    ],
    ...(phase === "superseded" || phase === "completed" ? [] : [["", words]]),
    ...actions.map((action) => [`  ${formatTime(action.at, now)}`, withPerson(action)]),
  ];
}

function parseCount(text: string): number {
  const count = Number(text);
  if (positiveInteger.safeParse(count).success) return count;
  throw new AppError("usage", `--last ${text} is not a number of runs`, { fix: "write a whole number such as 20" });
}
