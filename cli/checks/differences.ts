/** This file compares a version with each version that the selected sites run. */

import { type Harm, nameOfHarm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { CheckFacts } from "./check-facts.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { helmChartHarms } from "./helm-chart-harms.ts";
import { immutableChanges } from "./immutable-changes.ts";
import { installerWarnings } from "./installer-warnings.ts";
import { findLosses } from "./losses.ts";
import { roomWarnings } from "./room-warnings.ts";
import { listSites } from "./selected-sites.ts";
import { unseenChanges } from "./unseen-changes.ts";
import type { Baseline, OtherVersion, VersionToCheck } from "./version-to-check.ts";

/** Finds what goes wrong at a site that updates from one version to another. */
function findingsOfUpdate(before: BundleVersion, after: BundleVersion, facts: CheckFacts): Required<Findings> {
  return mergeFindings([
    immutableChanges(before, after),
    { warnings: roomWarnings(before, after) },
    findLosses(before, after, facts.neighbours),
    { harms: unseenChanges(before, after) },
    { warnings: installerWarnings(before, after) },
    { harms: helmChartHarms(before, after) },
  ]);
}

export function checkDifferences({ after, baseline }: VersionToCheck, facts: CheckFacts): Findings {
  const { stable, named } = baseline;
  if (stable === null) return { warnings: installerWarnings(null, after), harms: helmChartHarms(null, after) };
  const ofStable = findingsOfUpdate(stable, after, facts);
  const ofOthers = runningOthers(baseline).map((other) => {
    // The way to the stable version either undoes this version, or was checked at its release.
    const known = mergeFindings([ofStable, findingsOfUpdate(other.content, stable, facts)]);
    return atSitesOf(other, without(findingsOfUpdate(other.content, after, facts), known));
  });
  const found = mergeFindings([ofStable, ...ofOthers]);
  if (found.warnings.length === 0) return found;
  const released = named ?? stable;
  const repeated = new Set([
    ...findingsOfUpdate(stable, released, facts).warnings,
    ...roomWarnings(released, released, () => true),
  ]);
  const isRepeated = (text: string): boolean => repeated.has(text);
  return {
    harms: found.harms,
    warnings: found.warnings.filter((text) => !isRepeated(text)),
    reminders: found.warnings.filter(isRepeated),
  };
}

/** Returns the versions besides the stable one from which a site may update. */
export function runningOthers({ others }: Baseline): OtherVersion[] {
  return others.filter(({ standing, sites }) => standing === "unfinished" || sites.length > 0);
}

function without(found: Required<Findings>, known: Required<Findings>): Findings {
  const names = new Set(known.harms.map(nameOfHarm));
  return {
    harms: found.harms.filter((harm) => !names.has(nameOfHarm(harm))),
    warnings: found.warnings.filter((text) => !known.warnings.includes(text)),
  };
}

function atSitesOf({ content, sites }: OtherVersion, { harms = [], warnings = [] }: Findings): Findings {
  const { version } = content.manifest;
  const where =
    sites.length === 0 ? `at the sites that get ${version} first` : `at ${listSites(sites)} (now on ${version})`;
  return {
    harms: harms.map((harm): Harm => ({ ...harm, message: `${where}, ${harm.message}` })),
    warnings: warnings.map((text) => `${where}: ${text}`),
  };
}
