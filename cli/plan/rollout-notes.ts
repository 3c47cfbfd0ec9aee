/** This file explains the rollout files that do not move, and the folders that are deleted. */

import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { allVersions } from "../git/bundle-history.ts";
import { folderOf, historyOf, type OpenRollout, rolloutAtHub } from "./fleet-state.ts";
import { someOf } from "./plan.ts";
import type { Planning } from "./versions/move.ts";

/** Throws if the file names a version that neither exists nor is about to. */
export function noteUnmoved(planning: Planning, rollout: OpenRollout): void {
  const { state, plan } = planning;
  const { name, file, spec, where } = rollout;
  const { bundle, version } = spec;
  const published = allVersions(historyOf(state, bundle)).map((each) => each.version);
  if (published.includes(version)) return noteRefusal(planning, rollout);
  const folder = state.folders.find(
    ({ source, rollouts }) => source.name === bundle && source.version === version && rollouts?.length !== 0,
  );
  if (folder?.rollouts?.includes(name)) return;
  if (folder)
    return plan.notice("warning", [file], `the sites of ${file} get ${version} as soon as ${folder.path} is released`);
  throw new AppError("not-found", `version ${version} of ${bundle} is not published`, {
    where: where("/version"),
    fix: `name a published version: ${someOf(published) || "there is none yet"}`,
  });
}

function noteRefusal({ state, request, plan }: Planning, rollout: OpenRollout): void {
  const { name, file, spec } = rollout;
  const refusal = refusalOf(state.hub, rollout);
  // The sites keep a stable version that another rollout has stopped. The scheduled job goes on to
  // compare each site, so it fails only if one of them lacks the version.
  const seen = rolloutAtHub(state, name);
  const isKept = seen?.refused === null && seen.candidate === null && seen.stable?.version === spec.version;
  if (refusal !== null) plan.notice(isKept || request.catchesUp ? "warning" : "waiting", [file], refusal);
}

/** Returns null unless the hub has read the file's version, and gives it to no further site. */
export function refusalOf(hub: Pick<RolloutList, "rollouts"> | null, { name, file, spec }: OpenRollout): string | null {
  const seen = hub?.rollouts.find((each) => each.name === name && each.version === spec.version);
  if (seen?.isStopped)
    return `${file} names ${spec.version}, which is stopped at the hub. Revert or correct its change in a pull request`;
  return seen?.refused ? `the hub starts no run for ${file}: ${seen.refused}` : null;
}

/** The hub would let such a run wait for ever. */
export function noteAwaited({ state, plan }: Planning, rollout: OpenRollout): void {
  const { file, spec } = rollout;
  const own = folderOf(state, rollout.name)?.path;
  const isBorrowed = (...names: string[]): boolean => names.some((name) => folderOf(state, name)?.hotfix !== undefined);
  for (const { rollout: name } of spec.after ?? []) {
    const other = folderOf(state, name)?.path;
    if (state.rollouts.every((each) => each.name !== name)) {
      const text = `${file} waits for the rollout ${name}, which has no valid file`;
      plan.notice("warning", [file, `rollouts/${name}.yaml`], text);
    } else if (own !== undefined && other !== undefined && own !== other && !isBorrowed(rollout.name, name)) {
      const error = new AppError("config", `the rollout waits for ${name}, which never gets the versions of ${own}`, {
        where: rollout.where("/after"),
        fix: "remove `after` for as long as the file belongs to that folder",
      });
      plan.notice("error", [file, own], formatError(error));
    }
  }
}

/** Deleting files removes nothing from the sites, so that no mistake can empty the fleet. */
export function noteDeletions({ state, runs, plan }: Planning): void {
  for (const { name, source } of state.abandoned) {
    const sites = runs.fleet.sites.filter((site) => site.runs.some(({ bundle }) => bundle === name));
    if (runs.knowsSites && sites.length === 0) continue;
    const where = sites.length === 0 ? "its sites" : formatCount(sites.length, "site");
    plan.notice(
      "waiting",
      [source.path],
      `${name} keeps running at ${where}, although ${source.path} is deleted. To remove it, keep the folder and its rollout files, and replace \`content\` in bundle.yaml with \`remove: true\``,
    );
  }
}
