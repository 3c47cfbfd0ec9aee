import { afterAll, beforeAll } from "vitest";
import { helmChartDefinition, playHelmController, type Request, requestsTo } from "../../k8s/played-helm-controller.ts";
import { startLabCluster } from "../../lab/kube/cluster.ts";
import { helmControllerContract } from "./helm-controller.ts";

let lab: Awaited<ReturnType<typeof startLabCluster>>;
let send: Request;

beforeAll(async () => {
  lab = await startLabCluster({ podDelayMs: 10 });
  send = requestsTo({ ...lab, agentTokenFile: "", adminToken: lab.token, caFile: null });
  await send(
    "POST",
    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
    helmChartDefinition(),
    "application/json",
  );
});
afterAll(() => lab.stop());

helmControllerContract(
  async (...request) => {
    await playHelmController(send);
    return await send(...request);
  },
  async () => ({ chart: "till" }),
);
