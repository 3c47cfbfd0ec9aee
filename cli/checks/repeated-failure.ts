/**
 * A new version replaces a paused run, and goes to the first wave again. That must not happen if it
 * changes nothing that could cure the failure.
 */

import type { RunView } from "../../shared/contract/api/fleet.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { type Difference, differences, valueAt } from "../../shared/kubernetes/json-differences.ts";
import { formatRef, isJob, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import { changedFields, keptChanges } from "../../shared/promotion/stopped-changes.ts";
import { configReadsOf } from "../../shared/render/config-readers.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { CheckFacts } from "./check-facts.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { type Content, contentPairs } from "./site-content.ts";
import type { VersionToCheck } from "./version-to-check.ts";

/** These reasons for a pause say that the version does not work. */
const FAILURES: ReadonlySet<string> = new Set([
  "failures",
  "cannot-pass",
  "stayed-broken",
  "harmed",
  "restarted",
  "not-ready",
  "losses",
  "crashes",
]);

/** These settings of a bundle can decide whether an update succeeds at a site. */
const SETTINGS = [
  "health",
  "phases",
  "variables",
  "requires",
  "checks",
  "recreate",
  "drift",
  "prune",
  "scope",
  "minAgent",
] as const;

interface PausedRun {
  run: RunView;
  failed: BundleVersion;
}

/** Returns the runs that a failure has paused, and that this version would replace. */
export function failedRuns({ after, baseline, rollouts, runs }: VersionToCheck): PausedRun[] {
  const known = [baseline.named, baseline.stable, ...baseline.others.map(({ content }) => content)];
  return runs.flatMap((run) => {
    const failed = known.find((each) => each?.manifest.version === run.version);
    const hasFailed = run.phase === "paused" && run.heldBy?.some(({ reason }) => FAILURES.has(reason));
    const isReplaced = rollouts.some(({ name }) => name === run.rollout) && run.version !== after.manifest.version;
    // Wrong values of a site must not hold up all releases of the bundle.
    return failed && hasFailed && isReplaced && run.recordsOnly !== true ? { run, failed } : [];
  });
}

export function checkRepeatedFailure(version: VersionToCheck, facts: CheckFacts): Findings {
  const { after, baseline } = version;
  const found = failedRuns(version).map(({ run, failed }): Findings => {
    const kept = baseline.stable === null ? [] : keptChanges(after, { stopped: failed, good: baseline.stable });
    const keeps = kept.length === 0 ? "" : `keeps its change of ${listFirst(kept, 3)}, and `;
    const why = run.reasons[0] === undefined ? "" : ` (${run.reasons[0].words})`;
    const failure = `${run.version} has failed, and has paused the run of ${run.rollout}${why}`;
    if (undoesPart(version, failed)) return {};
    if (hasNewValues(version, run, facts) || mayCure(version, failed, run))
      return kept.length === 0 ? {} : { effects: [`${failure}. This version ${keeps}tries it again`] };
    const message = `${failure}. ${after.manifest.version} ${keeps}changes nothing that could cure the failure, so further sites would fail`;
    const fix = `correct the failure, or run \`skerry revert ${run.bundle} --reason TEXT\` first`;
    return { harms: [{ kind: "repeated-failure", subject: run.version, message, fix }] };
  });
  return mergeFindings(found);
}

/** Returns true if a field that the failed version has changed gets its stable value again. */
function undoesPart({ after, baseline: { stable } }: VersionToCheck, failed: BundleVersion): boolean {
  if (stable === null) return false;
  const changed = changedFields(stable, after);
  return changedFields(stable, failed)
    .keys()
    .some((field) => !changed.has(field) && !field.startsWith("bundle.json"));
}

function hasNewValues({ rollouts, records }: VersionToCheck, run: RunView, { hub }: CheckFacts): boolean {
  const values = rollouts.find(({ name }) => name === run.rollout)?.spec.values ?? {};
  if (!equalJson(values, run.values)) return true;
  const numbers = new Map(records.map(({ id, number }) => [id, number]));
  return (hub.sites ?? []).some(({ id, bundles }) => {
    const state = bundles.find(({ bundle }) => bundle === run.bundle);
    const isCommitted = state?.version === run.version && state.unhealthy !== undefined;
    const tried = state?.failed?.version === run.version ? state.failed.record : isCommitted ? state.record : null;
    return typeof tried === "number" && (numbers.get(id) ?? 0) > tried;
  });
}

function mayCure({ after, baseline }: VersionToCheck, failed: BundleVersion, run: RunView): boolean {
  if (SETTINGS.some((key) => !equalJson(failed.manifest[key] ?? null, after.manifest[key] ?? null))) return true;
  const words = run.reasons.map((reason) => reason.words).join("\n");
  const suspects = baseline.stable === null ? null : changedFields(baseline.stable, failed);
  // In a first version, and in an object that the failed version has added, any field may be wrong.
  const isSuspect = (name: string, { path }: Difference): boolean =>
    suspects === null ||
    suspects
      .keys()
      .some((field) => `${name} ${jsonPointer(path)}/`.startsWith(field === name ? `${name} ` : `${field}/`));
  return contentPairs(failed, after).some(([old, next]) => {
    const blamed = [...old.objects].filter(([name]) => isNamedIn(words, name)).map(([, object]) => object);
    return [...new Set([...old.objects.keys(), ...next.objects.keys()])].some((name) => {
      const former = old.objects.get(name);
      const object = next.objects.get(name);
      // A new object may be what was missing, and a deleted one may have been in the way.
      if (former === undefined || object === undefined) return true;
      if (!mayAffect(object, blamed, old)) return false;
      return differences(former, object).some((each) => isSuspect(name, each) || mayMatter(each, object, words));
    });
  });
}

/** `shop/till` must not be found in `shop/till-db`. */
function isNamedIn(words: string, name: string): boolean {
  return new RegExp(`${RegExp.escape(name)}(?![\\w-])`).test(words);
}

/** If the sites blame a workload, then the other workloads and their configuration are no cure. */
function mayAffect(object: KubeObject, blamed: readonly KubeObject[], { objects }: Content): boolean {
  const name = formatRef(refOf(object));
  const isBlamed = blamed.some((each) => formatRef(refOf(each)) === name);
  if (isBlamed || !blamed.some(hasPods)) return true;
  // A Job may prepare what the workload needs.
  const mayHelp = (workload: KubeObject): boolean => blamed.includes(workload) || isJob(refOf(workload));
  if (hasPods(object)) return mayHelp(object);
  const readers = [...objects.values()].filter((each) =>
    configReadsOf(each).some(({ ref }) => formatRef(ref) === name),
  );
  return readers.length === 0 || readers.some(mayHelp);
}

function hasPods(object: KubeObject): boolean {
  return podTemplatesOf(object).length > 0;
}

function mayMatter({ path, before, after }: Difference, object: KubeObject, words: string): boolean {
  if (!hasPods(object)) return true;
  if (path[0] === "metadata") return false;
  if (path.join(".") === "spec.replicas") return after === 0 || !words.includes("CrashLoopBackOff");
  // Most edits of an existing setting are routine, while a new image often needs a new setting.
  const isSetting = path.at(-3) === "env" && path.at(-1) === "value" && before !== undefined && after !== undefined;
  return !isSetting || words.includes(String(valueAt(object, [...path.slice(0, -1), "name"])));
}
