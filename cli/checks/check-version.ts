/** This file has the one list of checks that a version passes before any rollout gets it. */

import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import { type Harm, refusalOf } from "../build/harms.ts";
import { lastReleased, openHarms } from "./acceptances.ts";
import { checkAgentVersion, checkHubVersion, checkMinAgent, checkTakeovers } from "./agents.ts";
import { checkCarriedChanges } from "./carried-changes.ts";
import type { CheckFacts } from "./check-facts.ts";
import { checkDifferences } from "./differences.ts";
import { checkDroppedJobs, checkSteps } from "./dropped-jobs.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { checkImages } from "./images.ts";
import { checkLostFix } from "./lost-fix.ts";
import { checkMoves, movesOf } from "./moves/check-moves.ts";
import { checkRemoval } from "./removal.ts";
import { checkRepeatedFailure } from "./repeated-failure.ts";
import { checkRevertedChanges } from "./reverted-changes.ts";
import { isNewToRollouts } from "./selected-sites.ts";
import { checkSecretValues, checkValues } from "./site-values.ts";
import { checkVersionOrder } from "./version-order.ts";
import type { CheckResult, VersionToCheck } from "./version-to-check.ts";

type Check = (version: VersionToCheck, facts: CheckFacts) => Findings;

/** These compare the version with what the sites run. */
const OF_UPDATE: readonly Check[] = [
  checkRemoval,
  checkDifferences,
  checkDroppedJobs,
  checkRevertedChanges,
  checkValues,
  checkSecretValues,
];

/** These look at the rollouts, the agents and the other bundles. */
const OF_FLEET: readonly Check[] = [
  checkListing,
  checkRepeatedFailure,
  checkCarriedChanges,
  checkLostFix,
  checkVersionOrder,
  checkMoves,
  checkTakeovers,
  checkMinAgent,
  checkAgentVersion,
  checkHubVersion,
];

/** These also apply to a version that its rollouts have already, which may get further sites. */
const OF_CONTENT: readonly Check[] = [checkSources, checkImages, checkSteps];

export function checkVersion(version: VersionToCheck, facts: CheckFacts): CheckResult {
  const { acceptance, baseline } = version;
  const checks = isNewToRollouts(version) ? [...OF_UPDATE, ...OF_FLEET, ...OF_CONTENT] : OF_CONTENT;
  const found = mergeFindings(checks.map((check) => check(version, facts)));
  let ofReleased: readonly Harm[] | undefined;
  const harms = openHarms(found.harms, acceptance, {
    accepted: facts.releasedAcceptances,
    harms: () => (ofReleased ??= harmsOfReleased(version, facts)),
  });
  const refusals = [...found.errors, ...harms.map((harm) => refusalOf(harm, acceptance, harm.name))];
  const excused = (
    baseline.isKnownGood ? [...found.errors, ...harms.filter((harm) => mattersInRollback(harm, version))] : []
  ).map(({ where, message }) => (where === undefined ? message : `${where}: ${message}`));
  const forHub = found.forHub.length === 0 ? [] : [`only the hub knows ${found.forHub.join(", and ")}`];
  return {
    refusals: baseline.isKnownGood ? [] : refusals,
    warnings: [...found.warnings, ...excused],
    reminders: found.reminders.filter((text) => !found.warnings.includes(text)),
    notes: [...found.notes],
    effects: [...found.effects],
    notChecked: [...forHub, ...found.notChecked],
    moves: movesOf(version, facts.otherBundles),
  };
}

/** A rollback is meant to drop the later Jobs, and a site may recreate an object for it. */
function mattersInRollback({ kind }: Harm, { isPublished }: VersionToCheck): boolean {
  if (kind === "immutable-field" || kind === "carried-change") return !isPublished;
  return kind !== "skipped-migration" && kind !== "reverted" && kind !== "repeated-failure";
}

function harmsOfReleased(version: VersionToCheck, facts: CheckFacts): readonly Harm[] {
  const after = lastReleased(version);
  return after === null ? [] : OF_UPDATE.flatMap((check) => check({ ...version, after }, facts).harms ?? []);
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
