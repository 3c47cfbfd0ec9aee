import type { FilePreview } from "../../../shared/contract/api/file-preview.ts";
import type { FleetExport } from "../../../shared/contract/api/fleet-export.ts";
import { keptVersions, type Rollout, writtenWaves } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { withLocation } from "../../../shared/repository/open-rollout-file.ts";
import { forecastSentence } from "../../../shared/texts/forecast-text.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import { sitesToPlan } from "../../../shared/waves/exported-sites.ts";
import { checkHubValues } from "../../../shared/waves/hub-values.ts";
import type { Plan, PlanSite, Target } from "../../../shared/waves/plan.ts";
import {
  aheadText,
  planForecast,
  plannedTarget,
  runsAhead,
  soonerSentences,
} from "../../../shared/waves/plan-forecast.ts";
import { spreadWarnings } from "../../../shared/waves/stratify.ts";
import { zoneWarnings } from "../../../shared/waves/time-zone.ts";
import { withVersion } from "../../checkout/edit-yaml.ts";
import { explainError } from "../../error-details.ts";
import { type PublishedVersion, versionOrder } from "../../git/bundle-history.ts";
import { withoutExclusiveSites } from "../../inspect/exclusive-sites.ts";
import { type FleetState, type OpenRollout } from "../fleet-state.ts";
import { type PlanWriter, someOf } from "../plan.ts";
import { runningVersions } from "../versions/baseline.ts";
import { lateGroups } from "./describe-rollback.ts";

/** This is a version that is published, or is about to be. */
export type PreviewedVersion = Pick<PublishedVersion, "manifest" | "digest">;

/** Plans runs with the hub's own rules. Without a hub, it knows only the site records. */
export class RunPreview {
  /** These rollouts get a new run from the steps so far. */
  readonly starting = new Set<string>();
  /** Holds the versions of these runs, each as `BUNDLE@VERSION`. */
  readonly planned = new Set<string>();
  /** Holds the ids of the sites of these runs, by rollout. */
  readonly sites = new Map<string, string[]>();
  /** Has the sites with the labels that they have once the documents are published. */
  readonly fleet: FleetExport;
  /** Is false if the hub has not said what the sites run. */
  readonly knowsSites: boolean;
  readonly #state: FleetState;

  constructor(state: FleetState) {
    const known = state.hub?.fleet ?? undefined;
    const sites = new Map(known?.sites.map((site) => [site.id, site]));
    for (const [id, { record }] of state.records) {
      const { labels, bundles, floors, retired } = record;
      if (retired === true) sites.delete(id);
      else sites.set(id, { runs: [], ...sites.get(id), id, labels, bundles, floors });
    }
    const timing = known?.timing ?? { isPaused: false, suspectsClock: false, freezes: [], completed: [] };
    this.#state = state;
    this.knowsSites = known !== undefined;
    this.fleet = {
      kind: "FleetExport/v1",
      fleet: state.root.fleet,
      at: formatTimestamp(state.now),
      timing: { ...timing, completed: [...timing.completed] },
      ...(known?.choice && { choice: known.choice }),
      versions: [],
      sites: [...sites.values()],
    };
  }

