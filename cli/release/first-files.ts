/** This file has the rollout file that a bundle's first release writes. People edit it later. */

import { nameInYaml } from "../build/yaml-text.ts";
import { versionInYaml } from "../checkout/edit-yaml.ts";

/** In a smaller fleet, people try things out and do not want to wait. */
const SOAK_FROM_SITES = 10;
/**
 * A site that will fail keeps its slot until its deadline, while healthy sites finish sooner. So
 * a ramp alone reaches most of a fleet before the first failure, and only `concurrent` limits that.
 */
const MIN_CONCURRENT = 10;

export interface FleetOfNewRollout {
  sites: number;
}

/** The waves fit a fleet of any size, because the file stays while the fleet grows. */
export function firstRolloutYaml(bundle: string, version: string, { sites }: FleetOfNewRollout): string {
  return `kind: Rollout/v1
bundle: ${nameInYaml(bundle)}
version: ${versionInYaml(version)}
sites: {} # all sites in the scope of the bundle that have it in their record
waves: # the first failure pauses the run; success: how many sites must be healthy
  - { name: canary, take: 5%, success: 90%, soak: ${sites < SOAK_FROM_SITES ? '"0"' : "10m"} } # soak: how long they must stay healthy
  - { name: rest, success: 95% }
pace:
  ramp: 2 # two sites may update for each one that is healthy on the version
  concurrent: ${Math.max(MIN_CONCURRENT, Math.ceil(sites / 50))} # so many can fail before the first failure shows; keep it near 2% of a large fleet
crashes: pause # also pause if the version crashes more than before
`;
}

/** A soak long enough for slow faults depends on the application, so a person must choose it. */
export function shortSoakWarnings(file: string, { sites }: FleetOfNewRollout): string[] {
  if (sites < SOAK_FROM_SITES) return [];
  return [
    `${file} soaks for only 10 min, so a slow fault such as a memory leak can reach all ${sites} sites; ` +
      "choose waves and a soak as docs/operate/safe-release.md shows",
  ];
}
