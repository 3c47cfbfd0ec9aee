/** This file signs a change of `sealed/values.json`, and the site records that follow from it. */

import { join } from "node:path";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { AppError } from "../../../shared/errors.ts";
import type { SignedDocument } from "../../../shared/ports.ts";
import { askHub } from "../../agents/ask-hub.ts";
import { missingSigners, waitsForSigner } from "../../checkout/own-keys.ts";
import { rolloutsOf, withoutPartialRemovals } from "../../checkout/rollout-files.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { withoutUnreadable } from "../../error-details.ts";
import { documentAt } from "../../git/document-history.ts";
import { nameSites, publishRecords, type RecordChange, requireNoDraftEdits } from "../../records/change-records.ts";
import { deliveryByRun, runsUnderWay } from "../../records/next-run.ts";
import type { RootChain } from "../../sign/root-chain.ts";
import { writeJournaled, writeUnsigned } from "../../sign/signed-files.ts";
import { SIGN_COMMAND, siteRule } from "./read-values-file.ts";
import { changesByBundle } from "./seal-records.ts";
import { VALUES_FOLDER, VALUES_PATH, type ValuesFile } from "./values-file.ts";

export function nextDocument(file: ValuesFile): SignedDocument {
  const { scopes: _, ...stored } = file;
  return { body: Buffer.from(canonicalJson(stored)), signatures: new Map() };
}

/**
 * Adds the user's signatures, and commits. Returns the error to throw if other people must sign
 * too.
 */
async function commitValues(
  { context, checkout, keys }: SigningContext,
  { newest }: RootChain,
  { body, signatures }: SignedDocument,
  subject: string,
): Promise<AppError | null> {
  const { folder } = checkout.repository;
  const rule = siteRule(newest.document);
  const file = join(folder, VALUES_PATH);
  await writeUnsigned(file, Buffer.from(body).toString(), context.journal);
  for (const [name, text] of signatures) await writeJournaled(`${file}.${name}.sig`, text, context.journal);
  const signed = await keys.sign(file, rule);
  const paths = (await checkout.changedFiles([VALUES_FOLDER])).filter((path) => path.startsWith(VALUES_PATH));
  await checkout.commit(paths, subject);
  const committed = await documentAt(folder, "HEAD", VALUES_PATH);
  if (committed === null || committed.signatures.size < signed.signatures.size) {
    throw new AppError("config", "Git ignores the file or its signatures", {
      where: VALUES_PATH,
      fix: "correct .gitignore",
    });
  }
  const missing = missingSigners(signed, rule);
  return missing && waitsForSigner(VALUES_PATH, missing, checkout.continuation(SIGN_COMMAND));
}

/** Each step is idempotent, so `secret sign` can continue after an interruption. */
export async function publishValues(
  signing: SigningContext,
  roots: RootChain,
  document: SignedDocument,
  changes: readonly RecordChange[],
  subject: string,
  needsRun = true,
): Promise<void> {
  const { context, checkout, keys } = signing;
  if (changes.length > 0) context.print(`sign ${nameSites(changes)}`);
  await requireNoDraftEdits(signing, changes);
  if (signing.dryRun) {
    if (needsRun) await printNextRuns(signing, changes);
    return context.print("dry run: nothing was changed");
  }
  await keys.require(siteRule(roots.newest.document), VALUES_PATH);
  const waits = await commitValues(signing, roots, document, subject);
  const sites = changes.length === 1 ? nameSites(changes) : `${changes.length} sites`;
  if (changes.length === 0) await checkout.push();
  else await publishRecords(signing, changes, `Change the secret values of ${sites}`, SIGN_COMMAND);
  if (waits !== null) throw waits;
  if (needsRun) await printNextRuns(signing, changes);
}

/** A site keeps the values of its old record until a run assigns it again. */
export async function printNextRuns(
  { context, checkout }: SigningContext,
  changes: readonly RecordChange[],
  byBundle: ReadonlyMap<string, readonly RecordChange[]> = changesByBundle(changes),
  what = "secret values",
): Promise<void> {
  const runs = byBundle.size > 0 && (await askHub(context, runsUnderWay));
  for (const [bundle, changed] of byBundle) {
    const rollouts = await withoutUnreadable(context, bundle, () => rolloutsOf(checkout, bundle));
    for (const { name, deployed, sites } of await withoutPartialRemovals(checkout, rollouts)) {
      const selected = changed.filter((change) => matchesLabels(sites, change.next.labels));
      if (deployed === null || selected.length === 0) continue;
      const run = runs === false ? undefined : runs.find(({ rollout }) => rollout === name);
      const news = `${bundle} gets other ${what} at ${nameSites(selected)}`;
      if (run !== undefined) {
        const ids = selected.map((change) => change.next.id);
        context.print(`${news}. ${deliveryByRun(run, ids)}`);
        continue;
      }
      const next = `\`skerry rollout start ${name} --records-only --reason "new ${what}"\``;
      const unless = runs === false ? ". If a run is under way, it delivers them by itself, beginning now" : "";
      context.print(`${news} with its next release, or with ${next}${unless}`);
    }
  }
}