  #plan(
    { name, text, spec: written }: OpenRollout,
    { manifest, digest }: PreviewedVersion,
  ): { plan: Plan; target: Target; warnings: string[] } {
    const { fleet } = this;
    const { name: bundle, version, floor, scope, createdAt, variables = {} } = manifest;
    const spec = {
      ...written,
      version,
      ...(manifest.remove === true && version !== written.version && { values: {} }),
    };
    checkHubValues(spec, variables);
    const versions = [{ bundle, version, digest, pair: versionOrder(manifest), floor, scope, createdAt }];
    const target = plannedTarget(spec, { ...fleet, versions });
    const members = withoutExclusiveSites(sitesToPlan(fleet, name, bundle), spec, this.#state.rollouts);
    const seed = sha256Hex(withVersion(text, version));
    const whole = createPlan(spec, target, members, seed);
    const warnings = [...spreadWarnings(spec, whole, members), ...zoneWarnings(spec, members)];
    if (keptVersions(spec).length === 0) return { target, plan: whole, warnings };
    try {
      return { target, plan: createPlan(spec, target, this.#withKeptBarred(spec, members), seed), warnings };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const pause = "a wave has only sites that keep a newer version, so the run pauses there until you promote it";
      return { target, plan: whole, warnings: [...warnings, pause] };
    }
  }

  #withKeptBarred(spec: Rollout, members: readonly PlanSite[]): PlanSite[] {
    const running = runningVersions(this.#state, spec.bundle, [{ spec }]);
    const kept = new Map(
      keptVersions(spec).flatMap((version) => (running.get(version) ?? []).map((id) => [id, version])),
    );
    return members.map((each) => (kept.has(each.id) ? { ...each, barred: `it keeps ${kept.get(each.id)}` } : each));
  }

  /** Maps the id of each site that runs the bundle to the short digest of its version. */
  runningDigests(bundle: string): Map<string, string> {
    const { sites } = this.fleet;
    return new Map(
      sites.flatMap(({ id, runs }) => runs.flatMap((each) => (each.bundle === bundle ? [[id, each.digest]] : []))),
    );
  }

  /** Returns true if the floor of a selected site forbids this version. */
  isBelowFloor(rollout: OpenRollout, version: PreviewedVersion): boolean {
    try {
      return this.#plan(rollout, version).plan.left.some(({ code }) => code === "floor");
    } catch (error) {
      if (error instanceof AppError) return error.code === "floor";
      throw error;
    }
  }

  /**
   * Says how many sites get the version, and when. If the hub would refuse the file, that is an
   * error of the file, and of `paths` if the version is the cause. `rollback` is given if the file
   * is reverted, and is null if the hub cannot say what that does.
   */
  describe(
    writer: PlanWriter,
    rollout: OpenRollout,
    version: PreviewedVersion,
    paths: readonly string[],
    rollback?: FilePreview | null,
  ): string {
    const { name, file, where } = rollout;
    this.starting.add(name);
    this.planned.add(`${version.manifest.name}@${version.manifest.version}`);
    if (this.fleet.sites.length === 0) return `${name}: the fleet has no site yet`;
    try {
      const { plan, target, warnings } = this.#plan(rollout, version);
      const kind = this.#state.changed.has(file) || rollout.spec.keep !== undefined ? "warning" : "reminder";
      for (const text of rollback === undefined ? warnings : [])
        writer.notice(kind, [file, ...paths], `${file}: ${text}`);
      const ids = plan.waves.flatMap(({ sites }) => sites);
      this.sites.set(name, ids);
      const count = formatCount(ids.length, "site");
      const left = [...Map.groupBy(plan.left, ({ why }) => why)].map(
        ([why, same]) => `; leaves out ${someOf(same.map(({ site }) => site))} (${why})`,
      );
      const when =
        rollback === undefined
          ? this.#schedule(this.#withoutPassedAfter(rollout), target, plan, this.fleet)
          : this.#scheduleBack(rollout, target, plan, rollback);
      return `${name}: ${count}${when}${left.join("")}`;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      writer.notice(
        "error",
        error.code === "schema" ? [file] : [file, ...paths],
        explainError(withLocation(error, where)),
      );
      return `${name}: the hub starts no run`;
    }
  }

  /** A hotfix does not wait for a rollout that has a kept version. */
  #withoutPassedAfter(rollout: OpenRollout): OpenRollout {
    const kept = keptVersions(rollout.spec);
    const isPast = (name: string): boolean =>
      !this.starting.has(name) &&
      this.#state.rollouts.some((each) => each.name === name && kept.includes(each.spec.version));
    const after = rollout.spec.after?.filter((each) => !isPast(each.rollout));
    return { ...rollout, spec: { ...rollout.spec, after } };
  }

  /** The sites that first run another version then update as in any run. */
  #scheduleBack(rollout: OpenRollout, target: Target, plan: Plan, preview: FilePreview | null): string {
    const { version } = target;
    if (preview === null)
      return `, rolling back at once to what they ran before, and then to ${version} if that differs`;
    const planned = new Set(plan.waves.flatMap(({ sites }) => sites));
    const late = new Set(lateGroups(preview, version).flatMap(({ sites }) => sites.filter((id) => planned.has(id))));
    if (late.size === 0) return `, rolling back to ${version} at once`;
    if (preview.refused !== null) return `, of which ${late.size} will not get ${version}`;
    const { spec } = rollout;
    const { fleet } = this;
    const sites = fleet.sites.map((site) =>
      late.has(site.id) ? { ...site, runs: [{ bundle: spec.bundle, digest: "another" }] } : site,
    );
    const isProven = ({ name }: { name: string }): boolean => preview.provenWaves.includes(name);
    const waves = plan.waves.map((wave) => (isProven(wave) ? { ...wave, soakSeconds: 0 } : wave));
    const rules = {
      waves: writtenWaves(spec).filter((wave) => !isProven(wave)),
      ...(preview.isRollbackRun && { after: [] }),
    };
    const when = this.#schedule(
      { ...rollout, spec: { ...spec, ...rules } },
      target,
      { ...plan, waves },
      { ...fleet, sites },
    );
    return `, of which ${late.size} will get ${version} through the run${when.replace(/, at once$/, "")}`;
  }

  #schedule({ name, spec }: OpenRollout, target: Target, plan: Plan, fleet: FleetExport): string {
    const { now, rollouts } = this.#state;
    // The run of a deleted file lets others go first, and one that this plan replaces ends.
    const ahead = runsAhead(name, spec, plan, fleet).filter(
      ({ rollout }) => !this.starting.has(rollout) && rollouts.some((each) => each.name === rollout),
    );
    const forecast = planForecast(spec, target, plan, fleet, now, ahead);
    // The forecast of a rollout that waits for this one begins here.
    if (forecast.end !== null) fleet.timing?.completed.push({ rollout: name, digest: target.digest, at: forecast.end });
    const waves = plan.waves.length > 1 ? ` in ${plan.waves.length} waves` : "";
    const awaited = (spec.after ?? []).map(({ rollout }) => `, after ${rollout}`).join("");
    const after = ahead.length === 0 ? awaited : `${awaited}, ${aheadText(ahead)}`;
    const time = forecastSentence({ forecast }, now);
    if (time === null) return `${waves}${after || ", at once"}`;
    // Only somebody who sets up a rollout needs to learn how its soaks can be skipped.
    const isFirst = rollouts.find((each) => each.name === name)?.atBase === null;
    return [`${waves}${after}.`, time, ...(isFirst ? soonerSentences(name, spec, plan) : [])].join(" ").slice(0, -1);
  }
}
