/** The list of sites shows these texts in its column "Why", and its search looks at the same. */

import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { detailOf } from "../../../shared/findings/causes.ts";
import { worstFirst } from "../../../shared/findings/site-state.ts";
import { failuresOfBrokenSite, ownFindings } from "../../../shared/findings/status/entries.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { lastOpenedWave, type Run } from "../../rollout/model/run.ts";
import { bundleNames } from "../sites/site-view.ts";
import type { FleetMoment, FoundSite } from "./fleet-moment.ts";

type ChosenCause = Partial<Record<"cause" | "bundle", string>>;

export function whyText(site: FoundSite, moment: FleetMoment, chosen: ChosenCause = {}): string {
  return troubleText(site, moment, chosen) ?? whyUnusual(site, moment);
}

/** Returns the findings with the worst first. A column of its own says that a site is offline. */
export function explanations(findings: readonly FindingView[]): FindingView[] {
  return worstFirst(findings).filter(({ cause }) => cause !== "offline");
}

function troubleText(site: FoundSite, { context }: FleetMoment, { cause, bundle }: ChosenCause): string | undefined {
  const broken = failuresOfBrokenSite(site);
  // A list that is filtered by a cause explains that cause.
  const chosen = explanations(site.findings).find(
    (each) => cause?.split(",").includes(each.cause) && (bundle ?? each.bundle) === each.bundle,
  );
  if (broken.length > 0 && chosen === undefined)
    return `${broken.length} of its ${bundleNames(site.member, context).length} bundles are not healthy`;
  const findings = worstFirst(ownFindings(site));
  const finding = chosen ?? findings[0];
  return finding && `${detailOf(finding, null)}${findings.length > 1 ? ` (and ${findings.length - 1} more)` : ""}`;
}

/** Names the rollouts from which the site has the versions that most sites do not run. */
function whyUnusual({ bundles, member }: FoundSite, { context, usualVersions }: FleetMoment): string {
  return bundles
    .filter(({ bundle, digest }) => digest !== usualVersions.get(bundle))
    .toSorted((a, b) => (a.bundle < b.bundle ? -1 : 1))
    .flatMap(({ bundle, digest }) => {
      const assigned = ownValue(member.assigned, bundle);
      if (assigned?.digest.startsWith(digest) !== true) return [];
      return context.runs.find(({ run }) => run.id === assigned.run && run.target.digest.startsWith(digest)) ?? [];
    })
    .map(({ run }) => `${hasLaterSites(run) ? "was updated early by" : "follows"} ${run.rollout}`)
    .join(", ");
}

/** Sites that are held or offline in an open wave are late, which makes no other site early. */
function hasLaterSites(run: Run): boolean {
  return run.plan.waves.slice(lastOpenedWave(run) + 1).some(({ sites }) => sites.length > 0);
}
