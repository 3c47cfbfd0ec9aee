/** Hooks of the real helm, as a build converts them and an agent runs them. */
import { describe, expect, test } from "vitest";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { matchesObject } from "../../../shared/kubernetes/object-selector.ts";
import { ROOT_YAML } from "../fleet-fixture.ts";
import { type BuildResult, bundleYaml, chart, configMap, deployment, job, useChartFleet } from "./chart-fleet.ts";

const { build } = useChartFleet({}, ROOT_YAML.replace('"*.apps"', '"*.apps", "*.batch"'));

const [PRE, POST] = ["pre-install,pre-upgrade", "post-upgrade, post-install"];
const hook = (name: string, events: string, more = "") =>
  `name: ${name}, annotations: { helm.sh/hook: "${events}", ${more} }`;
const weight = (number: number) => `helm.sh/hook-weight: "${number}"`;
const object = (kind: string, metadata: string) => `apiVersion: v1\nkind: ${kind}\nmetadata: { ${metadata} }\n`;
const documents = (...texts: string[]) => texts.join("---\n");

/** The objects that each phase selects. */
function order({ manifest, objects }: BuildResult): string[] {
  return (manifest?.phases ?? []).map(({ objects: selector }) => {
    const selected = objects.map(refOf).filter((ref) => selector !== undefined && matchesObject(selector, ref));
    return selected.map(({ kind, name }) => `${kind} ${name}`).join(", ") || "all others";
  });
}

describe("hooks for install and upgrade", () => {
  const template = documents(
    deployment("till"),
    job(hook("migrate", PRE, "helm.sh/hook-delete-policy: hook-succeeded, team: till")),
    job(hook("backup", PRE)),
    job(hook("seed", PRE, weight(10))),
    object(
      "ServiceAccount",
      hook("migrate", `${PRE},${POST},pre-delete`, "helm.sh/hook-delete-policy: hook-succeeded"),
    ),
    object("ConfigMap", hook("script", PRE, weight(-5))),
  );

  test("run one by one in Helm's order, after the bundle's own configuration, and at agents of all versions", async () => {
    const built = await build({
      ...chart(template, "{}", "", "manifests: own"),
      "own/a.yaml": documents(configMap("a: b", "db, namespace: shop"), job("name: report, namespace: shop")),
    });
    expect([built.err, built.manifest?.minAgent]).toEqual([[], undefined]);
    expect(order(built)).toEqual([
      "ConfigMap db",
      "ConfigMap script",
      "Job backup",
      "ServiceAccount migrate",
      "Job migrate",
      "Job seed",
    ]);
    const annotations = built.objects.flatMap(({ metadata }) => metadata["annotations"] ?? []);
    expect(annotations).toEqual([{ "skerry.dev/restart-on-change": "true" }, { team: "till" }]);
  });

  test("that run after the other objects need agents of 0.4.0", async () => {
    const built = await build(
      chart(documents(deployment("till"), job(hook("warm", POST)), job(hook("migrate", PRE))), "{}"),
    );
    expect([built.err, built.manifest?.minAgent]).toEqual([[], "0.4.0"]);
    expect(order(built)).toEqual(["Job migrate", "all others", "Job warm"]);
  });

  test("keep their order around the phases of bundle.yaml", async () => {
    const phases = `phases:
  - { name: database, objects: { name: db } }
  - { name: job-backup, objects: { kind: Job, name: migrate }, noReturn: true }`;
    const built = await build(chart(documents(template, deployment("db")), "{}", phases));
    expect(built.err).toEqual([]);
    expect(order(built)).toEqual([
      "Deployment db",
      "ConfigMap script",
      "Job backup",
      "ServiceAccount migrate",
      "Job migrate",
      "Job seed",
    ]);
    expect(built.manifest?.phases?.map(({ noReturn }) => noReturn).indexOf(true)).toBe(4);
  });
});

test("a hook that runs at another time at some sites is refused", async () => {
  const overlays = "overlays: [{ sites: { size: large }, values: large.yaml }]";
  const files = chart(job(hook("migrate", "{{ .Values.events }}")), `events: ${PRE}`, overlays);
  const { err } = await build({ ...files, "large.yaml": `events: ${POST}` });
  expect(err).toEqual([expect.stringMatching(/^unsupported: .* with different hooks .* Job migrate/)]);
});

test("each hook that a site would run in another way is refused, with the reason", async () => {
  const refused = {
    install: [job(hook("install", "post-install")), "the same at an installation and at an upgrade"],
    upgrade: [job(hook("upgrade", "pre-upgrade")), "the same at an installation and at an upgrade"],
    mixed: [job(hook("mixed", "post-install,pre-upgrade")), "the same at an installation and at an upgrade"],
    twice: [job(hook("twice", `${PRE},${POST}`)), "once for each version"],
    back: [job(hook("back", `${PRE},pre-rollback`)), "not in a rollback"],
    uninstall: [job(hook("uninstall", "pre-delete")), "only for a new version"],
    pod: [object("Pod", hook("pod", PRE)), "not a Pod"],
    temporary: [
      object("Service", hook("temporary", PRE, "helm.sh/hook-delete-policy: hook-succeeded")),
      "would keep it",
    ],
  };
  const template = documents(deployment("till"), ...Object.values(refused).map(([text = ""]) => text));
  const { err } = await build(chart(template, "{}"));
  expect(err).toHaveLength(8);
  for (const [name, [, reason]] of Object.entries(refused)) {
    expect(err).toContainEqual(
      expect.stringMatching(`^unsupported: the Helm hook .*${reason}.*list ${name} under skipHooks`),
    );
  }
  const skipped = await build(chart(template, "{}", "", `skipHooks: [${Object.keys(refused).join(", ")}]`));
  expect([skipped.err, skipped.objects.length, skipped.manifest?.phases]).toEqual([[], 1, undefined]);
});

describe("a hook in a plain manifest means the same as in a chart", () => {
  const plain = (text: string, content = "manifests: own") => ({
    "bundle.yaml": bundleYaml(`${content}, namespace: shop`),
    "own/all.yaml": text,
    "kustomization.yaml": "resources: [own/all.yaml]",
  });
  const meaning = (built: BuildResult) => ({
    code: built.code,
    errors: built.err.map((line) => line.split(" (")[0]),
    objects: built.objects.toSorted((a, b) => a.kind.localeCompare(b.kind)),
    order: order(built),
  });

  test.each([
    [PRE, 0, 2],
    [POST, 0, 2],
    ["test", 0, 1],
    ["pre-install", 1, 0],
    ["post-upgrade", 1, 0],
    ["pre-delete", 1, 0],
    [`${PRE},pre-rollback`, 1, 0],
  ])("%s", async (events, code, count) => {
    const text = documents(deployment("till"), job(hook("setup", events)));
    const inManifest = meaning(await build(plain(text)));
    expect([inManifest.code, inManifest.objects.length]).toEqual([code, count]);
    expect(inManifest).toEqual(meaning(await build(chart(text, "{}"))));
  });

  test("also in a kustomization, and with skipHooks", async () => {
    const text = documents(deployment("till"), job(hook("migrate", PRE)), job(hook("seed", "pre-install")));
    const built = await build(plain(text, "kustomize: ., skipHooks: [seed]"));
    expect([built.err, built.objects.length, order(built)]).toEqual([[], 2, ["Job migrate"]]);
  });
});
