/** This file finds the objects that move to or from the bundle, and what can go wrong with them. */

import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { movesToOf } from "../../../shared/kubernetes/moves-to.ts";
import type { Harm } from "../../build/harms.ts";
import type { CheckFacts, OtherBundle, Selection } from "../check-facts.ts";
import { type Findings, mergeFindings } from "../findings.ts";
import { gets, isNewToRollouts, listSites } from "../selected-sites.ts";
import type { VersionToCheck } from "../version-to-check.ts";
import { copyIn, findMoves, type Move, objectChanges } from "./find-moves.ts";
import { groupMoves, type MoveGroup, moveHarms, moveWarnings, nameObjects } from "./move-warnings.ts";
import { findNeededCopies, laterRevertWarnings, neededCopyHarms } from "./needed-copies.ts";

export interface SharedVariables {
  giver: string;
  receiver: string;
  /** The moving objects use these secret variables. */
  names: readonly string[];
  /** These sites get both bundles. */
  records: readonly SiteRecord[];
}

/** `mayLeave` is false if the version only adds objects. */
export function objectsThatMayMove(version: VersionToCheck): { objects: KubeObject[]; mayLeave: boolean } {
  if (!isNewToRollouts(version)) return { objects: [], mayLeave: false };
  const { dropped, added, annotated } = objectChanges(version.baseline.stable, version.after);
  return { objects: [...dropped, ...added, ...annotated], mayLeave: dropped.length + annotated.length > 0 };
}

export function movesOf(version: VersionToCheck, otherBundles: readonly OtherBundle[]): Move[] {
  const { after, baseline } = version;
  const { objects } = objectsThatMayMove(version);
  if (objects.length === 0) return [];
  const isNamed = ({ name, next }: OtherBundle): boolean =>
    objects.some(
      (object) => movesToOf(object) === name || movesToOf(copyIn(next, object) ?? object) === after.manifest.name,
    );
  // Bundles for different sites may well have objects of the same name.
  const others = otherBundles.filter((other) => isNamed(other) || sitesWithBoth(version, other).length > 0);
  return findMoves(after, objectChanges(baseline.stable, after), others);
}

export function checkMoves(version: VersionToCheck, facts: CheckFacts): Findings {
  const { after } = version;
  const found = groupMoves(movesOf(version, facts.otherBundles)).flatMap((group): Findings[] => {
    const other = facts.otherBundles.find(({ name }) => name === group.other);
    return [
      { warnings: moveWarnings(group, after, other), harms: moveHarms(group, after, other) },
      other && group.stage === "receives" ? { harms: removedSiteHarms(version, group, other) } : {},
      other && group.stage === "handed-over" ? neededCopies(version, group, other, facts) : {},
    ];
  });
  return mergeFindings(found);
}

/** Lists the secret variables that must have the same values in two bundles. */
export function sharedVariables(version: VersionToCheck, otherBundles: readonly OtherBundle[]): SharedVariables[] {
  const { name: own, secretVariables = [] } = version.after.manifest;
  if (secretVariables.length === 0) return [];
  return groupMoves(movesOf(version, otherBundles)).flatMap(({ stage, other, objects }) => {
    const text = JSON.stringify(objects);
    const names = secretVariables.filter((name) => text.includes(`\${${name}}`));
    const bundle = otherBundles.find(({ name }) => name === other);
    if ((stage !== "gives" && stage !== "receives") || names.length === 0 || bundle === undefined) return [];
    const [giver, receiver] = stage === "gives" ? [own, other] : [other, own];
    return { giver, receiver, names, records: sitesWithBoth(version, bundle) };
  });
}

function neededCopies(version: VersionToCheck, group: MoveGroup, other: OtherBundle, { hub }: CheckFacts): Findings {
  const { name } = version.after.manifest;
  if (hub.sites === null) return { forHub: [`whether a site still needs the copies that ${name} drops`] };
  const updated = hub.sites.filter(({ labels }) =>
    selectionsOf(version).every((each) => each.some(({ sites }) => matchesLabels(sites, labels))),
  );
  const needed = findNeededCopies(name, group, other.running, updated);
  return { harms: neededCopyHarms(name, group, needed), warnings: laterRevertWarnings(name, group, needed) };
}

function sitesWithBoth(version: VersionToCheck, { name, next, rollouts }: OtherBundle): SiteRecord[] {
  const own = selectionsOf(version);
  return version.records.filter(
    (record) => gets(record, version.after.manifest.name, ...own) && gets(record, name, next.scope, orAll(rollouts)),
  );
}

/** The receiver of a move knows nothing of a removal of the giver from some sites. */
function removedSiteHarms(version: VersionToCheck, { objects }: MoveGroup, other: OtherBundle): Harm[] {
  const own = version.after.manifest.name;
  return other.removals.flatMap((removal): Harm[] => {
    const sites = version.records.filter((record) => gets(record, own, [removal], ...selectionsOf(version)));
    if (sites.length === 0) return [];
    const message = `${removal.file} has removed ${other.name} from ${listSites(sites)}, but ${own} would install these objects there again: ${nameObjects(objects)}`;
    const fix = `leave these sites out in the rollout files of ${own}`;
    return [{ kind: "unsafe-move", subject: removal.name, message, fix }];
  });
}

function selectionsOf({ after, rollouts }: VersionToCheck): Selection[] {
  return [after.manifest.scope, orAll(rollouts.map(({ spec }) => spec))];
}

/** A bundle without rollout files gets a first one that selects all sites. */
function orAll(rollouts: Selection): Selection {
  return rollouts.length === 0 ? [{ sites: {} }] : rollouts;
}
