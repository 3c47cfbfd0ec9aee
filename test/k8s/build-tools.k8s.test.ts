import { execFile, execFileSync } from "node:child_process";
import { mkdir, readFile, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { parse } from "yaml";
import { setDefaultNamespace } from "../../cli/build/content/default-namespace.ts";
import { builtInApis } from "../../cli/build/content/helm-capabilities.ts";
import type { ObjectFile } from "../../cli/build/content/manifests.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { type FleetFixture, fleetFixture } from "../cli/fleet-fixture.ts";
import { DIGEST, IMAGE } from "../shared/render/sample.ts";
import { examplesOf } from "../support/doc-examples.ts";
import { findBinaries } from "./binaries.ts";
import { findBuildTools } from "./build-tools.ts";
import { type ExistingCluster, existingCluster, TEMPLATES } from "./other-tools.ts";
import { sitesOfThisRun } from "./sites.ts";

const GIT = execFileSync("sh", ["-c", "command -v git"]).toString().trim();
const PATH = process.env["PATH"] ?? "";
const fleets: FleetFixture[] = [];

afterEach(async () => {
  vi.unstubAllEnvs();
  await Promise.all(fleets.splice(0).map((fleet) => fleet.remove()));
});

/** Builds a bundle of these files with only these tools on the PATH. */
async function build(files: Record<string, string>, tools: Record<string, string>) {
  const fleet = await fleetFixture();
  fleets.push(fleet);
  fleet.git("rm", "-r", "--quiet", "bundles");
  for (const [path, text] of Object.entries(files)) await fleet.write(path, text);
  fleet.commit("content");
  // The manifest contains the URL of `origin`.
  fleet.git("remote", "set-url", "origin", "https://git.example.com/fleet.git");
  const bin = join(fleet.base, "bin");
  await mkdir(bin);
  for (const [name, file] of Object.entries({ git: GIT, ...tools })) await symlink(file, join(bin, name));
  vi.stubEnv("PATH", bin);
  const { code, out, err } = await fleet.skerry("bundle", "build", "bundles/pos");
  vi.stubEnv("PATH", PATH);
  const body = code === 0 ? await readFile(out[1] ?? "", "utf8") : "{}";
  const manifest = JSON.parse(body) as BundleManifest;
  const objects = await Promise.all(
    (manifest.files ?? []).map(async ({ path }) => {
      return JSON.parse(await readFile(join(out[1] ?? "", "../files", path), "utf8"));
    }),
  );
  await rm(bin, { recursive: true });
  return { err, body, manifest, objects };
}

function exampleOf(section: string): Record<string, string> {
  const found = examplesOf("bundles/build.md").find((each) => each.section === section);
  if (found === undefined) throw new Error(`docs/bundles/build.md has no section ${section}`);
  return found.files;
}

let kustomize: string;
let helm: string;
beforeEach(async ({ skip }) => {
  const tools = await findBuildTools();
  if ("cannotRun" in tools) return skip(tools.cannotRun);
  ({ kustomize, helm } = tools);
}, 1_200_000);

describe("kustomize", () => {
  const files = exampleOf("Kustomize");

  test("docs/bundles/build.md, Kustomize: builds, with the version recorded", async () => {
    const { err, manifest, objects } = await build(files, { kustomize });
    expect(err).toEqual([]);
    expect(manifest.source.inputs).toEqual({ kustomize: "v5.8.1" });
    expect(objects).toEqual([
      {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "till", namespace: "shop" },
        data: { greeting: "welcome" },
      },
    ]);
  });

  test("gives the same bytes with other environment variables", async () => {
    const one = await build(files, { kustomize });
    vi.stubEnv("TZ", "Pacific/Kiritimati");
    vi.stubEnv("LANG", "tr_TR.UTF-8");
    vi.stubEnv("KUSTOMIZE_PLUGIN_HOME", "/nowhere");
    expect((await build(files, { kustomize })).body).toBe(one.body);
  });

  test("records the version of the kustomize in kubectl", async () => {
    const { kubectl } = await findBinaries();
    const { err, manifest, objects } = await build(files, { kubectl });
    expect(err).toEqual([]);
    expect(manifest.source.inputs["kustomize"]).toMatch(/^v5\.\d+\.\d+$/);
    expect(objects).toHaveLength(1);
  });

  test("does not fetch a repository in a form that only kustomize knows", async () => {
    const remote = { "bundles/pos/base/kustomization.yaml": "resources: ['deploy@git.invalid:a/b']\n" };
    const { err } = await build({ ...files, ...remote }, { kustomize });
    expect(err).toEqual([expect.stringMatching(/^config: kustomize build failed .*transport 'ssh' not allowed/)]);
    expect(err[0]).not.toContain("/tmp/skerry-build-");
  });
});

