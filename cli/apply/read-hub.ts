/** This file asks the hub what the planner needs. Each answer that is missing is said. */

import { setTimeout as pause } from "node:timers/promises";
import { type FilePreview, filePreview } from "../../shared/contract/api/file-preview.ts";
import type { RunView } from "../../shared/contract/api/fleet.ts";
import { AppError } from "../../shared/errors.ts";
import { ANSWER_MS } from "../agents/ask-hub.ts";
import { lastChange } from "../git/repository.ts";
import { querySites } from "../inspect/site-query.ts";
import type { HubState, OpenRollout, SitesAtHub } from "../plan/fleet-state.ts";
import type { Reading } from "./reading.ts";

/** A hub that has just started needs some seconds to read the fleet repository. */
const START_SECONDS = 30;

/** Returns null if the hub gives no answer, and says what that leaves unchecked. */
export async function ask<T>({ log }: Reading, unchecked: string, question: () => Promise<T>): Promise<T | null> {
  try {
    return await question();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    log.notice("not checked", [], `${unchecked}${error.message}`);
    return null;
  }
}

/** Few plans need the runs, but `skerry apply` must know them as they were before its own steps. */
export async function readRollouts(reading: Reading, { withRuns = false } = {}): Promise<HubState | null> {
  const { client, request } = reading;
  // A person who releases must not wait long for a hub that is down.
  const timer = request.command === "release" ? setTimeout(() => void client.close(), ANSWER_MS) : undefined;
  const list = await ask(
    reading,
    "only the hub knows what the sites run, their floors, freezes and stopped versions; ",
    async () => {
      if (!(await client.isInUse())) throw new AppError("usage", "run `skerry login`, or set SKERRY_TOKEN");
      return await (withRuns ? client.rollouts({ last: 1 }) : client.rolloutsWithoutRuns());
    },
  ).finally(() => clearTimeout(timer));
  return list && { rollouts: list.rollouts, runs: list.runs, fleet: null };
}

/** Reads the last runs of these rollouts, or of all. Each run lists all its sites. */
export async function readRuns(reading: Reading, rollouts: readonly string[] | "all"): Promise<RunView[]> {
  const read = async (): Promise<RunView[]> => {
    const runs: RunView[] = [];
    for (const rollout of rollouts === "all" ? [undefined] : rollouts)
      runs.push(...(await reading.client.rollouts({ rollout, last: 1 })).runs);
    return runs;
  };
  return (await ask(reading, "how the runs are going: ", read)) ?? [];
}

export async function readSites(reading: Reading, files: readonly string[]): Promise<SitesAtHub> {
  const { client, signing } = reading;
  const { repository } = signing.checkout;
  // The runs are read first, because a run may complete in between.
  const list = await client.rollouts({ last: 1, commit: repository.commit });
  const rows = new Map((await querySites(client, {})).map((row) => [row.id, row]));
  const changedAt = new Map<string, number>();
  for (const file of list.commit?.read === true ? [] : files)
    changedAt.set(file, 1000 * (await lastChange(repository, [file])).committedAt);
  return { list, rows, changedAt };
}

/** Returns null if the hub cannot say what it would do with this file. */
export async function previewRollback(reading: Reading, { name, text }: OpenRollout): Promise<FilePreview | null> {
  try {
    const preview = await askForPreview(reading, name, text);
    // A hub that cannot read the files of a version yet tries again after the merge.
    if (preview.isUnread) throw new AppError("unreachable", "the hub cannot tell yet");
    return preview;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // `apply` does the same without the preview, so a failed request must not fail the job.
    if (reading.request.isDryRun)
      reading.log.notice("not checked", [], `where the sites of ${name} roll back to: ${error.message}`);
    return null;
  }
}

async function askForPreview(reading: Reading, name: string, file: string, second = 0): Promise<FilePreview> {
  try {
    return await reading.client.get(filePreview, `/api/v1/rollouts/${name}/preview`, { file });
  } catch (error) {
    // An error of the connection names the hub's address, and is not worth the wait.
    const isStarting = error instanceof AppError && error.code === "unreachable" && !error.where;
    if (!isStarting || second === START_SECONDS) throw error;
    await pause(1000);
    return await askForPreview(reading, name, file, second + 1);
  }
}
