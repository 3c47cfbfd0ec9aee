/** This file executes the steps that sign and publish documents. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../shared/errors.ts";
import { readValuesFile } from "../features/secrets/read-values-file.ts";
import { sealerOf } from "../features/secrets/seal-records.ts";
import { draftPath } from "../plan/documents/site-drafts.ts";
import type { Action } from "../plan/plan.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { nameSites, publishRecords, type RecordChange, readSites } from "../records/change-records.ts";
import { attempt, type Job } from "./reading.ts";

export async function publishDocuments({ signing, roots }: Job, paths: readonly string[]): Promise<void> {
  const { context, checkout } = signing;
  const wanted = new Set(paths);
  const publish = () => publishToGit(checkout.repository, roots, null, context.journal, (path) => wanted.has(path));
  const { branches, leftOut } = await context.progress.during("publishing", publish, { mayPrompt: true });
  context.print(branches.length === 0 ? "already published" : `published ${branches.join(", ")}`);
  context.printNotes("left out", leftOut);
}

/** Returns the sites whose new records are published. */
export async function signRecords(job: Job, { edits }: Action & { kind: "sign-records" }): Promise<string[]> {
  const { signing, roots } = job;
  const { context, checkout } = signing;
  const { repository, review } = checkout;
  const { sites, faults } = await readSites(
    repository,
    roots.newest,
    edits.map(({ record }) => record.id),
    context.progress,
  );
  const verified = new Map(sites.map(({ record }) => [record.id, record]));
  const sealer = sealerOf(context, await readValuesFile(repository.folder, roots));
  const changes: RecordChange[] = [];
  for (const { before, record } of context.progress.over("sealing", edits)) {
    await attempt(job, [draftPath(record.id)], async () => {
      if (!equalJson(verified.get(record.id), before))
        throw (
          faults.get(record.id) ??
          new AppError("signature", "the record is not the signed one", { where: `sites/${record.id}.json` })
        );
      const next = { ...record, values: withSecrets(record.values, await sealer.secretsFor(record, before)) };
      changes.push({ record: before, published: before, next });
    });
  }
  if (changes.length === 0) return [];
  // Until the branch is merged, each job must sign the same bytes, or it would push again.
  const now = review === undefined ? context.now : Math.min(context.now, repository.committedAt * 1000);
  await publishRecords(
    { ...signing, context: { ...context, now } },
    changes,
    `Sign the records of ${nameSites(changes)}`,
    "skerry apply",
  );
  const ids = review === undefined ? changes.map(({ next }) => next.id) : [];
  if (ids.length > 0)
    await publishDocuments(
      job,
      ids.map((id) => `sites/${id}.json`),
    );
  return ids;
}
