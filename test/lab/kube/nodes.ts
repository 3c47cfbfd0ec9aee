import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { kindNamed } from "./catalog.ts";
import { mapsAt } from "./defaults-pod.ts";
import { targetOf } from "./loop.ts";
import { deletePod, isLost, LOST, phaseOf, specOf, statusOfObject, withCondition } from "./pods.ts";
import type { Resources } from "./resources.ts";
import { labelsOf } from "./selectors.ts";

const PODS = kindNamed("pods");

/** The death of the lab's node, in the three steps that Kubernetes takes. */
export interface NodeFailures {
  /** Its pods are no longer ready, and new pods go to a new node. Returns the name of the dead node. */
  fail(): string;
  /** Deletes the pods of dead nodes. They stay Terminating, because no kubelet confirms their end. */
  evict(): void;
  /** Removes these pods for good, as after `kubectl delete node`. */
  remove(): void;
}

export function nodeFailures(resources: Resources): NodeFailures {
  const { store } = resources;
  const lostPods = (): KubeObject[] => store.list(PODS).filter(isLost);
  return {
    fail: () => {
      const dead = resources.node;
      resources.node = `${dead}x`;
      for (const pod of store.list(PODS)) {
        if (specOf(pod)["nodeName"] !== dead || ["Succeeded", "Failed"].includes(phaseOf(pod))) continue;
        store.put(PODS, { ...pod, metadata: { ...pod.metadata, labels: { ...labelsOf(pod), ...LOST } } });
        const status = statusOfObject(pod);
        const unready = { type: "Ready", status: "False" };
        const conditions = withCondition(mapsAt(status, "conditions"), unready, resources.now());
        resources.updateStatus(targetOf(PODS, pod), "kube-controller-manager", { ...status, conditions });
      }
      return dead;
    },
    evict: () => {
      for (const pod of lostPods()) deletePod(resources, pod);
    },
    remove: () => {
      for (const pod of lostPods()) store.delete(PODS, pod);
    },
  };
}
