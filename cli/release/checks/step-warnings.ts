/** A site that was offline skips versions, unless `from` makes it take them as steps. */
import { matchesLabels } from "../../../shared/documents/label-selector.ts";
import { isJob, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../../shared/kubernetes/object-selector.ts";
import { compareVersions, type NumberedVersion } from "../../../shared/version-order.ts";
import { askHub } from "../../agents/ask-hub.ts";
import type { CliContext } from "../../context.ts";
import { readHistory, versionOrder } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { nameSitesOf, type SitePath, sitePaths, stepLines } from "../../inspect/upgrade-steps.ts";
import { findVersion } from "../../inspect/versions.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { contentOf } from "../site-content.ts";

/** Names the sites that need steps to the version, and those that would skip a migration. */
export async function stepWarnings(context: CliContext, repository: Repository, plan: ReleasePlan): Promise<string[]> {
  const { name, version, built, before, outdated } = plan;
  const { from, remove } = built.manifest;
  if (before === null) return [];
  // The version's place in the history is not final yet, but it comes after all others.
  const target = { bundle: name, version, pair: LATEST, from };
  const migrating = (remove === true ? [] : (await readHistory(repository, name)).versions)
    .filter(({ manifest }) => manifest.phases?.some(({ noReturn }) => noReturn === true))
    .map(({ manifest }) => ({ version: manifest.version, pair: versionOrder(manifest) }))
    .filter((each) => each.version !== version && compareVersions(each, target) < 0)
    .toSorted(compareVersions);
  if (from === undefined && migrating.length === 0) return [];

  const fleet = await askHub(context, (hub) => hub.fleet(name));
  if (fleet === false) {
    const dropped = from === undefined ? droppedJobs(before, built) : [];
    return dropped.map((job) => skipWarning(version, job, "a site that has missed that version", before.manifest));
  }
  const paths = outdated.flatMap((rollout) => {
    const selected = fleet.sites.filter(({ labels, barred }) => !barred && matchesLabels(rollout.sites, labels));
    return sitePaths(target, rollout.name, selected, fleet);
  });
  const jobsOf = new Map<string, string[]>();
  const isMissed = (each: NumberedVersion) =>
    paths.some(({ running }) => running && compareVersions(running, each) < 0);
  // A site that is up to date has run all Jobs, so most releases read no earlier content.
  for (const each of migrating.some(isMissed) ? migrating : [])
    jobsOf.set(each.version, droppedJobs(await findVersion(repository, name, each.version), built));
  const skipped = [...new Set([...jobsOf.values()].flat())].flatMap((job) => {
    const hasJob = (each: NumberedVersion) => jobsOf.get(each.version)?.includes(job) === true;
    const first = migrating.find(hasJob) as NumberedVersion;
    const skipping = paths.filter((site) => wouldSkip(site, first, hasJob));
    return skipping.length === 0 ? [] : skipWarning(version, job, nameSitesOf(skipping), first);
  });
  return [...stepLines(version, paths, fleet), ...skipped];
}

const LATEST: NumberedVersion["pair"] = [Number.MAX_SAFE_INTEGER, 1];

/** A site without a way to the version waits, and so skips nothing. */
function wouldSkip({ running, path }: SitePath, first: NumberedVersion, hasJob: (step: NumberedVersion) => boolean) {
  return (
    running !== undefined && compareVersions(running, first) < 0 && path.kind === "steps" && !path.steps.some(hasJob)
  );
}

/** Names the Jobs in phases with `noReturn` that the later version does not have. */
function droppedJobs(earlier: BundleVersion, later: BundleVersion): string[] {
  const { phases = [] } = earlier.manifest;
  const kept = contentOf(later, {}).objects;
  return [...contentOf(earlier, {}).objects].flatMap(([name, object]) => {
    const ref = refOf(object);
    return isJob(ref) && phases[phaseOf(ref, phases)]?.noReturn === true && !kept.has(name) ? name : [];
  });
}

function skipWarning(version: string, job: string, sites: string, { version: first }: { version: string }): string {
  return `${version} drops ${job}, which ${first} runs in a phase with noReturn, so ${sites} would never run it. Add \`from: ${first}\` to bundle.yaml, so that sites get ${first} first`;
}
