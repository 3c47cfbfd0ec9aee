/** These tests make the same change in the old repository and in the fleet, and ask kustomize. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { seeded } from "../../support/clock.ts";
import { DIGEST } from "../build/chart-fleet.ts";
import { startChartServer } from "../build/chart-server.ts";
import { ADA } from "../release/release-fleet.ts";
import {
  byName,
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  object,
  oldFleet,
  useImportTools,
  workload,
  writeFiles,
} from "./old-fleet.ts";

useImportTools();

const SEED = Number(process.env["SKERRY_SEED"] ?? 1);
const SITES = ["s-1", "s-2", "s-3"];

async function imported(files: Record<string, string>, prepare = "") {
  const all = await oldFleet(files);
  const { fleet, ada, write, sh, follow } = all;
  const run = async (): Promise<string> => {
    sh(prepare);
    const output = await ada.ok(["import", "../old"]);
    await follow(output);
    return output;
  };
  const rollouts = () =>
    readdirSync(join(fleet.folder, "rollouts"))
      .map((file) => parse(fleet.read(`rollouts/${file}`)))
      .filter(({ bundle }) => bundle !== "pos");
  const change = async (some: Record<string, string>): Promise<void> => {
    write(some);
    writeFiles(fleet.folder, some);
    for (const bundle of new Set(rollouts().map((each) => each.bundle))) await ada.ok(["release", bundle, ...ADA]);
  };
  const given = async (site: string) => {
    const { labels } = JSON.parse(fleet.read(`sites/${site}.json`));
    const lines: string[] = [];
    for (const { bundle, version } of rollouts().filter(({ sites }) => matchesLabels(sites, labels)))
      lines.push(...(await fleet.ok("bundle", "render", `${bundle}@${version}`, "--site", site)));
    return byName(lines.join("\n---\n"));
  };
  return { ...all, run, change, given };
}

const ofStores = (path: (site: string) => string) =>
  Object.fromEntries(SITES.map((site) => [`clusters/${site}/all.yaml`, kustomization("till", path(site))]));

/** `of` returns a number for each field, which is 1 until somebody changes the field. */
function baseYaml(of: (field: string) => number): string {
  const more = (field: string, item: (number: number) => unknown) =>
    Array.from({ length: of(field) - 1 }, (_, at) => item(at + 1));
  const container = {
    name: "main",
    image: `registry.example.com/till:${of("image")}@${DIGEST}`,
    args: [`--mode=${of("argument")}`, "--quiet", ...more("new argument", (at) => `--more-${at}`)],
    env: [
      ...["API", "CURRENCY", "STORE"].map((name) => ({ name, value: `v${of(name)}` })),
      ...more("new variable", (at) => ({ name: `NEW_${at}`, value: "new" })),
    ],
    ports: [
      { containerPort: 80, name: `http${of("name of a port")}` },
      { containerPort: 90, name: `metrics${of("other port")}` },
    ],
    resources: { limits: { cpu: `${of("cpu")}00m`, memory: `${of("memory")}00Mi` } },
  };
  const metadata = { name: "till", namespace: "shop" };
  const pod = {
    metadata: { labels: { app: "till" }, annotations: { team: `t${of("annotation")}` } },
    spec: { containers: [container] },
  };
  const objects = [
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: { replicas: of("replicas"), selector: { matchLabels: { app: "till" } }, template: pod },
    },
    { apiVersion: "v1", kind: "ConfigMap", metadata, data: { greeting: `g${of("greeting")}`, tax: `t${of("tax")}` } },
    ...more("new object", (at) => ({
      apiVersion: "v1",
      kind: "ServiceAccount",
      metadata: { ...metadata, name: `new-${at}` },
    })),
  ];
  return objects.map((each) => stringify(each)).join("---\n");
}

