/**
 * These tests import several clusters, run the printed commands, and render the published bundles.
 */
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { chartYaml, DIGEST } from "../build/chart-fleet.ts";
import {
  application,
  byName,
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  OWN_REPOSITORY,
  OWN_SOURCE,
  object,
  oldFleet,
  useImportTools,
  workload,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const SITES = ["s-1", "s-2", "s-3"];
const LIST = ".skerry/import.d/sites.csv";
const TILL = { "apps/till/all.yaml": object("ConfigMap", "till", 'data: { store: "${STORE}" }') };
const withStore = (site: string): string => `postBuild: { substitute: { STORE: ${site} } }`;

function forSites(files: (site: string, number: number) => Record<string, string>): Record<string, string> {
  return Object.assign({}, ...SITES.map((site, index) => files(site, index + 1)));
}

test.each<[string, Record<string, string>]>([
  ["files", forSites((site) => ({ [`stores/${site}.yaml`]: kustomization("till", "apps/till", withStore(site)) }))],
  [
    "known only by their conflicts",
    forSites((site) => ({ [`edge/${site}/all.yaml`]: kustomization(`${site}-till`, "apps/till", withStore(site)) })),
  ],
  [
    "known only by the conflicts of their Applications",
    forSites((site) => ({
      [`edge/${site}/all.yaml`]: application(`${site}-till`, `source: { ${OWN_REPOSITORY}, path: own/${site} }`),
      [`own/${site}/all.yaml`]: object("ConfigMap", "till", `data: { store: ${site} }`),
    })),
  ],
  [
    "bootstrapped under their own names, next to a template",
    forSites((site) => ({
      "edge/template/flux-system/gotk-sync.yaml": kustomization("new", "edge/NAME"),
      [`edge/${site}/flux-system/gotk-sync.yaml`]: kustomization(site, `edge/${site}`),
      [`edge/${site}/till.yaml`]: kustomization("till", "apps/till", withStore(site)),
    })),
  ],
  [
    "overlays of a base",
    {
      "base/all.yaml": kustomization("flux-system", "none") + kustomization("till", "apps/till", withStore('"${ID}"')),
      "base/kustomization.yaml": "resources: [all.yaml]",
      ...forSites((site, number) => ({
        [`clusters/${site}/kustomization.yaml`]: `{ resources: [${number === 3 ? "../s-2" : "../../base"}], patches: [{ path: own.yaml }] }`,
        [`clusters/${site}/own.yaml`]: kustomization(
          "flux-system",
          `clusters/${site}`,
          `postBuild: { substitute: { ID: ${site} } }`,
        ),
      })),
    },
  ],
  [
    "targets of kubeConfig",
    forSites((site) => ({
      [`hub/${site}.yaml`]: kustomization(
        site,
        "apps/till",
        `kubeConfig: { secretRef: { name: ${site}-kubeconfig } }\n  ${withStore(site)}`,
      ),
    })),
  ],
])("clusters that are %s give one bundle, and each site its own value @long", async (_, files) => {
  const { ada, follow, atSite, settings } = await oldFleet({ ...TILL, ...files });
  const output = await ada.ok(IMPORT);
  expect(output).toMatch(/Found 3 clusters.*till in s-1, s-2, s-3: 1 object.*Imported 1 of 1 /s);
  expect(settings("till").variables).toEqual({ STORE: {} });
  await follow(output);
  for (const site of SITES) expect((await atSite("till", site))["ConfigMap till"]?.["data"]).toEqual({ store: site });
});

test("each site gets what kustomize builds for its cluster, and its own secret", async () => {
  const { ada, sh, follow, atSite, secretsAtSite, fleet } = await oldFleet({
    "base/kustomization.yaml": "resources: [all.yaml]",
    "base/all.yaml": workload("till", "envFrom: [{ configMapRef: { name: env } }]"),
    "stores/s-3/more.yaml": object("ConfigMap", "more", 'data: { script: "echo ${REPLICAS}" }'),
    ...forSites((site, number) => ({
      [`clusters/${site}/all.yaml`]:
        kustomization(`${site}-till`, `stores/${site}`) + (number < 3 ? kustomization("db", `db/${site}`) : ""),
      [`db/${site}/all.yaml`]: object("Secret", "db", `stringData: { pin: hidden-${site} }`),
      [`stores/${site}/kustomization.yaml`]: `resources: [../../base${number === 3 ? ", more.yaml" : ""}]
replicas: [{ name: till, count: ${number} }]
commonAnnotations: { number: "0${number}", town: ' Köln,  "${number}"' }
images: [{ name: registry.example.com/till, newTag: "${number % 2}", digest: "${DIGEST}" }]
configMapGenerator: [{ name: env, namespace: shop, literals: [STORE=${site}] }]`,
    })),
  });
  sh(`for file in db/*/all.yaml; do ${ENCRYPT_SECRET} $file; done`);
  await follow(await ada.ok(IMPORT));
  for (const site of SITES) expect(await atSite("till", site)).toEqual(byName(sh(`kustomize build stores/${site}`)));
  expect(SITES.map((site) => secretsAtSite("db", site))).toEqual([
    { DB_PIN: "hidden-s-1" },
    { DB_PIN: "hidden-s-2" },
    {},
  ]);
  expect(fleet.read("rollouts/db.yaml")).toContain("sites: { bundle/db: enabled }");
  expect(JSON.parse(fleet.read("sites/s-3.json")).bundles).toEqual(["pos", "till"]);
});

test("charts keep their differences as variables, as values files, or else as patches @long", async () => {
  const templates = {
    passes: 'data: { store: "{{ .Values.store }}", large: "{{ .Values.large }}" }',
    computes: 'data: { store: "{{ required "store" .Values.store | upper }}" }',
    differs: 'data: { store: "{{ .Values.store }}", version: "{{ .Chart.Version }}" }',
  };
  const chartOf = (name: string, site: string): string =>
    `charts/${name}-${name === "differs" && site === "s-1" ? 2 : 1}`;
  const files = Object.entries(templates).map(([name, data]) =>
    forSites((site) => ({
      [`${chartOf(name, site)}/Chart.yaml`]: chartYaml(name, `${chartOf(name, site).at(-1)}.0.0`),
      [`${chartOf(name, site)}/templates/all.yaml`]: object("ConfigMap", name, data),
      [`hub/${site}/${name}/release.yaml`]: helmRelease(
        name,
        `chart: { spec: { chart: ${chartOf(name, site)}, ${OWN_SOURCE} } }
  kubeConfig: { secretRef: { name: kubeconfig } }
  values: { store: ${site}, large: ${site === "s-3"} }`,
        `namespace: ${site}`,
      ).concat(`  targetNamespace: shop\n  releaseName: ${name}\n`),
    })),
  );
  const { ada, sh, follow, atSite, settings } = await oldFleet(
    Object.assign({ "hub/flux.yaml": kustomization("flux-system", "hub") }, ...files),
  );
  const output = await ada.ok(IMPORT);
  expect(output).toContain("differs has the charts of s-2, and patches for the other clusters");
  expect(settings("passes").variables).toEqual({ STORE: {} });
  expect(settings("computes").overlays).toMatchObject(SITES.map((site) => ({ values: `values/like-${site}.yaml` })));
  await follow(output);
  for (const name of Object.keys(templates)) {
    for (const site of SITES) {
      const expected = sh(`helm template ${name} ${chartOf(name, site)} --set store=${site},large=${site === "s-3"}`);
      expect(await atSite(name, site)).toEqual(byName(expected));
    }
  }
});

test("Argo CD's generators take the clusters from a file @long", async () => {
  const spec = `spec:
  goTemplate: true
  generators:
    - merge:
        mergeKeys: [server]
        generators:
          - clusters: { selector: { matchLabels: { type: store } }, values: { size: small, id: "{{ .name }}" } }
          - list: { elements: [{ server: "https://s-2.example", values: { size: large } }, { server: other }] }
  template:
    metadata: { name: "{{ .name | normalize }}-till" }
    spec:
      destination: { server: "{{ .server }}", namespace: shop }
      source: { ${OWN_REPOSITORY}, path: chart, helm: { valuesObject: { text: '{{ upper .values.id }} is {{ .values.size }}' } } }`;
  const clusters = SITES.map((name) => ({
    name,
    server: `https://${name}.example`,
    labels: { type: name === "s-3" ? "depot" : "store" },
  }));
  const { ada, follow, atSite, fleet } = await oldFleet({
    "root.yaml": application("root", `source: { ${OWN_REPOSITORY}, path: sets }`),
    "sets/till.yaml": object("ApplicationSet argoproj.io/v1alpha1", "till", spec),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/templates/all.yaml": object("ConfigMap", '"{{ .Release.Name }}"', "data: { text: {{ .Values.text }} }"),
    "../clusters.json": JSON.stringify(clusters),
  });
  expect(await ada.run(IMPORT)).toMatchObject({ code: 1, out: expect.stringContaining("--clusters FILE") });
  await follow(await ada.ok([...IMPORT, "--clusters", "../clusters.json"]));
  expect(readdirSync(join(fleet.folder, "bundles"))).toEqual(["pos", "till"]);
  for (const [site, text] of Object.entries({ "s-1": "S-1 is small", "s-2": "S-2 is large" })) {
    expect(Object.values(await atSite("till", site))).toMatchObject([
      { metadata: { name: `${site}-till` }, data: { text } },
    ]);
  }
  expect(fleet.read(LIST)).not.toContain("s-3");
});

test("a cluster never gets the value of another, and a broken one holds back no other", async () => {
  const fromCluster = "postBuild: { substituteFrom: [{ kind: ConfigMap, name: site }] }";
  const { ada, fleet, settings } = await oldFleet({
    ...TILL,
    ...forSites((site) => ({
      [`clusters/${site}/all.yaml`]: kustomization("till", site === "s-3" ? "none" : "apps/till", fromCluster),
    })),
    "clusters/s-1/site.yaml": object("ConfigMap", "site", "data: { STORE: first }", "namespace: flux-system"),
  });
  const { code, out } = await ada.run(IMPORT);
  expect([code, settings("till").variables]).toEqual([1, { STORE: {} }]);
  expect(out).toMatch(/fill in the column value:till\/STORE.*Not imported:\n {2}till in s-3:.*1 more for only some/s);
  expect(fleet.read(LIST)).toMatch(/\ns-1,.*,first\ns-2,.*,\n$/);
});

test("the import of one cluster names the others, and does not replace their bundles @long", async () => {
  const { ada, sh, settings } = await oldFleet({
    ...TILL,
    ...forSites((site) => ({ [`clusters/${site}/all.yaml`]: kustomization("till", "apps/till", withStore(site)) })),
  });
  sh("git init --quiet");
  const one = (site: string): string[] => ["import", `../old/clusters/${site}`];
  expect(await ada.ok(one("s-1"))).toContain("also has the clusters clusters/s-2, clusters/s-3");
  expect(await ada.run(one("s-2"))).toMatchObject({ code: 1, out: expect.stringContaining("from clusters/s-1") });
  expect(settings("till").variables).toEqual({ STORE: { default: "s-1" } });
  expect(await ada.ok(IMPORT)).toContain("from clusters/s-1, and this import has replaced it");
  expect(await ada.run(one("s-1"))).toMatchObject({ code: 1, out: expect.stringContaining("the whole repository") });
  expect(settings("till").variables).toEqual({ STORE: {} });
});

test("each cluster gets the branch that it follows @long", async () => {
  const cluster = (branch: string): string =>
    kustomization("till", "till") +
    object(
      "GitRepository source.toolkit.fluxcd.io/v1",
      "flux-system",
      `spec: { url: "https://localhost/gitops", ref: { branch: ${branch} } }`,
      "namespace: flux-system",
    );
  const { ada, sh, fleet } = await oldFleet({
    "clusters/s-1/all.yaml": cluster("main"),
    "clusters/s-2/all.yaml": cluster("live"),
    "till/all.yaml": object("ConfigMap", "till", "data: { menu: winter }"),
  });
  const commit = "git add .; git -c user.name=a -c user.email=a@example.com commit -qm x";
  sh(`git init -qb main; ${commit}; git branch live; sed -i s/winter/spring/ till/all.yaml; ${commit}`);
  await ada.ok(IMPORT);
  expect(fleet.read(LIST)).toMatch(/\ns-1,.*,spring\ns-2,.*,winter\n$/);
});

test("all clusters share one download of a remote resource @long", async () => {
  let downloads = 0;
  const server = createServer((_, response) => {
    downloads += 1;
    response.end(object("ConfigMap", "till"));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/till.yaml`;
  const { ada } = await oldFleet(
    forSites((site) => ({
      [`clusters/${site}/all.yaml`]: application("till", `source: { ${OWN_REPOSITORY}, path: own/${site} }`),
      [`own/${site}/kustomization.yaml`]: `resources: ["${url}"]`,
    })),
  );
  expect(await ada.ok(IMPORT)).toContain("till in s-1, s-2, s-3: 1 object");
  expect(downloads).toBe(1);
});
