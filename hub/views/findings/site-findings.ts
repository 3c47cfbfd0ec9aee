/**
 * This file lists all findings of a site. The command line, the web UI, metrics and alerts use this
 * list. A site takes a few microseconds, so a whole fleet can be evaluated at any time.
 */
import type { SiteState } from "../../../shared/contract/api/finding.ts";
import type { Connection } from "../../../shared/contract/api/fleet.ts";
import { type Finding, siteRowOf } from "../../../shared/findings/causes.ts";
import { stateOf } from "../../../shared/findings/site-state.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { FAILURES } from "../../rollout/model/site-progress.ts";
import { connectionOf, reportValidMs } from "../sites/connection.ts";
import type { FleetContext, SiteFacts } from "./detector.ts";
import { withMark } from "./known-trouble.ts";
import { notableBundles } from "./notable-bundles.ts";
import { REMARK_DETECTORS } from "./remark-detectors.ts";
import { STATE_DETECTORS } from "./state-detectors.ts";
import { withAge, withUpdateLimit } from "./trouble-ages.ts";

export interface SiteFindings {
  findings: Finding[];
  state: SiteState;
  connection: Connection;
  /** Is true if the last report is too old to be relied on. */
  isStale: boolean;
}

const DETECTORS = [...STATE_DETECTORS, ...REMARK_DETECTORS];

export function siteFindings(member: FleetMember, context: FleetContext): SiteFindings {
  const { report } = member.site;
  const validMs = reportValidMs(member, context.runs);
  const isStale = report !== null && context.now - report.at > validMs;
  const { now, connected, unusualAt } = context;
  const connection = connectionOf(member, { now, connected, runs: unusualAt.get(member.id) ?? [] }, validMs);
  const { notable, differing } = notableBundles(member);
  const findings: Finding[] = [];
  const site = { member, notable, differing, connection, isStale, context, found: findings };
  if (member.retired) findings.push({ cause: "retired", site: member.id });
  for (const detect of member.retired ? [] : DETECTORS) {
    for (const finding of detect(site))
      findings.push({
        ...withAge(finding, site),
        site: member.id,
        explainedBy: finding.explainedBy ?? stoppedRun(finding, site),
      });
  }
  for (const [index, finding] of findings.entries())
    findings[index] = withMark(withUpdateLimit(finding, site), member.site, now);
  const state = stateOf(findings, (report?.body.items.length ?? 0) > 0);
  return { findings, state, connection, isStale };
}

/** The trouble of a bundle is listed under the run that the site's failure or loss has stopped. */
function stoppedRun(finding: Finding, { member, context: { runs, explanations } }: SiteFacts): string | undefined {
  const isLoss = finding.cause === "loss";
  if (explanations.size === 0 || (!isLoss && siteRowOf(finding).state === undefined)) return undefined;
  const stopped = runs.findLast(({ run }) => {
    const progress = run.target.bundle === finding.bundle && explanations.has(run.id) && run.sites.get(member.id);
    return progress && (isLoss ? progress.hasLosses : FAILURES.has(progress.outcome) || progress.code === "claimed");
  });
  return explanations.get(stopped?.run.id ?? `${finding.bundle} at ${member.id}`);
}
