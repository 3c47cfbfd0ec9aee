import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { parse, stringify } from "yaml";
import { fleetFixture, ROOT_YAML, SITE_YAML } from "../cli/fleet-fixture.ts";
import { pathWithBuiltTools } from "../k8s/build-tools.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type Clone, PullRequests } from "../lab/git/pull-requests.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { TREE } from "./checkout.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { runTimed } from "./processor-time.ts";

const PEER = "0.11.0";
const BUNDLES = Array.from({ length: 15 }, (_, index) => `app-${index + 1}`);
const TOWNS = Array.from({ length: 10 }, (_, index) => `town-${index}`);
const POD = "common/pod.yaml";

/**
 * Measures the check of a pull request that changes a kustomize component of 15 bundles. Each site
 * has a value of its own for each bundle, and one of ten overlays.
 */
export async function sharedBase(args: string[]): Promise<BenchResult> {
  const options = { runs: { type: "string", default: "5" }, sites: { type: "string", default: "30" } } as const;
  const { values } = parseArgs({ args, options });
  const [before, runs, undo] = [machine(), Number(values.runs), new Undo()];
  process.env["PATH"] = pathWithBuiltTools();
  try {
    const host = await releasedFleet(undo, Number(values.sites));
    const branch = host.open((clone) => clone.edit(POD, "Seconds: 30", "Seconds: 45"));
    const peer = releasedPrograms(PEER, undo);
    const samples: Record<"own" | "peer", number[]> = { own: [], peer: [] };
    for (let run = 0; run < runs; run += 1) {
      samples.peer.push(await planMs(host, branch, peer));
      samples.own.push(await planMs(host, branch, join(TREE, "dist")));
    }
    const value = percentile(samples.peer, 0.5);
    const against = { peer: { name: PEER, value }, goal: { of: "median", atMost: value * 1.2 } as const };
    const figures = [figureOf("processor time of the plan, with Git and kustomize", "ms", samples.own, against)];
    return { name: "shared-base", machine: before, runs, figures };
  } finally {
    await undo.all();
  }
}

async function planMs(host: PullRequests, branch: string, programs: string): Promise<number> {
  const clone = host.clone();
  clone.git("merge", "--quiet", "--no-ff", "--no-edit", `origin/${branch}`);
  const plan = [
    process.execPath,
    join(programs, "skerry.js"),
    "plan",
    "--base",
    "origin/main",
    "--markdown",
    "plan.md",
  ];
  const { ms, output } = await runTimed(plan, { cwd: clone.folder });
  if (!output.includes("Plan: 15 changes.") || !output.includes("30 -> 45")) throw new Error(output);
  rmSync(clone.folder, { recursive: true });
  return ms;
}

async function releasedFleet(undo: Undo, count: number): Promise<PullRequests> {
  const fleet = await fleetFixture(ROOT_YAML.replaceAll("threshold: 2", "threshold: 1").replace("pos", '"app-*"'));
  undo.add(() => fleet.remove());
  const key = ["--key", join(fleet.base, "ada")];
  const sites = Array.from({ length: count }, (_, index) => `s-${index + 1}`);
  for (const [index, id] of sites.entries()) {
    const values = Object.fromEntries(BUNDLES.map((name) => [name, { STORE: id }]));
    const labels = { town: TOWNS[index % TOWNS.length] };
    await fleet.write(`sites/${id}.yaml`, stringify({ ...parse(SITE_YAML), id, labels, values }));
  }
  await fleet.skerry("site", "sign", ...sites.map((id) => `sites/${id}.yaml`), ...key);
  fleet.git("rm", "--quiet", "-r", "bundles/pos");
  fleet.commit("Add the sites");
  fleet.git("push", "--quiet", "origin", "main");
  const host = new PullRequests(fleet.origin, fleet.base);
  host.merge(host.open(addBundles));
  const { code, text } = await host.job().skerry("apply", ...key);
  if (code !== 0) throw new Error(text);
  return host;
}

function addBundles(clone: Clone): void {
  const deployment = "apiVersion: apps/v1\nkind: Deployment\n";
  clone.write(
    "common/kustomization.yaml",
    "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\npatches: [{ path: pod.yaml, target: { kind: Deployment } }]\n",
  );
  clone.write(
    POD,
    `${deployment}metadata: { name: any }\nspec: { template: { spec: { terminationGracePeriodSeconds: 30 } } }\n`,
  );
  const overlays = TOWNS.map((town) => ({ sites: { town }, patch: `${town}.yaml` }));
  const settings = stringify({ variables: { STORE: {} }, overlays });
  for (const [index, name] of BUNDLES.entries()) {
    // A third of the bundles have a warning, for which the plan also builds their released version.
    const annotations = index % 3 === 0 ? "kustomize.toolkit.fluxcd.io/ssa: merge" : "";
    const files = {
      "bundle.yaml": `kind: BundleSource/v1\nname: ${name}\nversion: 1.0.0\ncontent: { kustomize: . }\nscope: [{ sites: {} }]\n${settings}`,
      ...Object.fromEntries(
        TOWNS.map((town, at) => [
          `${town}.yaml`,
          `${deployment}metadata: { name: ${name}, namespace: shop }\nspec: { replicas: ${at + 2} }\n`,
        ]),
      ),
      "kustomization.yaml": "namespace: shop\nresources: [app.yaml]\ncomponents: [../../common]\n",
      "app.yaml": `${deployment}metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers: [{ name: app, args: ["\${STORE}"], image: "registry.example/${name}:1.0.0@sha256:${"1".repeat(64)}" }]
---
apiVersion: v1
kind: Service
metadata: { name: ${name}, annotations: { ${annotations} } }
spec: { selector: { app: ${name} }, ports: [{ port: 80 }] }
`,
    };
    for (const [file, text] of Object.entries(files)) clone.write(`bundles/${name}/${file}`, text);
    clone.write(
      `rollouts/${name}.yaml`,
      `kind: Rollout/v1\nbundle: ${name}\nversion: 1.0.0\nsites: {}\nwaves: [{ name: first, take: 2 }, { name: rest }]\n`,
    );
  }
}
