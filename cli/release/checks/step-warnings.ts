/** A site that was offline skips versions, unless `from` makes it take them as steps. */

import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { compareVersionOrder, type LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import { isJob, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../../shared/kubernetes/object-selector.ts";
import { compareVersions, type NumberedVersion } from "../../../shared/version-order.ts";
import { askHub } from "../../agents/ask-hub.ts";
import type { Harm } from "../../build/harms.ts";
import type { CliContext } from "../../context.ts";
import { readHistory, versionOrder } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { nameSitesOf, type SitePath, sitePaths, stepLines } from "../../inspect/upgrade-steps.ts";
import { findVersion } from "../../inspect/versions.ts";
import { contentOf } from "../site-content.ts";

const MIGRATION = /migrat/i;

export interface Upgrade {
  before: BundleVersion | null;
  /** Its manifest has the name and the place in the history that the version gets. */
  after: BundleVersion;
  rollouts: readonly { name: string; sites: LabelSelector }[];
  /** Is true for `from: any`, with which each version migrates from all earlier ones. */
  mayBeSkipped: boolean;
}

/** Names the sites that need steps to the version, and those that would skip a migration. */
export async function checkSteps(
  context: CliContext,
  repository: Repository,
  { before, after, rollouts, mayBeSkipped }: Upgrade,
): Promise<{ warnings: string[]; harms: Harm[] }> {
  const { name, version, from, remove } = after.manifest;
  if (before === null) return { warnings: [], harms: [] };
  const target = { bundle: name, version, pair: versionOrder(after.manifest), from };
  const migrating = (remove === true || mayBeSkipped ? [] : (await readHistory(repository, name)).versions)
    .filter(({ manifest }) => mayDropMigration(manifest, after.manifest))
    .map(({ manifest }) => ({ version: manifest.version, pair: versionOrder(manifest) }))
    .filter((each) => each.version !== version && compareVersions(each, target) < 0)
    .toSorted(compareVersions);
  if (from === undefined && migrating.length === 0) return { warnings: [], harms: [] };
  const jobsOf = new Map<string, string[]>();
  const readJobs = async (versions: readonly NumberedVersion[]): Promise<string[]> => {
    for (const each of versions)
      jobsOf.set(each.version, droppedJobs(await findVersion(repository, name, each.version), after));
    return [...new Set([...jobsOf.values()].flat())];
  };
  const has = (job: string) => (each: NumberedVersion) => jobsOf.get(each.version)?.includes(job) === true;
  const firstWith = (job: string) => migrating.find(has(job)) as NumberedVersion;

  const fleet = await askHub(context, (hub) => hub.fleet(name));
  if (fleet === false) {
    const last = { version: before.manifest.version, pair: versionOrder(before.manifest) };
    const recent = migrating.filter((each) => compareVersions(each, last) >= 0);
    const jobs = (await readJobs(recent.length > 0 ? migrating : [])).filter(
      (job) => recent.some(has(job)) && (from === undefined || compareVersionOrder(from, firstWith(job).pair) < 0),
    );
    const sites = "a site that has missed that version";
    return { warnings: [], harms: jobs.map((job) => skippedMigration(version, job, sites, firstWith(job))) };
  }
  const paths = rollouts.flatMap((rollout) => {
    const selected = fleet.sites.filter(({ labels, barred }) => !barred && matchesLabels(rollout.sites, labels));
    return sitePaths(target, rollout.name, selected, fleet);
  });
  const isMissed = (each: NumberedVersion) =>
    paths.some(({ running }) => running && compareVersions(running, each) < 0);
  // A site that is up to date has run all Jobs, so most releases read no earlier content.
  const skipped = (await readJobs(migrating.some(isMissed) ? migrating : [])).flatMap((job) => {
    const skipping = paths.filter((site) => wouldSkip(site, firstWith(job), has(job)));
    return skipping.length === 0 ? [] : skippedMigration(version, job, nameSitesOf(skipping), firstWith(job));
  });
  return { warnings: stepLines(version, paths, fleet), harms: skipped };
}

/** The name of a file has the kind and name of its object, so this needs no content. */
function mayDropMigration(earlier: BundleManifest, later: BundleManifest): boolean {
  const jobsOf = ({ files }: BundleManifest) => files.flatMap(({ path }) => /\bjob-[^/]*$/.exec(path)?.[0] ?? []);
  const dropped = jobsOf(earlier).filter((job) => !jobsOf(later).includes(job));
  return dropped.some((job) => MIGRATION.test(job) || earlier.phases?.some(isMigrationPhase));
}

function isMigrationPhase(phase: { name: string; noReturn?: boolean | undefined } | undefined): boolean {
  return phase?.noReturn === true || MIGRATION.test(phase?.name ?? "");
}

/** A site without a way to the version waits, and so skips nothing. */
function wouldSkip({ running, path }: SitePath, first: NumberedVersion, hasJob: (step: NumberedVersion) => boolean) {
  return (
    running !== undefined && compareVersions(running, first) < 0 && path.kind === "steps" && !path.steps.some(hasJob)
  );
}

/** Names the migration Jobs that the later version does not have. */
function droppedJobs(earlier: BundleVersion, later: BundleVersion): string[] {
  const { phases = [] } = earlier.manifest;
  const kept = contentOf(later, {}).objects;
  return [...contentOf(earlier, {}).objects].flatMap(([name, object]) => {
    const ref = refOf(object);
    const isMigration = isMigrationPhase(phases[phaseOf(ref, phases)]) || MIGRATION.test(ref.name);
    return isJob(ref) && isMigration && !kept.has(name) ? name : [];
  });
}

function skippedMigration(version: string, job: string, sites: string, { version: first }: NumberedVersion): Harm {
  return {
    kind: "skipped-migration",
    subject: job.split(" ").at(-1) ?? job,
    message: `${version} drops ${job}, a migration of ${first}, so ${sites} would never run it`,
    fix: `add \`from: ${first}\` to bundle.yaml, or \`from: any\` if each version migrates from all earlier ones`,
  };
}
