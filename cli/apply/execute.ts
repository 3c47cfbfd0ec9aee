/** This file executes the steps of a plan. It makes no choices. */

import { AppError } from "../../shared/errors.ts";
import { saveDraft } from "../checkout/draft.ts";
import { AwaitedSigner } from "../checkout/own-keys.ts";
import { waitForRecords } from "../inspect/wait-for-records.ts";
import { waitingValues } from "../plan/deliver-records.ts";
import { type Action, type CommitAction, HOW_TO_SIGN, type ReleaseAction } from "../plan/plan.ts";
import { bundleRule, signRelease, withVersionInSource, writeRollouts } from "../release/run-release.ts";
import { compareWithWaiting } from "../release/signatures/next-signer.ts";
import type { Job } from "./reading.ts";
import { publishDocuments, signRecords } from "./sign-records.ts";

/**
 * Returns the sites whose records the action has published, or null if it waits for another signer.
 */
export async function execute(job: Job, action: Action): Promise<readonly string[] | null> {
  switch (action.kind) {
    case "publish-documents":
      await publishDocuments(job, action.paths);
      return action.sites;
    case "sign-records":
      return await signRecords(job, action);
    case "release":
      return (await release(job, await withVersionInSource(action))) ? [] : null;
    case "commit":
      await commit(job, action);
      return [];
    case "deliver-records":
      await deliverRecords(job, action);
      return [];
  }
}

/** Returns false if the version waits for another signer. */
async function release({ signing, log }: Job, action: ReleaseAction): Promise<boolean> {
  const { root, name, draft } = action.build;
  if (!action.isPublished) await compareWithWaiting(signing, action, bundleRule(root, name));
  try {
    await signRelease(signing, action, { command: "skerry apply", mirror: {} });
    return true;
  } catch (error) {
    if (!(error instanceof AwaitedSigner)) throw error;
    const { has, needs, others } = error.missing;
    const text = `${error.message}, so no site gets it yet; ${others.join(" or ")} signs it with ${HOW_TO_SIGN}`;
    log.notices.push({ kind: "waiting", paths: draft.paths, text, signers: { keys: others, count: needs - has } });
    return false;
  }
}

async function commit(
  { signing, roots }: Job,
  { subject, edits, rollouts, trailers, lock }: CommitAction,
): Promise<void> {
  const { context, checkout } = signing;
  if (lock !== undefined) {
    await saveDraft(lock.draft, context.journal);
    await checkout.commit([...lock.draft.edits.keys()], `Lock the sources of ${lock.name}`);
  }
  await saveDraft({ folder: checkout.repository.folder, edits }, context.journal);
  const { files } = await writeRollouts(signing, roots.newest.document, rollouts);
  await checkout.commit([...edits.keys(), ...files], subject, undefined, trailers);
  await checkout.push();
}

async function deliverRecords(
  { signing: { context, checkout }, client, log }: Job,
  { run, sites }: Action & { kind: "deliver-records" },
): Promise<void> {
  await waitForRecords(context, client);
  const reason = `values merged in ${checkout.repository.commit.slice(0, 9)}`;
  try {
    context.print(`started the run ${(await client.runVerb(run, "start", { reason, recordsOnly: true })).id}`);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    log.notices.push(waitingValues(run.rollout, sites, `the hub has not started a run (${error.message})`));
  }
}
