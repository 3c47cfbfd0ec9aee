import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { describeBlocked } from "../../shared/messages/blocked.ts";
import type { BundleView, SiteView } from "../common/contract/fleet.ts";
import { CODE_TEXT } from "../common/texts/code-text.ts";
import { hasWantedFailed } from "../common/texts/labels.ts";
import type { Run } from "../rollout/run.ts";
import { describeStatus } from "../rollout/run-status.ts";
import { isHealthy } from "../rollout/sites/evidence.ts";
import { targetFor } from "../rollout/sites/outcome.ts";
import type { SiteProgress } from "../rollout/sites/site-progress.ts";
import type { RunSnapshot } from "./snapshot.ts";

/**
 * Why a bundle is not where it should be at a site; null where it is. A sentence without its
 * subject, which is the site: `waits for wave rest of pos-3 ...`.
 */
export type ReasonOf = (bundle: BundleView, site: SiteView) => string | null;

interface Facts {
  bundle: BundleView;
  site: SiteView;
  /** That the run brings. */
  version: string;
  run: string;
  wave: string;
  isOpen: boolean;
  /** What the run waits for. */
  status: string;
  /** Why the site does not run the version. */
  cause: string | null;
}

/** `runs`: those that may still assign something, oldest first. */
export function siteReasons(runs: readonly RunSnapshot[], rollbacks: readonly Run[] = []): ReasonOf {
  const newestFirst = runs.toReversed().map(({ run, status, openWave }) => ({
    run,
    openWave,
    status: describeStatus(status),
    excluded: new Map(run.plan.left.flatMap(({ site, why }) => (run.sites.has(site) ? [] : [[site, why]]))),
    // In a rollback, a site should run what it ran before, which is assigned to it.
    isRollback: run.phase.kind === "reverting" || run.phase.kind === "reverted",
  }));
  return (reported, site) => {
    if (site.condition === "retired") return null;
    const { blocked } = reported;
    const bundle = { ...reported, waitingOn: blocked === undefined ? reported.waitingOn : describeBlocked(blocked) };
    const returning = rollbacks.map((run) => reasonInRollback(run, bundle, site)).findLast((reason) => reason !== null);
    if (returning !== undefined) return returning;
    const found = newestFirst.find(
      ({ run, excluded }) => run.target.bundle === bundle.bundle && (run.sites.has(site.id) || excluded.has(site.id)),
    );
    if (found === undefined || found.isRollback) return reasonByAssignment(bundle, site);
    const { run, openWave, status, excluded } = found;
    if (wasSentBack(run.sites.get(site.id))) {
      const way = `\`skerry site retry ${site.id}\` gives it that version again`;
      return reasonByAssignment(bundle, site) ?? `was sent back from ${run.target.version} by a person; ${way}`;
    }
    const digest = shortenDigest(run.target.digest);
    const progress = run.sites.get(site.id);
    const refusal = [bundle.failed, ...bundle.refused].find((entry) => entry?.digest === digest);
    const codeText = progress?.code == null ? null : CODE_TEXT[progress.code];
    // The words of the site say more than a code, if they are about this version.
    const ownWords = blocked !== undefined || bundle.digest === digest ? bundle.waitingOn : null;
    const cause = refusal?.words ?? excluded.get(site.id) ?? site.barred ?? ownWords ?? codeText ?? bundle.waitingOn;
    const wave = run.plan.waves[progress?.wave ?? -1]?.name ?? "";
    const isOpen = progress !== undefined && progress.wave === openWave;
    const facts = { bundle, site, version: run.target.version, run: run.id, wave, isOpen, status, cause };
    return REASONS[progress?.outcome ?? "ineligible"](facts);
  };
}

const isHeld = ({ version, site }: Facts) => `is held, and gets ${version} after that${detail(site.held)}`;
const waits = (facts: Facts) => {
  const { version, site, wave, isOpen, run, status } = facts;
  if (site.held !== null) return isHeld(facts);
  return `waits for ${isOpen ? "its turn in " : ""}wave ${wave} of ${run}, which brings ${version}; now ${status}`;
};
const failed = ({ version, cause }: Facts) => `failed with ${version}${detail(cause)}`;
const downloads = ({ version, bundle: { images } }: Facts): string | null =>
  images?.state === "downloading" ? `downloads the images of ${version}: ${images.message}` : null;

