import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { parse, stringify } from "yaml";
import { fleetFixture, ROOT_YAML, SITE_YAML } from "../cli/fleet-fixture.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type Clone, PullRequests } from "../lab/git/pull-requests.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { TREE } from "./checkout.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "./figures.ts";
import { runTimed } from "./processor-time.ts";

const PEER = "0.12.0";
const DEPLOYMENTS = 50;
const VARIABLES = 10;
const PLAN = ["plan", "--base", "origin/main"];

/** A command in a checkout, which prints `expected` if it has done its work. */
interface Job {
  host: PullRequests;
  branch: string;
  args: readonly string[];
  expected: string;
}

interface Row {
  /** The large job may cost this many times as much as the small one. */
  factor: number;
  sizes: readonly [small: number, large: number];
  title(size: number): string;
  prepare(size: number, undo: Undo): Promise<Job>;
}

const ROWS: Readonly<Record<string, Row>> = {
  build: {
    factor: 4,
    sizes: [0, 300],
    title: (size) => `bundle check with ${size} overlays`,
    prepare: async (size, undo) => {
      const host = await fleetOf(1, undo);
      const branch = host.open((clone) => writeBundle(clone, size));
      return { host, branch, args: ["bundle", "check", "bundles/pos"], expected: "no errors" };
    },
  },
  overlays: {
    factor: 2,
    sizes: [100, 1000],
    title: (size) => `plan for ${size} sites with an overlay each`,
    prepare: async (size, undo) => {
      const host = await fleetOf(size, undo);
      const branch = host.open((clone) => writeBundle(clone, size));
      return { host, branch, args: PLAN, expected: "minReadySeconds" };
    },
  },
  rollouts: {
    factor: 2,
    sizes: [1, 30],
    title: (size) => `plan for ${size} new rollout files`,
    prepare: async (size, undo) => {
      const host = await fleetOf(100, undo);
      const branch = host.open((clone) => addRollouts(clone, size));
      return { host, branch, args: PLAN, expected: `store-${size}` };
    },
  },
};

/** Measures how the processor time of a build and of a plan grows with overlays and files. */
export async function planGrowth(args: string[]): Promise<BenchResult> {
  const options = { runs: { type: "string", default: "3" }, only: { type: "string" } } as const;
  const { values } = parseArgs({ args, options });
  const before = machine();
  const runs = Number(values.runs);
  const undo = new Undo();
  try {
    const peer = releasedPrograms(PEER, undo);
    const figures: Figure[] = [];
    for (const [name, row] of Object.entries(ROWS)) {
      if ((values.only ?? name) === name) figures.push(...(await measure(row, { peer, runs }, undo)));
    }
    return { name: "plan-growth", machine: before, runs, figures };
  } finally {
    await undo.all();
  }
}

async function measure(row: Row, { peer, runs }: { peer: string; runs: number }, undo: Undo): Promise<Figure[]> {
  const figures: Figure[] = [];
  let smallMs: number | null = null;
  for (const size of row.sizes) {
    const job = await row.prepare(size, undo);
    const samples: number[] = [];
    for (let run = 0; run < runs; run += 1) samples.push(await jobMs(job, join(TREE, "dist")));
    // The peer runs only once, because it needs minutes for the large jobs.
    const against: Pick<Figure, "peer" | "goal"> = { peer: { name: PEER, value: await jobMs(job, peer) } };
    if (smallMs !== null) against.goal = { of: "median", atMost: row.factor * smallMs };
    figures.push(figureOf(row.title(size), "ms", samples, against));
    smallMs = percentile(samples, 0.5);
  }
  return figures;
}

async function jobMs({ host, branch, args, expected }: Job, programs: string): Promise<number> {
  const clone = host.clone();
  clone.git("merge", "--quiet", "--no-ff", "--no-edit", `origin/${branch}`);
  const { ms, output } = await runTimed([process.execPath, join(programs, "skerry.js"), ...args], {
    cwd: clone.folder,
  });
  if (!output.includes(expected)) throw new Error(output);
  rmSync(clone.folder, { recursive: true });
  return ms;
}

/** Returns a fleet in which the bundle is released without overlays. */
async function fleetOf(count: number, undo: Undo): Promise<PullRequests> {
  const fleet = await fleetFixture(ROOT_YAML.replaceAll("threshold: 2", "threshold: 1"));
  undo.add(() => fleet.remove());
  const key = ["--key", join(fleet.base, "ada")];
  const sites = listOf(count, (index) => `s-${index + 1}`);
  const site = parse(SITE_YAML);
  for (const id of sites)
    await fleet.write(`sites/${id}.yaml`, stringify({ ...site, id, labels: { store: id }, values: {} }));
  await fleet.skerry("site", "sign", ...sites.map((id) => `sites/${id}.yaml`), ...key);
  fleet.git("rm", "--quiet", "-r", "bundles/pos");
  fleet.commit("Add the sites");
  fleet.git("push", "--quiet", "origin", "main");
  const host = new PullRequests(fleet.origin, fleet.base);
  host.merge(
    host.open((clone) => {
      writeBundle(clone, 0, "1.0.0");
      clone.write("rollouts/pos.yaml", rolloutFile("{}"));
    }),
  );
  const { code, text } = await host.job().skerry("apply", ...key);
  if (code !== 0) throw new Error(text);
  return host;
}

/** Each overlay patches the first Deployment for one store. */
function writeBundle(clone: Clone, overlays: number, version = "1.1.0"): void {
  clone.write("bundles/pos/manifests/all.yaml", listOf(DEPLOYMENTS, deployment).join("---\n"));
  for (let store = 1; store <= overlays; store += 1)
    clone.write(`bundles/pos/overlays/s-${store}.yaml`, `${headOf(0)}spec: { minReadySeconds: ${store} }\n`);
  const variables = listOf(VARIABLES, (index) => [`V${index}`, { default: "a", enum: ["a", "b", "c"] }]);
  const patches = listOf(overlays, (index) => ({
    sites: { store: `s-${index + 1}` },
    patch: `overlays/s-${index + 1}.yaml`,
  }));
  const source = {
    kind: "BundleSource/v1",
    name: "pos",
    version,
    content: { manifests: "manifests" },
    scope: [{ sites: {} }],
    rollouts: ["pos"],
    variables: Object.fromEntries(variables),
    ...(overlays > 0 && { overlays: patches }),
  };
  clone.write("bundles/pos/bundle.yaml", stringify(source));
}

function headOf(index: number): string {
  return `apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: w${index}, namespace: shop }\n`;
}

function deployment(index: number): string {
  const image = `registry.example/app@sha256:${"1".repeat(64)}`;
  return `${headOf(index)}spec:
  selector: { matchLabels: { app: w${index} } }
  template:
    metadata: { labels: { app: w${index} } }
    spec:
      containers: [{ name: app, image: "${image}", env: [{ name: A, value: "\${V${index % VARIABLES}}" }] }]
`;
}

/** Each new file takes one store out of the rollout for all sites. */
function addRollouts(clone: Clone, count: number): void {
  const stores = listOf(count, (index) => `s-${index + 1}`);
  for (const [index, store] of stores.entries())
    clone.write(`rollouts/store-${index + 1}.yaml`, rolloutFile(`{ store: ${store} }`));
  clone.write(
    "rollouts/pos.yaml",
    rolloutFile(`{ matchExpressions: [{ key: store, operator: NotIn, values: [${stores}] }] }`),
  );
}

function rolloutFile(sites: string): string {
  return `kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: ${sites}\nwaves: [{ name: all }]\n`;
}

function listOf<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}
