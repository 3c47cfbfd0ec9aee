/** These tests cover the decisions in the import of a fleet that need no other program. */
import { expect, test } from "vitest";
import { type Application, newApplication } from "../../cli/features/import/application.ts";
import { readClusterList, targetOf } from "../../cli/features/import/argo/cluster-list.ts";
import { clusterFolders, foldersInConflict } from "../../cli/features/import/fleet/cluster-folders.ts";
import { environmentsOf } from "../../cli/features/import/fleet/environments.ts";
import { withSharedNames } from "../../cli/features/import/fleet/same-applications.ts";
import { SiteList } from "../../cli/features/import/fleet/site-list.ts";
import { SiteValues } from "../../cli/features/import/fleet/site-values.ts";
import { commonValues, ownValues } from "../../cli/features/import/fleet/variants.ts";
import { sharedRequirements } from "../../cli/features/import/select.ts";
import { readSiteList } from "../../cli/join/site-list.ts";
import type { Json } from "../../shared/kubernetes/kube-object.ts";
import type { Value } from "../../shared/render/variable-values.ts";

test.each([
  ["clusters/a/flux-system/sync clusters/b/flux-system/sync", "a b"],
  ["prod/00/sync prod/01/sync test/00/sync test/01/sync", "prod-00 prod-01 test-00 test-01"],
  ["stores/A_1/flux/till stores/b/flux/till stores/c/menu stores/base/db", "a-1 b c"],
  ["clusters/a/till clusters/all/menu", "a all-2"],
  ["apps/till/east/till apps/till/west/till apps/menu/east/menu apps/menu/west/menu", "east west"],
  ["apps/till/till apps/menu/menu", ""],
])("the entry points %s are of the clusters '%s'", (files, expected) => {
  const found = clusterFolders(files.split(" ").map((file) => ({ id: file.replace(/.*\//, ""), file })));
  expect([...new Set(found.values())].join(" ")).toBe(expected);
});

test.each([
  ["Service", "1 2 -", "s0 s1 s2"],
  ["Service", "1 1", ""],
  ["Service", "1 2 - -", ""],
  ["Namespace", "1 2", ""],
  ["HelmRepository", "1 2", ""],
])("entry points that give one %s the contents %s are of the clusters '%s'", (kind, contents, expected) => {
  const all = contents.split(" ").map((spec, index) => ({
    file: `edge/s${index}/sync.yaml`,
    object: { apiVersion: "v1", kind, metadata: { name: "till" }, spec },
  }));
  const [files, applied] = [all.map(({ file }) => file), all.filter(({ object }) => object.spec !== "-")];
  expect([...foldersInConflict(files, applied).values()].join(" ")).toBe(expected);
});

test("one conflict between different applications does not make them two clusters", () => {
  const files = ["till", "menu"];
  const applied = files.flatMap((file) =>
    [file, "shared"].map((name) => ({
      file,
      object: { apiVersion: "v1", kind: "Service", metadata: { name }, spec: file },
    })),
  );
  expect(foldersInConflict(files, applied).size).toBe(0);
});

test.each([
  ["clusters/staging clusters/production", "staging production"],
  ["clusters/qa/store-1 clusters/store-2 clusters/latest", "qa production production"],
  ["Staging_EU prod-eu prod-us", "staging-eu prod-eu prod-us"],
  ["envs/load envs/store-1 envs/live", "load production live"],
  ["dev-1 dev-2 store-17-prod", "dev dev prod"],
  [`test-lab ${[..."abcdefghijkl"].map((town) => `prod-${town}`).join(" ")}`, `test${" prod".repeat(12)}`],
])("the clusters %s are in the environments %s", (paths, expected) => {
  const names = new Map(paths.split(" ").map((path) => [path, path.split("/")]));
  expect([...environmentsOf(names).values()].join(" ")).toBe(expected);
});

/** The text has the form `cluster:name:content`. */
function applicationOf(text: string): Application {
  const [cluster = "", name = "", content = ""] = text.split(":");
  const place = { file: `apps/${content}/base/all.yaml`, line: 1 };
  const objects = [{ ...place, object: { apiVersion: "v1", kind: "ConfigMap", metadata: { name: content } } }];
  return { ...newApplication(name, "Flux", place), cluster, objects, ids: [name] };
}

test.each([
  ["s-1:s-1-till:a s-2:s-2-till:b", "till till"],
  ["shops-east:till-east:a shops-west:till-west:b", "till till"],
  ["s-1:s-1:till s-2:s-2:till", "till till"],
  ["east:till-prod:a west:till-test:a", "till till"],
  ["logs:logs-agent:a shop:logs-agent:b", "logs-agent logs-agent"],
  ["a:shop:a b:shop-shared:b", "shop shop"],
  ["a:till:a a:a-till:b b:menu:c", "till till-2 menu"],
])("the applications %s get the bundles %s", (given, expected) => {
  expect(
    withSharedNames(given.split(" ").map(applicationOf))
      .map(({ name }) => name)
      .join(" "),
  ).toBe(expected);
});

test("a bundle does not require one that some of its sites lack", () => {
  const all = ["a:till", "a:db", "a:cache", "b:till", "b:db"].map(applicationOf);
  for (const each of all) each.dependsOn = each.name === "till" ? ["db", "cache"] : [];
  expect(sharedRequirements(all, new Set(["db", "cache"])).get("till")).toEqual(["db"]);
});

test.each<[Json, Json, Record<string, Value[]>]>([
  [{ replicas: 1 }, { replicas: 2 }, { REPLICAS: [1, 2] }],
  [{ storeId: "a", same: "a" }, { storeId: "", same: "" }, { STORE_ID: ["a", ""] }],
  [
    [{ name: "TZ", value: "a" }],
    [
      { name: "X", value: "x" },
      { name: "TZ", value: "b" },
    ],
    { TZ: ["a", "b"] },
  ],
  [{ file: "a: 1\ntown: Bonn\n" }, { file: "a: 1\ntown: Ulm\n" }, { TOWN: ["Bonn", "Ulm"] }],
  [{ args: ["--store=7"] }, { args: ["--store=8"] }, { STORE: ["7", "8"] }],
  [{ image: "a", password: "a" }, { image: "b", password: "b" }, {}],
  [{ port: 80, on: true }, { port: "http", on: false }, {}],
  [{ text: "$${A}" }, { text: "b" }, {}],
])("%j and %j give the site values %j", (a, b, expected) => {
  const site = new SiteValues();
  const results = site.extract([a, b], ["till"]);
  expect(Object.fromEntries(site.variables)).toEqual(expected);
  for (const name of Object.keys(expected))
    for (const each of results) expect(JSON.stringify(each)).toContain(`\${${name}}`);
});

test("the common Helm values have nothing that differs", () => {
  const all = [{ a: { b: 1, c: [1] }, d: null }, { a: { b: 1, c: [1, 2] } }];
  const common = commonValues(all);
  expect([common, ...all.map((each) => ownValues(each, common))]).toEqual([
    { a: { b: 1 } },
    { a: { c: [1] }, d: null },
    { a: { c: [1, 2] } },
  ]);
});

function listWith(value: Value | undefined, before = "") {
  const list = new SiteList(before, "sites.csv", [], new Map([["east", { host: "big" }]]), new Set());
  const site = { labels: { "bundle/till": "enabled" }, values: new Map([["V", value]]), variables: new Map() };
  list.setBundle({ name: "till", sites: new Map([["east", site]]) });
  return readSiteList(list.format().text, "sites.csv");
}

test.each([7, false, "7", "007", "True", "", " a  b ", 'a,"b";c', "=1+1", "a;-b", "a\nb", "Köln 東京 e\u0301", "'1"])(
  "the list of sites keeps the value %j",
  (value) => {
    expect(listWith(value)).toMatchObject([{ site: "east", labels: { host: "big" }, values: { till: { V: value } } }]);
  },
);

test.each(["Site,Bundles,Old-Cluster,Ring", "Site ID;Bundle;label:old-cluster;RING"])(
  "another import reads the header %s as `join create` does, and keeps a copied row",
  (header) => {
    const before = `${header}\ns-9,db,east,lab\ns-10,db,east,shop\n`.replaceAll(",", header.includes(";") ? ";" : ",");
    const list = new SiteList(before, "sites.csv", [], new Map(), new Set());
    expect(list.siteOf("east")).toBe("s-9");
    expect(listWith(1, before)).toMatchObject([
      { site: "s-9", bundles: ["db", "till"], labels: { ring: "lab", "old-cluster": "east" } },
      { site: "s-10", bundles: ["db"], labels: { ring: "shop" } },
    ]);
  },
);

test("another import warns of a list that `join create` refuses, and refuses only to lose cells", async () => {
  const read = (text: string) => new SiteList(text, "sites.csv", [], new Map(), new Set());
  const text = "site,bundles,Opening hours\ns-1,db,late\n";
  expect(read(text).format().text).toBe(text);
  expect(await read(text).warnings()).toEqual([expect.stringContaining("Opening hours cannot be a label")]);
  expect(() => read("site,bundles\ns-1,db,lost\n")).toThrow("the row has 3 cells");
  expect(() => read("shop,apps\ns-1,db\n")).toThrow("there is no column site");
});

test("another import keeps what people have written into the list, and other bundles", () => {
  const before = "site;bundles;old-cluster;serial;value:till/V;value:till/GONE;value:db/V\ns-9;db;east;PF3;own;a;1\n";
  const labels = { "old-cluster": "east", "bundle/till": "enabled" };
  expect(listWith(undefined, before)).toEqual([
    {
      site: "s-9",
      serial: "PF3",
      bundles: ["db", "till"],
      groups: [],
      labels,
      values: { db: { V: 1 }, till: { V: "own" } },
    },
  ]);
});

test.each([
  ["value:till\na,till,b", "must name a bundle and a variable"],
  ["value:till/A,value:till/A\na,till,b,c", "two columns till/A"],
  [`value:till/A\na,till,${"b".repeat(1025)}`, "value:till/A"],
])("a wrong column of values is refused (%#)", (text, message) => {
  expect(() => readSiteList(`site,bundles,${text}`, "sites.csv")).toThrow(message);
});

test("Argo CD's Secrets give the clusters without their credentials", () => {
  const data = { name: btoa("east"), server: btoa("https://east.example"), config: btoa("hidden") };
  const items = [{ apiVersion: "v1", kind: "Secret", metadata: { name: "a", labels: { ring: "lab" } }, data }];
  const clusters = readClusterList(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "clusters.json");
  expect(clusters).toMatchObject([{ name: "east", labels: { ring: "lab" } }, { name: "in-cluster" }]);
  expect(JSON.stringify(clusters)).not.toContain("hidden");
  const servers = ["https://east.example/", "https://west.example:6443", "https://kubernetes.default.svc"];
  expect(servers.map((server) => targetOf(clusters, "", server))).toEqual(["east", "west.example", undefined]);
});

test.each([
  ["[]", "lists no cluster"],
  ["{ token: [hidden", "neither YAML nor JSON"],
  ["SERVER NAME", "must be"],
])("%j is no list of clusters", (text, message) => {
  expect(() => readClusterList(text, "clusters.json")).toThrow(message);
});
