/** This file finds the version, the values and the record of each site before and after a step. */

import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import { matchesAnyPattern, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { isInScope } from "../../../shared/verify/bundle.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { type ChangeLine, weighted } from "../../inspect/field-changes.ts";
import { rendersDifferently } from "../../records/relabel.ts";
import { contentOf, type FleetFiles, findContent, historyOf, type OpenRollout } from "../fleet-state.ts";
import { PlanWriter, someOf } from "../plan.ts";
import { describeSites } from "./describe-sites.ts";
import type { SiteMove } from "./site-objects.ts";

interface PlannedRun {
  before: BundleVersion | null;
  after: BundleVersion;
  /** This is the rollout's last run, if the hub has one. */
  run: RunView | undefined;
  /** Is false if the version waits until that run has finished. */
  starts: boolean;
  records: readonly SiteRecord[];
  /** Maps the ids of sites to the short digests of the versions that they run. */
  digests: ReadonlyMap<string, string>;
}

export interface SitesOfRun {
  sites: SiteMove[];
  /** Says which of them begin at another version than the title of the step names. */
  preface: ChangeLine[];
}

/**
 * A site is compared with the version of its rollout file, because a large fleet always has some
 * sites with older versions. What it runs counts if half of the sites run that, or if that is the
 * new version.
 */
export function sitesOfRun(
  state: FleetFiles,
  { name, file, spec }: OpenRollout,
  { before, after, run, starts, records, digests }: PlannedRun,
): SitesOfRun {
  const files = filesAtBase(state, spec.bundle, file);
  const history = historyOf(state, spec.bundle);
  const versions = new Map(history.versions.map(({ digest, manifest }) => [shortenDigest(digest), manifest.version]));
  const runningAt = ({ id }: SiteRecord): string | undefined => versions.get(digests.get(id) ?? "");
  const running = Map.groupBy(records.filter(runningAt), runningAt);
  const total = [...running.values()].flat().length;
  const counts = (version: string): boolean =>
    version === after.manifest.version || 2 * (running.get(version)?.length ?? 0) >= total;
  const contents = new Map<string | undefined, BundleVersion | null>();
  const sites: SiteMove[] = [];
  const late: string[] = [];
  for (const record of records) {
    const [named, has] = [fileOf(files, record), runningAt(record)];
    const from = has !== undefined && (named === undefined || counts(has)) ? has : named?.version;
    if (has !== undefined && has !== from) late.push(record.id);
    const version = contents.getOrInsertComputed(from, () => findContent(state, spec.bundle, from));
    sites.push({
      id: record.id,
      before: { version: from === undefined ? null : (version ?? before), record, values: named?.values ?? {} },
      after: { version: after, record, values: spec.values ?? {} },
    });
  }
  const isReplaced = starts && run !== undefined && run.phase !== "completed";
  const replaces = isReplaced ? `, and this replaces the run ${run.id}` : "";
  const bases = [...Map.groupBy(sites, (site) => site.before.version?.manifest.version)].flatMap(([version, same]) =>
    [undefined, before?.manifest.version, after.manifest.version].includes(version)
      ? []
      : `${name} has ${version} at ${same.length} of ${formatCount(sites.length, "site")}${replaces}. These sites get all changes since ${version}`,
  );
  const behind = late.length === 0 ? [] : [`another version runs at ${someOf(late.toSorted())}, where more may change`];
  return { sites, preface: weighted("vital", [...bases, ...behind, ...pendingValues(name, run)]) };
}

/** The diff shows each site with its newest record, which it may not run yet. */
function pendingValues(rollout: string, run: RunView | undefined): string[] {
  const { olderValues = [], revertedValues = [] } = run ?? {};
  const reverted = new Set(revertedValues);
  const pending = olderValues.filter((site) => !reverted.has(site));
  const lines: string[] = [];
  if (pending.length > 0) lines.push(`this also brings the values or secrets that wait for ${someOf(pending)}`);
  if (reverted.size > 0) {
    const start = `skerry rollout start ${rollout} --records-only`;
    lines.push(
      `the reverted values stay away from ${someOf(revertedValues)}, unless the version has a new variable for them; \`${start}\` brings them`,
    );
  }
  return lines;
}

/** Returns the bundle's rollout files before the change. The file `first` wins among equals. */
export function filesAtBase({ rollouts, formerRollouts }: FleetFiles, bundle: string, first?: string): Rollout[] {
  const files = new Map<string, Rollout | null>(rollouts.map(({ file, atBase }) => [file, atBase]));
  for (const [file, { spec }] of formerRollouts) files.set(file, spec);
  return [files.get(first ?? ""), ...files.values()]
    .flatMap((spec) => (spec?.bundle === bundle ? spec : []))
    .toSorted((a, b) => Number(b.exclusive === true) - Number(a.exclusive === true));
}

function fileOf(files: readonly Rollout[], record: SiteRecord): Rollout | undefined {
  return files.find((spec) => isSelected(spec, record));
}

export function isSelected({ bundle, sites }: Rollout, { retired, labels, bundles }: SiteRecord): boolean {
  return retired !== true && matchesLabels(sites, labels) && matchesAnyPattern(bundles, bundle);
}

/** Says what new records change in the objects of the versions that the sites have before them. */
export function objectsOfRecords(
  state: FleetFiles,
  states: readonly { before: SiteRecord | null; record: SiteRecord }[],
): ChangeLine[] {
  const edits = states.flatMap(({ before, record }) => (before === null ? [] : { before, record }));
  const bundles = new Set(edits.length === 0 ? [] : state.rollouts.map(({ spec }) => spec.bundle));
  // A bundle that cannot be read has its own error, and must not hold up the records.
  const movesOf = (bundle: string) => new PlanWriter().attempt([], () => movesByRecords(state, bundle, edits)) ?? [];
  return [...bundles].flatMap((bundle) => describeSites(movesOf(bundle)));
}

function movesByRecords(
  state: FleetFiles,
  bundle: string,
  edits: readonly Record<"before" | "record", SiteRecord>[],
): SiteMove[] {
  const files = filesAtBase(state, bundle);
  const { versions } = historyOf(state, bundle);
  const givenTo = (record: SiteRecord) => {
    const spec = fileOf(files, record);
    const manifest = versions.find((each) => each.manifest.version === spec?.version)?.manifest;
    return spec && manifest && isInScope(manifest, record) ? { spec, manifest } : undefined;
  };
  const moves: SiteMove[] = [];
  for (const { before, record } of edits) {
    const [from, to] = [givenTo(before), givenTo(record)];
    // A site keeps its objects if it loses its rollout, and it does not downgrade to join another.
    if (to === undefined || isHigherVersion(from?.spec.version ?? "", to.spec.version)) continue;
    const hasSameValues = equalJson(ownValue(before.values, bundle) ?? {}, ownValue(record.values, bundle) ?? {});
    if (from?.spec === to.spec && hasSameValues && !rendersDifferently(to.manifest, before.labels, record.labels))
      continue;
    const given = (own: SiteRecord, spec?: Rollout) => ({
      version: spec ? contentOf(state, bundle, spec.version) : null,
      record: own,
      values: spec?.values ?? {},
    });
    moves.push({ id: record.id, before: given(before, from?.spec), after: given(record, to.spec) });
  }
  return moves;
}
