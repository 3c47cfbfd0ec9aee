/** These tests import repositories with bases and environments, and go on working in the result. */
import { execFileSync } from "node:child_process";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { PREVIOUS_RELEASE } from "../../lab/released/stored-fleet.ts";
import { blockOf } from "../../support/page-blocks.ts";
import { releasedPrograms } from "../../support/released-programs.ts";
import { teamOf } from "../apply/team.ts";
import { chartYaml, DIGEST } from "../build/chart-fleet.ts";
import { startChartServer } from "../build/chart-server.ts";
import { ADA } from "../release/release-fleet.ts";
import {
  application,
  byName,
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  OWN_REPOSITORY,
  object,
  oldFleet,
  useImportTools,
  workload,
  writeFiles,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const ENVIRONMENTS = { "s-1": "staging", "s-2": "production", "s-3": "production" };
const image = (tag: number): string =>
  `images: [{ name: registry.example.com/till, newTag: "${tag}", digest: "${DIGEST}" }]`;
const COMPONENT = `apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
commonAnnotations: { team: shops }
`;

function clusters(content: (environment: string, site: string) => string): Record<string, string> {
  const entries = Object.entries(ENVIRONMENTS);
  return Object.fromEntries(entries.map(([site, name]) => [`clusters/${name}/${site}/all.yaml`, content(name, site)]));
}

const OVERLAYS: Record<string, string> = {
  "apps/base/kustomization.yaml": "resources: [till.yaml]\n",
  "apps/base/till.yaml": `# People wrote this.\n${workload("till", 'args: ["echo ${HOME}"]', "")}`,
  "apps/staging/kustomization.yaml": `namespace: trial\nresources: [../base]\ncomponents: [../../components/team]\n${image(2)}\n`,
  "apps/production/kustomization.yaml": `namespace: shop
resources: [../base]
components: [../../components/team]
replicas: [{ name: till, count: 3 }]
`,
  "components/team/kustomization.yaml": COMPONENT,
  "menu/kustomization.yaml": "resources: [menu.yaml]\ncomponents: [../components/team]\n",
  "menu/menu.yaml": object("ConfigMap", "menu", 'data: { store: "${STORE}" }'),
};
const CLUSTERS = clusters(
  (environment, site) =>
    kustomization("till", `apps/${environment}`) +
    kustomization("menu", "menu", `postBuild: { substitute: { STORE: ${site} } }`),
);

async function imported(files: Record<string, string>) {
  const all = await oldFleet(files);
  const { fleet } = all;
  const folder = (name: string): string[] => readdirSync(join(fleet.folder, name)).toSorted();
  /** Returns what the rollout files on `main` give to a site, apart from the bundle `pos`. */
  const given = async (site: string) => {
    const { labels, bundles } = JSON.parse(fleet.read(`sites/${site}.json`));
    const lines: string[] = [];
    for (const file of folder("rollouts")) {
      const { bundle, version, sites } = parse(fleet.pushed("main", `rollouts/${file}`));
      if (bundle === "pos" || !bundles.includes(bundle) || !matchesLabels(sites, labels)) continue;
      lines.push(...(await fleet.ok("bundle", "render", `${bundle}@${version}`, "--site", site)));
    }
    return byName(lines.join("\n---\n"));
  };
  return { ...all, folder, given };
}

test("bases and overlays stay where they are, and pull requests change them", async () => {
  const { ada, sh, follow, fleet, folder, given, write } = await imported({ ...OVERLAYS, ...CLUSTERS });
  await follow(await ada.ok(IMPORT));
  const expectAsWithFlux = async (): Promise<void> => {
    for (const [site, environment] of Object.entries(ENVIRONMENTS)) {
      const script = `kustomize build apps/${environment}; echo ---; kustomize build menu | STORE=${site} flux envsubst`;
      expect(await given(site)).toEqual(byName(sh(script)));
    }
  };
  await expectAsWithFlux();
  for (const [path, text] of Object.entries(OVERLAYS)) expect(`${fleet.pushed("main", path).trim()}\n`).toBe(text);
  const paths = fleet.git("ls-files", "apps", "bundles/till*", "components", "rollouts/till*").trim().split("\n");
  expect(blockOf("start/migrate.md", "apps/").match(/^\S+/gm)?.toSorted()).toEqual(paths);
  expect(folder("bundles/menu")).toEqual(["bundle.yaml", "kustomization.yaml"]);
  expect(folder("rollouts")).toEqual(["menu-staging.yaml", "menu.yaml", "till-staging.yaml", "till.yaml"]);

  rmSync(join(fleet.folder, "bundles/pos"), { recursive: true });
  await fleet.write("rollouts/menu.yaml", fleet.read("rollouts/menu.yaml").replace("# after", "after"));
  expect(parse(fleet.read("rollouts/menu.yaml")).after).toEqual([{ rollout: "menu-staging" }]);
  fleet.commit("remove pos, and let production wait for staging");
  fleet.git("push", "--quiet");
  const { host, ship } = teamOf(fleet);
  const change = async (files: Record<string, string>): Promise<string[]> => {
    write(files);
    const branch = host.open((clone) => writeFiles(clone.folder, files));
    const plan = await host.check(branch);
    expect(plan.code, plan.text).toBe(0);
    await ship(branch);
    fleet.git("pull", "--quiet");
    await expectAsWithFlux();
    return folder("rollouts").map((file) => parse(fleet.read(`rollouts/${file}`)).version);
  };
  const withService = {
    "apps/base/kustomization.yaml": "resources: [till.yaml, more.yaml]\n",
    "apps/base/more.yaml": object("ServiceAccount", "till", "", ""),
  };
  expect(await change(withService)).toEqual(["1.0.0", "1.0.0", "1.0.1", "1.0.1"]);
  const staging = "apps/staging/kustomization.yaml";
  const newer = { [staging]: String(OVERLAYS[staging]).replace(image(2), image(3)) };
  expect(await change(newer)).toEqual(["1.0.0", "1.0.0", "1.0.2", "1.0.1"]);
  const ofComponent = { "components/team/kustomization.yaml": COMPONENT.replace("shops", "tills") };
  expect(await change(ofComponent)).toEqual(["1.0.1", "1.0.1", "1.0.3", "1.0.2"]);
});

test("the refusal of a base as the content of a bundle gives advice that works", async () => {
  const { fleet, sh } = await imported(OVERLAYS);
  const source = "kind: BundleSource/v1\nname: pos\nversion: 2.0.0\nscope: [{ sites: {} }]\n";
  writeFiles(fleet.folder, {
    ...OVERLAYS,
    "bundles/pos/bundle.yaml": `${source}content: { kustomize: ../../apps/production }`,
  });
  const render = ["bundle", "render", "bundles/pos"];
  const [content, resources = ""] = (await fleet.skerry(...render)).err.join().match(/(?<=`)\w+: [^`]+/g) ?? [];
  writeFiles(fleet.folder, {
    "bundles/pos/bundle.yaml": `${source}content: { ${content} }`,
    "bundles/pos/kustomization.yaml": resources,
  });
  expect(byName((await fleet.ok(...render)).join("\n---\n"))).toEqual(byName(sh("kustomize build apps/production")));
});

test("the values of a HelmRelease stay in its base, and each environment has its own chart", async () => {
  const { ada, sh, write, follow, fleet, folder, given } = await imported({});
  const server = await startChartServer(join(fleet.base, "charts"));
  const template = object(
    "ConfigMap",
    "till",
    "data: { all: {{ toJson .Values | quote }}, chart: v{{ .Chart.Version }} }",
  );
  for (const version of ["1.0.0", "2.0.0"]) server.publish(version, template);
  const chart = "chart: { spec: { chart: till, version: 1.0.0, sourceRef: { kind: HelmRepository, name: charts } } }";
  const overlay = (settings: string): string =>
    `resources: [../base/till]\npatches: [{ patch: ${JSON.stringify(helmRelease("till", settings))} }]\n`;
  write({
    ...clusters((environment) => kustomization("apps", `apps/${environment}`)),
    "apps/base/till/kustomization.yaml": "resources: [source.yaml, release.yaml]",
    "apps/base/till/source.yaml": object(
      "HelmRepository source.toolkit.fluxcd.io/v1",
      "charts",
      `spec: { url: "${server.repositories.http}" }`,
    ),
    "apps/base/till/release.yaml": helmRelease("till", `${chart}\n  values: { cache: large, host: local }`),
    "apps/staging/kustomization.yaml": overlay("chart: { spec: { version: 2.0.0 } }\n  values: { host: trial }"),
    "apps/production/kustomization.yaml": overlay("values: { host: shop }"),
  });
  await follow(await ada.ok(IMPORT));
  const ofHelm = (version: string, host: string) =>
    byName(sh(`helm template till ../charts/till-${version}.tgz --set cache=large,host=${host}`));
  expect([await given("s-1"), await given("s-2")]).toEqual([ofHelm("2.0.0", "trial"), ofHelm("1.0.0", "shop")]);
  const files = ["apps/base/till/release.values.yaml", "bundles/till-staging/values.yaml", "bundles/till/values.yaml"];
  expect(files.map((file) => parse(fleet.read(file)))).toEqual([
    { cache: "large", host: "local" },
    { host: "trial" },
    { host: "shop" },
  ]);
  expect(folder("bundles/till")).toEqual(["bundle.yaml", "lock.yaml", "locked-charts", "values.yaml"]);
});

test("an overlay of several applications is divided, and their bases stay @long", async () => {
  const base = (name: string) => ({
    [`apps/base/${name}/kustomization.yaml`]: "resources: [all.yaml]",
    [`apps/base/${name}/all.yaml`]: workload(name, "", "").replace("com/till", `com/${name}`),
  });
  const overlay = "namespace: shop\nresources: [../base/till, ../base/menu]\ncomponents: [../../components/team]\n";
  const { ada, sh, follow, fleet, folder, given } = await imported({
    ...clusters((environment) => kustomization("apps", `apps/${environment}`)),
    ...base("till"),
    ...base("menu"),
    "components/team/kustomization.yaml": COMPONENT,
    "apps/staging/kustomization.yaml": overlay + image(2),
    "apps/production/kustomization.yaml": `${overlay}replicas: [{ name: till, count: 3 }]`,
  });
  await follow(await ada.ok(IMPORT));
  for (const [site, environment] of Object.entries(ENVIRONMENTS))
    expect(await given(site)).toEqual(byName(sh(`kustomize build apps/${environment}`)));
  expect(folder("bundles")).toEqual(["menu", "pos", "till", "till-staging"]);
  expect(folder("bundles/till-staging")).toEqual(["bundle.yaml", "kustomization.yaml"]);
  expect(parse(fleet.read("bundles/till-staging/kustomization.yaml"))).toMatchObject({
    resources: ["../../apps/base/till"],
    components: ["../../components/team"],
    images: [{ name: "registry.example.com/till", newTag: "2" }],
  });
});

test("the overlays of stores hide neither a new image nor a new annotation in their base @long", async () => {
  const stores = Object.keys(ENVIRONMENTS).flatMap((site, index) => [
    [`clusters/${site}/all.yaml`, kustomization("till", `overlays/${site}`)],
    [
      `overlays/${site}/kustomization.yaml`,
      `resources: [../../base]\ncommonAnnotations: { store: ${site} }\n${index === 0 ? image(7) : ""}`,
    ],
  ]);
  const base = { "base/kustomization.yaml": "resources: [all.yaml]", "base/all.yaml": workload("till") };
  const { ada, sh, write, follow, fleet, folder, given } = await imported({ ...base, ...Object.fromEntries(stores) });
  await follow(await ada.ok(IMPORT));
  expect(folder("rollouts")).toEqual(["till.yaml"]);
  const changed = {
    "base/all.yaml": workload("till")
      .replace("till:1", "till:2")
      .replace("metadata: { labels", "metadata: { annotations: { new: one }, labels"),
  };
  write(changed);
  writeFiles(fleet.folder, changed);
  await ada.ok(["release", "till", ...ADA]);
  for (const site of Object.keys(ENVIRONMENTS))
    expect(await given(site)).toEqual(byName(sh(`kustomize build overlays/${site}`)));
});

test("applications of Argo CD share a base, and only one of them has its Namespace @long", async () => {
  const names = ["till", "menu"];
  const { ada, sh, follow, given, folder } = await imported({
    "root.yaml": names.map((name) => application(name, `source: { ${OWN_REPOSITORY}, path: apps/${name} }`)).join(""),
    "common/kustomization.yaml": "resources: [all.yaml]",
    "common/all.yaml": object("Namespace", "shop", "", ""),
    ...Object.fromEntries(
      names.flatMap((name) => [
        [`apps/${name}/kustomization.yaml`, "resources: [../../common, all.yaml]"],
        [`apps/${name}/all.yaml`, object("ConfigMap", name, "", "")],
      ]),
    ),
  });
  await follow(await ada.ok(IMPORT));
  expect(await given("s-1")).toEqual(
    byName(sh("cat common/all.yaml") + names.map((name) => object("ConfigMap", name)).join("")),
  );
  expect([folder("bundles/menu"), folder("bundles/till")]).toEqual([
    ["bundle.yaml", "kustomization.yaml"],
    ["bundle.yaml", "kustomization.yaml", "patches.yaml"],
  ]);
});

test("what cannot stay is copied, and no patch hides an edit of a base @long", async () => {
  const { ada, sh, follow, fleet, given, secretsAtSite } = await imported({
    "cluster/all.yaml":
      kustomization("till", "sites/till", "postBuild: { substitute: { region: north } }") +
      kustomization("menu", "menu", "postBuild: { substitute: { name: card } }"),
    "sites/till/kustomization.yaml": "resources: [../../base, own.yaml]",
    "sites/till/own.yaml": object("ConfigMap", "own"),
    "base/kustomization.yaml": "resources: [all.yaml, db.yaml]",
    "base/all.yaml": object("ConfigMap", "till", 'data: { text: "hello ${region}" }'),
    "base/db.yaml": object("Secret", "db", "stringData: { pin: hidden }"),
    "menu/kustomization.yaml": "resources: [../cards/all.yaml]",
    "cards/all.yaml": object("ConfigMap", '"${name}"'),
  });
  sh(`${ENCRYPT_SECRET} base/db.yaml`);
  const output = await ada.ok(IMPORT);
  expect(output).toContain("menu has copies of its bases, because no cluster has v1 ConfigMap shop/${name}");
  await follow(output);
  expect(fleet.git("ls-files", "base", "cards", "sites/till")).toBe("base/all.yaml\n");
  const objects = await given("s-1");
  expect(Object.keys(objects).toSorted()).toEqual(["ConfigMap card", "ConfigMap own", "ConfigMap till", "Secret db"]);
  expect([objects["ConfigMap till"]?.["data"], secretsAtSite("till")]).toEqual([
    { text: "hello north" },
    { DB_PIN: "hidden" },
  ]);
  await fleet.write("base/all.yaml", fleet.read("base/all.yaml").replace("hello", "welcome"));
  expect(await ada.refused(["release", "till", "--dry-run"])).toContain("patches.yaml");
});

test("another import follows the bases, keeps the bundles, and replaces no edit @long", async () => {
  const { ada, sh, write, fleet, folder } = await imported({ ...OVERLAYS, ...CLUSTERS });
  const component = "components/team/kustomization.yaml";
  await ada.ok([...IMPORT, "till"]);
  expect(folder("bundles")).toEqual(["pos", "till", "till-staging"]);
  for (const name of ["menu", "menu", "till"]) {
    sh(`echo '# ${name}' >> ${component}`);
    await ada.ok([...IMPORT, name]);
    expect(fleet.read(component)).toBe(sh(`cat ${component}`));
  }
  write({ "clusters/staging/s-1/all.yaml": String(CLUSTERS["clusters/production/s-2/all.yaml"]) });
  await ada.ok(IMPORT);
  expect(fleet.read("bundles/till-staging/kustomization.yaml")).toContain("../../apps/production");
  await fleet.write(component, "# mine\n");
  write({ [component]: COMPONENT });
  expect(await ada.run(IMPORT)).toMatchObject({ code: 1, out: expect.stringContaining(`own version of ${component}`) });
  expect(fleet.read(component)).toBe("# mine\n");
});

test("charts share a file of values, and a second repository does not replace it @long", async () => {
  const repository = (names: readonly string[], text: string): Record<string, string> => ({
    "root.yaml": names
      .map((name) =>
        application(name, `source: { ${OWN_REPOSITORY}, path: chart, helm: { valueFiles: [/common/values.yaml] } }`),
      )
      .join(""),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/templates/all.yaml": object("ConfigMap", '"{{ .Release.Name }}"', "data: { text: {{ .Values.text }} }"),
    "common/values.yaml": `text: ${text}\n`,
  });
  const { ada, follow, fleet, given, settings } = await imported(repository(["till", "menu"], "first"));
  const first = await ada.ok(IMPORT);
  writeFiles(join(fleet.base, "other"), repository(["scale", "screen"], "second"));
  await follow(first + (await ada.ok(["import", "../other"])));
  expect(settings("till").content.values).toContain("../../common/values.yaml");
  expect(await given("s-1")).toMatchObject({
    "ConfigMap till": { data: { text: "first" } },
    "ConfigMap scale": { data: { text: "second" } },
  });
});

test("the import of the fleet repository itself changes none of its files @long", async () => {
  const { ada, fleet } = await imported({});
  writeFiles(fleet.folder, { ...OVERLAYS, ...CLUSTERS });
  fleet.commit("the files of Flux");
  expect(await ada.ok(["import", "."])).toBe(await ada.ok(["import", "."]));
  expect(fleet.git("status", "--porcelain").replaceAll(/^\?\? (?:bundles|rollouts)\/.*\n?/gm, "")).toBe("");
});

test("bundles that the last release has imported keep their manifests, also in another clone @long", async () => {
  const { ada, fleet } = await imported({ ...OVERLAYS, ...CLUSTERS });
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const released = join(releasedPrograms(PREVIOUS_RELEASE, undo), "skerry.js");
  execFileSync(process.execPath, [released, ...IMPORT], { cwd: fleet.folder, stdio: "pipe" });
  fleet.commit("import");
  const list = fleet.read(".skerry/import.d/sites.csv");
  await ada.ok(IMPORT);
  // Only the files with settings change, because they get the defaults of this release.
  const settings = /^ M (?:bundles\/[\w-]+\/bundle|rollouts\/[\w-]+)\.yaml\n/gm;
  expect(fleet.git("status", "--porcelain").replaceAll(settings, "")).toBe("");
  fleet.commit("import again");
  for (const _ of ["in the same clone", "without the records of the import"]) {
    await ada.ok(IMPORT);
    expect([fleet.git("status", "--porcelain"), fleet.read(".skerry/import.d/sites.csv")]).toEqual(["", list]);
    rmSync(join(fleet.folder, ".skerry/import.d"), { recursive: true });
  }
});
