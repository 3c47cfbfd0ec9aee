import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/documents/schema-types.ts";
import { formatExactDuration } from "../../shared/format-duration.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { soonerAdvice } from "../../shared/texts/forecast-text.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import { FIRST_WAVE, isLab, plannedSoaks } from "../../shared/waves/auto-waves.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import type { ReleasePlan } from "./plan-release.ts";

/**
 * Says how long the hub's waves will soak, because nobody has written that down. It knows only the
 * site records, so that a release works without a hub. `text` is the file after the release.
 */
export async function plannedWaveLines(
  { name: bundle, version, draft, built }: ReleasePlan,
  { name, file, deployed }: RolloutOfBundle,
  text: string,
): Promise<string[]> {
  const { spec } = openRolloutFile(Buffer.from(text), file);
  const isRollback = deployed !== null && isHigherVersion(deployed, version);
  if (spec.waves !== "auto" || spec.lane === "emergency" || isRollback) return [];
  const sites = (await readSiteRecords(draft.folder)).filter((record) => {
    const isSelected = record.retired !== true && matchesLabels(spec.sites, record.labels);
    return isSelected && matchesAnyPattern(record.bundles, bundle) && isInScope(built.manifest, record);
  });
  const seconds = plannedSoaks(sites.length).reduce((sum, soak) => sum + soak, 0);
  if (seconds === 0 || sites.every(isLab)) return [];
  return [
    `  The hub plans waves for ${sites.length} sites, which soak for up to ${formatExactDuration(seconds)} in all.`,
    `  ${soonerAdvice(name, FIRST_WAVE)}.`,
  ];
}
