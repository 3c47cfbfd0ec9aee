import { type KubeObject, objectAt } from "./kube-object.ts";

/**
 * While an object moves to another bundle, both bundles contain it with this annotation. The value
 * is the name of the receiving bundle. In the giving bundle, the signed annotation is the consent.
 */
export const MOVES_TO_ANNOTATION = "skerry.dev/moves-to";

export function movesToOf({ metadata }: KubeObject): string | undefined {
  const value = objectAt(metadata, "annotations")[MOVES_TO_ANNOTATION];
  return typeof value === "string" ? value : undefined;
}

/** The objects of the agent have a handover of their own, between two agents. */
export function canMoveBetween(...bundles: readonly string[]): boolean {
  return !bundles.includes("agent");
}
