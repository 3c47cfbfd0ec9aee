import { basename, join } from "node:path";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { PlanSite } from "../../shared/waves/plan.ts";
import { readText } from "../sign/signed-files.ts";
import { openRolloutOnce } from "./open-rollout.ts";

/** Like the hub, a plan leaves out the sites of the bundle's exclusive rollouts. */
export function withoutExclusiveSites<Site extends PlanSite>(
  sites: readonly Site[],
  { bundle, exclusive }: Rollout,
  rollouts: readonly { name: string; spec: Rollout }[],
): Site[] {
  let planned = [...sites];
  for (const { name, spec } of exclusive ? [] : rollouts) {
    if (spec.bundle !== bundle || spec.exclusive !== true) continue;
    const barred = `it belongs to the exclusive rollout in ${name}.yaml`;
    planned = planned.map((site) =>
      site.barred === undefined && matchesLabels(spec.sites, site.labels) ? { ...site, barred } : site,
    );
  }
  return planned;
}

/** Reads the valid rollout files of a folder. */
export async function readRolloutsIn(folder: string): Promise<{ name: string; spec: Rollout }[]> {
  const found: { name: string; spec: Rollout }[] = [];
  for (const entry of (await listFolder(folder)).filter((each) => each.endsWith(".yaml"))) {
    const spec = await readRollout(join(folder, entry));
    if (spec !== null) found.push({ name: basename(entry, ".yaml"), spec });
  }
  return found;
}

/** A file that is not a valid rollout must not keep people from planning another one. */
async function readRollout(path: string): Promise<Rollout | null> {
  try {
    return (await openRolloutOnce(await readText(path), path)).spec;
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}
