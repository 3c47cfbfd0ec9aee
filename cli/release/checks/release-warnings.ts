import { join } from "node:path";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { OLDEST_AGENT } from "../../../shared/features.ts";
import { agentVersionOf, isAgentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { isAtLeast } from "../../../shared/semver.ts";
import { warnOfNewerBundles, warnOfOldAgents } from "../../agents/old-agents.ts";
import type { Harm } from "../../build/harms.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { readHistory } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { findVersion, type VersionContent } from "../../inspect/versions.ts";
import { nameSites } from "../../records/change-records.ts";
import { readSiteRecord, readSiteRecords } from "../../sign/write-site-records.ts";
import { plannedContent } from "../describe-version.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { helmChartHarms } from "./helm-chart-harms.ts";
import { hotfixWarnings } from "./hotfix-warnings.ts";
import { immutableChanges } from "./immutable-changes.ts";
import { installerWarnings } from "./installer-warnings.ts";
import { checkLosses } from "./loss-warnings.ts";
import { roomWarnings } from "./room-warnings.ts";
import { checkSteps } from "./step-warnings.ts";
import { unseenChanges } from "./unseen-changes.ts";

/** Warns of the sites at which a version will fail, and returns the harms that it would do. */
export async function checkEffects({ context, checkout }: SigningContext, plan: ReleasePlan): Promise<Harm[]> {
  const { name, built, before } = plan;
  const { minAgent, scope } = built.manifest;
  const harms: Harm[] = [];
  if (before !== null) {
    const earlier = await versionBefore(checkout.repository, before.manifest);
    context.printNotes("warning", immutableChanges(before, built, earlier));
    context.printNotes("warning", roomWarnings(before, built));
    const losses = await checkLosses(checkout.repository, before, built);
    context.printNotes("warning", losses.warnings);
    harms.push(...losses.harms, ...unseenChanges(before, built));
  }
  context.printNotes("warning", await missingValueWarnings(checkout.repository.folder, built.manifest));
  context.printNotes("warning", await hotfixWarnings(checkout, plan));
  const upgrade = {
    before,
    after: plannedContent(plan),
    rollouts: plan.outdated,
    mayBeSkipped: plan.source.mayBeSkipped,
  };
  const steps = await checkSteps(context, checkout.repository, upgrade);
  context.printNotes("warning", steps.warnings);
  const isConcerned = async ({ id }: { id: string }): Promise<boolean> => {
    const record = await readSiteRecord(join(checkout.repository.folder, "sites", `${id}.json`)).catch(() => null);
    if (record === null || !matchesAnyPattern(record.bundles, name)) return false;
    return scope.some(({ sites }) => matchesLabels(sites, record.labels));
  };
  context.printNotes("warning", installerWarnings(before, built));
  const deployment = built.sources.map(({ object }) => refOf(object)).find(isAgentDeployment);
  const agent = deployment === undefined ? null : agentVersionOf(deployment.name);
  if (agent !== null) await warnOfNewerBundles(context, checkout.repository, { agent, isConcerned });
  // The hub serves no agent that is older than `OLDEST_AGENT`, so most releases need not ask it.
  if (minAgent !== undefined && !isAtLeast(OLDEST_AGENT, minAgent))
    await warnOfOldAgents(context, { needed: minAgent, isConcerned });
  return [...harms, ...steps.harms, ...helmChartHarms(before, built)];
}

async function versionBefore(repository: Repository, { name, prev }: BundleManifest): Promise<VersionContent | null> {
  const found =
    prev === null ? undefined : (await readHistory(repository, name)).versions.find(({ digest }) => digest === prev);
  return found === undefined ? null : await findVersion(repository, name, found.manifest.version);
}

/** A missing value is only a warning, because an overlay may remove the Secret at these sites. */
async function missingValueWarnings(folder: string, manifest: BundleManifest): Promise<string[]> {
  const { name: bundle, scope, secretVariables = [] } = manifest;
  const records = (secretVariables.length === 0 ? [] : await readSiteRecords(folder)).filter(
    ({ retired, bundles, labels }) =>
      retired !== true && matchesAnyPattern(bundles, bundle) && scope.some(({ sites }) => matchesLabels(sites, labels)),
  );
  return secretVariables.flatMap((name) => {
    const without = records.filter((record) => sealedValuesOf(record, bundle)[name] === undefined);
    if (without.length === 0) return [];
    const sites = nameSites(without.map((record) => ({ record, published: record })));
    return [
      `${name} has no value at ${sites}, so they refuse this version; run \`skerry secret set ${bundle} ${name}\`, or \`skerry secret sign\` if you have widened the scope`,
    ];
  });
}
