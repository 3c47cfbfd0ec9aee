import { expect, test } from "vitest";
import type { AgentFiles } from "../../../agent/install/agent-objects.ts";
import { givenVariables, networkIn } from "../../../agent/install/network-objects.ts";
import {
  EMPTY_CLUSTER as EMPTY,
  type InstallPlan,
  isInstalled,
  type Present,
  planInstall,
  type Wanted,
} from "../../../agent/install/plan-install.ts";
import { agentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import {
  formatRef,
  groupKindOf,
  type JsonObject,
  type KubeObject,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";

const IMAGE = "registry.example.com/skerry-agent:0.2.0";
const FILES: AgentFiles = { config: { "agent.yaml": "join: join.yaml\n" }, joinFile: "secret: s\n" };
const NAMESPACE: KubeObject = { apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } };
const WANTED: Wanted = { files: FILES, variables: {}, image: IMAGE, rights: [NAMESPACE] };

const kinds = ({ apply }: InstallPlan) => apply.map(groupKindOf);
const last = ({ apply }: InstallPlan) => apply.at(-1);

const up = (object: KubeObject): KubeObject => ({
  ...object,
  status: { replicas: 1, updatedReplicas: 1, availableReplicas: 1 },
});
const pod = (status: JsonObject): KubeObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "p" },
  spec: { nodeName: "till-box" },
  status,
});

const [FIRST, NEXT] = ["skerry-agent", "skerry-agent-0-3-0"];
const FRESH = planInstall(EMPTY, WANTED);
const deployment = last(FRESH) as KubeObject;
const next = agentDeployment({ name: NEXT, image: "agent:3" });
const objects = [...FRESH.prepare, ...FRESH.apply].map((object) => formatRef(refOf(object)));
const SITE: Present = {
  ...EMPTY,
  deployments: [up(deployment)],
  pods: [pod({ phase: "Running" })],
  objects,
  volume: { state: "usable" },
  site: "s-1",
  acting: FIRST,
};
const without = (kind: string) => objects.filter((name) => !name.includes(kind));

test("an empty cluster gets everything, the Deployment last", () => {
  expect(FRESH).toMatchObject({ prepare: [NAMESPACE, { kind: "ServiceAccount" }], check: null, remove: [] });
  expect(kinds(FRESH)).toEqual([
    "ConfigMap",
    "ConfigMap",
    "Secret",
    "Service",
    "PersistentVolumeClaim",
    "Deployment.apps",
  ]);
  expect([isInstalled(EMPTY), isInstalled(SITE)]).toEqual([false, true]);
});

test("another join file starts the pod of a machine that is no site yet", () => {
  const other = planInstall({ ...SITE, site: null }, { ...WANTED, files: { ...FILES, joinFile: "secret: t\n" } });
  expect(kinds(other)).toContain("Secret");
  expect(last(other)).not.toEqual(deployment);
});

test("a site gets only another image, after a check on its node, and with a way back", () => {
  const plan = planInstall(SITE, { ...WANTED, image: "agent:2" });
  expect(kinds(plan)).toEqual(["Service", "Deployment.apps"]);
  expect(last(plan)).toEqual(JSON.parse(JSON.stringify(deployment).replace(IMAGE, "agent:2")));
  expect(plan.check?.["spec"]).toMatchObject({ nodeName: "till-box", containers: [{ image: "agent:2" }] });
  expect(plan.fallback).toEqual(deployment);
});

test.each<[string, Partial<Present>, string, string[]]>([
  ["nothing is wrong", {}, FIRST, []],
  ["a new agent is on trial", { deployments: [up(deployment), next] }, FIRST, []],
  ["the image is being downloaded", { deployments: [deployment], pods: [pod({ phase: "Pending" })] }, FIRST, []],
  ["the agent of a bundle works", { deployments: [up(next)], acting: NEXT }, NEXT, []],
  ["it works, and the Lease is gone", { deployments: [up(next)], acting: null }, NEXT, []],
  ["it crashes", { deployments: [deployment, next], acting: NEXT }, FIRST, [FIRST, NEXT]],
  ["its Deployment is gone", { deployments: [], acting: NEXT }, FIRST, []],
  ["the Lease names a missing Deployment", { acting: NEXT }, FIRST, []],
  ["the first agent is not ready", { deployments: [deployment] }, FIRST, [FIRST]],
  ["the service account is gone", { objects: without("ServiceAccount") }, FIRST, [FIRST]],
  ["the volume is lost", { volume: { state: "lost" } }, FIRST, [FIRST]],
])("where %s", (_title, present, acting, removed) => {
  const plan = planInstall({ ...SITE, ...present }, WANTED);
  expect([plan.acting, plan.remove.map(({ metadata }) => metadata.name)]).toEqual([acting, removed]);
  expect(kinds(plan).includes("Deployment.apps")).toBe(acting === FIRST);
});

