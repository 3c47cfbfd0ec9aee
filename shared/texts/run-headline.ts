import type { RunView } from "../contract/api/fleet.ts";
import { listFirst } from "../list-first.ts";
import { removalAdvice } from "./behind-reasons.ts";
import { FAILED_OUTCOMES, hasFailed, type Tone } from "./labels.ts";
import { isOrAre, sitesOf } from "./site-health.ts";

/** A run's headline is about its own bundle. What else is wrong at its sites is only a remark. */

const MAX_NAMES = 3;

interface Headline {
  text: string;
  tone: Tone;
}

/**
 * For example: `51 of 400 sites are updated, and pos is unhealthy at 2 sites.` Returns null
 * for an archived run.
 */
export function runHeadline(run: RunView): Headline | null {
  const { unhealthy, running, isPartial } = run;
  if (unhealthy === undefined) return null;
  const { text, tone } = running === undefined || run.removes ? progressHeadline(run) : pastHeadline(run, running);
  return { text: isPartial ? `${text} This counts only the sites of your role.` : text, tone };
}

/** The results of a superseded run are history, so only the sites' reports say what runs now. */
function pastHeadline(run: RunView, running: number): Headline {
  const sites = sitesOf(running, runCounts(run).all);
  if (!run.wasReverted || run.keepsContent) return { text: `${run.version} now runs at ${sites}.`, tone: "none" };
  return { text: `${run.version} was reverted, and now runs at ${sites}.`, tone: "warn" };
}

function progressHeadline(run: RunView): Headline {
  const { bundle, unhealthy = [], removes, byDrive } = run;
  const own = unhealthy.find((each) => each.bundle === bundle);
  const isElsewhere = own !== undefined && !isReverted(run) && hasNotReached(run, own);
  const remark = isElsewhere ? ", which this run has not reached" : "";
  const trouble = own && `${bundle} is unhealthy at ${listFirst(own.first, MAX_NAMES, own.sites)}${remark}`;
  const { done, failed, all } = byDrive ? { done: byDrive.updated, failed: 0, all: byDrive.of } : runCounts(run);
  const progress = removes
    ? `${bundle} is removed from ${sitesOf(done, all)}`
    : `${sitesOf(done, all)} ${isOrAre(done)} updated`;
  const failures = failed === 0 ? undefined : `${failed.toLocaleString("en")} ${failed === 1 ? "has" : "have"} failed`;
  const text = isReverted(run)
    ? (trouble ?? `No site reports that ${bundle} is unhealthy`)
    : [progress, trouble ?? failures ?? []].flat().join(", and ");
  const isInDoubt = run.heldBy?.some(({ effect }) => effect === "doubts");
  const isDoubtful = hasFailed(run) || isReverted(run) || failed > 0 || run.crashes !== undefined || isInDoubt;
  if (own && !isElsewhere) return { text: `${text}.`, tone: "bad" };
  const isUnproven = done === 0 || (byDrive === undefined && 2 * (run.health?.silent ?? 0) > all);
  return { text: `${text}.`, tone: own || isDoubtful ? "warn" : isUnproven ? "none" : "good" };
}

/**
 * An approver must not take old trouble for a fault of the new version. If only some of the
 * unhealthy sites are named, the run must have no site that could be one of the others.
 */
function hasNotReached({ waves, crashes }: RunView, unhealthy: { sites: number; first: string[] }): boolean {
  const reached = waves.flatMap(({ sites }) => sites).filter(({ outcome }) => outcome !== "pending");
  if (reached.some(({ site }) => unhealthy.first.includes(site))) return false;
  const isWell =
    crashes === undefined && reached.every(({ outcome }) => outcome === "succeeded" || outcome === "offline");
  return unhealthy.sites === unhealthy.first.length || isWell;
}

function isReverted({ rollback, wasReverted }: RunView): boolean {
  return rollback !== undefined || wasReverted === true;
}

/**
 * A site that has become unhealthy since its update still counts as updated. After a revert, the
 * same note is about the version that the site has returned to.
 */
export function runCounts(run: RunView): { done: number; failed: number; all: number } {
  // Sites that are retired, or cannot run the version, were never meant to get it.
  const sites = run.waves.flatMap((wave) => wave.sites).filter(({ outcome }) => outcome !== "ineligible");
  const unhealthy = isReverted(run) ? 0 : sites.filter(({ note }) => note === "unhealthy").length;
  const haveVersion = run.waves.reduce((sum, wave) => sum + (wave.haveVersion ?? 0), 0);
  // A site that has rolled back because of a revert has not failed.
  const failures = isReverted(run) ? FAILED_OUTCOMES.filter((outcome) => outcome !== "reverted") : FAILED_OUTCOMES;
  return {
    done: sites.filter(({ outcome }) => outcome === "succeeded").length + unhealthy + haveVersion,
    failed: sites.filter(({ outcome }) => failures.includes(outcome)).length,
    all: sites.length,
  };
}

/** For example: `Apart from this rollout, cameras is unhealthy at s-7.` */
export function otherTrouble({ bundle: own, unhealthy, health }: RunView): string | null {
  if (unhealthy === undefined || health === undefined) return null;
  const { silent, unknown = 0 } = health;
  const count = (sites: number) => `${sites.toLocaleString("en")} of its sites`;
  const others = unhealthy
    .filter(({ bundle, isDisplaced }) => bundle !== own && !isDisplaced)
    .toSorted((a, b) => b.sites - a.sites);
  const more = others.length > MAX_NAMES ? others.splice(MAX_NAMES - 1).length : 0;
  const clauses = [
    ...others.map(({ bundle, sites, first }) => {
      const names = listFirst(first, MAX_NAMES, sites);
      return bundle === null
        ? `${names} ${isOrAre(sites)} unhealthy for another reason`
        : `${bundle} is unhealthy at ${names}`;
    }),
    ...(more === 0 ? [] : [`there are ${more} more such problems`]),
    ...(silent === unknown ? [] : [`${count(silent - unknown)} ${isOrAre(silent - unknown)} offline`]),
    ...(unknown === 0 ? [] : [`the state of ${count(unknown)} is unknown`]),
  ];
  const displaced = unhealthy
    .filter(({ isDisplaced }) => isDisplaced)
    .map(
      ({ bundle, sites, first }) =>
        `${own} may have displaced ${bundle}, which is unhealthy at ${listFirst(first, MAX_NAMES, sites)}. To make room, ${removalAdvice(own)}.`,
    );
  const apart = clauses.length === 0 ? [] : [`Apart from this rollout, ${clauses.join("; ")}.`];
  return [...displaced, ...apart].join(" ") || null;
}
