import { AGENT_NAMESPACE } from "../contract/documents/root.ts";
import type { ObjectRef } from "./kube-object.ts";

/**
 * Names of the objects that let the agent move between nodes. Agents of different versions share
 * these names.
 */

/**
 * The ConfigMap that enables failover. Its key `FAILOVER_VARIABLE` names the folder that serves as
 * the agent's volume on each node.
 */
export const FAILOVER = "skerry-failover";
export const FAILOVER_VARIABLE = "SKERRY_FAILOVER";
/** The name of the DaemonSet that copies content, which is also the `app` label of its Pods. */
export const COPY_NAME = "skerry-copy";
export const COPY_PORT = 9466;
/** The path is relative to the data folder. */
export const COPY_FOLDER = "copy";
/** A node with this label gets neither the agent nor a copy of its content. */
export const NO_AGENT_LABEL = "skerry.dev/no-agent";

export const FAILOVER_LEASE: ObjectRef = {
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

/** The command with which a person at one of the nodes sets up failover. It needs no hub. */
export const SET_UP_FAILOVER = "sudo skerry-agent install --if-missing";
