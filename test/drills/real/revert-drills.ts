/** In these drills, a site keeps the version until a person acts. */
import { type JsonObject, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { ask } from "../../lab/demo/cluster.ts";
import { configMap } from "../../support/fleet.ts";
import { clusterWide, inShop, MIGRATION, type Program, pos, runs, SCANNER, till, workload } from "./objects.ts";
import type { RealSite, Version } from "./real-fleet.ts";
import type { RealDrill } from "./run-drill.ts";

const REVERTED = { reached: "first wave", back: "by a revert", isNamed: true } as const;
const UNNOTICED = { reached: "all waves", back: "by a revert", isNamed: false } as const;
const ANY_TROUBLE = /is paused|unhealthy|has failed/;

function withScanner(program: Program): JsonObject {
  return runs(program, { resources: { limits: { [SCANNER]: "1" } } });
}

function camera(pod: JsonObject): Version {
  const priority = clusterWide("scheduling.k8s.io/v1 PriorityClass", "camera", { value: 1000 });
  return { objects: [priority, workload("Deployment", "camera", { ...pod, priorityClassName: "camera" })] };
}

function rights(...verbs: string[]): KubeObject[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const subjects = [{ kind: "ServiceAccount", name: "default", namespace: "shop" }];
  return [
    inShop(`${apiGroup}/v1 Role`, "till", { rules: [{ apiGroups: [""], resources: ["configmaps"], verbs }] }),
    inShop(`${apiGroup}/v1 RoleBinding`, "till", { roleRef: { apiGroup, kind: "Role", name: "till" }, subjects }),
  ];
}

async function mayList({ cluster }: RealSite): Promise<boolean> {
  const resourceAttributes = { namespace: "shop", resource: "configmaps", verb: "list" };
  const spec = { user: "system:serviceaccount:shop:default", resourceAttributes };
  const path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
  const { body } = await ask(cluster, "POST", path, { spec }, "application/json");
  return objectAt(body as JsonObject, "status")["allowed"] === true;
}

const POLICIES = ["deny-all", "allow-dns", "allow-web"].map((name) =>
  inShop("networking.k8s.io/v1 NetworkPolicy", name, { spec: { podSelector: {} } }),
);
const FILES = inShop("v1 PersistentVolumeClaim", "files", {
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
});

function withFiles(program: Program): KubeObject {
  const volumes = [{ name: "files", persistentVolumeClaim: { claimName: "files" } }];
  return till({ ...runs(program, { volumeMounts: [{ name: "files", mountPath: "/files" }] }), volumes });
}

const hasNo = (type: string, labels?: string) => async (site: RealSite) =>
  (await site.node.list(type, labels)).length === 0;

export const REVERT_DRILLS: readonly RealDrill[] = [
  {
    name: "Sets the replicas to 0, which were unset",
    running: pos(till()),
    released: pos(till(runs("works"), { replicas: 0 })),
    expected: REVERTED,
    namedBy: /has no Pods/,
  },
  {
    name: "Displaces another bundle's Pod",
    running: { ...pos(till(withScanner("works"))), camera: camera(runs("works")) },
    released: { camera: camera(withScanner("works")) },
    expected: REVERTED,
    namedBy: /camera 2.0.0 may harm another bundle/,
  },
  {
    name: "The same as a first version, which crashes",
    running: pos(till(withScanner("works"))),
    released: { camera: camera(withScanner("crashes")) },
    expected: { reached: "first wave", back: "by a removal", isNamed: true },
    namedBy: /skerry bundle remove camera.*camera has failed here, and may have displaced it/,
  },
  {
    name: "Replaces a Pod on a cordoned node",
    running: pos(till()),
    prepare: async ({ sites }) => {
      for (const { cluster } of sites)
        await ask(cluster, "PATCH", "/api/v1/nodes/node-1", { spec: { unschedulable: true } });
    },
    released: pos(till(runs("works", { args: ["--new"] }), { strategy: { type: "Recreate" } })),
    expected: { reached: "no site", back: "not needed", isNamed: true },
    namedBy: /node \S+ is cordoned/,
  },
  {
    name: "Fills the disk through a claim",
    running: pos(FILES, withFiles("works")),
    released: pos(FILES, withFiles("fills-disk")),
    expected: { reached: "first wave", back: "by a visit", isNamed: true },
    namedBy: /disk/i,
  },
  {
    name: "Takes a right from a Role",
    running: pos(till(), ...rights("get", "list")),
    released: pos(till(), ...rights("get")),
    works: mayList,
    expected: UNNOTICED,
    namedBy: ANY_TROUBLE,
  },
  {
    name: "Adds three NetworkPolicies, one of which denies all",
    running: pos(till(), configMap("till")),
    released: pos(till(), configMap("till"), ...POLICIES),
    works: hasNo("networking.k8s.io/v1 NetworkPolicy"),
    expected: UNNOTICED,
    namedBy: ANY_TROUBLE,
  },
  {
    name: "Needs a migration that a skipped site has missed",
    running: pos(till()),
    prepare: async (fleet) => {
      fleet.release("pos", { objects: [till(), MIGRATION] });
      await fleet.untilHubHasRead(1);
      await fleet.skerry("rollout skip pos --site s-2 --reason drill --who ada");
      await fleet.tickUntil(({ runs: all }) => all.some(({ id, phase }) => id === "pos-2" && phase === "completed"));
    },
    released: pos(till(runs("works", { args: ["--new-schema"] }))),
    works: async ({ id, node }) => id === "s-1" || !JSON.stringify(await node.list("v1 Pod")).includes("--new-schema"),
    expected: UNNOTICED,
    namedBy: /is paused|unhealthy|migrate/,
  },
];
