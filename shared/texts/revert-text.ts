/** These sentences describe the revert of a bundle, in `skerry revert` and in the web UI. */

import type { BundleRevertView } from "../contract/api/bundle-revert.ts";
import { listFirst } from "../list-first.ts";
import { command } from "./behind-reasons.ts";
import { formatCount } from "./labels.ts";
import { revertWarnings } from "./verb-effect.ts";

type Group = BundleRevertView["groups"][number];

const NAMED = 3;
const WAITS = { connection: "when connected", hold: "after the hold", drive: "with the next USB drive" } as const;

export function revertHeadline(view: BundleRevertView): string {
  const { bundle, to, runs, revertedBefore = [] } = view;
  const versions = view.versions.filter((version) => !revertedBefore.includes(version));
  const names = `${bundle} ${listFirst(versions, NAMED)}`;
  if (runs.length === 0) {
    const done = `${names} ${versions.length === 1 ? "is" : "are"} reverted already`;
    return `${versions.length === 0 ? `No rollout of ${bundle} has a version after ${to}` : done}, so nothing changes.`;
  }
  const rollouts = runs.map(({ rollout }) => rollout);
  const where = rollouts.length > NAMED ? formatCount(rollouts.length, "rollout") : `rollout ${rollouts.join(", ")}`;
  return to === null
    ? `This reverts ${names} in ${where}. No earlier version has completed.`
    : `This reverts ${names} to ${to} in ${where}.`;
}

/** For example: `2 sites (s-1, s-2) will roll back from 1.0.1 to 1.0.0.` */
export function groupText(group: Group): string {
  const { sites, from, to, later, waitsFor, olderValues, refusal, limit } = group;
  const move = from === to ? `stay on ${to}` : `roll back from ${from} to ${to}`;
  const [who, wait] = [
    sitesText(sites),
    waitsFor === undefined ? "" : ` ${WAITS[waitsFor] ?? `after a wait (${waitsFor})`}`,
  ];
  const why = refusal === undefined ? `the newer ones came with ${from}` : `${to} refuses the newer ones: ${refusal}`;
  return [
    `${who} will ${move}${wait}${later === undefined ? "" : `, and later update to ${later}`}.`,
    ...(limit === undefined ? [] : [`No further rollback is possible there, because ${limit}.`]),
    ...(olderValues ? [`Older values and passwords will come back there, because ${why}.`] : []),
  ].join(" ");
}

export function leftTexts({ left }: BundleRevertView): string[] {
  return Array.from(
    Map.groupBy(left, ({ why }) => why),
    ([why, same]) => {
      const sites = same.map(({ site }) => site);
      return `${sitesText(sites)} cannot roll back, ${sites.length > 1 ? "each " : ""}because ${why}.`;
    },
  );
}

function sitesText(sites: readonly string[]): string {
  return `${formatCount(sites.length, "site")} (${listFirst(sites, NAMED)})`;
}

/** Names what the revert does not undo, and the effects that people may not expect. */
export function revertRemarks(view: BundleRevertView): string[] {
  const { jobs, otherRollouts = [] } = view;
  return [
    ...revertWarnings(view),
    ...jobs.map(({ job, sites }) => `The revert does not undo Job ${job}, which ran at ${formatCount(sites, "site")}`),
    ...(otherRollouts.length === 0
      ? []
      : [`Your role does not cover ${listFirst(otherRollouts, NAMED)}, so the revert leaves those sites as they are`]),
  ].map((remark) => `${remark}.`);
}

export function choiceText({ to, rollouts }: NonNullable<BundleRevertView["choices"]>[number]): string {
  return `${to} comes before the version of ${listFirst(rollouts, NAMED)}`;
}

/** Says why the hub does not choose a version, and with which commands a person can. */
export function choicesProblem({ bundle, choices = [] }: BundleRevertView): { message: string; fix: string } {
  return {
    message: `the rollouts of ${bundle} would be reverted to different versions, so nothing was changed. ${choices.map(choiceText).join(". ")}`,
    fix: `run ${choices.map(({ to }) => command(`revert ${bundle} --to ${to}`)).join(" or ")}`,
  };
}

export function rollsSitesBack({ groups }: Pick<BundleRevertView, "groups">): boolean {
  return groups.some(({ from, to }) => from !== to);
}

export const NO_SITE_ROLLS_BACK = "No site rolls back, but the hub gives the reverted versions to no further site.";

/** Says what a revert has done, and whether it leaves sites on a reverted version. */
export function revertResult(view: BundleRevertView): string {
  if (view.runs.length === 0) return revertHeadline(view);
  const stranded = strandedSites(view);
  const result = rollsSitesBack(view) ? "The revert has begun." : NO_SITE_ROLLS_BACK;
  return stranded.length === 0 ? result : `${strandedText(stranded)} ${result}`;
}

/** Returns the sites that a revert leaves on a reverted version. */
export function strandedSites({ left, groups }: Pick<BundleRevertView, "left" | "groups">): string[] {
  return [...left.map(({ site }) => site), ...groups.flatMap(({ limit, sites }) => (limit === undefined ? [] : sites))];
}

export function strandedText(sites: readonly string[]): string {
  return `The revert is incomplete, because ${sitesText(sites)} cannot roll back. Release a fix for them.`;
}
