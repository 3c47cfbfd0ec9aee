/** A site that was offline skips versions with their Jobs, unless `from` makes them steps. */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { compareVersionOrder, type VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { isJob, type Json, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { changedFields } from "../../shared/promotion/stopped-changes.ts";
import { containersOf, podTemplatesOf } from "../../shared/render/pod-template.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import type { Harm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { sitePaths, stepLines } from "../inspect/upgrade-steps.ts";
import type { CheckFacts } from "./check-facts.ts";
import { type Findings } from "./findings.ts";
import { isNewToRollouts, listSites } from "./selected-sites.ts";
import { contentPairs } from "./site-content.ts";
import type { VersionToCheck } from "./version-to-check.ts";

/** Matches a part of a name that is a number, a version, or a hash of Git or of Kubernetes. */
const VERSION_OR_HASH =
  /^(?:v?\d+|(?:rc|alpha|beta)\d*|(?=.*\d)[0-9a-f]{4,}|[0-9a-f]{7,}|(?=.*\d)[0-9b-df-hj-np-tv-z]{5,})$/;

/** Names the sites that need steps to the version, and those that have no way to it. */
export function checkSteps(version: VersionToCheck): Findings {
  const { after, rollouts, fleet, baseline } = version;
  const { name, version: number, from } = after.manifest;
  if (from === undefined || baseline.stable === null || rollouts.length === 0) return {};
  if (fleet === null) return { forHub: [`whether each site has a way to ${number}, which has \`from\``] };
  const target = { bundle: name, version: number, pair: orderOf(after.manifest), from };
  const paths = rollouts.flatMap(({ name: rollout, spec }) => {
    const selected = fleet.sites.filter(({ labels, barred }) => !barred && matchesLabels(spec.sites, labels));
    return sitePaths(target, rollout, selected, fleet);
  });
  const { stepping = [], stuck = [] } = Object.groupBy(paths, ({ path }) =>
    path.kind === "steps" ? "stepping" : "stuck",
  );
  const ofStuck = stepLines(number, stuck, fleet);
  return {
    effects: stepLines(number, stepping, fleet),
    ...(isNewToRollouts(version) ? { warnings: ofStuck } : { reminders: ofStuck }),
  };
}

/** Names the versions outside the baseline whose Jobs a site could skip. */
export function versionsToSearchForJobs(version: VersionToCheck): string[] {
  const { after, baseline, folder, history } = version;
  const { stable } = baseline;
  if (stable === null || !mayLoseJobs(version) || !isNewToRollouts(version)) return [];
  const stopped = [...baseline.stops.map((each) => each.stopped.manifest), ...baseline.earlierStops];
  // A promotion passes over the versions that only other rollouts have had.
  const isPassedOver = ({ version: number }: BundleManifest): boolean =>
    folder === null &&
    isHigherVersion(number, stable.manifest.version) &&
    isHigherVersion(after.manifest.version, number);
  const isFormerStep = (manifest: BundleManifest): boolean =>
    equalJson(stable.manifest.from ?? null, orderOf(manifest)) && manifest.version !== stable.manifest.version;
  const kept = jobFilesOf(after.manifest);
  return history.versions
    .map(({ manifest }) => manifest)
    .filter((manifest) => isPassedOver(manifest) || (isFormerStep(manifest) && !requiresStep(after, manifest)))
    .filter((manifest) => stopped.every((each) => each.version !== manifest.version))
    .filter((manifest) => jobFilesOf(manifest).some((file) => !kept.includes(file)))
    .map((manifest) => manifest.version);
}

/** Finds each Job that a site would never run if it went to this version directly. */
export function checkDroppedJobs(version: VersionToCheck, { versionsWithJobs }: CheckFacts): Findings {
  const { after, baseline } = version;
  const { stable } = baseline;
  if (stable === null || !mayLoseJobs(version)) return {};
  const isBeforeStable = ({ manifest }: BundleVersion): boolean =>
    isHigherVersion(stable.manifest.version, manifest.version);
  const unfinished = baseline.others
    // A version may have completed in staging, and still be new to the sites of the last rollout.
    .filter(({ standing, content }) => standing !== "stopped" && content.manifest.seq > stable.manifest.seq)
    .map(({ content }) => content)
    .filter((content) => content.manifest.version !== after.manifest.version && !undoes(after, content, stable));
  const completed = [stable, ...versionsWithJobs.filter(isBeforeStable).filter((each) => maySitesLack(version, each))];
  const notCompleted = [...unfinished, ...versionsWithJobs.filter((each) => !isBeforeStable(each))];
  const isStopped = baseline.stops.some(({ stopped }) => stopped.manifest.version === stable.manifest.version);
  return {
    harms: [
      ...(isStopped ? [] : completed).flatMap((holder) => skippedJobs(version, holder, true)),
      ...notCompleted.flatMap((holder) => skippedJobs(version, holder, false)),
    ],
  };
}

function mayLoseJobs({ after, mayBeSkipped }: VersionToCheck): boolean {
  return !mayBeSkipped && after.manifest.remove !== true;
}

function skippedJobs(version: VersionToCheck, holder: BundleVersion, isCompleted: boolean): Harm[] {
  const { after } = version;
  const had = holder.manifest.version;
  return jobsOnlyIn(holder, after).flatMap((job): Harm[] => {
    const first = firstWithJob(version, holder, job);
    if (requiresStep(after, first)) return [];
    const { namespace, name } = refOf(job);
    const late = sitesBefore(version, first);
    const sites = isCompleted && late.length > 0 ? listSites(late) : "a site that has missed that version";
    // A site can take only a completed version as a step.
    const step = isCompleted ? `add \`from: ${had}\` to bundle.yaml` : `let ${had} complete in this rollout first`;
    return [
      {
        kind: "skipped-migration",
        subject: `${namespace}/${name}`,
        message: `${after.manifest.version} drops the Job ${namespace}/${name} of ${had}, so ${sites} would never run it`,
        fix: `${step}, or add \`from: any\` if each version migrates from all earlier ones`,
      },
    ];
  });
}

/** Returns the Jobs of the first version that the second one does not have under any name. */
function jobsOnlyIn(one: BundleVersion, other: BundleVersion): KubeObject[] {
  const jobs = contentPairs(one, other).flatMap(([own, theirs]) => {
    // The overlay of these sites cannot be applied alone.
    if (theirs.objects.size === 0) return [];
    const jobsAmong = (objects: typeof own.objects) => [...objects].filter(([, object]) => isJob(refOf(object)));
    const added = jobsAmong(theirs.objects).filter(([name]) => !own.objects.has(name));
    return jobsAmong(own.objects)
      .filter(
        ([name, job]) => !theirs.objects.has(name) && !added.some(([, each]) => equalJson(taskOf(each), taskOf(job))),
      )
      .map(([, job]) => job);
  });
  return [...new Set(jobs)];
}

/** Jobs are the same if they have the same command, and their names differ only in a version. */
function taskOf(job: KubeObject): Json {
  const { namespace, name } = refOf(job);
  const commands = podTemplatesOf(job)
    .flatMap(({ spec }) => containersOf(spec))
    .map(({ container: { image = "", command = null, args = null } }) => {
      const repository = String(image).replace(/(?::[^/@]*)?(?:@.*)?$/, "");
      return [repository, command, args];
    });
  return [namespace, name.split(/[-.]/).filter((part) => !VERSION_OR_HASH.test(part)), commands];
}

/** Returns true if a version adds no Job, and takes back each change of the unfinished one. */
function undoes(after: BundleVersion, unfinished: BundleVersion, stable: BundleVersion): boolean {
  if (jobsOnlyIn(unfinished, after).length === 0 || jobsOnlyIn(after, stable).length > 0) return false;
  const changed = changedFields(stable, after);
  return changedFields(stable, unfinished)
    .keys()
    .every((field) => field.startsWith("bundle.json") || !changed.has(field));
}

/** Returns the version since which all versions up to the holder have the Job. */
function firstWithJob({ history }: VersionToCheck, holder: BundleVersion, job: KubeObject): BundleManifest {
  const earlier = history.versions.map(({ manifest }) => manifest).filter(({ seq }) => seq < holder.manifest.seq);
  let first = holder.manifest;
  for (const manifest of earlier.toSorted((a, b) => b.seq - a.seq)) {
    if (!jobFilesOf(manifest).includes(`job-${job.metadata.name}.json`)) break;
    first = manifest;
  }
  return first;
}

/** The name of a file has the kind and name of its object, so this needs no content. */
function jobFilesOf({ files }: BundleManifest): string[] {
  return files.flatMap(({ path }) => /\bjob-[^/]*$/.exec(path)?.[0] ?? []);
}

/** Returns true if `from` lets no site update from a version before this one. */
function requiresStep({ manifest: { from } }: BundleVersion, step: BundleManifest): boolean {
  return from !== undefined && compareVersionOrder(from, orderOf(step)) >= 0;
}

function maySitesLack(version: VersionToCheck, { manifest }: BundleVersion): boolean {
  return version.fleet === null || sitesBefore(version, manifest).length > 0;
}

function sitesBefore({ baseline }: VersionToCheck, manifest: BundleManifest): string[] {
  return baseline.others
    .filter(({ content }) => compareVersionOrder(orderOf(content.manifest), orderOf(manifest)) < 0)
    .flatMap(({ sites }) => sites);
}

function orderOf({ epoch, seq }: BundleManifest): VersionOrder {
  return [epoch, seq];
}
