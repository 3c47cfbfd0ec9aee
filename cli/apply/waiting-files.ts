/** This file reads and writes the lists of the versions that wait for a rollout's run. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { listFolder } from "../../shared/files/list-folder.ts";
import {
  formatWaitingFile,
  NOTHING_WAITS,
  parseWaitingFile,
  type WaitingFile,
  waitingPath,
} from "../../shared/promotion/waiting-file.ts";
import { saveDraft } from "../checkout/draft.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import type { Comparison } from "./comparison.ts";

/** A broken list must not hold up a fix or a revert, so it counts as empty. */
export async function readWaitingFile(folder: string, rollout: string): Promise<WaitingFile> {
  return parseWaitingFile(await readTextOrEmpty(join(folder, waitingPath(rollout)))) ?? NOTHING_WAITS;
}

export function waitingEdit(rollout: string, list: WaitingFile): [file: string, text: string | null] {
  return [waitingPath(rollout), formatWaitingFile(list)];
}

/** Writes the list into the work tree, and returns its path. */
export async function saveWaitingFile(
  { context, checkout }: SigningContext,
  rollout: string,
  list: WaitingFile,
): Promise<string> {
  await saveDraft(
    { folder: checkout.repository.folder, edits: new Map([waitingEdit(rollout, list)]) },
    context.journal,
  );
  return waitingPath(rollout);
}

/** The hub would go on showing versions that no job will start. */
export async function dropUnusedLists({ signing, rollouts, folders, step }: Comparison): Promise<void> {
  const { checkout } = signing;
  const { folder } = checkout.repository;
  for (const entry of await listFolder(join(folder, "rollouts"))) {
    const name = /^(.*)\.waiting\.json$/.exec(entry)?.[1];
    if (name === undefined) continue;
    const rollout = rollouts.find((each) => each.name === name);
    const owners = folders.filter(({ source }) => source.name === rollout?.spec.bundle);
    // A file or a folder that cannot be read may still need its list.
    const hasNoFolder = owners.length > 0 && owners.every((each) => each.rollouts?.every((own) => own !== rollout));
    const isLeft = hasNoFolder && (await readWaitingFile(folder, name)).waiting.length > 0;
    if (!isLeft && existsSync(join(folder, "rollouts", `${name}.yaml`))) continue;
    await step({
      title: `delete ${waitingPath(name)}, because no folder releases to that rollout any more`,
      effects: [],
      paths: [`rollouts/${name}.yaml`, ...owners.map(({ path }) => path)],
      take: async () => {
        await checkout.commit([await saveWaitingFile(signing, name, NOTHING_WAITS)], `Drop what waits for ${name}`);
        await checkout.push();
      },
    });
  }
}
