import type { BundleDetails, BundleList, BundleVersionView, FateView } from "../../../shared/contract/api/bundle.ts";
import type { AuthoredCommit } from "../../../shared/contract/api/commits.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { BundleVersion } from "../../repository/repository-state.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import { waitingVersions } from "../runs/promotion-view.ts";
import { resultOf } from "../runs/rollout-details.ts";
import { crashRates } from "../sites/site-crashes.ts";
import { allRuns, type Snapshot } from "../snapshot.ts";
import { authoredCommitOf } from "./authored-commits.ts";
import { bundleHistory } from "./bundle-history.ts";
import { DELIVERY_WINDOW_MS, type Delivery, deliveryOf } from "./delivery.ts";
import { knownVersions, versionOf, versionsAndRemovals } from "./known-versions.ts";
import { revertTargets } from "./revert-targets.ts";
import { fateView, versionAccounts } from "./version-accounts.ts";
import type { VersionChanges } from "./version-log.ts";
import { removedBundles } from "./version-traits.ts";

const FIRST_SITES = 10;

export function bundleList(snapshot: Snapshot): BundleList {
  const { members, bundles } = snapshot;
  const reported = members.flatMap(({ site }) => site.report?.body.items.map(({ bundle }) => bundle) ?? []);
  const names = new Set([...bundles.keys(), ...allRuns(snapshot).map(({ target }) => target.bundle), ...reported]);
  for (const bundle of removedBundles(snapshot)) names.delete(bundle);
  const known = versionsAndRemovals(snapshot);
  return {
    bundles: [...names].toSorted().map((bundle) => {
      const published = [...(bundles.get(bundle) ?? [])];
      const running = [...versionAccounts(snapshot).sitesByVersion(bundle)];
      return {
        bundle,
        newest: published.findLast(([, { kind }]) => kind === "accepted")?.[0] ?? null,
        versions: published.length,
        running: running
          .map(([digest, sites]) => ({ ...versionOf(digest, known), sites: sites.length }))
          .toSorted((a, b) => b.sites - a.sites),
      };
    }),
  };
}

/** Returns null if the hub knows no bundle with this name. */
export function bundleDetails(bundle: string, snapshot: Snapshot, changes: VersionChanges): BundleDetails | null {
  const { members, bundles } = snapshot;
  const accounts = versionAccounts(snapshot);
  const runs = accounts.runsOf(bundle);
  const names = knownVersions(snapshot);
  const published = new Map(
    [...(bundles.get(bundle) ?? [])].map(([name, version]) => [keyOf(name, version), { name, version }]),
  );
  const running = accounts.sitesByVersion(bundle);
  const awaited = (member: FleetMember): string => {
    const assigned = ownValue(member.assigned, bundle);
    const wanted = assigned === undefined || member.retired === true ? "" : shortenDigest(assigned.digest);
    return wanted === itemOf(member.site, bundle)?.digest ? "" : wanted;
  };
  const waiting = Map.groupBy(members, awaited);
  waiting.delete("");
  const started = Map.groupBy(runs.toReversed(), ({ target }) => shortenDigest(target.digest));
  // The newest versions come first, and versions that only the sites know come last.
  const keys = new Set([
    ...[...published.keys()].toReversed(),
    ...started.keys(),
    ...running.keys(),
    ...waiting.keys(),
  ]);
  if (keys.size === 0) return null;
  const rates = crashRates(bundle, members, snapshot.now);
  const versions = [...keys].map((key): BundleVersionView => {
    const crashRate = rates.get(key);
    const found = published.get(key);
    const isRefused = found?.version.kind === "refused";
    return {
      version: found?.name ?? names.get(key) ?? null,
      digest: isRefused ? null : key,
      ...(found?.version.kind === "accepted" && found.version.removes && { removes: true }),
      ...publicationOf(found?.version, snapshot.mainCommits, found && authoredCommitOf(snapshot, bundle, found.name)),
      rollouts: [...accounts.fatesOf(bundle, key).map(fateView), ...waitingFates(bundle, found?.name, snapshot)],
      runs: (started.get(key) ?? []).map((run) => ({
        id: run.id,
        rollout: run.rollout,
        phase: run.phase.kind,
        startedAt: formatTimestamp(run.startedAt),
        ...resultOf(run, accounts),
      })),
      sites: sampleOf(running.get(key)),
      waiting: sampleOf(waiting.get(key)),
      ...(crashRate && { crashRate }),
    };
  });
  const history = bundleHistory(runs, members, changes, (digest) => accounts.fatesOf(bundle, digest));
  const isPartial = accounts.isPartial(bundle) || undefined;
  const targets = snapshot.limited?.mayRevert(bundle) === false ? [] : revertTargets(versions);
  return { bundle, isPartial, versions, history, revertTargets: targets, delivery: deliveryView(bundle, snapshot) };
}

/** Returns the bundle's DORA metrics for the last 30 days. */
export function recentDelivery(bundle: string, snapshot: Snapshot): Delivery {
  const accounts = versionAccounts(snapshot);
  return deliveryOf(accounts.runsOf(bundle), snapshot.now - DELIVERY_WINDOW_MS, (run) => accounts.isReverted(run));
}

function deliveryView(bundle: string, snapshot: Snapshot): BundleDetails["delivery"] {
  const { deployments, leadTimeMs, failureRatio, restoreTimeMs } = recentDelivery(bundle, snapshot);
  const seconds = (ms: number | null) => (ms === null ? null : Math.round(ms / 1000));
  return {
    days: DELIVERY_WINDOW_MS / 86_400_000,
    deployments,
    leadTimeSeconds: seconds(leadTimeMs),
    changeFailureRatio: failureRatio,
    restoreTimeSeconds: seconds(restoreTimeMs),
  };
}

/** A merged version that waits for its turn has no run yet. */
function waitingFates(bundle: string, version: string | undefined, snapshot: Snapshot): FateView[] {
  return [...waitingVersions(snapshot)].flatMap(([rollout, waiting]): FateView[] => {
    const file = snapshot.rolloutFiles?.get(rollout);
    const isOwn = file?.kind === "read" && file.spec.bundle === bundle && waiting.version === version;
    return isOwn ? [{ rollout, state: "waiting" }] : [];
  });
}

/** A refused version is keyed by its name, because its digest cannot be trusted. */
function keyOf(name: string, version: BundleVersion): string {
  return version.kind === "accepted" ? shortenDigest(version.digest) : `refused ${name}`;
}

function publicationOf(
  version: BundleVersion | undefined,
  mainCommits: Snapshot["mainCommits"],
  change: AuthoredCommit | undefined,
): Pick<BundleVersionView, "published" | "refused"> {
  if (version === undefined) return { published: null, refused: null };
  if (version.kind === "refused") {
    return { published: null, refused: { code: version.error.code, message: formatError(version.error) } };
  }
  const { digest, pair, publication } = version;
  const { signedBy, ...rest } = publication;
  // The author is taken from the source commit, because the publishing commit may be by someone
  // else.
  const built = mainCommits.find(({ id }) => id === publication.source.commit);
  const commit = built?.author === undefined ? null : { id: built.id, author: built.author, subject: built.version };
  return { published: { digest, order: pair, ...rest, signedBy: [...signedBy], commit, change }, refused: null };
}

function sampleOf(sites: readonly FleetMember[] = []): BundleVersionView["sites"] {
  return {
    count: sites.length,
    first: sites
      .map(({ id }) => id)
      .toSorted()
      .slice(0, FIRST_SITES),
  };
}
