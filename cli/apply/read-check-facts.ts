/** This file reads what the checks need from tools, registries, the hub and other bundles. */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { isAtLeast } from "../../shared/semver.ts";
import { askHub } from "../agents/ask-hub.ts";
import { siteAgents } from "../agents/site-agents.ts";
import { withBase } from "../build/content/hotfix-base.ts";
import { sourceAt } from "../build/content/source-paths.ts";
import { sourcesOf } from "../build/version-sources.ts";
import type { Draft } from "../checkout/draft.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { versionsWithUsedNames } from "../checks/acceptances.ts";
import { agentIn, needsAgents } from "../checks/agents.ts";
import { type CheckFacts, type HubFacts, NO_FACTS, type SiteInputs } from "../checks/check-facts.ts";
import { runningOthers } from "../checks/differences.ts";
import { versionsToSearchForJobs } from "../checks/dropped-jobs.ts";
import { mayLoseSomething } from "../checks/losses.ts";
import { movesOf } from "../checks/moves/check-moves.ts";
import { failedRuns } from "../checks/repeated-failure.ts";
import { isNewToRollouts } from "../checks/selected-sites.ts";
import { sitesWithFaults } from "../checks/site-values.ts";
import type { VersionToCheck } from "../checks/version-to-check.ts";
import type { CliContext } from "../context.ts";
import { listBundles, readHistory } from "../git/bundle-history.ts";
import type { Repository } from "../git/repository.ts";
import { findVersion } from "../inspect/versions.ts";
import { draftOrRecord } from "../release/checks/refused-values.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { type ImageSources, imagesToAskFor, readImageFacts } from "./read-image-facts.ts";
import { orNull, readNeighbours, readOtherBundles, withRunningVersions } from "./read-other-bundles.ts";
import { readToolFacts, readUnsealed } from "./read-tool-facts.ts";

interface ReadOptions {
  /** This is the folder from which the version is built, or null for a promotion. */
  draft: Draft | null;
  root: RootDocument;
  mirror: ImageSources["mirror"];
}

/** Prints nothing. An error of a tool is a fact too, because it must not stop a rollback. */
export async function readCheckFacts(
  signing: SigningContext,
  roots: RootChain,
  version: VersionToCheck,
  { draft, root, mirror }: ReadOptions,
): Promise<CheckFacts> {
  const { context, checkout } = signing;
  const { repository } = checkout;
  const { name } = version.after.manifest;
  const agent = isNewToRollouts(version) ? agentIn(version.after) : null;
  const needNewerAgent = agent === null ? [] : await versionsNeedingMore(repository, agent);
  const others = await readOtherBundles(checkout, version, root);
  const receivers = movesOf(version, others).flatMap(({ stage, other }) => (stage === "handed-over" ? other : []));
  const hub = await readHubFacts(context, name, {
    agents: agent !== null || needsAgents(version) || imagesToAskFor(version).length > 0,
    sites: receivers.length + needNewerAgent.length + failedRuns(version).length > 0,
  });
  const otherBundles = await Promise.all(
    others.map(async (other) =>
      receivers.includes(other.name) ? await withRunningVersions(repository, other, hub.sites ?? []) : other,
    ),
  );
  return {
    ...(await readToolFacts(signing, roots, version, { draft, root, otherBundles })),
    releasedAcceptances: await readReleasedAcceptances(repository, version),
    hub,
    images: await readImageFacts(signing, version, { draft, mirror, agents: hub.agents }),
    drafts: await readDrafts(repository, version),
    unsealed: await readUnsealed(repository, roots, version),
    neighbours: mayHarmNeighbours(version) ? await readNeighbours(repository, name) : [],
    otherBundles,
    versionsWithJobs: await Promise.all(
      versionsToSearchForJobs(version).map((each) => findVersion(repository, name, each)),
    ),
    needNewerAgent,
  };
}

/** All questions share one connection, so that a silent hub costs its timeout only once. */
async function readHubFacts(
  context: CliContext,
  bundle: string,
  needs: { agents: boolean; sites: boolean },
): Promise<HubFacts> {
  const facts = { ...NO_FACTS.hub };
  if (!needs.agents && !needs.sites) return facts;
  await askHub(context, async (hub) => {
    try {
      if (needs.agents) facts.agents = await siteAgents(hub, bundle);
      if (needs.sites) facts.sites = (await hub.sites()).sites.filter(({ state }) => state !== "retired");
    } finally {
      facts.version = hub.version;
    }
  });
  return facts;
}

/** If the clone lacks the sources of that version, no name counts as used up. */
async function readReleasedAcceptances(repository: Repository, version: VersionToCheck): Promise<readonly string[]> {
  if (version.acceptance.names.length === 0 || !isNewToRollouts(version)) return [];
  const names: string[] = [];
  for (const manifest of versionsWithUsedNames(version)) {
    const sources = await sourcesOf(repository, manifest);
    const released = sources && (await sourceAt(await withBase(sources)));
    names.push(...(released?.acceptance.names ?? []));
  }
  return names;
}

function mayHarmNeighbours(version: VersionToCheck): boolean {
  const { after, baseline } = version;
  if (baseline.stable === null || !isNewToRollouts(version)) return false;
  const running = [baseline.stable, ...runningOthers(baseline).map(({ content }) => content)];
  return running.some((before) => mayLoseSomething(before, after));
}

async function readDrafts({ folder }: Repository, version: VersionToCheck): Promise<Map<string, SiteInputs>> {
  const drafts = new Map<string, SiteInputs>();
  for (const record of sitesWithFaults(version)) drafts.set(record.id, await draftOrRecord(folder, record));
  return drafts;
}

/** Returns the published versions of all bundles that this agent cannot render. */
async function versionsNeedingMore(repository: Repository, agent: string): Promise<BundleManifest[]> {
  const manifests: BundleManifest[] = [];
  for (const bundle of await listBundles(repository)) {
    const history = await orNull(() => readHistory(repository, bundle));
    manifests.push(...(history?.versions ?? []).map(({ manifest }) => manifest));
  }
  return manifests.filter(({ minAgent }) => minAgent !== undefined && !isAtLeast(agent, minAgent));
}