/** A store's own number is sometimes 1, which the base has too. */
function overlayYaml(site: string, random: () => number): string {
  const own = (): number => 1 + Math.floor(random() * 3);
  const some = <T>(...items: T[]): T[] => items.filter(() => random() < 0.35);
  const metadata = { name: "till", namespace: "shop" };
  const merge = (container: object) => ({
    patch: stringify({
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: { template: { spec: { containers: [{ name: "main", ...container }] } } },
    }),
  });
  const edit = (op: string, path: string, value: unknown) => ({
    target: { kind: "Deployment", name: "till" },
    patch: stringify([{ op, path: `/spec/template/spec/containers/0/${path}`, value }]),
  });
  return stringify({
    resources: ["../../base"],
    replicas: some({ name: "till", count: own() }),
    images: some({ name: "registry.example.com/till", newTag: String(own()), digest: DIGEST }),
    patches: [
      ...some(
        edit("add", "args/-", `--own=${own()}`),
        edit("replace", "args/0", `--mode=${own()}`),
        edit("replace", "resources/limits/cpu", `${own()}00m`),
      ),
      merge({ env: [{ name: "STORE", value: site }] }),
      ...some(
        merge({ env: [{ name: "CURRENCY", value: `v${own()}` }] }),
        merge({ env: [{ name: "OWN", value: `v${own()}` }] }),
        merge({ env: [{ name: "API", $patch: "delete" }] }),
        merge({ resources: { limits: { memory: `${own()}00Mi` } } }),
        merge({ ports: [{ containerPort: 80, name: `http${own()}` }] }),
        merge({ name: "sidecar", image: `registry.example.com/sidecar:1@${DIGEST}` }),
        { patch: stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { tax: `t${own()}` } }) },
      ),
    ],
  });
}

test.each<[number, string]>([[SEED, ""], ...[1, 2, 3, 4, 5].map((more): [number, string] => [SEED + more, " @long"])])(
  "after changes of a base, each store has the objects that kustomize gives it (seed %i)%s",
  async (seed) => {
    const random = seeded(seed);
    const overlays = Object.fromEntries(
      SITES.map((site) => [`overlays/${site}/kustomization.yaml`, overlayYaml(site, random)]),
    );
    const base = { "base/kustomization.yaml": "resources: [all.yaml]\n", "base/all.yaml": baseYaml(() => 1) };
    const { run, change, given, sh } = await imported({
      ...base,
      ...overlays,
      ...ofStores((site) => `overlays/${site}`),
    });
    expect(await run()).not.toContain("has copies");
    for (const share of [0.5, 1]) {
      await change({ "base/all.yaml": baseYaml(() => (random() < share ? 4 + 2 * share : 1)) });
      for (const site of SITES)
        expect(await given(site), overlays[`overlays/${site}/kustomization.yaml`]).toEqual(
          byName(sh(`kustomize build overlays/${site}`)),
        );
    }
  },
);

test("an overlay that renames an image or patches a whole kind still does so after a change @long", async () => {
  const patch = { target: { kind: "ConfigMap" }, patch: object("ConfigMap", "any", "data: { from: overlay }") };
  const { run, change, given, sh, write } = await imported({
    ...ofStores((site) => `overlays/${site}`),
    "base/kustomization.yaml": "resources: [all.yaml]\n",
    "base/all.yaml": workload("till"),
  });
  for (const site of SITES) {
    const images = [{ name: "registry.example.com/till", newName: "mirror.example.com/till" }];
    const settings = {
      resources: ["../../base"],
      images,
      patches: [patch],
      ...(site === "s-3" && { commonAnnotations: { pilot: "a" } }),
    };
    write({ [`overlays/${site}/kustomization.yaml`]: stringify(settings) });
  }
  expect(await run()).toContain("the clusters of till differ in commonAnnotations");
  await change({ "base/all.yaml": workload("till").replace("till:1", "till:2") + object("ConfigMap", "new") });
  expect(await given("s-1")).toEqual(byName(sh("kustomize build overlays/s-1")));
});

