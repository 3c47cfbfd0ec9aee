import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { pathWithBuiltTools } from "../k8s/build-tools.ts";
import { prebuiltFolder } from "../k8s/prebuilt.ts";
import { makeFleet } from "../lab/demo/fleet.ts";
import { createRepository } from "../lab/git/repository.ts";
import { type BenchResult, figureOf, machine } from "./figures.ts";
import { processorMs } from "./processor-time.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const APPLICATIONS = 10;
/** Processor time varies by about this factor on a busy machine. */
const NOISE = 1.1;

/**
 * Compares the processor time for each cluster in a small and a large fleet, including all tools.
 */
export async function importBench([small = "50", large = "200"]: string[]): Promise<BenchResult> {
  const at = machine();
  const peer = { name: `of ${small}`, value: await msPerCluster(Number(small)) };
  const goal = { of: "median", atMost: NOISE * peer.value } as const;
  const figure = figureOf(`one cluster of ${large}`, "ms", [await msPerCluster(Number(large))], { peer, goal });
  return { name: "import", machine: at, runs: 1, figures: [figure] };
}

async function msPerCluster(clusters: number): Promise<number> {
  const home = mkdtempSync(join(tmpdir(), "skerry-bench-"));
  try {
    for (const [path, text] of oldRepository(clusters)) {
      mkdirSync(dirname(join(home, "old", path)), { recursive: true });
      writeFileSync(join(home, "old", path), text);
    }
    const [dir, bare] = [join(home, "fleet"), createRepository(home, "fleet.git")];
    await makeFleet({ dir, bare, url: bare, hubUrl: "mqtt://127.0.0.1:1883", skerry: SKERRY, rollout: "" });
    const env = { ...process.env, PATH: prebuiltFolder("flux", process.env) + delimiter + pathWithBuiltTools() };
    return (await processorMs([process.execPath, SKERRY, "import", "../old"], { cwd: dir, env })) / clusters;
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
}

/** All applications have a variable, and the first also has an overlay for each cluster. */
function* oldRepository(clusters: number): Generator<[path: string, text: string]> {
  const names = Array.from({ length: APPLICATIONS }, (_, index) => `app-${index}`);
  for (const name of names) yield [`apps/${name}/all.yaml`, deployment(name)];
  for (let number = 1; number <= clusters; number += 1) {
    const store = `store-${number}`;
    const own = names.map((name, index) =>
      kustomization(name, index === 0 ? `overlays/${store}` : `apps/${name}`, store),
    );
    yield [`clusters/${store}/all.yaml`, kustomization("flux-system", `clusters/${store}`, store) + own.join("")];
    yield [
      `overlays/${store}/kustomization.yaml`,
      `resources: [../../apps/app-0/all.yaml]
replicas: [{ name: app-0, count: ${1 + (number % 5)} }]
images: [{ name: registry.example/app, newTag: "${number % 3}" }]`,
    ];
  }
}

function kustomization(name: string, path: string, store: string): string {
  return `---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: ${name}, namespace: flux-system }
spec:
  interval: 1h
  prune: true
  path: ./${path}
  sourceRef: { kind: GitRepository, name: flux-system }
  postBuild: { substitute: { STORE: ${store} } }
`;
}

function deployment(name: string): string {
  return `apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name}, namespace: shop }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec: { containers: [{ name: main, image: "registry.example/app:1", args: ["--store=\${STORE}"] }] }
`;
}
