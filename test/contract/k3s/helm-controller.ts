/** What the agent relies on in the Helm controller of k3s. The played and the real one must pass. */
import { expect, it } from "vitest";
import { jobSettings } from "../../../agent/observe/helm-job.ts";
import { type JsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Request } from "../../k8s/played-helm-controller.ts";
import { waitFor } from "../../support/wait.ts";

const CHARTS = "/apis/helm.cattle.io/v1/namespaces/default/helmcharts";
const PATIENCE = { everyMs: 300 };

/** `source` returns the fields of a spec that name a chart. */
export function helmControllerContract(request: Request, source: () => Promise<JsonObject>): void {
  const apply = async (name: string, spec: JsonObject, annotations: JsonObject = {}) => {
    const type = { apiVersion: "helm.cattle.io/v1", kind: "HelmChart" };
    const chart = { ...type, metadata: { name, annotations }, spec: { ...(await source()), ...spec } };
    const path = `${CHARTS}/${name}?fieldManager=tester&force=true`;
    await waitFor(async () => {
      expect((await request("PATCH", path, chart, "application/apply-patch+yaml")).status).toBeLessThan(300);
    }, PATIENCE);
  };
  const readJob = (name: string) => request("GET", `/apis/batch/v1/namespaces/default/jobs/helm-install-${name}`);
  const jobWith = (name: string, policy: string) =>
    waitFor(async () => {
      const { body } = await readJob(name);
      expect(jobSettings(body)).toMatchObject({
        policy,
        hash: expect.any(String),
        namespace: "default",
        hasSecretValues: false,
      });
      return body;
    }, PATIENCE);

  it("the Helm controller writes a HelmChart back in its own notation", async () => {
    await apply("notation", { timeout: "10m", bootstrap: false, version: "" });
    await jobWith("notation", "reinstall");
    const { body } = await request("GET", `${CHARTS}/notation`);
    const { timeout, bootstrap, version } = objectAt(body, "spec");
    expect([timeout, bootstrap, version]).toEqual(["10m0s", undefined, undefined]);
    const owners = objectsAt(objectAt(body, "metadata"), "managedFields").filter(({ fieldsV1 }) =>
      JSON.stringify(fieldsV1).includes("f:timeout"),
    );
    expect(owners).toMatchObject([{ manager: "helm-controller@box", operation: "Update" }]);
  });

  it("the Helm controller replaces the Job of a changed chart, and deletes that of an unmanaged one", async () => {
    await apply("jobs", {});
    const first = await jobWith("jobs", "reinstall");
    expect(first["metadata"]).toMatchObject({ labels: { "helmcharts.helm.cattle.io/chart": "jobs" } });
    await apply("jobs", { failurePolicy: "retry" });
    const second = await jobWith("jobs", "retry");
    expect(objectAt(second, "metadata")["uid"]).not.toBe(objectAt(first, "metadata")["uid"]);
    expect(jobSettings(second).hash).not.toBe(jobSettings(first).hash);
    await apply("jobs", { failurePolicy: "retry" }, { "helmcharts.helm.cattle.io/unmanaged": "true" });
    await waitFor(async () => expect((await readJob("jobs")).status).toBe(404), PATIENCE);
    await apply("jobs", { failurePolicy: "retry" });
    expect(jobSettings(await jobWith("jobs", "retry")).hash).toBe(jobSettings(second).hash);
  });
}
