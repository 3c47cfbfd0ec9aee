import { basename, join } from "node:path";
import type { FilePreview } from "../../shared/contract/api/file-preview.ts";
import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { writtenWaves } from "../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import { resolveVariables } from "../../shared/render/variable-values.ts";
import { withLocation } from "../../shared/repository/open-rollout-file.ts";
import { forecastSentence } from "../../shared/texts/forecast-text.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { createPlan } from "../../shared/waves/create-plan.ts";
import { sitesToPlan } from "../../shared/waves/exported-sites.ts";
import { checkHubValues } from "../../shared/waves/hub-values.ts";
import type { Plan, Target } from "../../shared/waves/plan.ts";
import { planForecast, plannedTarget, soonerSentences } from "../../shared/waves/plan-forecast.ts";
import { spreadWarnings } from "../../shared/waves/stratify.ts";
import { zoneWarnings } from "../../shared/waves/time-zone.ts";
import { withVersion } from "../checkout/edit-yaml.ts";
import { explainError } from "../error-details.ts";
import { variableOf } from "../features/secrets/values-file.ts";
import { type PublishedVersion, versionOrder } from "../git/bundle-history.ts";
import { withExclusiveSites } from "../inspect/exclusive-sites.ts";
import { isValid } from "../sign/newer-in-history.ts";
import { type Comparison, type OpenRollout, someOf } from "./comparison.ts";
import { lateGroups } from "./describe-rollback.ts";
import { type EntryIds, entryIdsOf, type RecordState } from "./signed-documents.ts";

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
  readonly #comparison: Comparison;
  readonly records: ReadonlyMap<string, RecordState>;
  #known: { bundle: string | undefined; fleet: FleetExport } | undefined;
  #hasFailed = false;

  constructor(comparison: Comparison, records: ReadonlyMap<string, RecordState>) {
    this.#comparison = comparison;
    this.records = records;
  }

  /**
   * Returns the fleet with the labels that the sites have after the steps so far. Most changes
   * concern one bundle, so the hub is asked about the others only when a second one is needed.
   */
  async fleet(bundle?: string): Promise<FleetExport> {
    this.#known ??= { bundle, fleet: await this.#readFleet(bundle) };
    if (this.#known.bundle !== undefined && this.#known.bundle !== bundle && !this.#hasFailed)
      this.#known = { bundle: undefined, fleet: { ...this.#known.fleet, sites: (await this.#readFleet()).sites } };
    return this.#known.fleet;
  }

  /** Returns false if the hub has not said what the sites run. */
  async knowsSites(bundle?: string): Promise<boolean> {
    await this.fleet(bundle);
    return !this.#hasFailed;
  }

  async #readFleet(bundle?: string): Promise<FleetExport> {
    const { hub, roots, signing, notice } = this.#comparison;
    const known = await hub?.client
      .fleet(bundle)
      .catch((error: unknown) => void notice("not checked", [], `what the sites run: ${messageOf(error)}`));
    this.#hasFailed = known === undefined;
    const sites = new Map(known?.sites.map((site) => [site.id, site]));
    for (const [id, { record }] of this.records) {
      const { labels, bundles, floors, retired } = record;
      if (retired === true) sites.delete(id);
      else sites.set(id, { runs: [], ...sites.get(id), id, labels, bundles, floors });
    }
    return {
      kind: "FleetExport/v1",
      fleet: roots.newest.document.fleet,
      at: formatTimestamp(signing.context.now),
      timing: known?.timing ?? { isPaused: false, suspectsClock: false, freezes: [], completed: [] },
      ...(known?.choice && { choice: known.choice }),
      versions: [],
      sites: [...sites.values()],
    };
  }

  async #plan(
    { file, text, spec: written }: OpenRollout,
    { manifest, digest }: PreviewedVersion,
  ): Promise<{ plan: Plan; target: Target; warnings: string[] }> {
    const fleet = await this.fleet(manifest.name);
    const { name: bundle, version, floor, scope, createdAt, variables = {} } = manifest;
    const spec = {
      ...written,
      version,
      ...(manifest.remove === true && version !== written.version && { values: {} }),
    };
    checkHubValues(spec, variables);
    const versions = [{ bundle, version, digest, pair: versionOrder(manifest), floor, scope, createdAt }];
    const target = plannedTarget(spec, { ...fleet, versions });
    const all = sitesToPlan(fleet, basename(file, ".yaml"), bundle);
    const members = await withExclusiveSites(
      all,
      join(this.#comparison.signing.checkout.repository.folder, file),
      spec,
    );
    const plan = createPlan(spec, target, members, sha256Hex(withVersion(text, version)));
    return { target, plan, warnings: [...spreadWarnings(spec, plan, members), ...zoneWarnings(spec, members)] };
  }

  /** Returns the sites that would refuse the version until their merged values are published. */
  sitesLackingValues(
    { spec }: OpenRollout,
    { name: bundle, variables, secretVariables = [] }: BundleManifest,
  ): string[] {
    const fits = (record: SiteRecord, entries: EntryIds): boolean =>
      secretVariables.every((name) => variableOf({ bundle, name }) in entries) &&
      isValid(() => resolveVariables(bundle, variables, record, spec.values));
    return [...this.records.values()].flatMap(({ record, waiting }) => {
      if (waiting === undefined || !matchesLabels(spec.sites, record.labels)) return [];
      return fits(waiting.record, waiting.entries) && !fits(record, entryIdsOf(record)) ? record.id : [];
    });
  }

  /** Maps the id of each site that runs the bundle to the short digest of its version. */
  async runningDigests(bundle: string): Promise<Map<string, string>> {
    const { sites } = await this.fleet(bundle);
    return new Map(
      sites.flatMap(({ id, runs }) => runs.flatMap((each) => (each.bundle === bundle ? [[id, each.digest]] : []))),
    );
  }

  /** Returns true if the floor of a selected site forbids this version. */
  async isBelowFloor(rollout: OpenRollout, version: PreviewedVersion): Promise<boolean> {
    try {
      return (await this.#plan(rollout, version)).plan.left.some(({ code }) => code === "floor");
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
  async describe(
    rollout: OpenRollout,
    version: PreviewedVersion,
    paths: readonly string[],
    rollback?: FilePreview | null,
  ): Promise<string> {
    const { name, file, where } = rollout;
    this.starting.add(name);
    this.planned.add(`${version.manifest.name}@${version.manifest.version}`);
    if ((await this.fleet(version.manifest.name)).sites.length === 0) return `${name}: the fleet has no site yet`;
    try {
      const { plan, target, warnings } = await this.#plan(rollout, version);
      const kind = this.#comparison.changed.has(file) ? "warning" : "reminder";
      for (const text of rollback === undefined ? warnings : [])
        this.#comparison.notice(kind, [file, ...paths], `${file}: ${text}`);
      const ids = plan.waves.flatMap(({ sites }) => sites);
      this.sites.set(name, ids);
      const count = formatCount(ids.length, "site");
      const left = [...Map.groupBy(plan.left, ({ why }) => why)].map(
        ([why, same]) => `; leaves out ${someOf(same.map(({ site }) => site))} (${why})`,
      );
      const when =
        rollback === undefined
          ? this.#schedule(rollout, target, plan, await this.fleet(target.bundle))
          : await this.#scheduleBack(rollout, target, plan, rollback);
      return `${name}: ${count}${when}${left.join("")}`;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#comparison.notice(
        "error",
        error.code === "schema" ? [file] : [file, ...paths],
        explainError(withLocation(error, where)),
      );
      return `${name}: the hub starts no run`;
    }
  }

  /** The sites that first run another version then update as in any run. */
  async #scheduleBack(rollout: OpenRollout, target: Target, plan: Plan, preview: FilePreview | null): Promise<string> {
    const { version } = target;
    if (preview === null)
      return `, rolling back at once to what they ran before, and then to ${version} if that differs`;
    const planned = new Set(plan.waves.flatMap(({ sites }) => sites));
    const late = new Set(lateGroups(preview, version).flatMap(({ sites }) => sites.filter((id) => planned.has(id))));
    if (late.size === 0) return `, rolling back to ${version} at once`;
    if (preview.refused !== null) return `, of which ${late.size} will not get ${version}`;
    const { spec } = rollout;
    const fleet = await this.fleet(spec.bundle);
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
    const { now } = this.#comparison.signing.context;
    const forecast = planForecast(spec, target, plan, fleet, now);
    // The forecast of a rollout that waits for this one begins here.
    if (forecast.end !== null) fleet.timing?.completed.push({ rollout: name, digest: target.digest, at: forecast.end });
    const waves = plan.waves.length > 1 ? ` in ${plan.waves.length} waves` : "";
    const after = (spec.after ?? []).map(({ rollout }) => `, after ${rollout}`).join("");
    const time = forecastSentence({ forecast }, now);
    if (time === null) return `${waves}${after || ", at once"}`;
    return [`${waves}${after}.`, time, ...soonerSentences(name, spec, plan)].join(" ").slice(0, -1);
  }
}
