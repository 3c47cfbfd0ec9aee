/** Flux's real controllers install a repository, which is then imported and taken over. */
import { execFile } from "node:child_process";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { DIGEST } from "../../cli/build/chart-fleet.ts";
import { startFakeRegistry } from "../../cli/build/fake-registry.ts";
import { FILES_OF_CASES, FLUX_CASES, ONLY_IN_CLUSTER } from "../../cli/import/flux-cases.ts";
import {
  ENCRYPT_SECRET,
  kustomization,
  object,
  SOPS_AGE_KEY,
  useImportTools,
  workload,
  writeFiles,
} from "../../cli/import/old-fleet.ts";
import { clustersOf } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { startGitServer } from "../../lab/git/server.ts";
import { cloneOverSsh, joinSite, SLOWLY, type SshFleet } from "../../lab/git/ssh-fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";
import { findBinaries } from "../binaries.ts";
import { startControlPlane } from "../cluster.ts";
import { prebuilt } from "../prebuilt.ts";
import type { SiteCluster } from "../site.ts";
import { startFlux } from "./flux-controllers.ts";

const BUILD_TIMEOUT_MS = 3_600_000;

for (const tool of ["flux", "go-sops", "kustomize", "kubernetes-helm"] as const) await prebuilt(tool);
useImportTools();

const undo = new Undo();
afterAll(() => undo.all());

let site: SiteCluster;
let fleet: SshFleet;
let sh: (script: string) => Promise<string>;

async function listed(what: string): Promise<KubeObject[]> {
  return JSON.parse(await sh(`kubectl get ${what} -n shop -o json`)).items;
}

beforeAll(async () => {
  // Flux and the agent stay in the cluster, so other tests cannot share it.
  const plane = await startControlPlane({ sites: 1 });
  undo.add(() => plane.stop());
  [site] = plane.sites as [SiteCluster];
  fleet = await cloneOverSsh(undo, join(import.meta.dirname, "../../../dist"));
  const home = fleet.sshd.folder;
  const [registry, git] = [await startFakeRegistry(), await startGitServer({ root: home })];
  for (const server of [registry, git]) undo.add(() => server.stop());
  registry.tags.set("till:1", DIGEST);
  const PATH = dirname((await findBinaries()).kubectl) + delimiter + process.env["PATH"];
  const options = { cwd: join(home, "gitops"), env: { PATH, HOME: home, KUBECONFIG: site.kubeconfig } };
  sh = async (script) => (await promisify(execFile)("sh", ["-ec", script], options)).stdout;
  writeFiles(home, { ".config/sops/age/keys.txt": SOPS_AGE_KEY, "store.yaml": ONLY_IN_CLUSTER });
  writeFiles(options.cwd, {
    ...FILES_OF_CASES,
    "cluster/source.yaml": object(
      "GitRepository source.toolkit.fluxcd.io/v1",
      "flux-system",
      `spec: { interval: 10m, url: "${git.url}/gitops.git", ref: { branch: main } }`,
      "namespace: flux-system",
    ),
    "cluster/till.yaml": kustomization(
      "till",
      "till",
      `targetNamespace: shop
  decryption: { provider: sops, secretRef: { name: sops } }
  images: [{ name: registry.example.com/till, newName: "${registry.host}/till", newTag: "1" }]`,
    ),
    "till/kustomization.yaml":
      "resources: [all.yaml, pin.yaml]\nconfigMapGenerator: [{ name: env, literals: [A=b] }]\n",
    "till/all.yaml":
      workload(
        "till",
        "envFrom: [{ configMapRef: { name: env } }, { secretRef: { name: pin } }], ports: [{ containerPort: 80 }]",
        "",
      ) + object("Service", "till", "spec: { selector: { app: till }, ports: [{ port: 80 }] }"),
    "till/pin.yaml": object("Secret", "pin", "stringData: { PIN: Winter26 }"),
  });
  await sh(`${ENCRYPT_SECRET} till/pin.yaml
    git init -b main; git add .; git commit -m cases; git clone --bare . ../gitops.git
    for name in flux-system skerry-system shop; do kubectl create namespace $name; done
    kubectl create secret generic sops -n flux-system --from-file age.agekey=../.config/sops/age/keys.txt`);
  await startFlux(site.kubeconfig, sh, undo);
  await sh("kubectl create -f ../store.yaml -f cluster/source.yaml -f cluster/flux-system.yaml");
  await waitFor(async () => {
    const table = await sh("kubectl get kustomizations -n flux-system");
    expect(table.match(/Applied revision/g) ?? [], table).toHaveLength(Object.keys(FLUX_CASES).length + 2);
  }, SLOWLY);
  await sh("kubectl rollout status deployment/till -n shop");
}, BUILD_TIMEOUT_MS);

test.each(Object.entries(FLUX_CASES))("the controllers apply the data of the case %s", async (name, { data }) => {
  const applied = await listed(`configmaps -l kustomize.toolkit.fluxcd.io/name=${name}`);
  expect(applied.map((each) => each["data"])).toEqual([data]);
});

test("the takeover changes nothing, and leaves alone the application that would change", async () => {
  const all = "configmaps,secrets,services,deployments,pods";
  const running = async () => (await listed(all)).map(({ metadata, spec, data }) => [metadata["uid"], spec, data]);
  const before = await running();
  fleet.grant(await fleet.run(`skerry init --hub 127.0.0.1:${await freePort()}`));
  await fleet.start("skerry-hub", fleet.config).line(({ msg }) => msg === "ready", PATIENCE_MS);
  for (const cluster of clustersOf([site], undo)) await joinSite(fleet, cluster);
  const output = await fleet.run("skerry import ../gitops");
  expect(output).toContain("till: 4 objects, the same as with Flux. No Pod restarts.");
  await sh(`flux suspend kustomization flux-system; flux suspend kustomization --all
    sed -i 's/^waves: auto/waves: []/' ${fleet.clone}/rollouts/*.yaml`);
  for (const line of output.match(/(?<=^ {2})skerry .*/gm) ?? []) await fleet.run(line);
  for (const name of ["till", ...Object.keys(FLUX_CASES)]) {
    const status = FLUX_CASES[name]?.imported === undefined ? /Completed/ : /waits for an approval.*"NOK" -> /s;
    await waitFor(
      async () => expect(await fleet.run(`skerry rollout status ${name}`).catch(String)).toMatch(status),
      SLOWLY,
    );
  }
  const ofFlux = await listed(`${all} -l kustomize.toolkit.fluxcd.io/name`);
  expect(ofFlux.map(({ metadata }) => metadata.name)).toEqual(["overridden"]);
  await sh("kubectl delete kustomizations --all -n flux-system");
  expect(await running()).toEqual(before);
});
