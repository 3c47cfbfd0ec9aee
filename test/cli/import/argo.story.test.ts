import { expect, test } from "vitest";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../../shared/kubernetes/object-selector.ts";
import { chartYaml, DIGEST } from "../build/chart-fleet.ts";
import {
  application,
  byName,
  DESTINATION,
  ENCRYPT,
  OWN_REPOSITORY,
  object,
  oldFleet,
  useImportTools,
  workload,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const wave = (number: number): string => `annotations: { argocd.argoproj.io/sync-wave: "${number}" }`;

test("an app of apps keeps its order, its sync waves and its ignored fields", async () => {
  const job = (hook: string): string => `---
apiVersion: batch/v1
kind: Job
metadata: { generateName: ${hook.toLowerCase()}-, annotations: { argocd.argoproj.io/hook: ${hook} } }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: a, image: "job:1@${DIGEST}" }] } } }
`;
  const { ada, sh, follow, atSite, laterSettings, fleet } = await oldFleet({
    "root.yaml": application("root", `source: { ${OWN_REPOSITORY}, path: apps }`),
    "apps/all.yaml":
      application(
        "base",
        `source: { ${OWN_REPOSITORY}, path: base, kustomize: { namePrefix: shop-, commonLabels: { team: a }, replicas: [{ name: cache, count: 2 }], images: ["registry.example.com/till=localhost:5000/cache@${DIGEST}"] } }`,
        wave(-1),
      ) +
      application(
        "till",
        `source: { ${OWN_REPOSITORY}, path: till, directory: { recurse: true, exclude: "{*.skip.yaml,x}" } }, ignoreDifferences: [
    { group: apps, kind: Deployment, name: till, jsonPointers: [/spec/replicas], jqPathExpressions: ['.spec.template.spec.containers[] | select(.name == "main") | .env', '..|.a'], managedFieldsManagers: [hpa] }]`,
      ),
    "apps/unused/old.yaml": application("old", `source: { ${OWN_REPOSITORY}, path: till }`),
    "base/kustomization.yaml": "resources: [all.yaml]\n",
    "base/all.yaml": workload("cache"),
    "till/all.yaml":
      workload("till", "", "") +
      workload("db", "", wave(-1)) +
      object("ConfigMap", "db-settings", "", wave(-1)) +
      object("ConfigMap", "late", "", wave(5)),
    "till/more/hooks.yaml": job("PostSync") + job("PreSync") + job("SyncFail"),
    "till/more/a.skip.yaml": object("ConfigMap", "skipped"),
  });
  const output = await ada.ok(IMPORT);
  for (const text of [
    "Job shop/presync runs again",
    "hooks.yaml:12: batch/v1 Job shop/syncfail is left out",
    "`..|.a` of ignoreDifferences is not converted",
    "managedFieldsManagers",
    "after the takeover, uncomment `requires`",
    "apps/unused/old.yaml:2: the Application old is left out",
  ]) {
    expect(output).toContain(text);
  }
  expect(laterSettings("till")).toMatchObject({
    requires: [{ bundle: "base" }],
    drift: { ignore: [{ name: "till", paths: ["/spec/replicas", "/spec/template/spec/containers/0/env"] }] },
  });
  await follow(output);
  // A site refuses even the dry run of a version whose required bundles it has not taken over.
  expect(fleet.newest("till").requires ?? []).toEqual([]);
  const phases = Object.values(await atSite("till")).map((each) => [
    each.metadata.name,
    phaseOf(refOf(each), fleet.newest("till").phases ?? []),
  ]);
  expect(Object.fromEntries(phases)).toEqual({ presync: 0, "db-settings": 1, db: 2, till: 3, late: 4, postsync: 5 });
  const edits = [
    "set nameprefix shop-",
    "add label team:a",
    "set replicas cache=2",
    `set image registry.example.com/till=localhost:5000/cache@${DIGEST}`,
  ];
  expect(await atSite("base")).toEqual(
    byName(sh(`cd base; ${edits.map((each) => `kustomize edit ${each};`).join("")} kustomize build`)),
  );
});

test("a chart from a tag of another repository gets its values in Argo CD's order @long", async () => {
  const { ada, sh, write, follow, atSite, secretsAtSite, fleet } = await oldFleet({
    "../other/chart/Chart.yaml": `${chartYaml("till", "1.0.0")}dependencies: [{ name: db, version: 1.0.0, repository: "file://../db" }]\n`,
    "../other/chart/templates/all.yaml": object(
      "ConfigMap",
      '"{{ .Release.Name }}"',
      'data: { all: {{ omit .Values "db" | toJson | quote }} }',
    ),
    "../other/chart/large.yaml": "{ a: 1, b: 1, c: 1, d: 1, text: '$${x} ${y}' }\n",
    "../other/db/Chart.yaml": chartYaml("db", "1.0.0"),
    "../other/db/templates/all.yaml": object("Secret", "db", "stringData: { password: {{ quote .Values.password }} }"),
    "values/till.yaml": "{ b: 2, c: 2, d: 2, db: { password: hidden } }\n",
  });
  const expected = byName(
    sh(`cp -r ../other ../copy; cd ../copy/chart; helm dependency build >/dev/null
    helm template front . -f large.yaml -f ../../old/values/till.yaml --set 'c=3,d=4,e=x\\,till,f={1,b}' --set-string g=5`),
  );
  sh(`${ENCRYPT} --encrypted-regex password values/till.yaml; cd ../other; git init -q; git add .
    commit='git -c user.name=a -c user.email=a@example.com commit -qam x'; $commit; git tag v1.2.0; echo '{}' > chart/large.yaml; $commit; git tag v2.0.0`);
  write({
    "till.yaml": application(
      "till",
      `sources: [{ ${OWN_REPOSITORY}, ref: own }, { repoURL: "file://${fleet.base}/other", targetRevision: 1.x, path: chart, helm: {
    releaseName: front, valueFiles: [large.yaml, $own/values/till.yaml], valuesObject: { c: 3, d: 3 },
    parameters: [{ name: d, value: "4" }, { name: e, value: "x,$ARGOCD_APP_NAME" }, { name: f, value: "{1,b}" }, { name: g, value: "5", forceString: true }] } }]`,
    ),
  });
  const output = await ada.ok(IMPORT);
  expect(output).toContain("till: 2 objects, compared only with an imitation of Argo CD.");
  await follow(output);
  expect((await atSite("till"))["ConfigMap front"]).toEqual(expected["ConfigMap front"]);
  expect(secretsAtSite("till")).toEqual({ FRONT_DB_PASSWORD: "hidden" });
});

test("an ApplicationSet is expanded, helmCharts stay charts, and the rest is named @long", async () => {
  const set = (name: string, generator: string): string =>
    object(
      "ApplicationSet argoproj.io/v1alpha1",
      name,
      `spec:
  generators: [${generator}]
  template: { metadata: { name: "{{path.basename}}" }, spec: { ${DESTINATION}, source: { ${OWN_REPOSITORY}, path: "{{path}}" } } }`,
    );
  const { ada, sh, follow, atSite, settings } = await oldFleet({
    "all.yaml":
      set(
        "apps",
        `{ git: { ${OWN_REPOSITORY}, directories: [{ path: "apps/*" }, { path: apps/old, exclude: true }] } }`,
      ) +
      set("everywhere", "{ clusters: {} }") +
      application("plugin", `source: { ${OWN_REPOSITORY}, path: apps/old, plugin: { name: a } }`),
    "apps/old/all.yaml": object("ConfigMap", "old"),
    "apps/jsonnet/main.jsonnet": "[]",
    "apps/till/kustomization.yaml":
      "helmCharts: [{ name: till, releaseName: front, valuesInline: { mode: live } }]\nreplicas: [{ name: till, count: 2 }]\n",
    "apps/till/charts/till/Chart.yaml": chartYaml("till", "1.0.0"),
    "apps/till/charts/till/values.yaml": "mode: test\n",
    "apps/till/charts/till/templates/all.yaml": workload("till", 'args: ["{{ .Values.mode }}"]'),
  });
  const { code, out } = await ada.run(IMPORT);
  expect([code, out]).toEqual([1, expect.stringContaining("Imported 1 of 4 applications.")]);
  expect(out).toMatch(/all\.yaml:9: .*the generator clusters.*main\.jsonnet:1: .*Jsonnet.*all\.yaml:16: .*no plugin/s);
  expect(settings("till").content).toMatchObject({ helm: "charts/front", releaseName: "front" });
  await follow(out);
  expect(await atSite("till")).toEqual(byName(sh("kustomize build --enable-helm apps/till")));
});

test("a parent whose remote resource is missing does not hold back its Applications", async () => {
  const { ada } = await oldFleet({
    "root.yaml": application("root", `source: { ${OWN_REPOSITORY}, path: apps }`),
    "apps/kustomization.yaml": `resources:\n  - till.yaml\n  - file:///none.git\npatches: [{ path: patch.yaml }]\n`,
    "apps/patch.yaml": object("ConfigMap", "remote"),
    "apps/till.yaml": application("till", `source: { ${OWN_REPOSITORY}, path: till }`),
    "till/all.yaml": object("ConfigMap", "till"),
  });
  expect((await ada.run(IMPORT)).out).toMatch(
    /till: 1 object.*till\.yaml:2: root cannot be rendered.*kustomization\.yaml:3: a remote resource cannot be downloaded/s,
  );
});
