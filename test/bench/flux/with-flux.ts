import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { findBinaries } from "../../k8s/binaries.ts";
import { startControlPlane } from "../../k8s/cluster.ts";
import { startFlux } from "../../k8s/long/flux-controllers.ts";
import type { SiteCluster } from "../../k8s/site.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { clustersOf } from "../../lab/demo/clusters.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { commitFiles, createRepository } from "../../lab/git/repository.ts";
import { startGitServer } from "../../lab/git/server.ts";
import { waitUntil } from "../../support/wait.ts";
import type { Reconciler } from "./reconciler.ts";

const SOURCE = "/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/shop";
const KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/shop";

/** The intervals are those of `flux bootstrap`. With `wait`, Flux checks health as the agent does. */
function definitions(url: string): string {
  return `apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: { name: shop, namespace: flux-system }
spec: { interval: 1m, url: "${url}", ref: { branch: main } }
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: shop, namespace: flux-system }
spec: { interval: 10m, prune: true, wait: true, sourceRef: { kind: GitRepository, name: shop } }
`;
}

/** Starts Flux's source-controller and kustomize-controller, with a repository without objects. */
export async function withFlux(undo: Undo): Promise<Reconciler> {
  const plane = await startControlPlane({ sites: 1 });
  undo.add(() => plane.stop());
  const [{ kubeconfig }] = plane.sites as [SiteCluster];
  const [cluster] = clustersOf(plane.sites, undo) as [Cluster];

  const folder = mkdtempSync(join(tmpdir(), "skerry-bench-flux-"));
  undo.add(() => rmSync(folder, { recursive: true, force: true }));
  const repository = createRepository(folder, "shop.git");
  commitFiles(repository, "main", { "README.md": "shop\n" }, "Start");
  const git = await startGitServer({ root: folder });
  undo.add(() => git.stop());
  writeFileSync(join(folder, "definitions.yaml"), definitions(`${git.url}/shop.git`));

  const PATH = dirname((await findBinaries()).kubectl) + delimiter + process.env["PATH"];
  const options = { cwd: folder, env: { PATH, HOME: folder, KUBECONFIG: kubeconfig } };
  const sh = async (script: string): Promise<string> =>
    (await promisify(execFile)("sh", ["-ec", script], options)).stdout;
  const appliedHead = async (): Promise<void> => {
    const head = await sh("git -C shop.git rev-parse main");
    const isApplied = async (): Promise<boolean> => (await appliedRevision(cluster)) === `main@sha1:${head.trim()}`;
    // More frequent requests would take processor time away from Flux.
    await waitUntil(isApplied, "Flux has applied the commit", { everyMs: 200 });
  };

  await sh("kubectl create namespace flux-system");
  const pids = await startFlux(kubeconfig, sh, undo);
  await sh("kubectl create -f definitions.yaml");
  await appliedHead();
  return {
    cluster,
    pids,
    release: async (objects) => {
      const files = objects.map((object) => [`${object.kind}-${object.metadata.name}.yaml`, JSON.stringify(object)]);
      commitFiles(repository, "main", Object.fromEntries(files), "Release");
      await requestReconciliation(cluster, SOURCE);
      await appliedHead();
    },
    announceDrift: () => requestReconciliation(cluster, KUSTOMIZATION),
  };
}

/** Flux sets this field after its health checks have passed. */
async function appliedRevision(cluster: Cluster): Promise<string | undefined> {
  const { body } = await ask(cluster, "GET", KUSTOMIZATION);
  return (body["status"] as { lastAppliedRevision?: string }).lastAppliedRevision;
}

/** Does what `flux reconcile` and Flux's webhook receiver do. */
async function requestReconciliation(cluster: Cluster, path: string): Promise<void> {
  const annotations = { "reconcile.fluxcd.io/requestedAt": new Date().toISOString() };
  const { status, body } = await ask(cluster, "PATCH", path, { metadata: { annotations } });
  if (status !== 200) throw new Error(`${path} was answered with ${status}: ${JSON.stringify(body)}`);
}