test("a site gets deleted files again, and the address of the cluster's DNS", () => {
  const { apply } = planInstall({ ...SITE, objects: without("Secret"), dns: "10.43.0.3" }, WANTED);
  expect(apply.slice(0, 2)).toMatchObject([{ kind: "Secret" }, { data: { SKERRY_CLUSTER_DNS: "10.43.0.3" } }]);
});

test("a volume on a node that is down is replaced only where the machine is no site yet", () => {
  const site: Present = { ...SITE, volume: { state: "node-down", node: "golden" } };
  expect([isInstalled(site), planInstall(site, WANTED).volume]).toEqual([true, "keep"]);
  const copy = { ...site, site: null };
  expect([isInstalled(copy), planInstall(copy, WANTED).volume]).toEqual([false, "replace"]);
});

test("the data of 0.1.0 stays in its folder on the node, behind the new claim", () => {
  const volumes = [{ name: "data", hostPath: { path: "/var/lib/skerry", type: "DirectoryOrCreate" } }];
  const old: KubeObject = { ...deployment, spec: { template: { spec: { volumes } } } };
  const plan = planInstall({ ...SITE, deployments: [old], volume: { state: "none" } }, WANTED);
  expect(plan).toMatchObject({ remove: [old], volume: "move" });
  const volume = plan.apply.find(({ kind }) => kind === "PersistentVolume");
  expect(volume?.["spec"]).toMatchObject({
    hostPath: { path: "/var/lib/skerry" },
    persistentVolumeReclaimPolicy: "Retain",
  });
  expect(JSON.stringify(volume)).toContain('"values":["till-box"]');
  const bound = plan.apply.find(({ kind }) => kind === "PersistentVolumeClaim");
  expect(bound?.["spec"]).toMatchObject({ volumeName: "skerry-agent", storageClassName: "" });
});

const LOGIN = "http://till:sesame@new:3128";

test.each([deployment, next])("a new proxy restarts $metadata.name once, and its password is in a Secret", (acting) => {
  const network = { variables: { https_proxy: "http://till:expired@old:3128", NO_PROXY: "git" }, revision: 0 };
  const site: Present = { ...SITE, deployments: [up(acting)], acting: acting.metadata.name, network };
  const wanted = { ...WANTED, variables: givenVariables({}, { HTTPS_PROXY: LOGIN }) };
  const plan = planInstall(site, wanted);
  expect(JSON.stringify(plan)).not.toMatch(/sesame|expired/);
  expect(last(plan)).toMatchObject({
    metadata: { name: acting.metadata.name },
    spec: { template: { metadata: { annotations: { "skerry.dev/network": "1" } } } },
  });
  const stored = networkIn(plan.apply.toReversed());
  expect(stored.variables).toEqual({ https_proxy: "", HTTPS_PROXY: LOGIN, NO_PROXY: "git" });
  expect(planInstall({ ...site, network: stored }, wanted)).toEqual(plan);
  expect(kinds(planInstall({ ...site, network: stored }, WANTED)).join()).not.toMatch(/Secret|ConfigMap/);
});

test("options override the environment, which overrides the join file", () => {
  const ofJoinFile = { proxy: "http://file:3128", keepalive: "20s" };
  const env = { https_proxy: LOGIN };
  expect(givenVariables({}, env, ofJoinFile)).toEqual({ HTTPS_PROXY: LOGIN, HTTP_PROXY: "", SKERRY_KEEPALIVE: "20s" });
  expect(givenVariables({ proxy: "none" }, env, ofJoinFile)).toMatchObject({ HTTPS_PROXY: "", HTTP_PROXY: "" });
});
