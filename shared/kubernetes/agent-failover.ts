import { AGENT_NAMESPACE } from "../documents/root.ts";
import type { ObjectRef } from "./kube-object.ts";

/** Names of what lets the agent move between nodes. Agents of different versions share them. */

/** The ConfigMap, and its key: the folder that is the agent's volume on each node. */
export const FAILOVER = "skerry-failover";
export const FAILOVER_VARIABLE = "SKERRY_FAILOVER";
/** The DaemonSet that copies content, and the label `app` of its Pods. */
export const COPY_NAME = "skerry-copy";
export const COPY_PORT = 9466;
/** In the data folder. */
export const COPY_FOLDER = "copy";
/** A node with this label gets neither the agent nor a copy. */
export const NO_AGENT_LABEL = "skerry.dev/no-agent";

export const CLAIM_LEASE: ObjectRef = {
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  namespace: AGENT_NAMESPACE,
  name: "skerry-node",
};
export const STATE_SECRET: ObjectRef = {
  apiVersion: "v1",
  kind: "Secret",
  namespace: AGENT_NAMESPACE,
  name: "skerry-state",
};

/** For a person at one of the nodes. It needs no hub. */
export const SET_UP_FAILOVER = "sudo skerry-agent install --if-missing";
