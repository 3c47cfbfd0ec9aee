import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Cluster } from "../../lab/demo/cluster.ts";

/** The agent or Flux, running with a Git server and a Kubernetes of its own. */
export interface Reconciler {
  cluster: Cluster;
  /** The processes that are measured, with their children. */
  pids: readonly number[];
  /** Commits the objects to Git, announces them, and waits until they are reported as healthy. */
  release(objects: readonly KubeObject[]): Promise<void>;
  /** Starts a reconciliation, if the reconciler does not notice changes in the cluster itself. */
  announceDrift(): Promise<void>;
}
