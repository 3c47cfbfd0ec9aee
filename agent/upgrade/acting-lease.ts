import type { V1Lease } from "@kubernetes/client-node";
import { AGENT_NAMESPACE } from "../../shared/documents/root.ts";
import { FIRST_DEPLOYMENT } from "../../shared/kubernetes/agent-deployment.ts";
import { type ObjectRef, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { AsJson, Metadata } from "../kube/api-types.ts";
import { type Kube, KubeError } from "../kube/kube.ts";

/**
 * Names the Deployment whose agent acts. It has no duration, so that a wrong clock or a slow
 * machine never gives the site two agents.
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
  /** The Deployment that it replaces, and that it still has to delete. */
  predecessor: string | null;
  /**
   * While the predecessor may take the site back: how long the holder has to prove itself. Agents
   * of 0.2.0 hand over without it.
   */
  probationSeconds?: number;
  /** The `resourceVersion` of the Lease. */
  version: string;
}

/**
 * `act`: run the site. `claim`: the same, after the Lease was changed. `trial`: prove that this
 * agent can do it. `standby`: take back if the new agent fails. `replaced`: wait for the end.
 * `wait`: nothing says that this agent may act.
 */
export type Role = "act" | "acquire" | "trial" | "standby" | "replaced" | "wait";

/**
 * What the agent of the Deployment `own` does. `lastActing`: the Deployment that acted last on this
 * volume. `holderExists` and `ownExists`: whether the Deployment in the Lease, and `own`, exist.
 */
export function roleOf(
  own: string,
  lease: ActingLease | null,
  { lastActing, holderExists, ownExists }: { lastActing: string | null; holderExists: boolean; ownExists: boolean },
): Role {
  if (lease === null) return own === (lastActing ?? FIRST_DEPLOYMENT) ? "acquire" : "wait";
  if (lease.holder === own) return "act";
  // The pod of a deleted Deployment may start once more. A trial of it would disturb the new agent.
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
 * Changes the Lease that was read as `before`. False where somebody else changed it since: then it
 * must be read again.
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
    // Two agents that create the Lease at once have different managers, and the second is refused.
    const manager = before === null ? `${FIELD_MANAGER}-${holder}` : FIELD_MANAGER;
    await kube.apply(lease, { manager, force: before !== null, dryRun: false });
    return true;
  } catch (error) {
    if (error instanceof KubeError && error.errorClass === "conflict") return false;
    throw error;
  }
}