describe("helm", () => {
  const files = exampleOf("Helm");
  const template = (text: string) => ({ ...files, "bundles/pos/chart/templates/more.yaml": text });

  test("docs/bundles/build.md, Helm: builds, with the versions recorded", async () => {
    const { err, manifest, objects } = await build(files, { helm });
    expect(err).toEqual([]);
    expect(manifest.source.inputs).toEqual({ helm: "v4.2.0+conda-forge", kubernetes: "v1.30.0" });
    expect(objects).toEqual([
      {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "pos-till", namespace: "shop" },
        data: { greeting: "welcome" },
      },
    ]);
  });

  test("gives a chart the same cluster data on each machine", async () => {
    const asks = template(
      'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: asks }\ndata:\n  kube: {{ .Capabilities.KubeVersion }}\n  namespace: {{ .Release.Namespace }}\n{{ if lookup "v1" "Namespace" "" "default" }}{{ fail "Helm has asked a cluster" }}{{ end }}\n',
    );
    const one = await build(asks, { helm });
    expect(one.err).toEqual([]);
    expect(one.objects.find(({ metadata }) => metadata.name === "asks").data).toEqual({
      kube: "v1.30.0",
      namespace: "shop",
    });
    vi.stubEnv("KUBECONFIG", (await sitesOfThisRun())[0]?.kubeconfig ?? "");
    vi.stubEnv("HELM_NAMESPACE", "bank");
    vi.stubEnv("TZ", "Pacific/Kiritimati");
    expect((await build(asks, { helm })).body).toBe(one.body);
  });

  test("refuses hooks and generated values, and leaves out tests", async () => {
    const hook = (on: string) =>
      template(`apiVersion: v1\nkind: ConfigMap\nmetadata: { name: h, annotations: { "helm.sh/hook": ${on} } }\n`);
    expect((await build(hook("pre-upgrade"), { helm })).err[0]).toMatch(
      /^unsupported: the Helm hook pre-upgrade is not supported: .* \(bundles\/pos\/chart\/templates\/more\.yaml v1 ConfigMap h\)/,
    );
    const tested = await build(hook("test"), { helm });
    expect([tested.objects.length, tested.err]).toEqual([1, []]);
    const random = template(
      "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: r }\ndata: { a: {{ randAlphaNum 9 | quote }} }\n",
    );
    expect((await build(random, { helm })).err[0]).toMatch(
      /^unsupported: bundles\/pos\/chart\/templates\/more\.yaml renders .* differently each time/,
    );
  });

  test("quotes Helm where a template fails, with paths of the commit", async () => {
    const { err } = await build(template('{{ fail "no greeting" }}'), { helm });
    expect(err[0]).toMatch(
      /^config: helm template failed .*no greeting.*\(bundles\/pos\/bundle\.yaml:5 \/content\/helm\)/,
    );
    expect(err[0]).not.toContain("/tmp/");
  });

  test("does not fetch a dependency that is not committed", async () => {
    const chart = `${files["bundles/pos/chart/Chart.yaml"]}dependencies: [{ name: redis, version: 1.0.0, repository: "https://example.invalid" }]\n`;
    const { err } = await build({ ...files, "bundles/pos/chart/Chart.yaml": chart }, { helm });
    expect(err[0]).toMatch(/^config: helm template failed .*redis/);
  });
});

