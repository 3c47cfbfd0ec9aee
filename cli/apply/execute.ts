/** This file executes the steps of a plan. It makes no choices. */

import { AppError } from "../../shared/errors.ts";
import { saveDraft } from "../checkout/draft.ts";
import { waitForRecords } from "../inspect/wait-for-records.ts";
import { waitingValues } from "../plan/deliver-records.ts";
import type { Action, CommitAction } from "../plan/plan.ts";
import { signRelease, withVersionInSource, writeRollouts } from "../release/run-release.ts";
import type { Job } from "./reading.ts";
import { publishDocuments, signRecords } from "./sign-records.ts";

/** Returns the sites whose records the action has published. */
export async function execute(job: Job, action: Action): Promise<readonly string[]> {
  switch (action.kind) {
    case "publish-documents":
      await publishDocuments(job, action.paths);
      return action.sites;
    case "sign-records":
      return await signRecords(job, action);
    case "release":
      await signRelease(job.signing, await withVersionInSource(action), { command: "skerry apply", mirror: {} });
      return [];
    case "commit":
      await commit(job, action);
      return [];
    case "deliver-records":
      await deliverRecords(job, action);
      return [];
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
