import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../agent/kube/connect.ts";
import { readStagedBundle } from "../../cli/build/staged-bundle.ts";
import { siteObjects } from "../../cli/features/policies/site-objects.ts";
import { BUNDLE_YAML, fleetFixture, ROOT_YAML, TILL_YAML } from "../cli/fleet-fixture.ts";
import { findBinaries } from "./binaries.ts";
import { sitesOfThisRun } from "./sites.ts";

const BINDING = `apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: till, namespace: elsewhere }
`;
const withPodField = (field: string) =>
  TILL_YAML.replaceAll("shop", "default").replace("containers:", `${field}\n      containers:`);

it("what kubectl accepts, a site accepts, or the build refuses it", async () => {
  const [{ kubeconfig = "" } = {}] = await sitesOfThisRun();
  const { kubectl } = await findBinaries();
  const kube = await connect({ kubeconfig });
  const root = ROOT_YAML.replace("[shop]", "[default]").replace(
    '"*",',
    '"*", ClusterRoleBinding.rbac.authorization.k8s.io,',
  );
  const fleet = await fleetFixture(root);
  onTestFinished(() => kube.close());
  onTestFinished(() => fleet.remove());
  const build = async (input: string) => {
    const access = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${join(fleet.base, "cache")}`];
    execFileSync(kubectl, [...access, "apply", "--dry-run=server", "-f", "-"], { input, stdio: "pipe" });
    await fleet.write("bundles/pos/manifests/till.yaml", input);
    fleet.commit("other objects");
    return fleet.skerry("bundle", "build", "bundles/pos");
  };

  const refused = await build(withPodField("imagePullSecrets: [null, { name: a }, { name: a }]"));
  expect(refused.err.join()).toMatch(/entry of the list is empty.*is a duplicate/);

  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}overlays: [{ sites: {}, patch: subjects.yaml }]\n`);
  await fleet.write("bundles/pos/subjects.yaml", `${BINDING}subjects: [{ kind: User, name: ada }]\n`);
  const binding = `${BINDING}roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }\n`;
  const built = await build(`${binding}---\n${withPodField("nodeSelector: { zone: null }")}`);
  expect(built.code, built.err.join()).toBe(0);
  const { manifest, files } = await readStagedBundle(fleet.folder, "pos", "1.4.2");
  const parsed = files.map(({ path, bytes }) => ({ path, object: JSON.parse(Buffer.from(bytes).toString()) }));
  const { objects } = siteObjects(manifest, parsed, [], []);
  const options = { manager: "tester", force: true, dryRun: true };
  const applied = await Promise.all(objects.map(({ object }) => kube.apply(object, options)));
  expect(applied.map(({ object }) => object)).toMatchObject([
    { kind: "ClusterRoleBinding", subjects: [{ name: "ada" }] },
    { kind: "Deployment" },
    { kind: "ConfigMap" },
  ]);
});
