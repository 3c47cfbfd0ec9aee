import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { imageStoreIn } from "../../agent/features/images/image-store.ts";
import { MIRROR_ANNOTATION, MIRROR_PORT } from "../../agent/observe/nodes.ts";
import { agentDeployment, DEPLOYMENT_VARIABLE, FIRST_DEPLOYMENT } from "../../shared/kubernetes/agent-deployment.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { clustersFor } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { startStaticServer } from "../lab/mirror/server.ts";
import { imageOf, noise, type TestImage, writeBlobs, writeDelta } from "../support/oci-image.ts";
import { type Figure, figureOf } from "./figures.ts";
import { fortyObjects } from "./forty.ts";
import { memoryOf, soloSite } from "./solo-site.ts";

/** As the Deployment and Dockerfile.agent have it. */
const IN_POD = { [DEPLOYMENT_VARIABLE]: FIRST_DEPLOYMENT, MALLOC_MMAP_THRESHOLD_: "262144" };
const REST_MS = 30_000;
const PATIENCE_MS = 900_000;

/**
 * The built agent, as in a Pod, on a real API server. It downloads a layer of so many MB over
 * HTTP, rebuilds the next one from a delta, and serves both.
 */
export async function agentWithLayer(megabytes: number): Promise<Figure[]> {
  const undo = new Undo();
  try {
    const mirror = mkdtempSync(join(tmpdir(), "skerry-image-memory-"));
    undo.add(() => rmSync(mirror, { recursive: true }));
    const images = await writeImages(mirror, megabytes);
    const web = await startStaticServer(mirror);
    undo.add(() => web.stop());
    const [cluster] = (await clustersFor("real", undo)) as [Cluster];
    await prepare(cluster);
    writeFileSync(cluster.agentTokenFile, cluster.adminToken);
    const site = await soloSite(cluster, {
      poll: "1h",
      mirror: web.url,
      env: IN_POD,
    });
    undo.add(() => site.stop());
    await site.assign(site.publish({ seq: 1, objects: fortyObjects() }), 1, { reportEvery: "60s" });
    const versions = images.map(({ digest }, index) =>
      site.publish({ seq: index + 2, objects: [...fortyObjects(), podOf(digest)] }),
    );
    const { pid } = site.start();
    await until("the install", PATIENCE_MS, async () => site.item()?.state === "committed");
    await sleep(REST_MS);
    const before = memoryOf(pid).now;

    for (const [index, { digest }] of images.entries()) {
      await site.assign(versions[index] ?? "", index + 2, { reportEvery: "60s" });
      const stored = async () =>
        imageStoreIn(site.dataDir).completeImage({ digest, platform: "linux/amd64" }) ?? undefined;
      const { layers, twin } = await until("the image", PATIENCE_MS, stored);
      if ((twin === null) !== (index === 0)) throw new Error("the second image did not come as a delta");
      const { status, body } = await fetch(`http://127.0.0.1:${MIRROR_PORT}/v2/app/blobs/${layers[0]?.stored.digest}`);
      if (status !== 200) throw new Error(`the agent answers ${status} for its layer`);
      await body?.pipeTo(Writable.toWeb(new Writable({ write: (_chunk, _encoding, done) => done() })));
    }
    await sleep(REST_MS);
    const { now, peak } = memoryOf(pid);
    return [
      figureOf(`highest memory of the agent, layers of ${megabytes} MB`, "MB", [peak], {
        goal: { of: "max", atMost: 160 },
      }),
      figureOf("  at rest after that", "MB", [now], { peer: { name: "before", value: before } }),
    ];
  } finally {
    await undo.all();
  }
}

async function writeImages(mirror: string, megabytes: number): Promise<Pick<TestImage, "digest">[]> {
  const content = noise("layer", megabytes * 1e6);
  const [old, next] = [imageOf([content]), imageOf([content.subarray(1000)])];
  for (const image of [old, next]) writeBlobs(mirror, image);
  await writeDelta(mirror, old, next);
  return [old, next].map(({ digest }) => ({ digest }));
}

async function prepare(cluster: Cluster): Promise<void> {
  const create = (path: string, object: object) => ask(cluster, "POST", path, object, "application/json");
  const core = (kind: string, metadata: object) => ({ apiVersion: "v1", kind, metadata });
  for (const name of ["skerry-system", "shop"]) await create("/api/v1/namespaces", core("Namespace", { name }));
  await create(
    "/apis/apps/v1/namespaces/skerry-system/deployments",
    agentDeployment({ name: FIRST_DEPLOYMENT, image: "agent" }),
  );
  const { body } = await ask(cluster, "GET", "/api/v1/nodes");
  const metadata = { annotations: { [MIRROR_ANNOTATION]: "/certs.d" } };
  for (const node of body["items"] as KubeObject[])
    await ask(cluster, "PATCH", `/api/v1/nodes/${node.metadata.name}`, { metadata });
}

function podOf(digest: string): KubeObject {
  const spec = { containers: [{ name: "app", image: `registry.example.com/app@${digest}` }] };
  return { apiVersion: "v1", kind: "Pod", metadata: { name: "app", namespace: "shop" }, spec };
}
