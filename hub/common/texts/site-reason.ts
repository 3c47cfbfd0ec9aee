import { type SiteOutcome } from "../../../shared/documents/rollout.ts";
import { describeBlocked, runningProblem } from "../../../shared/messages/blocked.ts";
import { describeImages, isHealthy } from "../../../shared/messages/report.ts";
import { describeSuspension, describeSuspensions, suspensionsOf } from "../../../shared/messages/suspension.ts";
import type { BundleView, SiteCause, SiteView } from "../contract/fleet.ts";
import type { BehindView } from "../contract/standing.ts";
import { CODE_TEXT } from "./code-text.ts";
import { siteCrashText } from "./crash-text.ts";
import { flagText, hasWantedFailed, headText, isStillFailed, type SiteWarning } from "./labels.ts";
import { connectionProblems } from "./network-problems.ts";
import { reconnectText } from "./network-text.ts";
import { causesOf, isBroken } from "./site-health.ts";
import { SITE_WARNINGS } from "./site-warnings.ts";

/**
 * This module explains why a site or one of its bundles is not in the desired state. The API, the
 * web UI and `skerry` share these texts. Each text leaves out its subject, which is the site, as in
 * `waits for wave rest of pos-3 ...`.
 */

/** These texts say why the hub has no recent report from a site. */
export const SILENCE = {
  offline: "is offline",
  never: "has never connected",
  stale: "is connected, but sends no reports",
} as const;

/** Says why a site is not in the desired state, and since when if that is known. */
export interface Reason {
  text: string;
  since: string | null;
  /**
   * Names the warning that this reason explains, or is null if it explains the site's condition.
   */
  warning: SiteWarning | null;
  /** Is set if the text is the message of a cause that nothing else in the site's view shows. */
  isCause?: true;
  /** Names the bundle whose update or objects the reason is about. */
  bundle?: string;
}

/** The site's bundles, connection or machine facts already explain these causes. */
const SHOWN_ELSEWHERE: ReadonlySet<string> = new Set<SiteCause>([
  "failed",
  "offline",
  "no-report",
  "updating",
  "delayed",
  "objects",
  "node",
]);

/** Whether no other part of the site's view shows this cause. */
export function isOwnCause({ code }: { code: string }): boolean {
  return !SHOWN_ELSEWHERE.has(code);
}

/** With these reasons, a person has chosen that the site has no version, or it is owed none yet. */
export const NOT_MISSING: ReadonlySet<string> = new Set(["skipped", "held", "no-stable"]);

/** Returns true if the site's cause `missing` is about the same bundle as this entry. */
export function isMissingBundle(site: SiteView, { bundle, reason, needsPerson }: BehindView): boolean {
  if (!needsPerson || NOT_MISSING.has(reason) || !causesOf(site).some(({ code }) => code === "missing")) return false;
  return !site.bundles.some((each) => each.bundle === bundle && (each.digest ?? each.wanted) !== null);
}

