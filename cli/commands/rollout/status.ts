import { setTimeout as pause } from "node:timers/promises";
import { Command, Option } from "commander";
import type { RolloutList, RunView } from "../../../shared/contract/api/fleet.ts";
import { parseDuration } from "../../../shared/contract/documents/parse-duration.ts";
import { AppError } from "../../../shared/errors.ts";
import { lacksReason, REASON_WAIT_MS } from "../../../shared/findings/late-reason.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import type { RunPhase } from "../../../shared/run-verbs.ts";
import { command as advice } from "../../../shared/texts/behind-reasons.ts";
import { failedFirst, runVersion } from "../../../shared/texts/labels.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import { verdictOf } from "../../../shared/texts/verdict.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { dryRunResults } from "../../inspect/dry-run-results.ts";
import { outlastHub } from "../../inspect/outlast-hub.ts";
import { unreadPush, waitForMain, waitUntilRead } from "../../inspect/wait-for-main.ts";
import { withHubOptions } from "../options.ts";
import { type CommitOptions, printCommits } from "./commits.ts";
import { rolloutsNamed } from "./names.ts";
import { causeLines, runDetails, runLine, STANDING_TITLES, standingCells } from "./output.ts";
import { findRunOfCommit, findRunOfVersion, noRunStarts, type PushedOptions, withPushedOptions } from "./pushed.ts";

const POLL_MS = 2_000;
/** This is more runs than can start between two polls. */
const RUNS_PER_POLL = 20;
export const IN_PROGRESS = 3;

/**
 * 0 means that the run succeeded, 1 that it failed or waits for a person, and 3 that it is in
 * progress.
 */
const EXIT_CODES: Readonly<Record<RunPhase, number>> = {
  planned: IN_PROGRESS,
  preparing: IN_PROGRESS,
  rolling: IN_PROGRESS,
  reverting: IN_PROGRESS,
  completed: 0,
  paused: 1,
  reverted: 1,
  aborted: 1,
  superseded: 1,
};

/** A conflict with another bundle does not pause the run, but only a person can end it. */
function exitCodeOf(run: RunView): number {
  return run.phase === "rolling" && verdictOf(run).hasFailed ? 1 : (EXIT_CODES[run.phase] ?? 1);
}

interface StatusOptions extends HubOptions, PushedOptions, OutputOption {
  run?: string;
  /** With `version`, a run that already exists counts only once the hub has read this commit. */
  pushed?: string | undefined;
}

export function rolloutLsCommand(context: CliContext): Command {
  const command = new Command("ls")
    .description("list rollouts with their latest run")
    .option("--commit <hash|words>", "say how far this commit of main has come, and when it can be everywhere")
    .option("--site <site>", "with --commit: also say when this site gets it");
  return withHubOptions(command).action(async (options: CommitOptions) => {
    if (options.commit !== undefined) return printCommits(context, options.commit, options);
    if (options.site !== undefined) throw new AppError("usage", "--site needs --commit");
    const client = new HubClient(context, options);
    await waitForMain(context, client);
    const { rollouts, runs } = await client.rollouts({ last: 1 });
    const latest = rollouts
      .filter(({ removed }) => removed !== true)
      .map((rollout) => ({
        ...rollout,
        run: runs.findLast((run) => run.rollout === rollout.name) ?? null,
      }));
    if (wantsData(options.output)) return context.printData(latest);
    const rows = failedFirst(latest, ({ run }) => run).map(({ name, version, deleted, refused, run, ...standing }) => [
      name,
      run ? runVersion(run) : (version ?? "-"),
      run?.id ?? "-",
      run?.phase ?? "-",
      ...standingCells(standing),
      refused ?? (deleted ? "its file was deleted" : withLocalTimes(run?.words ?? "no run yet", context.now)),
    ]);
    context.printTable([["NAME", "VERSION", "RUN", "PHASE", ...STANDING_TITLES, "STATUS"], ...rows]);
  });
}

export function rolloutStatusCommand(context: CliContext): Command {
  const command = statusCommand("status", "show a run; exit code 0: completed, 1: stopped, 3: in progress");
  return command.action(async (name: string, options: StatusOptions) => {
    const client = new HubClient(context, options);
    // The push may add a rollout, so the names are looked up afterwards.
    if (isAboutLatest(options)) await waitUntilRead(context, client);
    const names = await rolloutsNamed(client, name);
    const all: RolloutStatus[] = [];
    for (const each of options.run === undefined ? names : [ownerOf(options.run, names)])
      all.push(await statusOf(context, client, each, options));
    const [only] = all as [RolloutStatus];
    if (!wantsData(options.output))
      context.print(all.flatMap(({ lines }, index) => (index === 0 ? lines : ["", ...lines])));
    else if (all.length > 1) context.printData(all.map(({ data }) => data));
    else if ("id" in only.data) context.printData(only.data);
    else context.printRecord(only.data);
    const codes = all.map(({ code }) => code);
    context.setExitCode(codes.includes(1) ? 1 : Math.max(...codes));
  });
}

