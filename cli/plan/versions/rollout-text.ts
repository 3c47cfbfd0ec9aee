/** This file writes a version into a rollout file, and ends what was said for the one before. */

import { parseDocument } from "yaml";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { nameInYaml } from "../../build/yaml-text.ts";
import { editYaml, versionInYaml, withVersion } from "../../checkout/edit-yaml.ts";
import { type FleetState, lastRunOf, type OpenRollout } from "../fleet-state.ts";
import type { TrackedRollout } from "./tracked-rollout.ts";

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

/**
 * A lane holds for one version. The file's lane is meant for this one if it says so, or if a person
 * has written it after the present version, and no run has used it for that version.
 */
export function laneIsFor(state: FleetState, { name, spec, past, present }: TrackedRollout, version: string): boolean {
  if (spec.lane === undefined) return false;
  if (spec.laneVersion === version || present.version === version) return true;
  if (past.lane !== "after the version") return past.lane === "with new content";
  const run = lastRunOf(state, name);
  if (run === undefined) return false;
  return run.isEmergency !== true || run.waves.every((wave) => wave.state === "waiting");
}

/** Returns the file as it is once it names the version. */
export function rolloutWith(
  state: FleetState,
  rollout: TrackedRollout,
  { version, remove }: Pick<BundleManifest, "version" | "remove">,
): OpenRollout {
  const { name, file, spec, present } = rollout;
  let text = withVersion(rollout.text, version);
  // A further signer must sign the same text.
  const isSigned = present.published !== undefined && present.version === version;
  if (!isSigned) {
    text = withoutKey(text, "laneVersion");
    text = laneIsFor(state, rollout, version) ? withLaneVersion(text, version) : withoutKey(text, "lane");
  }
  // A removal has no variables, and the hub refuses values for variables that do not exist.
  if (remove === true && /^values:/m.test(text)) text = editYaml(text, (yaml) => yaml.delete("values"));
  if (text === rollout.text) return { name, file, text, spec, where: rollout.where };
  return { name, file, text, ...openRolloutFile(Buffer.from(text), file) };
}

/** Other lines stay as they are, so that Git can still revert the pull requests that wrote them. */
function withoutKey(text: string, key: "lane" | "laneVersion"): string {
  if (!text.includes(key) || !parseDocument(text).has(key)) return text;
  const line = new RegExp(`^${key}: *\\S.*(?:\\r?\\n|$)`, "m");
  return line.test(text) ? text.replace(line, "") : editYaml(text, (yaml) => yaml.delete(key));
}

/** Next to `lane`, this line would make the revert of the pull request with that lane conflict. */
function withLaneVersion(text: string, version: string): string {
  const line = /^version: *\S.*?(\r?\n)/m;
  if (line.test(text)) return text.replace(line, `$&laneVersion: ${versionInYaml(version)}$1`);
  return editYaml(text, (yaml) => yaml.set("laneVersion", version));
}
