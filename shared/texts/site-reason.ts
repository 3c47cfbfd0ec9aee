import type { BundleView, SiteView } from "../contract/api/fleet.ts";
import { type SiteOutcome } from "../contract/documents/rollout.ts";
import { describeBlocked } from "../contract/messages/blocked.ts";
import { isHealthy } from "../contract/messages/report.ts";
import { describeSuspensions, suspensionsOf } from "../contract/messages/suspension.ts";
import { codeText } from "./code-text.ts";
import { hasWantedFailed, targetName } from "./labels.ts";

/**
 * This module explains why a site or one of its bundles is not in the desired state. The API, the
 * web UI and `skerry` share these texts. Each text leaves out its subject, which is the site, as in
 * `waits for wave rest of pos-3 ...`.
 */

export interface SiteInRun {
  bundle: BundleView;
  site: SiteView;
  /** Names what the run rolls out, which is a version or a site record. */
  version: string;
  /** Names the version of the run, even if the run only brings site records. */
  target: string;
  run: string;
  rollout: string;
  wave: string;
  isOpen: boolean;
  /** Says what the run is waiting for. */
  status: string;
  /** Says why the site does not run the version. */
  cause: string | null;
  /** This is the explanation that the run keeps for the site, if there is one. */
  why: string | undefined;
  /** Is false if the site has timed out before it applied the version. */
  hasStarted: boolean;
  /** Is true if the site runs the version, and the bundle is suspended there. */
  isSuspendedWithVersion: boolean;
  /** Says when the site's next window opens, if the site waits for it. */
  opensAt: string | null;
}

const isHeld = ({ version, site, bundle }: Pick<SiteInRun, "version" | "site" | "bundle">) => {
  if (site.owner !== undefined && !hasHold(site, bundle)) return `gets ${version} when its owner lets it start`;
  const suspension = site.held === null ? describeSuspensions(suspensionsOf(site, bundle.bundle)) : null;
  return suspension === null
    ? `is held, and gets ${version} after that${detail(site.findings.some(({ cause }) => cause === "cloned") ? null : site.held)}`
    : `gets ${version} later: ${suspension}`;
};
const isSuspendedWith = ({ version, site, bundle }: SiteInRun) =>
  `has ${version}, but is not counted in its wave${detail(describeSuspensions(suspensionsOf(site, bundle.bundle)))}`;
const hasHold = (site: SiteView, { bundle }: BundleView) =>
  site.held !== null || suspensionsOf(site, bundle).length > 0;
const waits = (facts: SiteInRun) => {
  const { version, site, wave, isOpen, run, status } = facts;
  if (hasHold(site, facts.bundle)) return isHeld(facts);
  return `waits for ${isOpen ? "its turn in " : ""}wave ${wave} of ${run}, which brings ${version}. ${status}`;
};
const atRest = ({ bundle, site }: SiteInRun) =>
  reasonByAssignment(bundle, site) ??
  (bundle.ahead && `runs a newer version than ${bundle.ahead.version} of ${bundle.ahead.run}`);
const failed = ({ version, cause }: SiteInRun) => failedWith(version, cause);
const downloads = ({ version, bundle: { images } }: SiteInRun): string | null =>
  images?.state === "downloading" ? `downloads the images of ${version}: ${images.message}` : null;

/**
 * Explains for each outcome in a run why the site is not in the desired state. What a site waits
 * for may have a sentence of its own.
 */
export const REASON_IN_RUN: Readonly<Record<SiteOutcome, (facts: SiteInRun) => string | null>> = {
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
  held: (facts) => (facts.isSuspendedWithVersion ? isSuspendedWith(facts) : isHeld(facts)),
  deferred: describeNotStarted,
  ahead: atRest,
  skipped: ({ version, run }) => `was taken out of ${run}, which brings ${version}`,
  ineligible: ({ version, cause }) => `cannot run ${version}${detail(cause)}`,
};

export function describeNotStarted({ version, cause }: Pick<SiteInRun, "version" | "cause">): string {
  return `has not started ${version}${detail(cause)}`;
}

/** An obstacle that the site reports will still be there when its window opens. */
export function describeWindow(facts: SiteInRun): string {
  const { version, run, opensAt, bundle } = facts;
  if (bundle.blocked !== undefined) return describeNotStarted(facts);
  return `waits for the next window of ${run}, which brings ${version}${opensAt === null ? "" : `; the window opens at ${opensAt}`}`;
}

export function describeNotCounted({ version, cause }: SiteInRun): string {
  return `has ${version}, but is not counted in its wave${detail(cause)}`;
}

export function describeOwnValues({ version, rollout, site, why }: SiteInRun): string {
  return describeNotStarted({ version, cause: describeTakeover(rollout, site.id, why) });
}

/** `message` is the site's list of objects and keys. */
export function describeTakeover(rollout: string, site: string, message: string | undefined): string {
  const command = `skerry rollout approve ${rollout} --site ${site} --reason TEXT`;
  return `${describeBlocked({ reason: "takeover", message })}; to agree, run \`${command}\``;
}

export function describePin({ target, bundle, site }: SiteInRun): string {
  return (
    reasonByAssignment(bundle, site) ??
    `was reverted from ${target} by a person, and is pinned; \`skerry site retry ${site.id} --reason TEXT\` gives it that version again`
  );
}

/** `revert` is the command that would revert the version at this site, if there is one. */
export function staysOnReverted(version: string, run: string, revert: string | undefined): string {
  const fix = revert === undefined ? "release a fix" : `${revert} reverts it here`;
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
  return outcome === "pending" ? `waits for its turn to roll back to ${version}` : null;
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

/** `next` is the version that the site lacks, if there is one. */
export function reasonAtLastVisit(bundle: BundleView, site: SiteView, next: string | null): string | null {
  const { state, failed: last } = bundle;
  if (state === "reverted" && last != null) return failedWith(nameOf(last), causeOf(last));
  return reasonByAssignment({ ...bundle, wanted: null }, site) ?? (next && `gets ${next} by USB drive`);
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
  return words ?? codeText(code);
}

function nameOf({ version, digest, removes }: Pick<BundleView, "version" | "digest" | "removes">): string {
  return targetName({ version: version ?? digest?.slice(0, 12) ?? "it", removes });
}

function detail(text: string | null): string {
  return text === null || text === "" ? "" : `: ${text}`;
}
