/** In these drills, a site must come back whole by itself. */
import { agentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { ask } from "../../lab/demo/cluster.ts";
import { configMap } from "../../support/fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { clusterWide, inShop, MIGRATION, type Program, pos, runs, till, workload } from "./objects.ts";
import type { RealSite, Version } from "./real-fleet.ts";
import type { RealDrill } from "./run-drill.ts";

const ROLLED_BACK = { reached: "first wave", back: "by themselves", isNamed: true } as const;
const PORT = await freePort();

/** Both sites share this machine, so each has its own address for the Service. */
function withCheck(app: string): Version {
  const spec = { clusterIP: "127.77.0.1${NUMBER}", selector: { app }, ports: [{ port: PORT }] };
  const checks = [{ name: "till", service: "shop/till", port: PORT, http: { path: "/healthz" } }];
  return {
    objects: [till(), inShop("v1 Service", "till", { spec })],
    variables: { NUMBER: { label: "number" } },
    health: { holdFor: "40s", deadline: "2m", checks },
  };
}

function database(program: Program): KubeObject[] {
  const budget = { minAvailable: 1, selector: { matchLabels: { app: "db" } } };
  return [
    workload("StatefulSet", "db", runs(program), { serviceName: "db" }),
    workload("DaemonSet", "logs", runs(program)),
    inShop("policy/v1 PodDisruptionBudget", "db", { spec: budget }),
  ];
}

const METRICS = clusterWide("apiregistration.k8s.io/v1 APIService", "v1.metrics.example.com", {
  spec: {
    group: "metrics.example.com",
    version: "v1",
    groupPriorityMinimum: 100,
    versionPriority: 100,
    service: { namespace: "shop", name: "metrics" },
  },
});
const LOCKED = {
  ...configMap("lock"),
  metadata: { name: "lock", namespace: "shop", finalizers: ["example.com/never"] },
};

/** To Kubernetes, `512m` means about half a byte. */
function agentWithMistypedLimit(): KubeObject {
  const agent = agentDeployment({ name: "skerry-agent-2-0-0", image: String(runs("works").containers[0]?.["image"]) });
  return JSON.parse(JSON.stringify(agent).replace("512Mi", "512m"));
}

/** The Pod of the old version keeps running, but the site is not whole. */
const hasOnePod = async ({ node }: RealSite) => (await node.list("v1 Pod", "app=till")).length === 1;

export const ROLLBACK_DRILLS: readonly RealDrill[] = [
  {
    name: "Crashes, and sets five replicas",
    running: pos(till()),
    released: pos(till(runs("crashes"), { replicas: 5 })),
    works: hasOnePod,
    expected: ROLLED_BACK,
    namedBy: /pos 2.0.0 is paused.*CrashLoopBackOff/,
  },
  {
    name: "Crashes a StatefulSet with a budget, and a DaemonSet",
    running: pos(...database("works")),
    released: pos(...database("crashes")),
    expected: ROLLED_BACK,
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Migrates, and then crashes",
    running: pos(till()),
    released: {
      pos: { objects: [MIGRATION, till(runs("crashes"))], phases: [{ name: "migrate", objects: { kind: "Job" } }] },
    },
    works: hasOnePod,
    expected: ROLLED_BACK,
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Has an image for another processor",
    running: pos(till()),
    released: pos(till(runs("arm64"))),
    works: hasOnePod,
    expected: ROLLED_BACK,
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Gives the agent an invalid memory limit",
    running: pos(till()),
    released: { agent: { objects: [agentWithMistypedLimit()] } },
    expected: { reached: "no site", back: "not needed", isNamed: true },
    namedBy: /agent 1.0.0.*memory limit/,
  },
  {
    name: "Adds an unavailable APIService",
    running: pos(till()),
    released: pos(till(), METRICS),
    works: async ({ cluster }) =>
      (await ask(cluster, "GET", `/apis/${METRICS.apiVersion}/apiservices/${METRICS.metadata.name}`)).status === 404,
    expected: ROLLED_BACK,
    namedBy: /pos 2.0.0 is paused.*APIService/,
  },
  {
    name: "Crashes, and adds an endless finalizer",
    running: pos(till()),
    released: pos(till(runs("crashes")), LOCKED),
    works: hasOnePod,
    expected: ROLLED_BACK,
    namedBy: /pos 2.0.0 is paused/,
  },
  {
    name: "Mistypes a Service's selector, with an HTTP check",
    running: { pos: withCheck("till") },
    released: { pos: withCheck("til") },
    equip: ({ node, record }) => node.serve("till", `127.77.0.1${record.labels["number"]}`, PORT),
    works: async ({ node }) =>
      (await node.list("discovery.k8s.io/v1 EndpointSlice")).some(
        ({ endpoints }) => Array.isArray(endpoints) && endpoints.length > 0,
      ),
    expected: ROLLED_BACK,
    namedBy: /check till/,
  },
];
