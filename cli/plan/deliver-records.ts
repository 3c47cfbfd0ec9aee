/**
 * This file brings merged values to the sites. A site keeps using its old record until a run gives
 * it the new one, and a run gives each of its sites the whole newest record.
 */

import type { RunView } from "../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { deliveryByRun, isUnderWay } from "../records/next-run.ts";
import { rendersDifferently } from "../records/relabel.ts";
import { isSelected } from "./describe/site-moves.ts";
import { valuesAt } from "./documents/record-values.ts";
import { historyOf, lastRunOf, type RecordState, rolloutAtHub } from "./fleet-state.ts";
import { type Notice, type PlanWriter, someOf } from "./plan.ts";
import type { Planning } from "./versions/move.ts";
import { findPublished } from "./versions/tracked-rollout.ts";

/** A record gets its time from the signer's clock, and reaches the hub somewhat later. */
const CLOCK_SLACK_MS = 300_000;

export function isEdited({ before, record }: RecordState): boolean {
  return before !== null && before !== record;
}

export function deliverRecords(planning: Planning): void {
  const { state: fleet, request, runs, plan } = planning;
  const { hub, rollouts, records: states } = fleet;
  if (hub?.runningRecords === undefined && ![...states.values()].some(isEdited)) return;
  for (const { name, spec } of rollouts.filter((each) => !runs.starting.has(each.name))) {
    const manifest = findPublished(historyOf(fleet, spec.bundle), spec.version)?.manifest;
    if (manifest === undefined) continue;
    const served = [...states.values()].filter(({ record }) => isSelected(spec, record));
    const merged = served.filter((state) => isEdited(state) && differs(manifest, state.before, state));
    const run = lastRunOf(fleet, name);
    if (hub === null || run === undefined) {
      wait(
        plan,
        name,
        idsOf(merged),
        hub === null ? "only an operator of the hub can start a run" : "the rollout has no run",
      );
      continue;
    }
    const records = hub.runningRecords?.get(spec.bundle);
    const isOutdated = (state: RecordState): boolean => differs(manifest, records?.get(state.record.id) ?? null, state);
    const isCarried = carriedBy(run);
    // These sites lack an earlier change, such as a password that was set for later, or the value
    // of a cancelled job.
    const others = served
      .filter(isOutdated)
      .filter(({ before }) => before !== null && isOutdated({ before, record: before }) && !isCarried(before));
    const hasEnded = run.verbs.includes("start");
    const due = merged.filter((state) => !hasEnded || isOutdated(state));
    const reverted = new Set(run.revertedValues).difference(new Set(idsOf(due)));
    if (hasEnded && reverted.size > 0) {
      const rest = idsOf([...new Set([...due, ...others])]).filter((id) => !reverted.has(id));
      wait(plan, name, rest, `a run would also bring reverted values to ${someOf([...reverted])}`);
      noteRevertedValues(plan, name, [...reverted]);
      continue;
    }
    if (request.catchesUp !== true) {
      if (due.length > 0) deliver(planning, run, idsOf(due), idsOf(others));
      else if (hasEnded) wait(plan, name, idsOf(others), "no run has brought them yet");
      continue;
    }
    // A run that is under way brings the newest records by itself.
    if (!hasEnded) continue;
    const secretsIn = (record: SiteRecord): object => valuesAt(record, spec.bundle).secrets;
    const withSecret = others.filter(
      ({ before }) => before && !equalJson(secretsIn(records?.get(before.id) ?? before), secretsIn(before)),
    );
    // If the last run has already tried these records, a job must not start it again each hour.
    const isNew =
      due.length > 0 ||
      others.some(({ record }) => Date.parse(record.createdAt) >= Date.parse(run.startedAt) - CLOCK_SLACK_MS);
    const sites = idsOf([...new Set([...due, ...others])]);
    if (withSecret.length > 0)
      wait(
        plan,
        name,
        sites,
        `a run would bring a secret to ${someOf(idsOf(withSecret))} that may have been set for later`,
      );
    else if (isNew) deliver(planning, run, sites, []);
    else wait(plan, name, sites, `the run ${run.id} has not brought them`);
  }
}

function idsOf(states: readonly RecordState[]): string[] {
  return states.map(({ record }) => record.id);
}

/** Returns true if the version gives the site other objects with its new record than with `old`. */
function differs(manifest: BundleManifest, old: SiteRecord | null, { record, entries }: RecordState): boolean {
  if (old === null || (old === record && entries === undefined) || manifest.remove === true) return false;
  const { name } = manifest;
  return (
    rendersDifferently(manifest, old.labels, record.labels) ||
    !equalJson(valuesAt(old, name), valuesAt(record, name, entries))
  );
}

/** A site that has missed the last run gets its record of that time anyway, when it is back. */
function carriedBy({ phase, waves, startedAt }: RunView): (record: SiteRecord) => boolean {
  const late = new Set(
    waves.flatMap(({ sites }) => sites.flatMap(({ site, outcome }) => (outcome === "succeeded" ? [] : site))),
  );
  return ({ id, createdAt }) => phase === "completed" && late.has(id) && Date.parse(createdAt) <= Date.parse(startedAt);
}

function pathsOf(sites: readonly string[]): string[] {
  return sites.flatMap((id) => [`sites/${id}.yaml`, `sites/${id}.json`]);
}

function wait(plan: PlanWriter, rollout: string, sites: readonly string[], why: string): void {
  if (sites.length > 0) plan.notices.push(waitingValues(rollout, sites, why));
}

export function waitingValues(rollout: string, sites: readonly string[], why: string): Notice {
  const command = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  const text = `the new values for ${rollout} wait at ${someOf(sites)}, because ${why}. The next release brings them, or \`${command}\``;
  return { kind: "waiting", paths: pathsOf(sites), text };
}

function noteRevertedValues(plan: PlanWriter, rollout: string, sites: readonly string[]): void {
  const command = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  plan.notice(
    "waiting",
    pathsOf(sites),
    `the newest values for ${rollout} were reverted at ${someOf(sites)}, so no release brings them. Set other values, or try these again with \`${command}\``,
  );
}

function deliver({ state, plan }: Planning, run: RunView, sites: readonly string[], others: readonly string[]): void {
  const { id, rollout, phase } = run;
  if (isUnderWay(run))
    return plan.notice("waiting", pathsOf(sites), `${rollout} has new values. ${deliveryByRun(run, sites)}`);
  if (phase !== "completed") return wait(plan, rollout, sites, `the run ${id} is ${phase}`);
  if (rolloutAtHub(state, rollout)?.isStopped) return wait(plan, rollout, sites, "its version is stopped");
  if (others.length > 0)
    return wait(
      plan,
      rollout,
      sites,
      `a run would also bring earlier changes of values or secrets to ${someOf(others)}`,
    );
  plan.step({
    title: `bring the new values for ${run.bundle} to ${someOf(sites)}`,
    effects: [`${rollout}: ${formatCount(sites.length, "site")}, in the waves and windows of its last run`],
    paths: ["sites"],
    action: { kind: "deliver-records", run, sites },
  });
}
