/** These detectors find what is worth saying about a site, whatever its state is. */

import { delegationFor } from "../../../shared/contract/documents/root.ts";
import {
  compareVersionOrder,
  formatTimestamp,
  shortenDigest,
} from "../../../shared/contract/documents/schema-types.ts";
import { HIGH_LOAD } from "../../../shared/contract/messages/facts.ts";
import { describeLoss } from "../../../shared/contract/messages/losses.ts";
import { isAgentTooOld, OLDEST_AGENT } from "../../../shared/features.ts";
import type { Finding } from "../../../shared/findings/causes.ts";
import { waitsForUncordon } from "../../fleet/blocked.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import { reconnectSeconds, restartSeconds } from "../../fleet/reconnects.ts";
import { offlineSince } from "../../fleet/trouble-record.ts";
import { holdReason, itemOf } from "../../rollout/facts/evidence.ts";
import { type LaggingRollout, lagOf } from "../sites/behind.ts";
import { settingsView } from "../sites/network-settings.ts";
import { clockError, fullDisks } from "../sites/site-facts.ts";
import { type Detector, type FleetContext, NOTHING, releaseOf, type SiteFacts } from "./detector.ts";

export const REMARK_DETECTORS: readonly Detector[] = [
  barred,
  tooOldAgent,
  fullDisk,
  highLoad,
  wrongClock,
  endingCertificate,
  longOffline,
  revertsOutOfReach,
  hold,
  ownerWaits,
  suspensions,
  withheldUpdates,
  flaggedVersions,
  newerVersions,
  restarts,
  reconnects,
  stalledImages,
  cordonedNodes,
  givenUpSettings,
  failedProxy,
  keptObjects,
  scaledWorkloads,
  reportedLosses,
  lags,
];

/** This limit is generous, because the measured error includes the time of a report in transit. */
const WRONG_CLOCK_SECONDS = 120;
const DAY_MS = 86_400_000;
const CERTIFICATE_SOON_MS = 30 * DAY_MS;
const LONG_OFFLINE_MS = 7 * DAY_MS;

function barred({ member }: SiteFacts): readonly Finding[] {
  return member.barred === undefined ? NOTHING : [{ cause: "barred", words: member.barred }];
}

function tooOldAgent({ member: { site } }: SiteFacts): readonly Finding[] {
  const { agent } = site;
  if (agent === null || !isAgentTooOld(agent)) return NOTHING;
  return [{ cause: "agent-too-old", facts: { agent, needed: OLDEST_AGENT } }];
}

function fullDisk({ member }: SiteFacts): readonly Finding[] {
  const disks = fullDisks(member.site.report?.body.facts);
  return disks.length === 0 ? NOTHING : [{ cause: "disk", facts: { disks } }];
}

/** Unlike a full disk, a high load ends when the machine is switched off. */
function highLoad({ member, connection }: SiteFacts): readonly Finding[] {
  const all = member.site.report?.body.facts?.nodes;
  if (connection === "offline" || !all?.some((node) => node.memoryUsed || node.cpuUsed)) return NOTHING;
  const causes = [
    ["memory", "memoryUsed"],
    ["processor", "cpuUsed"],
  ] as const;
  return causes.flatMap(([cause, fact]) => {
    const nodes = all.filter((node) => (node[fact] ?? 0) >= HIGH_LOAD).map(({ name }) => name);
    return nodes.length === 0 ? [] : { cause, facts: { nodes } };
  });
}

function wrongClock({ member: { site }, context }: SiteFacts): readonly Finding[] {
  const seconds = site.report?.body.facts === undefined || context.suspectsClock ? 0 : clockError(site.report);
  return Math.abs(seconds) < WRONG_CLOCK_SECONDS ? NOTHING : [{ cause: "clock", facts: { seconds } }];
}

function endingCertificate({ member, context }: SiteFacts): readonly Finding[] {
  const until = member.site.report?.body.facts?.certificateEnds;
  if (until === undefined) return NOTHING;
  const leftMs = Date.parse(until) - context.now;
  return leftMs > CERTIFICATE_SOON_MS
    ? NOTHING
    : [{ cause: "kube-certificate", facts: { until, hasEnded: leftMs <= 0 } }];
}

