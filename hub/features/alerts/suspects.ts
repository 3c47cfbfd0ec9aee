/** This file finds the versions that the hub suspects of having caused the trouble of sites. */

import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { releaseName } from "../../../shared/texts/labels.ts";
import type { Reason } from "../../rollout/model/reason.ts";
import type { Run } from "../../rollout/model/run.ts";
import { exposureOf } from "../../rollout/model/site-progress.ts";
import { NO_DETAILS } from "../../rollout/status/reason-row.ts";
import { blamesVersion, reasonSentences, rowOf } from "../../rollout/status/reasons.ts";
import { joinSentences } from "../../rollout/status/sentences.ts";
import type { RunSnapshot } from "../../views/snapshot.ts";

export interface Suspect {
  /** For example: `pos 1.2.0`. */
  name: string;
  /** Counts the sites whose trouble the version may have caused. */
  sites: number;
  /** These sentences say why the hub suspects the version, and what a person can do. */
  why: string;
  next: string;
}

/** Returns the version that may explain the most of these findings, if there is one. */
export function suspectOf(findings: readonly FindingView[], runs: readonly RunSnapshot[]): Suspect | undefined {
  const suspects = runs.flatMap(({ run, heldBy }): Suspect[] => {
    const reason = heldBy.find((each) => each.kind === "suspect" || blamesVersion(each));
    if (reason === undefined) return [];
    const sites = new Set(findings.flatMap((finding) => (followsUpdate(finding, reason, run) ? finding.site : [])))
      .size;
    const { target, purpose, rollout } = run;
    const name = purpose.kind === "records" ? `the new site records for ${target.bundle}` : releaseName(target);
    const [first] = reasonSentences(reason, { ...NO_DETAILS, version: name });
    const why = joinSentences([`The cause may be ${name} in rollout ${rollout}`, first]);
    return sites === 0
      ? []
      : [{ name, sites, why, next: joinSentences([rowOf(reason).remedy?.(reason, run, heldBy)]) }];
  });
  return suspects.toSorted((a, b) => b.sites - a.sites)[0];
}

/** A reason may list only its first sites, so the other updated sites of its wave count too. */
function followsUpdate({ site = "", since }: FindingView, { wave, sites }: Reason, run: Run): boolean {
  const progress = run.sites.get(site);
  if (progress === undefined) return false;
  const { exposedAt = Number.POSITIVE_INFINITY } = exposureOf(progress);
  const isListed = sites.first.some((each) => each.site === site);
  const isOfWave = sites.count > sites.first.length && run.plan.waves[progress.wave]?.name === wave;
  // A finding has its time in whole seconds, or none if it is less than a minute old.
  return (isListed || isOfWave) && (since === undefined ? isListed : Date.parse(since) + 1_000 > exposedAt);
}
