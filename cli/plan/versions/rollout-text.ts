/** This file writes a version into a rollout file, and ends what was said for the one before. */

import { parseDocument } from "yaml";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { keptVersions, type Lane, laneOf, type Rollout } from "../../../shared/contract/documents/rollout.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { nameInYaml } from "../../build/yaml-text.ts";
import { editYaml, versionInYaml, withVersion } from "../../checkout/edit-yaml.ts";
import { type FleetState, lastRunOf, type OpenRollout, type PlanRequest } from "../fleet-state.ts";
import type { TrackedRollout } from "./tracked-rollout.ts";

interface Asking {
  state: FleetState;
  request: PlanRequest;
}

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
 * Returns the lane of the version. A lane holds for one version. The file's lane is meant for this
 * one if it says so, or if a person has written it after the present version, and no run has used
 * it for that version.
 */
export function laneFor({ state, request }: Asking, rollout: TrackedRollout, version: string): Lane | undefined {
  return request.lane ?? (isLaneMeantFor(state, rollout, version) ? rollout.spec.lane : undefined);
}

function isLaneMeantFor(state: FleetState, { name, spec, past, present }: TrackedRollout, version: string): boolean {
  if (spec.laneVersion === version || present.version === version) return true;
  if (past.lane !== "after the version") return past.lane === "with new content";
  const run = lastRunOf(state, name);
  // The fast lane needs no approval, so the hub uses it for the present version at once.
  if (run === undefined || spec.lane === "fast") return false;
  return run.isEmergency !== true || run.waves.every((wave) => wave.state === "waiting");
}

/** Returns the file as it is once it names the version. */
export function rolloutWith(
  asking: Asking,
  rollout: TrackedRollout,
  { version, remove }: Pick<BundleManifest, "version" | "remove">,
): OpenRollout {
  const { name, file, spec, present } = rollout;
  let text = withVersion(rollout.text, version);
  // A further signer must sign the same text.
  const isSigned = present.published !== undefined && present.version === version;
  if (!isSigned || lacksAskedLane(asking.request, spec))
    text = withLane(text, laneFor(asking, rollout, version), version);
  const keep = keptVersions({ version, keep: [...(rollout.keeps ?? spec.keep ?? [])] });
  if (keep.join() !== (spec.keep ?? []).join()) {
    text = withoutKey(text, "keep");
    if (keep.length > 0) text = withKey(text, "keep", `[${keep.map(versionInYaml).join(", ")}]`);
  }
  // A removal has no variables, and the hub refuses values for variables that do not exist.
  if (remove === true && /^values:/m.test(text)) text = editYaml(text, (yaml) => yaml.delete("values"));
  if (text === rollout.text) return { name, file, text, spec, where: rollout.where };
  return { name, file, text, ...openRolloutFile(Buffer.from(text), file) };
}

/** Returns true if `skerry release --lane` asks for a lane that the file's version lacks. */
export function lacksAskedLane({ lane }: PlanRequest, spec: Rollout | null): boolean {
  return lane !== undefined && (spec === null || laneOf(spec) !== lane);
}

function withLane(text: string, lane: Lane | undefined, version: string): string {
  const bare = withoutKey(text, "laneVersion");
  if (lane === undefined) return withoutKey(bare, "lane");
  const isWritten = parseDocument(bare).get("lane") === lane;
  const written = isWritten ? bare : withKey(withoutKey(bare, "lane"), "lane", lane);
  return withKey(written, "laneVersion", versionInYaml(version));
}

/** Other lines stay as they are, so that Git can still revert the pull requests that wrote them. */
function withoutKey(text: string, key: keyof Rollout): string {
  if (!text.includes(key) || !parseDocument(text).has(key)) return text;
  const line = new RegExp(`^${key}: *\\S.*(?:\\r?\\n|$)`, "m");
  return line.test(text) ? text.replace(line, "") : editYaml(text, (yaml) => yaml.delete(key));
}

/**
 * Adds a line below `version`. Next to a line of a person, it would make the revert of that
 * person's pull request conflict. `value` is written in YAML.
 */
function withKey(text: string, key: keyof Rollout, value: string): string {
  const line = /^version: *\S.*?(\r?\n)/m;
  if (line.test(text)) return text.replace(line, `$&${key}: ${value}$1`);
  return editYaml(text, (yaml) => yaml.set(key, parseDocument(value).toJS()));
}
