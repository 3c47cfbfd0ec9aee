import { expect, test } from "vitest";
import { type KubeObject, objectAt, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { LOST } from "../../lab/kube/pods.ts";
import { waitUntil } from "../../support/wait.ts";
import { at, metaOf, OURS, podTemplate, THEIRS } from "./objects.ts";
import type { Ground } from "./suite.ts";

const POD = { apiVersion: "v1", kind: "Pod" };

/**
 * Jobs with a pod whose kubelet no longer answers. `endsLate`: a Job ends only after all its pods,
 * as it does from Kubernetes 1.31 on.
 */
export function losingPods(ground: Ground, endsLate: boolean): void {
  async function jobWithLostPod(name: string, backoffLimit: number) {
    const { kube, namespace } = ground;
    const template = podTemplate({ app: name, "skerry.dev/test": "stuck" });
    const spec = { ...objectAt(template, "spec"), restartPolicy: "Never" };
    const metadata = { name, namespace };
    const job = {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata,
      spec: { backoffLimit, template: { ...template, spec } },
    };
    await kube.apply(job, OURS);
    const nextPod = () =>
      waitUntil(async () => {
        const { objects } = await kube.list(POD, { namespace, labels: `app=${name}` });
        return objects.find((pod) => at(pod, "spec", "nodeName") && !at(pod, "metadata", "deletionTimestamp"));
      }, "a pod on a node");
    const label = (pod: KubeObject, labels: Record<string, string>) =>
      kube.apply({ ...POD, metadata: { name: pod.metadata.name, namespace, labels } }, THEIRS);
    const lost = await nextPod();
    await label(lost, LOST);
    expect(await kube.remove(refOf(lost), { uid: metaOf(lost, "uid"), propagation: "Background" })).toBe("deleting");
    const statusWith = (type: string) =>
      waitUntil(async () => {
        const status = objectAt((await kube.get(refOf(job))) ?? {}, "status");
        const types = objectsAt(status, "conditions").map((condition) => condition["type"]);
        return types.includes(type) ? { ...status, types } : null;
      }, type);
    const findLostPod = () => kube.get(refOf(lost));
    return { nextPod, label, statusWith, findLostPod, nodeReturns: () => label(lost, {}) };
  }

  test("a second pod succeeds, and the Job is not Complete while the lost one is Terminating", async () => {
    const job = await jobWithLostPod("replaced", 6);
    await job.label(await job.nextPod(), { "skerry.dev/test": "ready" });
    if (endsLate) {
      const status = await job.statusWith("SuccessCriteriaMet");
      expect(status).toMatchObject({ types: ["SuccessCriteriaMet"], failed: 1, terminating: 1 });
    }
    expect(await job.findLostPod()).not.toBeNull();
    await job.nodeReturns();
    expect(await job.statusWith("Complete")).toMatchObject({ succeeded: 1, failed: 1 });
  });

  test("the lost pod counts as failed, and the Job is not Failed while that pod is Terminating", async () => {
    const job = await jobWithLostPod("given-up", 0);
    if (endsLate)
      expect(await job.statusWith("FailureTarget")).toMatchObject({ types: ["FailureTarget"], terminating: 1 });
    await job.nodeReturns();
    expect(await job.statusWith("Failed")).toMatchObject({ failed: 1 });
  });
}
