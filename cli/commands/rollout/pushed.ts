import { type Command, Option } from "commander";
import type { RolloutList, RolloutView, RunView } from "../../../shared/contract/api/fleet.ts";
import { AppError } from "../../../shared/errors.ts";

/** This file identifies a run by what was pushed to `main`, which is what a pipeline knows. */
export interface PushedOptions {
  version?: string;
  commit?: string;
}

export function withPushedOptions(command: Command): Command {
  return command
    .option("--version <version>", "wait until the hub has read this version in the rollout file")
    .addOption(
      new Option("--commit <sha>", "wait until the hub has read this commit of main")
        .argParser(parseCommit)
        .conflicts("version"),
    );
}

function parseCommit(text: string): string {
  if (/^[0-9a-f]{7,64}$/i.test(text)) return text.toLowerCase();
  throw new AppError("usage", `--commit ${text} is not a commit`, { fix: "write at least 7 hexadecimal digits" });
}

/**
 * Returns the run that the commit started, or a message about what the hub still waits for. Throws
 * if no run will start.
 */
export function findRunOfCommit({ rollouts, runs, commit }: RolloutList, name: string, sha: string): RunView | string {
  if (commit?.read !== true) return `the hub has not read commit ${sha} yet`;
  if (commit.changedSince.includes(name)) {
    throw new AppError("busy", `a later commit changed rollouts/${name}.yaml`, {
      where: sha,
      fix: `run \`skerry rollout status ${name}\` to see the current run`,
    });
  }
  const rollout = rollouts.find((each) => each.name === name);
  if (rollout === undefined) throw new AppError("not-found", `the commit has no rollouts/${name}.yaml`);
  // The present run lacks what was merged, so its success would say nothing about the commit.
  if (rollout.waiting !== undefined) {
    throw new AppError("busy", `the commit has started no run, because ${rollout.waiting.version} waits for its turn`, {
      where: sha,
      fix: `run \`skerry fleet status\` to see when it can start`,
    });
  }
  return startedRun(rollout, runs);
}

/**
 * Works like `findRunOfCommit`, but for a version. `first` is the hub's first answer, which is
 * needed to recognize new runs.
 */
export function findRunOfVersion(
  { rollouts, runs }: RolloutList,
  name: string,
  version: string,
  first: RolloutList,
): RunView | string {
  const rollout = rollouts.find((each) => each.name === name);
  if (rollout?.version === version) return startedRun(rollout, runs);
  // The next commit may have superseded the run before it was seen here.
  const superseded = runs.findLast((run) => run.rollout === name && run.version === version && !run.recordsOnly);
  if (superseded !== undefined && first.runs.every(({ id }) => id !== superseded.id)) return superseded;
  const refused = rollout?.refused ?? null;
  if (
    refused !== null &&
    !rollout?.isWaiting &&
    refused !== first.rollouts.find((each) => each.name === name)?.refused
  ) {
    throw noRunStarts(refused);
  }
  const until = rollout?.version == null ? "" : `; it still has ${rollout.version}`;
  return `waiting for the hub to read version ${version} in rollouts/${name}.yaml${until}`;
}

function startedRun({ name, refused, isWaiting, deleted }: RolloutView, runs: readonly RunView[]): RunView | string {
  if (deleted) throw new AppError("not-found", `rollouts/${name}.yaml was deleted`);
  if (refused !== null && isWaiting) return refused;
  if (refused !== null) throw noRunStarts(refused);
  return runs.findLast((run) => run.rollout === name) ?? `rollout ${name} has no run yet`;
}

export function noRunStarts(refused: string): AppError {
  return new AppError("not-found", `no run starts: ${refused}`);
}
