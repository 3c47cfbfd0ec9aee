import { isSettled } from "../../../shared/contract/messages/report.ts";
import { brokenRequirement, type CommittedVersion, unmetRequirement } from "../../../shared/verify/requirements.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { contentOf, type HubFacts } from "../facts/bundle-facts.ts";
import { isUpdating } from "../facts/evidence.ts";

export interface UnmetRequirement {
  /** Explains the unmet requirement to people. */
  why: string;
  /** Names the other bundle, if that bundle needs the version that the site runs. */
  neededBy?: string;
}

/**
 * Returns the reason why `requires` keeps the target from the site, or null if it does not. The
 * site repeats this check, including for versions that the hub does not know.
 */
export function unmetRequirementAt(member: FleetMember, target: Target, hub: HubFacts): UnmetRequirement | null {
  if (!target.requires?.length && !mayBeRequired(target.bundle, member, hub)) return null;
  const { site, assigned } = member;
  const others = (site.report?.body.items ?? []).filter(({ bundle }) => bundle !== target.bundle);
  const commits = others.flatMap(({ bundle }) => {
    const commit = commitsOf(site, bundle).at(-1);
    return commit === undefined ? [] : [{ bundle, content: contentOf(commit.digest, hub) }];
  });
  const isKnown = (name: string) => !commits.some(({ bundle, content }) => bundle === name && content === undefined);
  const committed = byBundle(commits.map(({ content }) => content));
  const mayBegin = Object.entries(assigned).filter(([bundle, { ended }]) => bundle !== target.bundle && !ended);
  // The site may be about to roll the required bundle back.
  const next = new Map([...committed, ...byBundle(mayBegin.map(([, { digest }]) => contentOf(digest, hub)))]);
  const needs = { requires: target.requires?.filter(({ bundle }) => isKnown(bundle)) };
  const unmet = unmetRequirement(needs, committed) ?? unmetRequirement(needs, next);
  if (unmet !== null) {
    return { why: `it needs ${unmet.bundle} ${unmet.atLeast} or newer, and the site has ${unmet.has ?? "none"}` };
  }
  // The requirements of updates that are under way, or that may begin at any moment, count too.
  const coming = [...others.filter(isUpdating), ...mayBegin.map(([, each]) => each)];
  for (const versions of [committed, byBundle(coming.map(({ digest }) => contentOf(digest, hub)))]) {
    const broken = brokenRequirement(
      { name: target.bundle, version: target.version, remove: target.removes },
      versions,
    );
    if (broken === null) continue;
    const why = `${broken.by} ${versions.get(broken.by)?.version} requires ${broken.bundle} ${broken.atLeast} or newer`;
    return { why, neededBy: broken.by };
  }
  return null;
}

/** Most bundles have nothing to do with each other, and this finds that out much sooner. */
function mayBeRequired(bundle: string, { site, assigned }: FleetMember, hub: HubFacts): boolean {
  const requiresIt = ({ digest }: { digest: string }): boolean =>
    contentOf(digest, hub)?.requires?.some((each) => each.bundle === bundle) === true;
  const items = site.report?.body.items ?? [];
  return (
    items.some((item) => requiresIt(item) || (!isSettled(item) && commitsOf(site, item.bundle).some(requiresIt))) ||
    Object.values(assigned).some(requiresIt)
  );
}

function byBundle(contents: readonly (Target | undefined)[]): Map<string, CommittedVersion> {
  const present = contents.filter((content) => content !== undefined).filter(({ removes }) => removes !== true);
  return new Map(present.map(({ bundle, version, requires }) => [bundle, { version, requires }]));
}
