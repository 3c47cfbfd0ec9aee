import {
  formatRef,
  identityOf,
  type Json,
  type KubeObject,
  objectAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { MOVES_TO_ANNOTATION, movesToOf } from "../../../shared/kubernetes/moves-to.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { configReadsOf, restartAnnotationOf } from "../../../shared/render/config-readers.ts";
import type { Harm } from "../../build/harms.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import type { OtherBundle } from "../check-facts.ts";
import { contentPairs, objectsByIdentity } from "../site-content.ts";
import { copyIn, type Move } from "./find-moves.ts";

const LISTED_OBJECTS = 5;

/** The objects that are at the same stage of a move with the same bundle. */
export interface MoveGroup extends Omit<Move, "object"> {
  objects: KubeObject[];
}

export function groupMoves(moves: readonly Move[]): MoveGroup[] {
  return [...Map.groupBy(moves, ({ stage, other }) => `${stage} ${other}`).values()].map((group) => {
    const { stage, other } = group[0] as Move;
    return { stage, other, objects: group.map(({ object }) => object) };
  });
}

export function nameObjects(objects: readonly KubeObject[]): string {
  return listFirst(
    objects.map((object) => formatRef(refOf(object))),
    LISTED_OBJECTS,
  );
}

export function unsafeMove({ stage, other, objects }: MoveGroup, message: string, fix: string): Harm {
  const details = [stage, ...objects.map((object) => identityOf(refOf(object))).toSorted()];
  return { kind: "unsafe-move", subject: other, details, message, fix };
}

/** Returns the harms that need no hub. `other` is the bundle that the group names. */
export function moveHarms(group: MoveGroup, built: BundleVersion, other: OtherBundle | undefined): Harm[] {
  const { name } = built.manifest;
  const { stage, objects } = group;
  const names = nameObjects(objects);
  if (stage === "leaves" || stage === "arrives") {
    const [from, to] = stage === "leaves" ? [name, group.other] : [group.other, name];
    const message = `these objects leave the bundle ${from} and appear in ${to}: ${names}. A site that updates ${from} first may delete them`;
    return [unsafeMove(group, message, steps(from, to))];
  }
  if (stage === "shared") {
    const message = `the bundle ${group.other} has these objects too: ${names}. Sites that run it would refuse this version as \`claimed\``;
    return [unsafeMove(group, message, steps(group.other, name))];
  }
  if (stage === "lost") {
    const message = `these objects were annotated to move to the bundle ${group.other}, which does not have them: ${names}. Sites will delete them`;
    return [unsafeMove(group, message, `to keep them, copy them there and release ${group.other} first`)];
  }
  if ((stage !== "gives" && stage !== "receives") || !other?.next.version) return [];
  const different = differentCopies(objects, built, other.next.version);
  if (different.length === 0) return [];
  const [giver, receiver] = stage === "gives" ? [name, group.other] : [group.other, name];
  const message = `these objects differ between ${giver} and ${receiver}: ${nameObjects(different)}. A site may hand them over after the health check of ${receiver}, so that nothing tests the difference or rolls it back`;
  return [
    unsafeMove({ ...group, objects: different }, message, "make the copies equal, and change them after the move"),
  ];
}

/** Returns the warnings that need no hub. `other` is the bundle that the group names. */
export function moveWarnings(group: MoveGroup, built: BundleVersion, other: OtherBundle | undefined): string[] {
  const { name } = built.manifest;
  const names = nameObjects(group.objects);
  switch (group.stage) {
    case "no-receiver":
      return [
        `these objects are annotated to move to the bundle ${group.other}, which does not have them: ${names}. They stay with ${name} until you copy them there and release ${group.other}.`,
      ];
    case "finished":
      return [
        `no other bundle has these objects any more: ${names}. To finish their move, remove the annotation ${MOVES_TO_ANNOTATION}, or \`movesTo\` in bundle.yaml.`,
      ];
    case "gives":
    case "receives":
      return other === undefined ? [] : copyWarnings(group, built, other);
    default:
      return [];
  }
}

function steps(from: string, to: string): string {
  return (
    `to move them safely: (1) keep them in ${from}, and add the annotation \`${MOVES_TO_ANNOTATION}: ${to}\`; ` +
    `(2) copy them to ${to} with that annotation, and release both bundles; ` +
    `(3) when all sites run both versions, delete them from ${from}`
  );
}

function copyWarnings({ stage, objects }: MoveGroup, built: BundleVersion, { name, next }: OtherBundle): string[] {
  const [giver, receiver] = stage === "gives" ? [built.manifest.name, name] : [name, built.manifest.name];
  const copies = objects.flatMap((object) => [object, copyIn(next, object) ?? object]);
  const unannotated = copies.filter((copy) => movesToOf(copy) !== receiver);
  const separated = stage === "gives" ? separatedReaders(objects, built) : [];
  return [
    ...(unannotated.length === 0
      ? []
      : [
          `these objects need the annotation \`${MOVES_TO_ANNOTATION}: ${receiver}\` in both ${giver} and ${receiver}, but have it in only one: ${nameObjects(unannotated)}. Until then, sites may not hand them over.`,
        ]),
    ...(separated.length === 0
      ? []
      : [
          `these workloads restart when their configuration changes, but do not move together with it: ${nameObjects(separated)}. Their Pods may restart once, and will not restart for later changes. Move their ConfigMaps and Secrets with them.`,
        ]),
  ];
}

function differentCopies(objects: readonly KubeObject[], own: BundleVersion, other: BundleVersion): KubeObject[] {
  const pairs = contentPairs(own, other);
  return objects.filter((object) =>
    pairs.some((pair) => {
      const [ours, theirs] = pair.map(({ objects: all, textOf }) =>
        textOf(withoutMove(all.get(formatRef(refOf(object))))),
      );
      return ours !== theirs;
    }),
  );
}

function withoutMove(object: KubeObject | undefined): Json {
  if (object === undefined) return null;
  const { [MOVES_TO_ANNOTATION]: _, ...annotations } = objectAt(object.metadata, "annotations");
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** A site restarts a workload only for the configuration in the workload's own bundle. */
function separatedReaders(moving: readonly KubeObject[], built: BundleVersion): KubeObject[] {
  const all = objectsByIdentity(built);
  const moves = new Set(moving.map((object) => identityOf(refOf(object))));
  return [...all].flatMap(([identity, workload]) => {
    const reads =
      restartAnnotationOf(workload) === "true" ? configReadsOf(workload).map(({ ref }) => identityOf(ref)) : [];
    return reads.some((config) => all.has(config) && moves.has(config) !== moves.has(identity)) ? [workload] : [];
  });
}