const REASONS: Readonly<Record<SiteOutcome, (facts: Facts) => string | null>> = {
  pending: waits,
  ready: waits,
  preparing: (facts) => downloads(facts) ?? `checks whether it can run ${facts.version}`,
  notified: (facts) => downloads(facts) ?? `has not confirmed yet that it should run ${facts.version}`,
  applying: ({ version, bundle: { blocked, waitingOn } }) =>
    `${blocked === undefined ? "installs" : "has not started"} ${version}${detail(waitingOn)}`,
  verifying: ({ version, bundle }) => `has installed ${version}, and is not healthy yet${detail(bundle.waitingOn)}`,
  succeeded: ({ bundle, site }) => reasonByAssignment(bundle, site),
  failed,
  reverted: failed,
  timedOut: ({ version, cause }) => `was not healthy with ${version} in time${detail(cause)}`,
  offline: ({ version, site }) => `${describeAbsence(site)}; gets ${version} when it connects`,
  held: isHeld,
  deferred: ({ version, run, bundle: { blocked, waitingOn } }) =>
    blocked === undefined
      ? `waits for the next window of ${run}, which brings ${version}`
      : `has not started ${version}${detail(waitingOn)}`,
  ahead: ({ version, run }) => `runs a newer version than ${version} of ${run}`,
  skipped: ({ version, run }) => `was taken out of ${run}, which brings ${version}`,
  ineligible: ({ version, cause }) => `cannot run ${version}${detail(cause)}`,
};

function wasSentBack(progress: SiteProgress | undefined): boolean {
  return progress?.outcome === "ineligible" && progress.code === "rollback" && progress.notReady !== true;
}

/** Null unless the site is on its way back. One that cannot go back has that as its cause. */
function reasonInRollback(run: Run, bundle: BundleView, site: SiteView): string | null {
  const progress = run.target.bundle === bundle.bundle ? run.sites.get(site.id) : undefined;
  if (progress?.returnTo == null || progress.outcome === "reverted" || progress.outcome === "ahead") return null;
  const { version } = targetFor(run, progress);
  if (progress.outcome === "held") return `is held, and gets ${version} after that${detail(site.held)}`;
  if (progress.outcome === "pending") return `waits for its turn to go back to ${version}`;
  return reasonByAssignment(bundle, site);
}

/** Compares what runs with the assignment alone. */
function reasonByAssignment(bundle: BundleView, site: SiteView): string | null {
  const { wanted, state, failed: last, refused, waitingOn } = bundle;
  const isSame = wanted?.digest === bundle.digest && wanted.values === bundle.values;
  const isCurrent = wanted === null || (isSame && !hasWantedFailed(bundle));
  if (isCurrent) {
    if (state === "failed") return `failed with ${nameOf(bundle)}${detail(last?.words ?? waitingOn)}`;
    if (state === "stuck") return `is stuck with ${nameOf(bundle)} until a person acts${detail(waitingOn)}`;
    return state === "none" || isHealthy(bundle) ? null : describeHealth(bundle);
  }
  const name = nameOf(wanted);
  const refusal = hasWantedFailed(bundle) ? last : refused.find((entry) => entry.digest === wanted.digest);
  if (refusal != null) return `failed with ${name}: ${refusal.words ?? CODE_TEXT[refusal.code]}`;
  if (site.connection === "offline") return `${describeAbsence(site)}; gets ${name} when it connects`;
  if (site.held !== null) return `is held, and gets ${name} after that: ${site.held}`;
  return `has not started ${name}${detail(site.barred ?? waitingOn)}`;
}

function describeHealth({ objects, waitingOn, ...bundle }: BundleView): string {
  const share = objects === null ? "it" : `${objects.total - objects.healthy} of ${objects.total} objects`;
  return `runs ${nameOf(bundle)}, but ${share} ${share === "it" ? "is" : "are"} not healthy${detail(waitingOn)}`;
}

function describeAbsence({ lastHeard }: SiteView): string {
  return lastHeard === null ? "has never connected" : `is offline, last heard ${lastHeard}`;
}

function nameOf({ version, digest }: { version: string | null; digest: string | null }): string {
  return version ?? digest?.slice(0, 12) ?? "it";
}

function detail(text: string | null): string {
  return text === null || text === "" ? "" : `: ${text}`;
}
