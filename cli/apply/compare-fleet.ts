import type { SigningContext } from "../checkout/signing-context.ts";
import { readPolicySettings, SETTINGS_FILE } from "../features/policies/policy-settings.ts";
import { HubClient } from "../hub-client.ts";
import { readNewestRoots } from "../sign/lost-documents.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { compareBundle } from "./bundle-releases.ts";
import { compareSites } from "./compare-sites.ts";
import { attempt, type Comparison, type Receiver } from "./comparison.ts";
import { deliverRecords } from "./deliver-records.ts";
import { readFolders, readRolloutFiles } from "./fleet-files.ts";
import { readHub } from "./read-hub.ts";
import { noteChangedChecks, noteDroppedBundles, noteUnselectedSites } from "./review-notes.ts";
import { compareRollouts, noteDeletions } from "./rollout-edits.ts";
import { RunPreview } from "./run-preview.ts";
import { compareRecords, compareRoots } from "./signed-documents.ts";
import { compareDrafts } from "./site-drafts.ts";
import { dropUnusedLists } from "./waiting-files.ts";

/**
 * Compares the files that people edit with what is published. Documents come before versions, so
 * that no site gets a version before the root and the record that allow it.
 */
export async function compareFleet(
  signing: SigningContext,
  receiver: Receiver,
  change: Pick<Comparison, "base" | "changed" | "catchesUp">,
): Promise<void> {
  const { repository } = signing.checkout;
  const { folder } = repository;
  const roots = (await attempt(receiver, ["root"], () => readNewestRoots(folder))) ?? (await readRootChain(folder));
  const policies = await attempt(receiver, [SETTINGS_FILE], () => readPolicySettings(repository, "work tree"));
  const policyPaths = [SETTINGS_FILE, ...(policies === null ? [] : [policies.folder])];
  const client = new HubClient(signing.context, {});
  try {
    const hub = await readHub(client, receiver, signing.dryRun);
    const rollouts = await readRolloutFiles({ ...receiver, signing });
    const folders = await readFolders({ ...receiver, signing }, rollouts);
    const comparison = { ...receiver, ...change, signing, roots, policyPaths, hub, rollouts, folders };
    noteChangedChecks(comparison);
    await attempt(receiver, ["root", "head.json"], () => compareRoots(comparison));
    const records = await compareRecords(comparison);
    await attempt(receiver, ["sealed", "sites"], () => compareDrafts(comparison, records));
    const runs = new RunPreview(comparison, records);
    await noteDroppedBundles(comparison, runs);
    for (const each of folders) await compareBundle(comparison, each, runs);
    await compareRollouts(comparison, runs);
    await attempt(receiver, ["rollouts"], () => dropUnusedLists(comparison));
    await attempt(receiver, ["rollouts"], () => noteUnselectedSites(comparison, runs));
    await noteDeletions(comparison, runs);
    await attempt(receiver, [], () => deliverRecords(comparison, records, runs));
    if (change.catchesUp) await attempt(receiver, [], () => compareSites(comparison, runs));
  } finally {
    await client.close();
  }
}
