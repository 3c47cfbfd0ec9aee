/**
 * `skerry try` and the agent talk through two Leases. The person writes a request, with one Lease
 * for each bundle. Only the agent writes the answer, which is also its record of what it must undo.
 * Both are open to further fields, because the two programs may be of different releases.
 */
import * as z from "zod/mini";
import { AGENT_NAMESPACE } from "../contract/documents/root.ts";
import { dnsLabel, siteId } from "../contract/documents/schema-types.ts";
import { type JsonObject, type KubeObject, type ObjectRef, objectAt } from "./kube-object.ts";

/**
 * Both Leases have a label with this name, and their content in an annotation with this name. Each
 * object that a trial writes has such an annotation too.
 */
export const TRIAL_MARK = "skerry.dev/trial";
export const MAX_TRIAL_OBJECTS = 200;
export const LEASE_KIND = { apiVersion: "coordination.k8s.io/v1", kind: "Lease" } as const;
export const ANSWER_LEASE: ObjectRef = { ...LEASE_KIND, namespace: AGENT_NAMESPACE, name: "skerry-trials" };

export function requestLease(bundle: string): ObjectRef {
  return { ...ANSWER_LEASE, name: `skerry-try-${bundle}` };
}

const part = z.string().check(z.maxLength(253));
const objectRef = z.object({ apiVersion: part, kind: part, namespace: part, name: part });

export const trialRequest = z.object({
  /** Each start of the command has a new id. */
  id: dnsLabel,
  /** The command writes none of these objects before the agent has answered for it. */
  objects: z.array(objectRef).check(z.maxLength(MAX_TRIAL_OBJECTS)),
});

const trialObject = z.object({
  ref: objectRef,
  /** The signed version has a `changed` object. An `added` one did not exist before the trial. */
  is: z.enum(["changed", "added", "refused"]),
  reason: z.optional(z.string()),
});
export type TrialObject = z.infer<typeof trialObject>;

const trial = z.object({
  bundle: dnsLabel,
  id: dnsLabel,
  holder: z.string(),
  /**
   * `restoring` lasts until the signed objects are applied and their Pods are told to restart.
   * `recovering` lasts until the bundle is healthy. A refused trial is `ended` at once.
   */
  stage: z.enum(["running", "restoring", "recovering", "ended"]),
  /** Says why the trial is not running. */
  reason: z.optional(z.string()),
  /** Says what the agent has failed to undo so far. */
  problem: z.optional(z.string()),
  version: z.string(),
  /** While the trial runs, this has the `shortHash` of each signed object, by `identityOf`. */
  signed: z.record(z.string(), z.string()),
  objects: z.array(trialObject),
  /** The resource version that the request had when the agent last started. */
  renewalAtStart: z.optional(z.string()),
});
export type Trial = z.infer<typeof trial>;

export const trialAnswer = z.object({
  fleet: dnsLabel,
  site: siteId,
  /** This is false once the site's record no longer has `ring: lab`. */
  isLab: z.boolean(),
  bundles: z.array(dnsLabel),
  /** This has the last trial of each bundle. */
  trials: z.array(trial),
});
export type TrialAnswer = z.infer<typeof trialAnswer>;

export function shortHash({ hash }: { hash: string }): string {
  return hash.slice(0, 12);
}

export function trialLease({ name, namespace }: ObjectRef, content: object, spec: JsonObject = {}): KubeObject {
  const labels = { [TRIAL_MARK]: "true" };
  const annotations = { [TRIAL_MARK]: JSON.stringify(content) };
  return { ...LEASE_KIND, metadata: { name, namespace, labels, annotations }, spec };
}

/** Returns null if the Lease is missing, or has no valid content. */
export function contentOfLease<T>(lease: KubeObject | null, schema: z.ZodMiniType<T>): T | null {
  if (lease === null) return null;
  try {
    return schema.parse(JSON.parse(String(objectAt(lease.metadata, "annotations")[TRIAL_MARK])));
  } catch {
    return null;
  }
}
