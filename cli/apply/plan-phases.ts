/** `skerry plan` and `skerry apply` plan the same two phases. Only `apply` executes them. */

import { storedSignatures } from "../checkout/half-signed.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { readPolicySettings, SETTINGS_FILE } from "../features/policies/policy-settings.ts";
import { HubClient } from "../hub-client.ts";
import { type PublishedSites, planDocuments, recordsAfter } from "../plan/documents/plan-documents.ts";
import type { PlanRequest } from "../plan/fleet-state.ts";
import { type Plan, PlanWriter } from "../plan/plan.ts";
import { planFleet } from "../plan/plan-fleet.ts";
import { withStaleSignatures } from "../plan/stale-signatures.ts";
import { readNewestRoots } from "../sign/lost-documents.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readDocuments } from "./read-documents.ts";
import { readFiles, readHistories } from "./read-files.ts";
import { readFleet } from "./read-fleet.ts";
import { readRollouts } from "./read-hub.ts";
import { attempt, type Job, type Reading } from "./reading.ts";

/**
 * Hands the plan of the documents to `handle`, and then that of the versions, whose builds need the
 * published documents.
 */
export async function planPhases(
  signing: SigningContext,
  request: PlanRequest,
  change: Pick<Reading, "base" | "changed">,
  handle: (plan: Plan, job: Job) => PublishedSites | Promise<PublishedSites>,
): Promise<void> {
  const { repository } = signing.checkout;
  const log = new PlanWriter();
  const roots =
    (await attempt({ log }, ["root"], () => readNewestRoots(repository.folder))) ??
    (await readRootChain(repository.folder));
  const policies = await attempt({ log }, [SETTINGS_FILE], () => readPolicySettings(repository, "work tree"));
  const policyPaths = [SETTINGS_FILE, ...(policies === null ? [] : [policies.folder])];
  const reading: Reading = { signing, request, roots, log, client: new HubClient(signing.context, {}), ...change };
  const withLog = ({ steps, notices }: Plan): Plan => ({ steps, notices: [...log.notices.splice(0), ...notices] });
  try {
    const hub = await readRollouts(reading, { withRuns: !request.isDryRun });
    const named = await readFiles(reading);
    const bundles = [
      ...[...named.rollouts, ...named.formerRollouts.values()].map(({ spec }) => spec.bundle),
      ...named.folders.map(({ source }) => source.name),
    ];
    const files = { ...named, bundles: await readHistories(reading, named, bundles) };
    const documents = await readDocuments(reading, files);
    const ofDocuments = planDocuments(documents);
    const records = recordsAfter(documents, ofDocuments, await handle(withLog(ofDocuments), reading));
    const state = await readFleet(reading, files, { records, policyPaths, hub });
    const plan = withLog(planFleet(state, request));
    await handle(withStaleSignatures(plan, state, await storedSignatures(repository.folder)), reading);
  } finally {
    await reading.client.close();
  }
}