function longOffline({ member, connection, context }: SiteFacts): readonly Finding[] {
  if (member.site.report?.imported) return NOTHING;
  const since = offlineSince(member.site);
  if (connection !== "offline" || context.now - since <= LONG_OFFLINE_MS) return NOTHING;
  return [{ cause: "long-offline", since: formatTimestamp(since) }];
}

/** The reverted version may be the reason why the site is offline, and then it stays offline. */
function revertsOutOfReach({ member, connection, context }: SiteFacts): readonly Finding[] {
  if (connection !== "offline" || member.site.report?.imported) return NOTHING;
  const runs = context.rollbacks.filter(({ target, sites }) => {
    const { rollbackTo } = sites.get(member.id) ?? {};
    const item = itemOf(member.site, target.bundle);
    return rollbackTo != null && isSameVersion(item, target) && !isSameVersion(item, rollbackTo);
  });
  return Array.from(new Map(runs.map(({ target }) => [target.bundle, target.digest])), ([bundle, digest]) => ({
    cause: "offline-reverted",
    bundle,
    facts: releaseOf(shortenDigest(digest), context),
  }));
}

/** The hub holds a copied machine by itself, and the finding `cloned` says so. */
function hold({ member: { site } }: SiteFacts): readonly Finding[] {
  const words = site.cloned === undefined ? holdReason(site) : null;
  if (words === null) return NOTHING;
  return [
    site.hold ? { cause: "held", words, since: formatTimestamp(site.hold.at) } : { cause: "held-at-site", words },
  ];
}

/** The finding `held-at-site` covers a version that waits for the owner's hold. */
function ownerWaits({ member, context }: SiteFacts): readonly Finding[] {
  const offers = member.site.report?.body.owner?.offers;
  return (
    offers?.flatMap(({ bundle, digest, waitsFor }): Finding[] =>
      waitsFor === undefined || waitsFor === "hold"
        ? []
        : [{ cause: "owner", bundle, facts: { ...releaseOf(digest, context), waitsFor } }],
    ) ?? NOTHING
  );
}

function suspensions({ member }: SiteFacts): readonly Finding[] {
  return (
    member.site.report?.body.suspended?.map((facts) => ({ cause: "suspended", bundle: facts.bundle, facts })) ?? NOTHING
  );
}

function withheldUpdates({ member }: SiteFacts): readonly Finding[] {
  const since = member.site.report?.body.withheld;
  return since === undefined ? NOTHING : [{ cause: "withheld", since }];
}

function flaggedVersions({ notable, context: { root } }: SiteFacts): readonly Finding[] {
  return notable.flatMap(({ bundle, flags = [] }) =>
    flags
      .filter((flag) => flag === "key-left" || flag === "epoch")
      .map((flag): Finding => {
        const epoch = (root && delegationFor(root, bundle)?.epoch) ?? null;
        return { cause: "flagged", bundle, facts: { flag, epoch } };
      }),
  );
}

/**
 * The versions are compared again, because a run also counts a site as `ahead` if another rollout
 * has given it an older version.
 */
function newerVersions({ member: { id, site }, context: { runs, unusualAt } }: SiteFacts): readonly Finding[] {
  const byBundle = new Map<string, Finding>();
  for (const { run } of unusualAt.get(id) ?? []) {
    if (run.sites.get(id)?.outcome !== "ahead") continue;
    const { bundle, version, removes, pair } = run.target;
    const item = itemOf(site, bundle);
    const known = item && runs.find((each) => each.run.target.digest.startsWith(item.digest));
    if (compareVersionOrder(known?.run.target.pair ?? item?.marks?.[0] ?? pair, pair) > 0)
      byBundle.set(bundle, { cause: "ahead", bundle, facts: { version, ...(removes && { removes }), run: run.id } });
  }
  return byBundle.size === 0 ? NOTHING : [...byBundle.values()];
}

function restarts({ member, context }: SiteFacts): readonly Finding[] {
  const seconds = restartSeconds(member.site, context.now);
  return seconds === null ? NOTHING : [{ cause: "restarting", facts: { seconds } }];
}

function reconnects({ member, context }: SiteFacts): readonly Finding[] {
  const seconds = reconnectSeconds(member.site, context.now);
  return seconds === null ? NOTHING : [{ cause: "reconnecting", facts: { seconds } }];
}

