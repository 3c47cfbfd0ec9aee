import * as z from "zod/mini";
import { openEnum } from "../../open-enum.ts";
import { ownValue } from "../../own-value.ts";
import { dnsLabel } from "../documents/schema-types.ts";

export const MAX_LOSSES = 8;
export const LOSS_TEXT_MAX_LENGTH = 400;

const text = z.string().check(z.maxLength(LOSS_TEXT_MAX_LENGTH));

/** Something that worked before an update, and that no longer works although all Pods are ready. */
export const loss = z.object({
  kind: openEnum(["nodes", "pods", "port", "backend", "claim", "needed", "refused"]),
  /** A name such as `apps/v1 Deployment shop/till`. */
  object: text,
  /** Names the port, backend, claim or needed object, or quotes the refusal. It may be empty. */
  what: text,
  /** Names the object's bundle, unless that is the updated one. */
  bundle: z.optional(dnsLabel),
});

export type Loss = z.infer<typeof loss>;

/** The same loss has the same key at all sites. A refusal may be worded differently at each. */
export function keyOfLoss({ kind, object, what }: Loss): string {
  return kind === "refused" ? `${kind} ${object}` : `${kind} ${object} ${what}`;
}

/** Keeps the first of the losses that have the same key. */
export function distinctLosses<Each extends Loss>(losses: readonly Each[]): Each[] {
  return Array.from(Map.groupBy(losses, keyOfLoss).values(), ([first]) => first as Each);
}

const PREDICATES: Readonly<Record<Loss["kind"], (what: string) => string>> = {
  nodes: () => "does not select any node",
  pods: () => "no longer selects any Pod",
  port: (port) => `sends its port ${port} to a port that its Pods do not have`,
  backend: (backend) => `sends requests to ${backend}, which does not exist or has no Pods`,
  claim: (claim) => `no longer mounts the claim ${claim}`,
  needed: (what) => `cannot start a new Pod without ${what}`,
  refused: (refusal) => `cannot get a new Pod (${refusal})`,
};

/** Returns a text such as `Service shop/web no longer selects any Pod`. */
export function describeLoss({ kind, object, what, bundle }: Loss): string {
  const name = object.slice(object.indexOf(" ") + 1);
  const predicate = ownValue(PREDICATES, kind)?.(what) ?? `has a loss of the kind "${kind}" ${what}`.trimEnd();
  return `${name}${bundle === undefined ? "" : ` of ${bundle}`} ${predicate}`;
}