/** Returns the most important reason first. The list is empty if nothing is wrong with the site. */
export function reasonsOf(site: SiteView): Reason[] {
  const found: Reason[] = [];
  const add = (text: string | null | undefined, details: Partial<Reason> = {}) => {
    if (typeof text === "string") found.push({ text, since: null, warning: null, ...details });
  };
  if (site.condition === "retired") {
    add("its site record retires it");
    return found;
  }
  const causes = causesOf(site);
  for (const { message } of causes.filter(isOwnCause)) add(message, { isCause: true });
  // Lists show only the first reason, so what is broken comes before a harmless rollback.
  for (const bundle of site.bundles.toSorted((a, b) => Number(isBroken(b)) - Number(isBroken(a)))) {
    const { bundle: name, objects, since, waitingOn, failed: last } = bundle;
    const isSuspended = bundle.blocked?.reason === "held" && suspensionsOf(site, name).length > 0;
    const subject = bundle.state === "stuck" ? `${name} is stuck after it` : name;
    const details = { since, bundle: name };
    if (last !== null && isStillFailed(bundle)) add(`${subject} ${failedWith(nameOf(last), causeOf(last))}`, details);
    for (const text of bundleProblems(bundle, isSuspended)) add(`${name}: ${text}`, details);
    if (objects !== null && objects.healthy < objects.total && waitingOn === null)
      add(`${name}: ${notHealthy(bundle)}`, details);
  }
  const ofMachine = site.facts?.warnings ?? [];
  for (const { code, message } of ofMachine)
    add(message, { warning: SITE_WARNINGS.find((warning) => warning === code) ?? null });
  if (site.barred !== null) add(`gets no new versions: ${site.barred}`, { warning: "barred" });
  if (site.withheld !== null) add(headText(site), { warning: "withheld" });
  // The hub holds a copied machine by itself, and the cause `cloned` says so.
  if (site.held !== null && site.cause?.code !== "cloned") {
    const since = site.heldSince ?? null;
    add(`updates are held: ${site.held}`, { since, warning: since === null ? null : "held" });
  }
  for (const each of site.suspended ?? []) add(describeSuspension(each), { warning: "suspended" });
  if (site.connection === "offline")
    add(`${SILENCE.offline}; it keeps running what it has`, { since: site.offlineSince ?? site.lastHeard });
  if (site.connection === "never") add(SILENCE.never);
  if (site.stale && site.connection === "online") add(SILENCE.stale, { since: site.lastHeard });
  const isExplained = found.length > ofMachine.length || ofMachine.some(({ code }) => code === site.cause?.code);
  if (!isExplained && site.condition !== "moving") add(site.cause?.message);
  for (const bundle of site.bundles) add(siteCrashText(bundle), { warning: "crashing" });
  for (const entry of site.behind ?? []) if (!isMissingBundle(site, entry)) add(entry.message, { warning: "behind" });
  for (const { bundle, flags, epoch, ahead } of site.bundles) {
    for (const flag of flags) add(`${bundle}: ${flagText(flag, epoch)}`, { warning: "flagged" });
    if (ahead !== null)
      add(`${bundle} is newer than ${ahead.version} of run ${ahead.run}: not changed`, { warning: "ahead" });
  }
  if (site.unproven === true) add("connects without proof of its identity", { warning: "unproven" });
  if (site.reconnectSeconds !== undefined) add(reconnectText(site.reconnectSeconds), { warning: "reconnecting" });
  for (const { reason } of connectionProblems(site)) add(reason, { warning: "network" });
  if (site.proxy) add(`a proxy can read the connection: ${site.proxy}`);
  // A dead node comes first unless something else is broken, or the site's report is old.
  if (!causes.some(({ code }) => code === "node") || causes.some(isOwnCause) || site.bundles.some(isBroken))
    return found;
  return found.toSorted((a, b) => Number(b.warning === "node") - Number(a.warning === "node"));
}

/** Returns the problems that the site reports for the bundle, except a failure or a suspension. */
function bundleProblems(bundle: BundleView, isSuspended: boolean): string[] {
  const { failed, refused, blocked, images } = bundle;
  const problem = runningProblem(bundle);
  const isFailed = failed !== null && isStillFailed(bundle);
  const isRepeated =
    blocked?.reason === "failed-before" ? isFailed : refused.some(({ code }) => code === blocked?.code);
  return [
    ...(problem === null ? [] : [problem]),
    ...(blocked === undefined || isRepeated || isSuspended ? [] : [describeBlocked(blocked)]),
    ...(blocked === undefined && problem === null && images?.state === "downloading" ? [describeImages(images)] : []),
    ...refused.map((entry) => `refused ${nameOf(entry)}: ${causeOf(entry)}`),
  ];
}

interface RunFacts {
  bundle: BundleView;
  site: SiteView;
  /** This is the version that the run rolls out. */
  version: string;
  run: string;
  wave: string;
  isOpen: boolean;
  /** Says what the run is waiting for. */
  status: string;
  /** Says why the site does not run the version. */
  cause: string | null;
  /** Is false if the site has timed out before it applied the version. */
  hasStarted: boolean;
  /** Is true if the cause is a delay or a requirement that the bundle's owners have signed. */
  isSigned: boolean;
  /** Says when the site's next window opens, if the site waits for it. */
  opensAt: string | null;
}

const isHeld = ({ version, site, bundle }: Pick<RunFacts, "version" | "site" | "bundle">) => {
  const suspension = site.held === null ? describeSuspensions(suspensionsOf(site, bundle.bundle)) : null;
  return suspension === null
    ? `is held, and gets ${version} after that${detail(site.cause?.code === "cloned" ? null : site.held)}`
    : `gets ${version} later: ${suspension}`;
};
const hasHold = (site: SiteView, { bundle }: BundleView) =>
  site.held !== null || suspensionsOf(site, bundle).length > 0;
const waits = (facts: RunFacts) => {
  const { version, site, wave, isOpen, run, status } = facts;
  if (hasHold(site, facts.bundle)) return isHeld(facts);
  return `waits for ${isOpen ? "its turn in " : ""}wave ${wave} of ${run}, which brings ${version}. ${status}`;
};
const atRest = ({ bundle, site }: RunFacts) =>
  reasonByAssignment(bundle, site) ??
  (bundle.ahead && `runs a newer version than ${bundle.ahead.version} of ${bundle.ahead.run}`);
const failed = ({ version, cause }: RunFacts) => failedWith(version, cause);
const downloads = ({ version, bundle: { images } }: RunFacts): string | null =>
  images?.state === "downloading" ? `downloads the images of ${version}: ${images.message}` : null;