function stalledImages({ member }: SiteFacts): readonly Finding[] {
  return (member.site.report?.body.images ?? []).flatMap(({ bundle, message: words, ...images }): Finding[] => {
    if (images.needsDiskSpace) return [{ cause: "images-need-disk-space", bundle, words }];
    return images.needsSetUp ? [{ cause: "images-need-set-up", bundle, words }] : [];
  });
}

function cordonedNodes({ member }: SiteFacts): readonly Finding[] {
  return (member.site.report?.body.blocked ?? [])
    .filter(waitsForUncordon)
    .map(({ bundle, message }) => ({ cause: "cordoned", bundle, words: message }));
}

function givenUpSettings({ member }: SiteFacts): readonly Finding[] {
  const settings = settingsView(member);
  return settings?.state === "given-up" ? [{ cause: "settings-given-up", words: settings.text }] : NOTHING;
}

/** What an offline site reported about its last connection is no longer true. */
function failedProxy({ member, connection }: SiteFacts): readonly Finding[] {
  const network = member.site.report?.body.network;
  if (network?.failedProxy === undefined || connection !== "online") return NOTHING;
  return [{ cause: "proxy-failed", words: network.proxyProblem ?? `${network.failedProxy} failed` }];
}

function keptObjects({ member }: SiteFacts): readonly Finding[] {
  const { kept } = member.site.report?.body ?? {};
  return (
    kept?.map(({ bundle, object, message }) => ({ cause: "kept", bundle, words: `${object} ${message}` })) ?? NOTHING
  );
}

function scaledWorkloads({ notable }: SiteFacts): readonly Finding[] {
  return notable.flatMap(({ bundle, scaled = [] }) =>
    scaled.map((facts): Finding => ({ cause: facts.replicas === 0 ? "scaled-to-zero" : "scaled", bundle, facts })),
  );
}

function reportedLosses({ notable }: SiteFacts): readonly Finding[] {
  return notable.flatMap(({ bundle, losses = [] }) =>
    losses.map((loss): Finding => ({ cause: "loss", bundle, words: describeLoss(loss) })),
  );
}

const FAILURES = ["failed", "failing", "stuck", "rolled-back", "refused"] as const;
/** A site that is behind for one of these reasons has the cause itself as a finding. */
const CAUSE_ITSELF: Readonly<Partial<Record<Finding["cause"], readonly Finding["cause"][]>>> = {
  "behind-failed": FAILURES,
  "behind-updating": FAILURES,
  "behind-takeover": FAILURES,
  "behind-deferred": [...FAILURES, "cordoned"],
  "behind-step-failed": FAILURES,
  "behind-no-rollback": ["no-rollback"],
  "behind-held": ["held", "held-empty", "suspended", "cloned"],
  "behind-owner": ["owner"],
  "behind-ahead": ["ahead"],
};
/** With these causes, the site gets no version at all, or the finding has the reason already. */
const INCLUDES_LAG: ReadonlySet<Finding["cause"]> = new Set(["missing", "first-version", "barred"]);

function lags({ member, context, found }: SiteFacts): readonly Finding[] {
  return (context.laggingAt.get(member.id) ?? []).flatMap((rollout) => {
    const lag = lagOf(member, rollout);
    if (lag === null) return [];
    const isTheCause = ({ cause, bundle = rollout.bundle }: Finding): boolean =>
      bundle === rollout.bundle && (INCLUDES_LAG.has(cause) || CAUSE_ITSELF[lag.cause]?.includes(cause) === true);
    return found.some(isTheCause) ? [] : { ...lag, explainedBy: explanationOfLag(lag.cause, rollout, context) };
  });
}

function explanationOfLag(
  cause: string,
  { rollout, stable, candidate }: LaggingRollout,
  context: FleetContext,
): string | undefined {
  if (cause === "behind-restore") return "restored";
  if (cause === "behind-paused") return "fleet-paused";
  if (cause === "behind-takeover" && candidate !== null) return `approval ${candidate.run}`;
  if (cause === "behind-stopped") return `stable-stopped ${rollout}`;
  if (cause !== "behind-failures" || stable === null) return undefined;
  return context.explanations.get(versionKey(stable.target)) ?? `catch-up-paused ${rollout}`;
}
