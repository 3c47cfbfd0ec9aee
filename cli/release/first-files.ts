import { nameInYaml } from "../build/yaml-text.ts";
import { versionInYaml } from "../checkout/edit-yaml.ts";

/**
 * Returns the rollout file that a bundle's first release writes. It names the default `waves: auto`
 * because a hub of 0.12.0 refuses that line, and would update all sites at once without it.
 */
export function firstRolloutYaml(bundle: string, version: string): string {
  return `kind: Rollout/v1
bundle: ${nameInYaml(bundle)}
version: ${versionInYaml(version)}
sites: {} # all sites in the scope of the bundle that have it in their record
waves: auto # the hub plans the waves and their soaks for the size of the fleet
`;
}
