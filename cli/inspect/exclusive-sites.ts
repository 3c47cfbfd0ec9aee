import { basename, dirname, join } from "node:path";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { PlanSite } from "../../shared/waves/plan.ts";
import { readText } from "../sign/signed-files.ts";
import { openRolloutOnce } from "./open-rollout.ts";

/**
 * Like the hub, a plan leaves out the sites of the exclusive rollouts next to the file at `path`.
 */
export async function withExclusiveSites<Site extends PlanSite>(
  sites: readonly Site[],
  path: string,
  { bundle, exclusive }: Rollout,
): Promise<Site[]> {
  let planned = [...sites];
  for (const name of exclusive ? [] : await listFolder(dirname(path))) {
    const other =
      name.endsWith(".yaml") && name !== basename(path) ? await readRollout(join(dirname(path), name)) : null;
    if (other?.bundle !== bundle || other.exclusive !== true) continue;
    const barred = `it belongs to the exclusive rollout in ${name}`;
    planned = planned.map((site) =>
      site.barred === undefined && matchesLabels(other.sites, site.labels) ? { ...site, barred } : site,
    );
  }
  return planned;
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
