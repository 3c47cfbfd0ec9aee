import type { RunView } from "../../../shared/contract/api/fleet.ts";
import type { FleetVerbPreview, PageView, RunPage, SitesBehind } from "../../../shared/contract/api/pages.ts";
import { NOT_DONE_PER_PAGE } from "../../../shared/contract/api/pages.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { awaitsApproval } from "../../../shared/contract/documents/rollout.ts";
import { detailOf, rowOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { worstFirst } from "../../../shared/findings/site-state.ts";
import { isVerbAllowed, OPEN_PHASES } from "../../../shared/run-verbs.ts";
import type { BehindGroup } from "../../../shared/texts/behind-groups.ts";
import { behindGroups } from "../../../shared/texts/behind-groups.ts";
import { resultText, UNAPPROVED_TEXT } from "../../../shared/texts/code-text.ts";
import { runHeadline } from "../../../shared/texts/run-headline.ts";
import { fleetVerbEffect, resumesLateSites } from "../../../shared/texts/verb-effect.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { Run } from "../../rollout/model/run.ts";
import { versionAccounts } from "../bundles/version-accounts.ts";
import { hubFindings } from "../findings/hub-findings.ts";
import { siteFindings } from "../findings/site-findings.ts";
import { takeoverWords } from "../findings/takeover-words.ts";
import { rolloutViews, runViews } from "../fleet/fleet-view.ts";
import { runDetails } from "../runs/rollout-details.ts";
import { behindViews } from "../sites/behind.ts";
import type { Snapshot } from "../snapshot.ts";
import type { FleetMoment } from "./fleet-moment.ts";
import { pageOf } from "./select-sites.ts";
import { crashingSites, waveParts } from "./wave-parts.ts";

/** The page lists the sites with these outcomes, in this order of urgency. */
const NOT_DONE: readonly SiteOutcome[] = [
  "failed",
  "reverted",
  "timedOut",
  "verifying",
  "applying",
  "notified",
  "held",
  "deferred",
  "offline",
  "ahead",
  "skipped",
];
const MAX_LISTED = 100;
const MAX_GROUPS = 10;
const MAX_NAMES = 4;

/** Describes the run with this `id`, or else the rollout's present run. */
export function rolloutPage(
  moment: FleetMoment,
  { name, run: id, from }: Partial<Record<"name" | "run" | "from", string>>,
): NonNullable<PageView["rollout"]> {
  const { snapshot } = moment;
  const file = rolloutViews(snapshot).find((each) => each.name === name);
  const runs = snapshot.runs.map(({ run }) => run).filter(({ rollout }) => rollout === name);
  const run = id === undefined ? presentRun(runs, snapshot) : runs.find((each) => each.id === id);
  const [view] = run === undefined ? [] : runViews([run], snapshot);
  if (run === undefined || view === undefined) return { file, run: null };
  const crashing = crashingSites(view, moment.sites);
  const behind = groupsBehind(moment, name);
  const resumed = resumesLateSites(view) ? ["failures", "upgrade"] : ["restore"];
  return {
    file,
    run: {
      run: runDetails(run, withoutSites(withoutIdleRevert(view, run, moment))),
      file,
      isNewest: run === runs.at(-1),
      headline: headlineOf(view, moment),
      parts: view.waves.map((wave) => waveParts(wave, crashing, !OPEN_PHASES.includes(view.phase))),
      notDone: notDone(view, from, moment),
      leftOut: view.left.length,
      behind: sampleOf(behind),
      resumed: sampleOf(behind.filter(({ reason }) => resumed.includes(reason))),
    },
  };
}

/** If a version is reverted after a run of site records, its rollback is what happens now. */
function presentRun(runs: readonly Run[], snapshot: Snapshot): Run | undefined {
  const last = runs.at(-1);
  if (last === undefined || !keepsVersions(last)) return last;
  const ofFile = runs.findLast((run) => !keepsVersions(run));
  const isReverted = ofFile !== undefined && versionAccounts(snapshot).fateOf(ofFile)?.state === "reverted";
  return isReverted && (ofFile.revert?.at ?? 0) >= last.startedAt ? ofFile : last;
}

/**
 * The revert of a run takes back nothing that a later run has brought. So once a later run has
 * replaced the values of this run at all sites, there is nothing left to undo here.
 */
function withoutIdleRevert(view: RunView, run: Run, { snapshot, members }: FleetMoment): RunView {
  const bringsValues = run.keepsContent === true || keepsVersions(run);
  if (!bringsValues || run.superseded === undefined || !view.verbs.includes("revert")) return view;
  const isRepeated = snapshot.runs
    .slice(snapshot.runs.findIndex((each) => each.run === run) + 1)
    .some((later) => later.run.rollout === run.rollout && isSameVersion(later.run.target, run.target));
  const isInUse = [...run.sites].some(([id]) => {
    const site = members.get(id)?.site;
    return site !== undefined && isSameVersion(itemOf(site, run.target.bundle), run.target);
  });
  if (isInUse && !isRepeated) return view;
  return {
    ...view,
    verbs: view.verbs.filter((verb) => verb !== "revert"),
    notNow: [...view.notNow, { verb: "revert", why: "a later run has replaced these values" }],
  };
}

/** A run about which the hub alerts has no green tick, even if its sites are healthy. */
function headlineOf(run: RunView, { snapshot }: FleetMoment): RunPage["headline"] {
  const headline = runHeadline(run);
  if (headline?.tone !== "good") return headline;
  const isAlerted = hubFindings(snapshot, rolloutViews(snapshot)).some(
    (finding) => (finding.run ? finding.run === run.id : finding.rollout === run.rollout) && rowOf(finding).alert,
  );
  return isAlerted ? { ...headline, tone: "warn" } : headline;
}

export function fleetVerbPreview(moment: FleetMoment): FleetVerbPreview {
  const open = moment.snapshot.runs.map(({ run }) => run).filter(({ phase }) => isVerbAllowed("pause", phase.kind));
  return {
    pause: fleetVerbEffect({ runs: runViews(open, moment.snapshot) }, "pause"),
    resumed: sampleOf(groupsBehind(moment).filter(({ reason }) => reason === "restore")),
  };
}

function withoutSites({ suspended: _suspended, ...view }: RunView): RunView {
  return {
    ...view,
    waves: view.waves.map((wave) => ({ ...wave, sites: [] })),
    left: view.left.slice(0, MAX_LISTED),
    ...(view.olderValues && { olderValues: view.olderValues.slice(0, MAX_NAMES) }),
  };
}

function groupsBehind({ snapshot, context }: FleetMoment, rollout?: string): BehindGroup[] {
  const lagging = context.lagging.filter((each) => (rollout ?? each.rollout) === each.rollout);
  const sites = snapshot.members.map((member) => ({ id: member.id, behind: behindViews(member, lagging) }));
  return behindGroups(sites.filter(({ behind }) => behind.length > 0).toSorted((a, b) => (a.id < b.id ? -1 : 1)));
}

function sampleOf(groups: readonly BehindGroup[]): SitesBehind {
  return {
    count: new Set(groups.flatMap(({ sites }) => sites)).size,
    groups: groups
      .slice(0, MAX_GROUPS)
      .map((group) => ({ ...group, count: group.sites.length, sites: group.sites.slice(0, MAX_NAMES) })),
  };
}

function notDone(run: RunView, from: string | undefined, { members, context }: FleetMoment): RunPage["notDone"] {
  // In a rollback, a site that is back on its previous version is done.
  const isRollback = run.phase === "reverting" || run.phase === "reverted" || run.wasReverted === true;
  const all = run.waves
    .flatMap(({ name, sites }) =>
      sites.filter(({ outcome }) => NOT_DONE.includes(outcome)).map((site) => ({ ...site, wave: name })),
    )
    .filter(({ outcome }) => !(isRollback && outcome === "reverted"))
    .toSorted((a, b) => NOT_DONE.indexOf(a.outcome) - NOT_DONE.indexOf(b.outcome) || (a.site < b.site ? -1 : 1));
  const page = pageOf(all, from, NOT_DONE_PER_PAGE);
  const rows = page.rows.map((row) => {
    // A missing approval comes first, so that an unrelated warning of the site cannot hide it.
    const member = members.get(row.site);
    if (awaitsApproval(row)) return { ...row, why: (member && takeoverWords(member, run.bundle)) ?? UNAPPROVED_TEXT };
    const findings = worstFirst(member && siteFindings(member, context).findings);
    // Trouble with another bundle is left out, because it does not keep the site from this run.
    const finding =
      findings.find(({ bundle }) => bundle === run.bundle) ??
      findings.find((each) => each.bundle === undefined && (siteRowOf(each).state ?? siteRowOf(each).delaysBundles));
    return { ...row, why: finding === undefined ? (resultText(row) ?? "") : detailOf(finding, null) };
  });
  return { ...page, rows };
}
