/**
 * Until the hub has read a push, it takes the release before for the present one. This file
 * compares what the hub has read with `origin/main` of the checkout.
 */
import { setTimeout as pause } from "node:timers/promises";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { objectId } from "../git/repository.ts";
import { gitText, gitTextOrNull } from "../git/run-git.ts";
import type { HubClient } from "../hub-client.ts";

/** The question makes the hub poll at once, so this is only the time to fetch and to verify. */
const WAIT_SECONDS = 20;

export interface UnreadPush {
  /** Says that the hub has not read the push, and why if the hub knows a reason. */
  message: string;
  /** Is true if the hub has a fault that keeps it from reading. */
  hasFault: boolean;
}

/** Names the rollouts whose files a push must change in order to count. */
export type Concern = readonly string[] | "any rollout" | "any commit";

interface WaitOptions {
  concern?: Concern;
  seconds?: number;
}

/** Returns null if the hub has read what concerns the caller, and outside a fleet repository. */
export async function unreadPush(context: CliContext, hub: HubClient, concern: Concern): Promise<UnreadPush | null> {
  const folder = context.repo();
  const commit = await gitTextOrNull(folder, ["rev-parse", "--verify", "--quiet", "refs/remotes/origin/main"]).catch(
    nullWithoutGit,
  );
  if (commit === null || (await objectId(folder, `${commit}:root/1.json`)) === null) return null;
  const list = await hub.rollouts({ run: "none", last: 1, commit });
  if (list.commit?.read !== false) return null;
  const { newest } = list.commit;
  if (newest !== undefined && !(await isAhead(folder, { commit, newest }, concern))) return null;
  const message = `the hub has not read commit ${commit.slice(0, 9)} yet`;
  if (list.unread === undefined) return { message, hasFault: false };
  return { message: `${message}. ${list.unread}`, hasFault: true };
}

/** Waits for a short time, and returns the push if the hub has still not read it. */
export async function waitUntilRead(
  context: CliContext,
  hub: HubClient,
  { concern = "any rollout", seconds = WAIT_SECONDS }: WaitOptions = {},
): Promise<UnreadPush | null> {
  for (let second = 0; ; second += 1) {
    const unread = await unreadPush(context, hub, concern);
    if (unread === null || unread.hasFault || second === seconds) return unread;
    await context.progress.during("waiting until the hub has read main", () => pause(1000));
  }
}

/** People must be able to see and stop runs while the hub cannot read Git, so this only warns. */
export async function waitForMain(context: CliContext, hub: HubClient, options?: WaitOptions): Promise<void> {
  const unread = await waitUntilRead(context, hub, options);
  if (unread !== null) context.printNotes("warning", [`this may lack the last release, because ${unread.message}`]);
}

/** The hub does not know an old commit either, and a checkout that lacks `newest` is behind. */
async function isAhead(
  folder: string,
  { commit, newest }: { commit: string; newest: string },
  concern: Concern,
): Promise<boolean> {
  if ((await gitTextOrNull(folder, ["merge-base", "--is-ancestor", newest, commit])) === null) return false;
  if (concern === "any commit") return true;
  const paths = concern === "any rollout" ? ["rollouts"] : concern.map((name) => `rollouts/${name}.*`);
  const fromTop = paths.map((path) => `:(top)${path}`);
  return (await gitText(folder, ["diff", "--name-only", newest, commit, "--", ...fromTop])) !== "";
}

/** The commands that only ask the hub also work on a machine without Git. */
function nullWithoutGit(error: unknown): null {
  if (error instanceof AppError) return null;
  throw error;
}
