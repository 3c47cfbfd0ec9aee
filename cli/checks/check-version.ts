/** This file has the one list of checks that a version passes before any rollout gets it. */

import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import { refusalOf, unaccepted } from "../build/harms.ts";
import { checkAgentVersion, checkMinAgent, checkTakeovers } from "./agents.ts";
import type { CheckFacts } from "./check-facts.ts";
import { checkDifferences } from "./differences.ts";
import { checkDroppedJobs, checkSteps } from "./dropped-jobs.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { checkImages } from "./images.ts";
import { checkMoves, movesOf } from "./moves/check-moves.ts";
import { checkRevertedChanges } from "./reverted-changes.ts";
import { isNewToRollouts } from "./selected-sites.ts";
import { checkSecretValues, checkValues } from "./site-values.ts";
import { checkVersionOrder } from "./version-order.ts";
import type { CheckResult, VersionToCheck } from "./version-to-check.ts";

type Check = (version: VersionToCheck, facts: CheckFacts) => Findings;

/** These also apply to a version that its rollouts have already, which may get further sites. */
const OF_CONTENT: readonly Check[] = [checkSources, checkImages, checkSteps];

const OF_CHANGE: readonly Check[] = [
  checkListing,
  checkValues,
  checkSecretValues,
  checkDifferences,
  checkDroppedJobs,
  checkRevertedChanges,
  checkVersionOrder,
  checkMoves,
  checkTakeovers,
  checkMinAgent,
  checkAgentVersion,
];

export function checkVersion(version: VersionToCheck, facts: CheckFacts): CheckResult {
  const { acceptance, baseline } = version;
  const checks = isNewToRollouts(version) ? [...OF_CHANGE, ...OF_CONTENT] : OF_CONTENT;
  const found = mergeFindings(checks.map((check) => check(version, facts)));
  const harms = unaccepted(found.harms, acceptance);
  const result = {
    refusals: [...found.errors, ...harms.map((harm) => refusalOf(harm, acceptance))],
    warnings: [...found.warnings],
    reminders: found.reminders.filter((text) => !found.warnings.includes(text)),
    notes: [...found.notes],
    effects: [...found.effects],
    notChecked: [...found.notChecked],
    moves: movesOf(version, facts.otherBundles),
  };
  if (!baseline.isKnownGood) return result;
  const excused = [...found.errors, ...harms];
  const texts = excused.map(({ where, message }) => (where === undefined ? message : `${where}: ${message}`));
  return { ...result, refusals: [], warnings: [...result.warnings, ...texts] };
}

/** Passes on what the build and the tools have found. A published version has passed the build. */
function checkSources({ folder, isPublished }: VersionToCheck, { ofTools, releasedWarnings }: CheckFacts): Findings {
  const withoutLines = (text: string): string => text.replaceAll(/(?<=\.\w+):\d+\b(?![.\w])/g, "");
  const known = new Set(releasedWarnings.map(withoutLines));
  const isKnown = (text: string): boolean => known.has(withoutLines(text));
  const warnings = [...(folder?.built.warnings ?? []), ...(ofTools.warnings ?? [])];
  return {
    ...ofTools,
    harms: [...(folder === null || isPublished ? [] : folder.built.harms), ...(ofTools.harms ?? [])],
    warnings: warnings.filter((text) => !isKnown(text)),
    reminders: warnings.filter(isKnown),
  };
}

/** The hub refuses a first rollout if the fleet has sites, but no record lists the bundle. */
function checkListing({ after: { manifest }, folder, rollouts, records }: VersionToCheck): Findings {
  if (folder === null || manifest.remove === true || rollouts.every(({ before }) => before !== null)) return {};
  const listing = records.filter((record) => matchesAnyPattern(record.bundles, manifest.name));
  const count = listing.filter((record) => isInScope(manifest, record)).length;
  if (count < listing.length)
    return { notes: [`the scope includes ${count} of ${listing.length} sites: a rollout leaves out the others`] };
  if (listing.length > 0 || records.length === 0) return {};
  const command = shellLine("skerry", "bundle", "add", folder.path.slice("bundles/".length));
  const fix = `run \`${command}\` first; --selector chooses the sites`;
  return { errors: [new AppError("record", `no site record lists the bundle ${manifest.name}`, { fix })] };
}