function isAboutLatest({ run, version, commit }: StatusOptions): boolean {
  return (run ?? version ?? commit) === undefined;
}

function ownerOf(run: string, rollouts: readonly string[]): string {
  return rollouts.find((name) => run.replace(/-\d+$/, "") === name) ?? (rollouts[0] as string);
}

interface RolloutStatus {
  data: object;
  lines: string[];
  code: number;
}

async function statusOf(
  context: CliContext,
  client: HubClient,
  name: string,
  options: StatusOptions,
): Promise<RolloutStatus> {
  const missing = isAboutLatest(options) ? await missingRun(context, client, name) : null;
  if (missing === null) return statusOfRun(context, client, name, options);
  const { words, code, before } = missing;
  if (before === undefined || wantsData(options.output)) return { data: { words }, lines: [words], code };
  const { lines } = await statusOfRun(context, client, name, { ...options, run: before });
  return { data: { words }, lines: [words, "", "This is the run before:", ...lines], code };
}

/** Returns null unless the rollout's latest run is older than what was pushed. */
async function missingRun(
  context: CliContext,
  client: HubClient,
  name: string,
): Promise<{ words: string; code: number; before: string | undefined } | null> {
  const unread = await unreadPush(context, client, [name]);
  const list = await client.rollouts({ rollout: name, last: 1 });
  const run = list.runs.findLast(({ rollout }) => rollout === name);
  if (unread !== null) return { words: unread.message, code: IN_PROGRESS, before: run?.id };
  const { refused, isWaiting } = list.rollouts.find((rollout) => rollout.name === name) ?? {};
  if (refused == null || run === undefined) return null;
  if (isWaiting) return { words: refused, code: IN_PROGRESS, before: run.id };
  return hidesRefusal(run) ? { words: noRunStarts(refused).message, code: 1, before: run.id } : null;
}

/**
 * A refused file pauses an unfinished run, but a completed one looks like a success. A person
 * starts a run with only site records by hand, and may do so while the file is stopped.
 */
function hidesRefusal(run: RunView): boolean {
  return run.phase === "completed" && !run.recordsOnly;
}

async function statusOfRun(
  context: CliContext,
  client: HubClient,
  name: string,
  options: StatusOptions,
): Promise<RolloutStatus> {
  const run = await runReader(client, name, options)();
  if (typeof run === "string") return { data: { words: run }, lines: [run], code: IN_PROGRESS };
  const revert = run.verbs.includes("revert") ? await client.revertPreview(run) : null;
  const { rollouts } = await client.rollouts({ rollout: name, last: 1 });
  const rollout = rollouts.find((each) => each.name === name);
  const { stable, candidate, behind, warnings } = rollout ?? {};
  const lines = wantsData(options.output)
    ? []
    : runDetails(run, revert, context.now, await dryRunResults(client, run), rollout);
  return { data: { ...run, return: revert, stable, candidate, behind, warnings }, lines, code: exitCodeOf(run) };
}

export function rolloutWatchCommand(context: CliContext): Command {
  const command = statusCommand(
    "watch",
    "print the status of a run whenever it changes, until the run ends or pauses; it waits through approvals; exit codes as for status",
  ).option("--timeout, --for <duration>", "stop after this time, such as 30m", parseDuration);
  return command.action(async (name: string, options: StatusOptions & { for?: number }) => {
    await watchRollout(context, name, options);
  });
}

/** Sets the exit code, and returns it. */
export async function watchRollout(
  context: CliContext,
  name: string,
  options: StatusOptions & { for?: number },
): Promise<number> {
  const client = new HubClient(context, options);
  const readRun = isAboutLatest(options) ? latestRunReader(context, client, name) : runReader(client, name, options);
  const end = performance.now() + (options.for ?? Number.POSITIVE_INFINITY);
  const began = performance.now();
  let reasonsUntil = began;
  let advice: string | undefined;
  for (let printed = ""; ;) {
    const answer = await outlastHub(context, client, readRun, end);
    const run = answer.kind === "answer" ? answer.value : "the hub does not answer, so the state of the run is unknown";
    // A watch can last for days, and "tomorrow" must stay true.
    const now = context.now + performance.now() - began;
    const shown = wantsData(options.output) ? JSON.stringify(run) : statusLine(run, now);
    if (shown !== printed) printStatus({ ...context, now }, run, options);
    printed = shown;
    if (typeof run !== "string" && run.step === "soaking" && run.next !== advice && !wantsData(options.output)) {
      advice = run.next;
      context.print(advice ?? []);
    }
    const code = typeof run === "string" ? IN_PROGRESS : exitCodeOf(run);
    context.setExitCode(code);
    const remaining = end - performance.now();
    if (code === IN_PROGRESS) reasonsUntil = performance.now() + REASON_WAIT_MS;
    const awaitsReason = typeof run !== "string" && lacksReason(run) && performance.now() < reasonsUntil;
    if ((code !== IN_PROGRESS && !awaitsReason) || remaining <= 0) {
      if (code !== 0 && typeof run !== "string" && !wantsData(options.output)) context.print(causeLines(run, now));
      return code;
    }
    await pause(Math.min(POLL_MS, remaining));
  }
}

