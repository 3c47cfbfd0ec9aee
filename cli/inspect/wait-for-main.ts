import { setTimeout as pause } from "node:timers/promises";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { branchHead, openRepository } from "../git/repository.ts";
import type { HubClient } from "../hub-client.ts";

/** This is twice a hub's default `poll` interval. */
const WAIT_SECONDS = 60;

/**
 * If the hub has not read a release that was just pushed, it takes the version before for the
 * present one. This does not wait outside a checkout, or if the hub cannot read the repository.
 */
export async function waitForMain(context: CliContext, hub: HubClient): Promise<void> {
  try {
    const commit = await branchHead(await openRepository(context.repo()), "main");
    if (commit === null) return;
    for (let second = 0; second < WAIT_SECONDS; second += 1) {
      const list = await hub.rollouts({ run: "none", last: 1, commit });
      if (list.commit?.read !== false) return;
      if (list.unread !== undefined) break;
      await context.progress.during("waiting until the hub has read main; --to does not wait", () => pause(1000));
    }
    context.printNotes("warning", [`the hub has not read commit ${commit.slice(0, 9)}, so it may lack a release`]);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  }
}