describe("docs/start/migrate.md", { timeout: 180_000 }, () => {
  const guide = Object.assign({}, ...examplesOf("start/migrate.md").map(({ files }) => files)) as Record<
    string,
    string
  >;
  const { drift } = parse(guide["bundles/pos/bundle.yaml"] ?? "") as Pick<BundleManifest, "drift">;
  const first = { drift: { ...drift, mode: "correct" as const } };
  const chart = {
    "bundles/pos/chart/Chart.yaml": "apiVersion: v2\nname: till\nversion: 1.0.0\n",
    "bundles/pos/chart/templates/all.yaml": TEMPLATES,
    "bundles/pos/lock.yaml": `kind: BundleLock/v1\nimages: { "registry.example/till:1": "${DIGEST}" }\n`,
  };
  const builds = new Map<string, Awaited<ReturnType<typeof build>>>();
  const bundleWith = async (values: string) => {
    const files = { ...guide, ...chart, "bundles/pos/values.yaml": values };
    const built = builds.get(values) ?? (await build(files, { helm }));
    builds.set(values, built);
    expect(built.err).toEqual([]);
    return built.objects as KubeObject[];
  };

  let cluster: ExistingCluster;
  beforeEach(async ({ skip }) => {
    const [access] = await sitesOfThisRun();
    if (access?.workloads !== true) return skip("no controllers run here");
    cluster = await existingCluster(access, helm);
    return () => cluster.remove();
  }, 60_000);

  /** The first version changes no Pod and no volume. The second one removes a field. */
  async function takeOver(values: string, retire: () => Promise<void> = async () => {}): Promise<void> {
    const before = await cluster.running();
    const objects = await bundleWith(values);
    expect((await cluster.dryRun(objects, first)).filter((path) => !path.startsWith("/metadata/"))).toEqual([]);
    await cluster.site.take(1, objects, first);
    await retire();
    await cluster.site.writesMeanwhile(async () => {});
    expect(await cluster.running()).toEqual(before);
    expect(cluster.site.events().filter((event) => event.startsWith("drift"))).toEqual([]);

    await cluster.site.take(2, await bundleWith("testPayments: false"));
    const workloads = await cluster.sh("kubectl get deployments,statefulsets --namespace shop --output yaml");
    expect(workloads).not.toContain("TEST_PAYMENTS");
    expect(workloads.split(`image: ${IMAGE}\n`)).toHaveLength(3);
    expect((await cluster.running()).claims).toEqual(before.claims);
  }

  test("a release of Helm is taken over and retired, and keeps its Pods and volumes", async () => {
    const page = await readFile(join(import.meta.dirname, "../../docs/start/migrate.md"), "utf8");
    const [getValues = "", retire = ""] = [...page.matchAll(/^```sh\n([^`]*)^```$/gm)].map(([, block]) => block);
    await cluster.write(chart);
    await cluster.sh("helm install board bundles/pos/chart --namespace shop --set testPayments=true");
    await takeOver(await cluster.sh(`${getValues}cat bundles/pos/values.yaml`), async () => {
      await cluster.sh(retire);
      expect(await cluster.sh("helm list --namespace shop --short")).toBe("");
    });
  });

  test.each([
    "apply --server-side --field-manager kustomize-controller",
    "create --field-manager helm-controller",
    "apply --field-manager argocd-controller",
    "create --field-manager fleetagent",
    "apply --server-side --field-manager fleetagent",
  ])("objects of `%s` are taken over, and keep their Pods and volumes", async (command) => {
    await cluster.write(chart);
    await cluster.sh(
      `helm template board bundles/pos/chart --set testPayments=true | kubectl ${command} --namespace shop -f -`,
    );
    await takeOver("testPayments: true\n");
  });
});

test("knows the kinds that the API server has", async () => {
  const { kubectl } = await findBinaries();
  const [site] = await sitesOfThisRun();
  const args = ["--kubeconfig", site?.kubeconfig ?? "", "api-resources", "--no-headers"];
  const { stdout } = await promisify(execFile)(kubectl, args);
  const kinds = stdout
    .trim()
    .split("\n")
    .map((line) => line.trim().split(/\s+/).slice(-3))
    .map(([apiVersion = "", isNamespaced, kind = ""]) => ({ apiVersion, kind, wanted: isNamespaced === "true" }));
  const custom = /^(?!v1\/|[a-z]+\/|[a-z.]+\.k8s\.io\/)/;
  // Reviews are not stored.
  const own = kinds.filter(({ apiVersion, kind }) => !custom.test(`${apiVersion}/`) && !kind.endsWith("Review"));
  expect(own.length).toBeGreaterThan(50);
  const wrong = own.filter(({ apiVersion, kind, wanted }) => {
    const object = { apiVersion, kind, metadata: { name: "a" } };
    const file: ObjectFile = { path: "a.json", bytes: new Uint8Array(), object, where: () => "" };
    return (setDefaultNamespace([file], "shop")[0]?.object.metadata["namespace"] === "shop") !== wanted;
  });
  expect(wrong).toEqual([]);

  const version = await promisify(execFile)(kubectl, [...args.slice(0, 2), "get", "--raw", "/version"]);
  const forCharts = builtInApis(JSON.parse(version.stdout).gitVersion);
  const stable = kinds.filter(({ apiVersion }) => forCharts.includes(apiVersion));
  // `api-resources` lists only the preferred version of a group.
  const served = [
    ...stable.map(({ apiVersion, kind }) => `${apiVersion}/${kind}`),
    "autoscaling/v1/HorizontalPodAutoscaler",
  ];
  expect(new Set(forCharts.filter((api) => /\/[A-Z]/.test(api)))).toEqual(new Set(served));
});
