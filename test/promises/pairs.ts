import type { ActionName } from "./actions.ts";
import type { Sequence } from "./play.ts";

/** How a feature shows in the story of one release. */
interface Feature {
  /** Before the release. */
  before?: readonly ActionName[];
  /** While the release is under way, or after it has completed. */
  begins?: readonly ActionName[];
  /**
   * When both features have begun. What is not ended here still holds when the fleet comes to rest.
   */
  ends?: readonly ActionName[];
  needsBase?: true;
  revertsAll?: true;
}

export const FEATURES: readonly Feature[] = [
  { before: ["with windows"], begins: ["window closes"] },
  { before: ["with one at a time"] },
  { before: ["with two a minute"] },
  { before: ["with a delay"] },
  { before: ["with approval"], ends: ["approve"] },
  { before: ["with prepare", "blocked at frail"], ends: ["repair", "retry"] },
  { before: ["with noReturn"] },
  { before: ["crashing at frail"], ends: ["repair", "retry"] },
  { before: ["crashing at frail"], revertsAll: true },
  { before: ["requiring the next base"], ends: ["release base"], needsBase: true },
  { before: ["release base", "requiring this base"], begins: ["revert base"], needsBase: true },
  { before: ["with staging"], begins: ["revert staging"] },
  { before: ["with staging"] },
  { begins: ["release north"], ends: ["revert north"] },
  { begins: ["pause again"], ends: ["resume"] },
  { begins: ["fleet pause"], ends: ["fleet resume"] },
  { begins: ["fleet pause", "team resumes"] },
  { begins: ["long freeze"] },
  { begins: ["short freeze"] },
  { begins: ["delete file"], ends: ["restore file"] },
  { begins: ["revert"], ends: ["start"] },
  { begins: ["team reverts"] },
  { begins: ["git revert"] },
  { begins: ["abort"] },
  { begins: ["with a floor", "release"], ends: ["git revert"] },
  { begins: ["values"] },
  { begins: ["revert canary"], ends: ["retry sent back"] },
  { begins: ["hold frail"], ends: ["release holds"] },
  { begins: ["sites close"] },
  { begins: ["secret set"] },
  { begins: ["secret set with no return"] },
  { begins: ["revert", "secret set"], ends: ["start records"] },
  { begins: ["slow loses its disk"] },
  { begins: ["restore"], ends: ["fleet resume"] },
  { begins: ["new hub"], ends: ["fleet resume"] },
  { begins: ["again"], ends: ["again"] },
  { begins: ["canary breaks"] },
];

/**
 * What comes between the release and the features: its canary soaks, its second wave is open, or it
 * is over.
 */
const MOMENTS: readonly (readonly ActionName[])[] = [[], ["wait"], ["wait", "wait"]];

/**
 * Each pair of features is played at so many moments of the release, which the pairs take in turn.
 * The two features begin in both orders, and the one that began first ends first or last.
 */
export function pairsOfFeatures(moments: number): Sequence[] {
  const all = FEATURES.flatMap((one, index) =>
    FEATURES.slice(index + 1).flatMap((other, count) =>
      Array.from({ length: moments }, (_, turn) => {
        const moment = MOMENTS[(index + count + turn) % MOMENTS.length] ?? [];
        const [first, second] = (count + turn) % 2 === 0 ? [one, other] : [other, one];
        return sequenceOf(first, second, moment, turn === 1);
      }),
    ),
  );
  return [...new Map(all.map((sequence) => [JSON.stringify(sequence), sequence])).values()];
}

function sequenceOf(first: Feature, second: Feature, moment: readonly ActionName[], isNested: boolean): Sequence {
  const both = [first, second];
  const during = [
    ...both.flatMap(({ begins = [] }) => begins),
    ...(isNested ? both.toReversed() : both).flatMap(({ ends = [] }): ActionName[] =>
      ends.length === 0 ? [] : ends[0] === "again" ? [...ends] : ["wait", ...ends],
    ),
  ];
  return {
    scene: both.some(({ needsBase }) => needsBase) ? "two bundles" : "ready",
    policy: both.some(({ revertsAll }) => revertsAll) ? "revertAll" : "pause",
    actions: [
      ...new Set(both.flatMap(({ before = [] }) => before)),
      "release",
      // The backup is from the time when the features begin.
      ...(during.length === 0 ? [] : moment),
      ...(during.includes("restore") ? (["backup"] as const) : []),
      ...during,
    ],
  };
}
