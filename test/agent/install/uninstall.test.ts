import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { uninstallAgent } from "../../../agent/install/uninstall.ts";
import { connect } from "../../../agent/kube/connect.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { startLabCluster } from "../../lab/kube/cluster.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const ADMIN = { manager: "test", force: true, dryRun: false };

test("the agent's namespace is deleted although one of its Pods is on a dead node", async () => {
  const lab = await startLabCluster({ hasNodes: true });
  onTestFinished(() => lab.stop());
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, lab.token);
  const kube = await connect({ server: lab.server, tokenFile });
  onTestFinished(() => kube.close());
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } };
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "skerry-images-agent", namespace: "skerry-system" },
    spec: { nodeName: "lab-node", containers: [{ name: "holder", image: "skerry-agent:1" }] },
  };
  await kube.apply(namespace, ADMIN);
  await kube.apply(pod, ADMIN);
  const status = { conditions: [{ type: "Ready", status: "Unknown" }] };
  await kube.apply({ apiVersion: "v1", kind: "Node", metadata: { name: lab.node.fail() }, status }, ADMIN);

  await uninstallAgent(kube, systemClock);

  expect(await kube.get(refOf(namespace))).toBeNull();
});