/** Explains for each outcome in a run why the site is not in the desired state. */
export const REASON_IN_RUN: Readonly<Record<SiteOutcome, (facts: RunFacts) => string | null>> = {
  pending: waits,
  ready: waits,
  preparing: (facts) => downloads(facts) ?? `checks whether it can run ${facts.version}`,
  notified: (facts) =>
    facts.site.connection === "offline"
      ? isAway(facts.version)
      : (downloads(facts) ?? `has not confirmed yet that it should run ${facts.version}`),
  applying: ({ version, bundle: { blocked, waitingOn } }) =>
    `${blocked === undefined ? "installs" : "has not started"} ${version}${detail(waitingOn)}`,
  verifying: ({ version, bundle }) =>
    (bundle.state === "committed" || bundle.state === "reverted") && !isHealthy(bundle)
      ? describeHealth(bundle)
      : `has installed ${version}, and is not healthy yet${detail(bundle.waitingOn)}`,
  succeeded: atRest,
  failed,
  reverted: failed,
  timedOut: ({ version, cause, hasStarted }) =>
    `${hasStarted ? "was not healthy with" : "did not start"} ${version} in time${detail(cause)}`,
  offline: ({ version }) => isAway(version),
  held: isHeld,
  deferred: ({ version, run, cause, isSigned, opensAt, bundle: { blocked, scaled, version: running } }) =>
    running === version && scaled?.some(({ untested }) => untested)
      ? `has ${version}, but is not counted in its wave${detail(cause)}`
      : blocked === undefined && !isSigned
        ? `waits for the next window of ${run}, which brings ${version}${opensAt === null ? "" : `; the window opens at ${opensAt}`}`
        : `has not started ${version}${detail(cause)}`,
  ahead: atRest,
  skipped: ({ version, run }) => `was taken out of ${run}, which brings ${version}`,
  ineligible: ({ version, cause }) => `cannot run ${version}${detail(cause)}`,
};

export function describePin(version: string, { id }: SiteView): string {
  return `was sent back from ${version} by a person, and is pinned; \`skerry site retry ${id} --reason TEXT\` gives it that version again`;
}

/** `rollout` is given if a revert of that rollout would take the version back at this site. */
export function staysOnReverted(version: string, run: string, rollout: string | undefined): string {
  const fix =
    rollout === undefined ? "release a fix" : `\`skerry rollout revert ${rollout} --reason TEXT\` takes it back here`;
  return `stays on ${version}, which was reverted in run ${run}; ${fix}`;
}

/**
 * Says why a site still waits in a rollback. Returns null once `version` is assigned to the site.
 */
export function reasonDuringRollback(
  outcome: SiteOutcome,
  version: string,
  bundle: BundleView,
  site: SiteView,
): string | null {
  if (outcome === "held") return isHeld({ version, site, bundle });
  return outcome === "pending" ? `waits for its turn to go back to ${version}` : null;
}

/** Explains how the running version differs from the assignment, without looking at any run. */
export function reasonByAssignment(bundle: BundleView, site: SiteView): string | null {
  const { wanted, state, failed: last, refused, waitingOn } = bundle;
  const isSame = wanted?.digest === bundle.digest && wanted.values === bundle.values;
  const isCurrent = wanted === null || (isSame && !hasWantedFailed(bundle));
  if (isCurrent) {
    if (state === "failed") return failedWith(nameOf(bundle), last?.words ?? waitingOn);
    if (state === "stuck") return `is stuck with ${nameOf(bundle)} until a person acts${detail(waitingOn)}`;
    return state === "none" || isHealthy(bundle) ? null : describeHealth(bundle);
  }
  const name = nameOf(wanted);
  const refusal = hasWantedFailed(bundle) ? last : refused.find((entry) => entry.digest === wanted.digest);
  if (refusal != null) return failedWith(name, causeOf(refusal));
  if (site.connection === "offline") return isAway(name);
  if (hasHold(site, bundle)) return isHeld({ version: name, site, bundle });
  return `has not started ${name}${detail(site.barred ?? waitingOn)}`;
}

function describeHealth(bundle: BundleView): string {
  return `runs ${nameOf(bundle)}, but ${notHealthy(bundle)}${detail(bundle.waitingOn)}`;
}

function notHealthy({ objects }: BundleView): string {
  return objects === null
    ? "it is not healthy"
    : `${objects.total - objects.healthy} of ${objects.total} objects are not healthy`;
}

function isAway(version: string): string {
  return `gets ${version} when it connects`;
}

function failedWith(version: string, cause: string | null): string {
  return `failed with ${version}${detail(cause)}`;
}

function causeOf({ code, words }: BundleView["refused"][number]): string {
  return words ?? CODE_TEXT[code];
}

function nameOf({ version, digest }: { version: string | null; digest: string | null }): string {
  return version ?? digest?.slice(0, 12) ?? "it";
}

function detail(text: string | null): string {
  return text === null || text === "" ? "" : `: ${text}`;
}
