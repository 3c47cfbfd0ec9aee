import type { V1Lease } from "@kubernetes/client-node";
import { AGENT_NAMESPACE } from "../../../shared/contract/documents/root.ts";
import { FIRST_DEPLOYMENT } from "../../../shared/kubernetes/agent-deployment.ts";
import type { AsJson, Metadata } from "../../../shared/kubernetes/api-types.ts";
import { type ObjectRef, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";

/**
 * This Lease names the Deployment of the leader, which is the acting agent. It has no duration, so
 * that a wrong clock or a slow machine never gives the site two leaders.
 */
export const ACTING_LEASE: ObjectRef = {
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  namespace: AGENT_NAMESPACE,
  name: "skerry-agent",
};
const PREDECESSOR = "skerry.dev/predecessor";
const PROBATION = "skerry.dev/probation-seconds";
const FIELD_MANAGER = "skerry-upgrade";

export interface ActingLease {
  /** The Deployment whose agent acts. */
  holder: string;
  /** The Deployment that the holder replaces, and still has to delete. */
  predecessor: string | null;
  /** While the predecessor may take the site back, the holder has this long to prove itself. */
  probationSeconds?: number;
  /** The `resourceVersion` of the Lease. */
  version: string;
}

/**
 * With `act`, the agent runs the site. With `acquire`, it does so after it has written its name
 * into the Lease. With `trial`, it proves that it could run the site. With `standby`, it takes the
 * site back if the new agent fails. With `replaced`, it waits to be deleted. `wait` means that
 * nothing entitles this agent to act.
 */
export type Role = "act" | "acquire" | "trial" | "standby" | "replaced" | "wait";

/**
 * Decides what the agent of the Deployment `own` does. `lastActing` is the Deployment that last
 * acted on this volume. `holderExists` and `ownExists` say whether the Deployment in the Lease, and
 * `own`, exist.
 */
export function roleOf(
  own: string,
  lease: ActingLease | null,
  { lastActing, holderExists, ownExists }: { lastActing: string | null; holderExists: boolean; ownExists: boolean },
): Role {
  if (lease === null) return own === (lastActing ?? FIRST_DEPLOYMENT) ? "acquire" : "wait";
  if (lease.holder === own) return "act";
  // The Pod of a deleted Deployment may start once more. If it went on trial, it would disturb the
  // new agent.
  if (!ownExists) return "replaced";
  if (lease.predecessor === own && lease.probationSeconds !== undefined) return "standby";
  if (!holderExists) return "acquire";
  return lease.predecessor === own ? "replaced" : "trial";
}

export async function readActingLease(kube: Pick<Kube, "get">): Promise<ActingLease | null> {
  const object = await kube.get(ACTING_LEASE);
  if (object === null) return null;
  const { resourceVersion } = object.metadata;
  const { holderIdentity } = objectAt(object, "spec");
  const { [PREDECESSOR]: predecessor, [PROBATION]: probation } = objectAt(object.metadata, "annotations");
  return {
    holder: typeof holderIdentity === "string" ? holderIdentity : "",
    predecessor: typeof predecessor === "string" ? predecessor : null,
    ...(probation !== undefined && { probationSeconds: Number(probation) }),
    version: String(resourceVersion),
  };
}

/**
 * Changes the Lease that was read as `before`. Returns false if somebody else has changed it since,
 * in which case it must be read again.
 */
export async function writeActingLease(
  kube: Pick<Kube, "apply">,
  before: ActingLease | null,
  { holder, predecessor, probationSeconds }: Omit<ActingLease, "version">,
): Promise<boolean> {
  const { apiVersion, kind, namespace, name } = ACTING_LEASE;
  const probation = probationSeconds === undefined ? {} : { [PROBATION]: String(probationSeconds) };
  const lease = {
    apiVersion,
    kind,
    metadata: {
      name,
      namespace,
      ...(predecessor !== null && ({ annotations: { [PREDECESSOR]: predecessor, ...probation } } satisfies Metadata)),
      ...(before !== null && ({ resourceVersion: before.version } satisfies Metadata)),
    },
    spec: { holderIdentity: holder },
  } satisfies AsJson<V1Lease>;
  try {
    // Two agents that create the Lease at the same time use different field managers, so the API
    // server refuses the second one.
    const manager = before === null ? `${FIELD_MANAGER}-${holder}` : FIELD_MANAGER;
    await kube.apply(lease, { manager, force: before !== null, dryRun: false });
    return true;
  } catch (error) {
    if (error instanceof KubeError && error.errorClass === "conflict") return false;
    throw error;
  }
}