test("a store's own Helm value hides no change of the base from the other stores @long", async () => {
  const { run, change, given, write, fleet } = await imported(ofStores((site) => `overlays/${site}`));
  const server = await startChartServer(join(fleet.base, "charts"));
  server.publish(
    "1.0.0",
    object("ConfigMap", "till", "data: { cache: {{ .Values.cache }}, host: {{ .Values.host }} }"),
  );
  const chart = "chart: { spec: { chart: till, version: 1.0.0, sourceRef: { kind: HelmRepository, name: charts } } }";
  const overlay = (values: string): string =>
    `resources: [../../base]\npatches: [{ patch: ${JSON.stringify(helmRelease("till", `values: { ${values} }`))} }]\n`;
  write({
    "base/kustomization.yaml": "resources: [source.yaml, release.yaml]",
    "base/source.yaml": object(
      "HelmRepository source.toolkit.fluxcd.io/v1",
      "charts",
      `spec: { url: "${server.repositories.http}" }`,
    ),
    "base/release.yaml": helmRelease("till", `${chart}\n  values: { cache: small, host: local }`),
    "overlays/s-1/kustomization.yaml": "resources: [../../base]\n",
    "overlays/s-2/kustomization.yaml": overlay("cache: large"),
    "overlays/s-3/kustomization.yaml": overlay("cache: small"),
  });
  await run();
  await change({ "base/release.values.yaml": "cache: medium\nhost: remote\n" });
  const data: unknown[] = [];
  for (const site of SITES) data.push((await given(site))["ConfigMap till"]?.["data"]);
  expect(data).toEqual(["medium", "large", "small"].map((cache) => ({ cache, host: "remote" })));
});

/** Each application has a namespace of its own, which its overlays set. */
function withNamespaces(environments: readonly string[]): Record<string, string> {
  const files = ["till", "menu"].flatMap((name) => [
    [`apps/base/${name}/kustomization.yaml`, "resources: [all.yaml]\n"],
    [`apps/base/${name}/all.yaml`, object("Namespace", name, "", "") + workload(name, "", "")],
    ...environments.flatMap((each) => [
      [`apps/${each}/${name}/kustomization.yaml`, `namespace: ${name}\nresources: [../../base/${name}]\n`],
      [`apps/${each}/kustomization.yaml`, "resources: [till, menu]\n"],
    ]),
  ]);
  return Object.fromEntries(files);
}

const newer = (name: string) => ({
  [`apps/base/${name}/all.yaml`]:
    object("Namespace", name, "", "") + workload(name, "args: [new]", "") + object("ConfigMap", name, "", ""),
});

test("staging on its own branch shares the equal bases, and the output names the copy", async () => {
  const cluster = (site: string, environment: string, branch: string) => [
    `clusters/${environment}/${site}/all.yaml`,
    object(
      "GitRepository source.toolkit.fluxcd.io/v1",
      "flux-system",
      `spec: { url: "https://localhost/gitops", ref: { branch: ${branch} } }`,
      "namespace: flux-system",
    ) +
      kustomization("flux-system", `clusters/${environment}/${site}`) +
      kustomization("apps", `apps/${environment}`),
  ];
  const commit = "git add -A; git -c user.name=Ada -c user.email=ada@example.com commit -qm old";
  const { run, change, given, sh } = await imported(
    {
      ...withNamespaces(["staging", "production"]),
      ...Object.fromEntries([
        cluster("s-1", "staging", "staging"),
        cluster("s-2", "production", "main"),
        cluster("s-3", "production", "main"),
      ]),
    },
    `git init -q -b main; ${commit}; git switch -qc staging; echo '# Staging is ahead.' >> apps/base/menu/all.yaml; ${commit}; git switch -q main`,
  );
  const output = await run();
  expect(output.match(/\S+ has copies.*/g), output).toEqual([
    expect.stringMatching(/^menu-staging has copies of apps\/base\/menu\/all.yaml/),
  ]);
  expect(output).not.toContain("is left out, because the import has used another one");
  await change(newer("till"));
  expect(await given("s-1")).toEqual(byName(sh("kustomize build apps/staging")));
  expect(await given("s-2")).toEqual(byName(sh("kustomize build apps/production")));
});

test("a SOPS file in one overlay takes the base from no application of its cluster", async () => {
  const { run, change, given, sh } = await imported(
    {
      ...withNamespaces(["production"]),
      "cluster/all.yaml": kustomization("apps", "apps/production"),
      "apps/production/till/kustomization.yaml": "namespace: till\nresources: [../../base/till, db.yaml]\n",
      "apps/production/till/db.yaml": object("Secret", "db", "stringData: { pin: hidden }", ""),
    },
    `${ENCRYPT_SECRET} apps/production/till/db.yaml`,
  );
  expect(await run()).not.toContain("has copies");
  await change({ ...newer("till"), ...newer("menu") });
  const secret = { "Secret db": expect.objectContaining({ metadata: { name: "db", namespace: "till" } }) };
  expect(await given("s-1")).toEqual({ ...byName(sh("kustomize build apps/production")), ...secret });
});
