/** This file says beforehand which sites need steps, from the hub's export of the fleet. */
import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { listFirst } from "../../shared/list-first.ts";
import { type PathVersion, type UpgradePath, upgradePath } from "../../shared/verify/upgrade-path.ts";

type Site = FleetExport["sites"][number];

export interface ExportedVersion extends PathVersion {
  bundle: string;
  digest: string;
}

export interface SitePath {
  site: string;
  /** This is undefined if the site lacks the bundle, or if the hub does not know its version. */
  running: ExportedVersion | undefined;
  path: UpgradePath<ExportedVersion>;
}

const NAMED_SITES = 5;

export function exportedVersions({ versions, upgrades }: FleetExport, bundle: string): ExportedVersion[] {
  return versions.flatMap((each) => (each.bundle === bundle ? { ...each, from: upgrades?.from[each.digest] } : []));
}

/** Returns the way of each of these sites to the target, with the steps of this rollout. */
export function sitePaths(
  target: PathVersion & { bundle: string },
  rollout: string,
  sites: readonly Site[],
  fleet: FleetExport,
): SitePath[] {
  const published = exportedVersions(fleet, target.bundle);
  const steps = fleet.upgrades?.steps.filter((step) => step.rollout === rollout) ?? [];
  return sites.map(({ id, labels, runs }) => {
    const item = runs.find(({ bundle }) => bundle === target.bundle);
    const running = item && published.find(({ digest }) => digest.startsWith(item.digest));
    const proven = new Set(steps.flatMap((step) => (matchesLabels(step.sites, labels) ? step.digest : [])));
    const usable = published.filter(({ digest }) => proven.has(digest));
    const committed = running?.version === target.version ? null : (running ?? null);
    return { site: id, running, path: upgradePath(committed, target, { usable, published }) };
  });
}

/** Returns a line for each group of sites that cannot go to the version directly. */
export function stepLines(version: string, paths: readonly SitePath[], { upgrades }: FleetExport): string[] {
  const effectOf = ({ path }: SitePath): string | null => {
    if (path.kind === "steps") {
      const names = path.steps.map((step) => step.version).join(", then ");
      return names === "" ? null : `will first get ${names}, because \`from\` allows no direct update to ${version}`;
    }
    const needs = `${path.before} needs ${path.missing ?? "an earlier version"} first`;
    return upgrades === undefined
      ? `cannot update directly, because ${needs}. The export does not say which steps the hub can use`
      : `will wait, because ${needs}, which is stopped or has not completed there in this rollout`;
  };
  return [...Map.groupBy(paths, effectOf)].flatMap(([effect, group]) =>
    effect === null ? [] : `${nameSitesOf(group)} ${effect}`,
  );
}

export function nameSitesOf(paths: readonly SitePath[]): string {
  return listFirst(
    paths.map(({ site }) => site),
    NAMED_SITES,
  );
}

/** Returns the digests of the steps that sites still need on their way to these versions. */
export function neededSteps(goals: readonly { rollout: string; digest: string }[], fleet: FleetExport): string[] {
  const sites = fleet.sites.filter(({ barred }) => barred === undefined);
  return goals.flatMap(({ rollout, digest }) => {
    const target = fleet.versions.find((each) => each.digest.startsWith(digest));
    const from = target && fleet.upgrades?.from[target.digest];
    if (target === undefined || from === undefined) return [];
    const paths = sitePaths({ ...target, from }, rollout, sites, fleet);
    return paths.flatMap(({ path }) => (path.kind === "steps" ? path.steps.map((step) => step.digest) : []));
  });
}