function statusCommand(name: string, description: string): Command {
  const command = new Command(name)
    .description(description)
    .argument("<name>", name === "status" ? "name of the rollout, or of its application" : "name of the rollout")
    .addOption(new Option("--run <id>", "run to show (default: the latest)").conflicts(["version", "commit"]));
  return withHubOptions(withPushedOptions(command));
}

/**
 * The returned function reads the run that the options name, or a message about what the hub still
 * waits for.
 */
function runReader(client: HubClient, name: string, options: StatusOptions): () => Promise<RunView | string> {
  const { run, version, commit, pushed } = options;
  if (commit !== undefined) {
    return async () => {
      const list = await client.rollouts({ rollout: name, last: 1, commit });
      return withCause(findRunOfCommit(list, name, commit), list);
    };
  }
  if (version === undefined) return () => findRun(client, name, run);
  let first: RolloutList | null = null;
  return async () => {
    const list = await client.rollouts({ rollout: name, last: RUNS_PER_POLL, ...(pushed && { commit: pushed }) });
    first ??= list;
    const isUnchanged = list.runs.at(-1)?.id === first.runs.at(-1)?.id;
    if (list.commit?.read === false && isUnchanged)
      return withCause(`the hub has not read commit ${pushed?.slice(0, 9)} yet`, list);
    return withCause(findRunOfVersion(list, name, version, first), list);
  };
}

/** Adds to a message about a wait why the hub cannot read the push, if the hub knows a reason. */
function withCause(run: RunView | string, { unread }: RolloutList): RunView | string {
  return typeof run === "string" && unread !== undefined ? `${run}. ${unread}` : run;
}

function printStatus(context: CliContext, run: RunView | string, options: OutputOption): void {
  if (wantsData(options.output)) context.printRecord(typeof run === "string" ? { words: run } : run);
  else context.print(statusLine(run, context.now));
}

function statusLine(run: RunView | string, now: number): string {
  return typeof run === "string" ? run : runLine(run, now);
}

/** The returned function reads no run until the hub has read what this checkout has pushed. */
function latestRunReader(context: CliContext, client: HubClient, name: string): () => Promise<RunView | string> {
  let isRead = false;
  return async () => {
    const unread = isRead ? null : await unreadPush(context, client, [name]);
    isRead = unread === null;
    return unread?.message ?? (await findNextRun(client, name));
  };
}

/**
 * Returns the latest run, or a message if the hub still waits for the version of a newer run.
 * Throws if that run has completed, but the file has changed since and starts no run.
 */
async function findNextRun(client: HubClient, name: string): Promise<RunView | string> {
  const list = await client.rollouts({ rollout: name, last: 1 });
  const { refused, isWaiting } = list.rollouts.find((rollout) => rollout.name === name) ?? {};
  if (refused != null && isWaiting) return withCause(refused, list);
  const run = runIn(list, name);
  if (refused != null && hidesRefusal(run)) throw noRunStarts(refused);
  return run;
}

/**
 * Returns the latest run of a rollout, or the run with this id. Throws `not-found` if there is
 * none.
 */
export async function findRun(client: HubClient, rollout: string, id?: string): Promise<RunView> {
  return runIn(await client.rollouts({ rollout, ...(id === undefined ? { last: 1 } : { run: id }) }), rollout, id);
}

function runIn({ rollouts, runs }: RolloutList, rollout: string, id?: string): RunView {
  const run = runs.findLast((each) => each.rollout === rollout && (id === undefined || each.id === id));
  if (run !== undefined) return run;
  const refused = rollouts.find(({ name }) => name === rollout)?.refused;
  if (refused != null) throw new AppError("not-found", `${rollout} has no run: ${refused}`);
  const message = id === undefined ? `the hub has no rollout ${rollout}` : `${rollout} has no run ${id}`;
  const ofBundle = rollouts.filter(({ bundle, removed }) => bundle === rollout && removed !== true);
  if (ofBundle.length > 0 && ofBundle.every(({ name }) => name !== rollout)) {
    throw new AppError("not-found", `${rollout} is an application, and this command needs one of its rollouts`, {
      fix: `name one of ${ofBundle.map(({ name }) => name).join(", ")}. To revert the application, run ${advice(`revert ${rollout}`)}`,
    });
  }
  const names = rollouts.map(({ name }) => name).join(", ");
  throw new AppError("not-found", message, {
    fix: `rollouts of this hub: ${names || "none"}; a new one appears after the next poll of the hub`,
  });
}
