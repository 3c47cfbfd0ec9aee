import { keepMarkOf } from "../../shared/kubernetes/keep-marks.ts";
import { identityOf, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { movesToOf } from "../../shared/kubernetes/moves-to.ts";
import { forecastLosses, lostOffers, type ManifestLoss, mountedClaims } from "../../shared/render/losses.ts";
import type { Harm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { Findings } from "./findings.ts";
import { contentPairs, objectsByIdentity } from "./site-content.ts";

const SENTENCES: Readonly<Record<ManifestLoss["kind"], (what: string) => string>> = {
  nodes: () => "selects other nodes than before. If a site has no such node, it loses these Pods",
  pods: () => "no longer selects any Pod, so its requests would fail",
  port: (port) => `sends its port ${port} to a port that its Pods no longer declare, so these requests may fail`,
  backend: (backend) => `sends requests to ${backend}, which no bundle has`,
  claim: (claim) =>
    `no longer mounts the claim ${claim}, and nothing takes it over, so the application would run without that data`,
  needed: (what) => `needs ${what}, which this version deletes, so its next Pod could not start`,
};

/** Most versions lose nothing, and so need not be compared with the other bundles. */
export function mayLoseSomething(before: BundleVersion, after: BundleVersion): boolean {
  return objectPairs(before, after).some(
    ({ had, has }) => lostOffers(had, has).size + forecastLosses(had, has).length > 0,
  );
}

/** Finds what stops working at the sites although all Pods stay ready, also in other bundles. */
export function findLosses(
  before: BundleVersion,
  after: BundleVersion,
  neighbours: readonly BundleVersion[],
): Findings {
  const pairs = objectPairs(before, after);
  const others = objectsNextTo(before, neighbours);
  const losses = pairs.flatMap(({ had, has }) => forecastLosses([...others, ...had], [...others, ...has]));
  const sentenceOf = ({ kind, object, what }: ManifestLoss): string => `${object} ${SENTENCES[kind](what)}`;
  // Only a site knows whether it has such nodes, and its report pauses the run if it has none.
  const warnings = losses.filter(({ kind }) => kind === "nodes").map(sentenceOf);
  const harms = losses
    .filter(({ kind }) => kind !== "nodes")
    .map(
      (loss): Harm => ({
        kind: "loss",
        subject: loss.object.split(" ").slice(-2).join("/"),
        details: [loss.kind, loss.what],
        parts: loss.kind === "claim" ? pairs.flatMap(({ has }) => has.flatMap(mountedClaims)) : [],
        message: sentenceOf(loss),
        fix: "correct the manifests, unless something outside the bundles provides this",
      }),
    );
  return { warnings: [...new Set(warnings)], harms };
}

function objectPairs(before: BundleVersion, after: BundleVersion): { had: KubeObject[]; has: KubeObject[] }[] {
  return contentPairs(before, after).flatMap(([old, next]) => {
    // The overlay of these sites cannot be applied alone.
    if (next.objects.size === 0 && after.manifest.remove !== true) return [];
    const had = [...old.objects.values()];
    const staying = [...old.objects].flatMap(([name, object]) =>
      !next.objects.has(name) && isLeftInPlace(object) ? [object] : [],
    );
    return { had, has: [...next.objects.values(), ...staying] };
  });
}

function isLeftInPlace(object: KubeObject): boolean {
  return (keepMarkOf(object) ?? movesToOf(object)) !== undefined;
}

/** A bundle that claims the same objects, such as the copy for staging, is for other sites. */
function objectsNextTo(version: BundleVersion, neighbours: readonly BundleVersion[]): KubeObject[] {
  const own = objectsByIdentity(version);
  const isRival = (object: KubeObject): boolean => {
    const same = own.get(identityOf(refOf(object)));
    return same !== undefined && object.kind !== "Namespace" && (movesToOf(same) ?? movesToOf(object)) === undefined;
  };
  return neighbours
    .map((other) => [...objectsByIdentity(other).values()])
    .filter((objects) => !objects.some(isRival))
    .flat()
    .filter((object) => !own.has(identityOf(refOf(object))));
}
