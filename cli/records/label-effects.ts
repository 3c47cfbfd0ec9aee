/** This file says what new labels mean for the bundles of the sites, before they are signed. */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatSelector } from "../../shared/contract/documents/format-selector.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import {
  compareVersionOrder,
  type LabelSelector,
  matchesAnyPattern,
} from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { type RolloutFinder, rolloutFinder } from "../checkout/rollout-files.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { withoutUnreadable } from "../error-details.ts";
import { listBundles, readHistory, versionOrder } from "../git/bundle-history.ts";
import { nameSites, type RecordChange } from "./change-records.ts";
import { rendersDifferently } from "./relabel.ts";

interface Deployed {
  name: string;
  sites: LabelSelector;
  manifest: BundleManifest;
}

/** Makes the line for all sites with the same effect. */
type Effect = (sites: string) => string;

export async function labelEffects(
  { context, checkout }: SigningContext,
  changes: readonly RecordChange[],
): Promise<string[]> {
  const findRollouts = rolloutFinder(checkout);
  const deployed: Deployed[] = [];
  for (const bundle of await listBundles(checkout.repository))
    deployed.push(
      ...(await withoutUnreadable(context, bundle, () => deployedRollouts(checkout, bundle, findRollouts))),
    );
  return effectsOfLabels(deployed, changes);
}

/** With `isDelivered`, the caller renews the objects that the new labels make out of date. */
export function effectsOfLabels(
  deployed: readonly Deployed[],
  changes: readonly RecordChange[],
  { isDelivered = false } = {},
): string[] {
  const bundles = [...Map.groupBy(deployed, ({ manifest }) => manifest.name)].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return bundles.flatMap(([bundle, rollouts]) => {
    const effects = changes
      .filter(({ next }) => matchesAnyPattern(next.bundles, bundle))
      .flatMap((change) => effectsAt(change, rollouts, isDelivered).map((effect) => ({ change, effect })));
    const groups = [...Map.groupBy(effects, ({ effect }) => effect("")).values()];
    return groups.map((same) => same[0]?.effect(nameSites(same.map(({ change }) => change))) ?? "");
  });
}

async function deployedRollouts(checkout: Checkout, bundle: string, findRollouts: RolloutFinder): Promise<Deployed[]> {
  const { versions } = await readHistory(checkout.repository, bundle);
  return (await findRollouts(bundle)).flatMap(({ name, sites, deployed }) => {
    const manifest = versions.find((each) => each.manifest.version === deployed)?.manifest;
    return manifest === undefined ? [] : [{ name, sites, manifest }];
  });
}

function effectsAt({ published, next }: RecordChange, rollouts: readonly Deployed[], isDelivered: boolean): Effect[] {
  const [before, after] = [reaching(rollouts, published), reaching(rollouts, next)];
  if (after.removal !== undefined)
    return before.removal === undefined ? [removalEffect(after.removal, before.application)] : [];
  if (before.removal !== undefined) {
    return after.application.map(
      ({ name, manifest }): Effect =>
        (sites) =>
          `the rollout ${name} installs ${manifest.name} again at ${sites}`,
    );
  }
  if (after.application.length === 0) return before.application.map(leftBehind);
  if (isDelivered) return after.application.filter((each) => !before.application.includes(each)).map(entered);
  return after.application
    .filter(
      (each) => before.application.includes(each) && rendersDifferently(each.manifest, published.labels, next.labels),
    )
    .map(outdated);
}

function reaching(
  rollouts: readonly Deployed[],
  record: SiteRecord,
): { removal: Deployed | undefined; application: Deployed[] } {
  const all = rollouts.filter(
    ({ sites, manifest }) => matchesLabels(sites, record.labels) && isInScope(manifest, record),
  );
  return {
    removal: all.find(({ manifest }) => manifest.remove === true),
    application: all.filter(({ manifest }) => manifest.remove !== true),
  };
}

/** A site does not take a removal that is older than the version that it runs. */
function removalEffect({ name, sites: selector, manifest: removal }: Deployed, running: readonly Deployed[]): Effect {
  const bundle = removal.name;
  const isNewer = ({ manifest }: Deployed): boolean =>
    isHigherVersion(manifest.version, removal.version) ||
    (!isHigherVersion(removal.version, manifest.version) &&
      compareVersionOrder(versionOrder(manifest), versionOrder(removal)) > 0);
  const newer = running.find(isNewer)?.manifest.version;
  if (newer === undefined)
    return (sites) => `the rollout ${name} removes ${bundle} from ${sites}, and deletes its objects there`;
  const command = shellLine("skerry", "bundle", "remove", bundle, "--selector", formatSelector(selector));
  return (sites) =>
    `the rollout ${name} removes ${bundle} from ${sites}, unless ${bundle} ${newer} has arrived there, which is newer than the removal; to remove that too, run \`${command}\``;
}

function entered({ name, manifest }: Deployed): Effect {
  return (sites) => `the rollout ${name}, with ${manifest.name} ${manifest.version}, now reaches ${sites}`;
}

function leftBehind({ name, manifest: { name: bundle, version } }: Deployed): Effect {
  const advice = `to remove it, run \`skerry bundle remove ${bundle} --selector LABELS\``;
  return (sites) =>
    `the rollout ${name} no longer reaches ${sites}; ${bundle} ${version} stays there without updates; ${advice}`;
}

/** A site keeps the objects that it rendered with its old record until it is assigned again. */
function outdated({ name, manifest: { name: bundle, version } }: Deployed): Effect {
  const advice = `\`skerry rollout start ${name} --records-only --reason relabelled\` renews it in waves, once no run is under way`;
  return (sites) => `${bundle} ${version} is then out of date at ${sites}; ${advice}`;
}
