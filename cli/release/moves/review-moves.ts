import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { type LabelSelector, matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { movesToOf } from "../../../shared/kubernetes/moves-to.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { warnOfSites } from "../../agents/old-agents.ts";
import type { Harm } from "../../build/harms.ts";
import { rolloutFinder, rolloutsOf, withoutPartialRemovals } from "../../checkout/rollout-files.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { readSiteRecords } from "../../sign/write-site-records.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { copyIn, findMoves, type Move, objectChanges } from "./find-moves.ts";
import { groupMoves, type MoveGroup, moveHarms, moveWarnings, nameObjects } from "./move-warnings.ts";
import { findNeededCopies, laterRevertWarnings, neededCopyHarms } from "./needed-copies.ts";
import { findOtherBundles, type OtherBundle } from "./other-bundles.ts";

const LISTED_SITES = 10;

export interface MoveReview {
  moves: readonly Move[];
}

export interface SharedVariables {
  giver: string;
  receiver: string;
  /** The secret variables that the moving objects use. */
  names: readonly string[];
  /** The sites that get both bundles. */
  records: readonly SiteRecord[];
}

/** The caller provides this comparison, because secret values belong to a later module. */
export type CompareValues = (signing: SigningContext, variables: SharedVariables) => Promise<Harm[]>;

/** Finds the objects that move to or from the released bundle, and what can go wrong. */
export async function reviewMoves(
  signing: SigningContext,
  plan: ReleasePlan,
  compareValues?: CompareValues,
): Promise<MoveReview & { harms: Harm[] }> {
  const { context, checkout } = signing;
  const { before, built } = plan;
  const changes = objectChanges(before, built);
  const { dropped, added, annotated } = changes;
  const concerned = [...dropped, ...added, ...annotated];
  if (concerned.length === 0) return { moves: [], harms: [] };
  const found = await findOtherBundles(checkout.repository, plan, concerned, dropped.length + annotated.length > 0);
  // Bundles for different sites may well have objects of the same name.
  const sharedSites = await findSharedSites(signing, plan, found);
  const isNamed = ({ name, next }: OtherBundle) =>
    concerned.some((object) => movesToOf(object) === name || movesToOf(copyIn(next, object) ?? object) === plan.name);
  const others = found.filter((other) => sharedSites.get(other.name)?.size !== 0 || isNamed(other));
  const moves = findMoves(built, changes, others);
  const harms: Harm[] = [];
  for (const group of groupMoves(moves)) {
    const { stage, other } = group;
    const otherBundle = others.find(({ name }) => name === other);
    context.printNotes("warning", moveWarnings(group, built, otherBundle));
    harms.push(...moveHarms(group, built, otherBundle));
    if (stage === "gives" || stage === "receives") {
      const [giver, receiver] = stage === "gives" ? [plan.name, other] : [other, plan.name];
      const shared = sharedSites.get(other);
      const records = [...(shared?.values() ?? [])];
      const text = JSON.stringify(group.objects);
      const names = (built.manifest.secretVariables ?? []).filter((name) => text.includes(`\${${name}}`));
      harms.push(...((await compareValues?.(signing, { giver, receiver, names, records })) ?? []));
      if (stage === "receives") harms.push(...(await removedSiteHarms(signing, plan, group)));
    }
    if (stage === "handed-over") harms.push(...(await neededCopies(signing, plan, group)));
  }
  return { moves, harms };
}

/** Only the hub knows which sites still need the dropped copies. */
async function neededCopies(
  { context, checkout }: SigningContext,
  plan: ReleasePlan,
  group: MoveGroup,
): Promise<Harm[]> {
  const harms: Harm[] = [];
  await warnOfSites(context, `that still need the copies in ${plan.name}`, async (sites) => {
    const updated = sites.filter(
      ({ labels }) => isSelected(plan.rollouts, labels) && isSelected(plan.built.manifest.scope, labels),
    );
    const needed = await findNeededCopies(checkout.repository, plan.name, group, updated);
    harms.push(...neededCopyHarms(plan.name, group, needed));
    return laterRevertWarnings(plan.name, group, needed);
  });
  return harms;
}

/** Returns, for each other bundle, the sites that can get both it and the released bundle. */
async function findSharedSites(
  { checkout }: SigningContext,
  plan: ReleasePlan,
  others: readonly OtherBundle[],
): Promise<Map<string, Map<string, SiteRecord>>> {
  const records = others.length === 0 ? [] : await readSiteRecords(checkout.repository.folder);
  const own = records.filter((record) => gets(record, plan.name, plan.built.manifest.scope, plan.rollouts));
  const shared = new Map<string, Map<string, SiteRecord>>();
  const findRollouts = rolloutFinder(checkout);
  for (const { name, next } of others) {
    // A broken rollout file of another bundle must not stop this release.
    const rollouts = await findRollouts(name).catch(() => []);
    const both = own.filter((record) => gets(record, name, next.scope, rollouts));
    shared.set(name, new Map(both.map((record) => [record.id, record])));
  }
  return shared;
}

/** The receiver of a move knows nothing of a removal of the giver from some sites. */
async function removedSiteHarms(
  { checkout }: SigningContext,
  plan: ReleasePlan,
  { other, objects }: MoveGroup,
): Promise<Harm[]> {
  const rollouts = await rolloutsOf(checkout, other).catch(() => []);
  const serving = await withoutPartialRemovals(checkout, rollouts);
  const removals = rollouts.filter((each) => !serving.includes(each));
  const records = removals.length === 0 ? [] : await readSiteRecords(checkout.repository.folder);
  return removals.flatMap(({ name, file, sites }): Harm[] => {
    const ids = records
      .filter((record) => gets(record, plan.name, [{ sites }], plan.built.manifest.scope, plan.rollouts))
      .map(({ id }) => id);
    if (ids.length === 0) return [];
    const message = `${file} has removed ${other} from ${listFirst(ids, LISTED_SITES)}, but ${plan.name} would install these objects there again: ${nameObjects(objects)}`;
    const fix = `leave these sites out in the rollout files of ${plan.name}`;
    return [{ kind: "unsafe-move", subject: name, message, fix }];
  });
}

function gets(
  record: SiteRecord,
  name: string,
  ...selections: readonly (readonly { sites: LabelSelector }[])[]
): boolean {
  const isAllowed = record.retired !== true && matchesAnyPattern(record.bundles, name);
  return isAllowed && selections.every((each) => isSelected(each, record.labels));
}

/** An empty list selects all sites, as the first rollout file of a bundle does. */
function isSelected(selections: readonly { sites: LabelSelector }[], labels: SiteRecord["labels"]): boolean {
  return selections.length === 0 || selections.some(({ sites }) => matchesLabels(sites, labels));
}
