import { expect, it } from "vitest";
import { KubeError, type Right } from "../../../agent/kube/kube.ts";
import { RootFollower } from "../../../agent/rights/follow-root.ts";
import { missingRights } from "../../../agent/rights/missing-rights.ts";
import { rbacFor, rbacToFollow } from "../../../agent/rights/rbac-rules.ts";
import { formatRef, type KubeObject, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { FakeClock } from "../../support/clock.ts";
import { rootDocument } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

it("names the rights that the agent lacks", async () => {
  const { objects } = rbacFor(rootDocument().bundles, []);
  const asked: Right[] = [];
  const mayI = async (right: Right) => {
    asked.push(right);
    return right.resource !== "configmaps" && right.name !== "skerry-hold";
  };
  const get = async () => ({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } });
  expect(await missingRights(objects, { mayI, get })).toEqual([
    "delete configmaps in shop",
    "patch configmaps in shop",
    "watch leases.coordination.k8s.io in skerry-system",
  ]);
  expect(asked).toContainEqual({ group: "", resource: "nodes", verb: "watch" });
});

it("an agent that follows gets a custom kind in the whole cluster, and other kinds in their namespace", () => {
  const kinds = ["ClusterIssuer.cert-manager.io", "ConfigMap", "HelmChart.helm.cattle.io"];
  const { objects } = rbacToFollow(rootDocument().bundles.map((each) => ({ ...each, namespaces: ["shop"], kinds })));
  const resources = (found: KubeObject | undefined) =>
    objectsAt(found ?? {}, "rules").flatMap((rule) => rule["resources"]);
  expect(resources(objects.find(({ kind }) => kind === "ClusterRole"))).toEqual([
    "nodes",
    "nodes/stats",
    "services",
    "secrets",
    "persistentvolumeclaims",
    "persistentvolumeclaims",
    "clusterissuers",
  ]);
  const role = objects.find(({ kind, metadata }) => kind === "Role" && metadata["namespace"] === "shop");
  expect(resources(role)).toEqual(["configmaps", "helmcharts", "jobs", "pods", "pods/log", "events"]);
});

/** `test/k8s/follow-rights.k8s.test.ts` has the cases that need a real API server. */
function follower() {
  const clock = new FakeClock(0);
  const server = { mayEscalate: true, refusal: null as KubeError | null, applied: [] as string[] };
  const kube = {
    mayI: async () => server.mayEscalate,
    get: async () => null,
    apply: async (object: KubeObject) => {
      if (server.refusal !== null && refOf(object).namespace === "camera") throw server.refusal;
      server.applied.push(formatRef(refOf(object)).replace(/^\S+ /, ""));
      return { object, created: true, warnings: [] };
    },
  };
  const rights = new RootFollower({ kube, clock, log: quiet });
  const root = rootDocument({
    bundles: rootDocument().bundles.map((each) => ({ ...each, namespaces: ["camera", "till"] })),
  });
  /** Returns the objects that were applied. */
  const follow = async (used: Record<string, "healthy" | "not healthy">): Promise<string[]> => {
    await rights.follow(root, { bundles: ["*"] }, new Map(Object.entries(used)));
    return server.applied.splice(0);
  };
  return { clock, server, rights, follow };
}

const OF_CAMERA = ["Namespace camera", "Role camera/skerry-agent", "RoleBinding camera/skerry-agent"];

it("an agent with fixed rights applies none", async () => {
  const { server, follow } = follower();
  server.mayEscalate = false;
  expect(await follow({ camera: "healthy" })).toEqual([]);
});

it("a namespace is created once a version uses it, and its rights are repaired while that is unhealthy", async () => {
  const { clock, follow } = follower();
  expect(await follow({})).not.toContain("Namespace camera");
  expect(await follow({ camera: "healthy" })).toEqual(OF_CAMERA);
  expect(await follow({ camera: "not healthy" })).toEqual([]);
  clock.advance(60_000);
  expect(await follow({ camera: "healthy" })).toEqual([]);
  expect(await follow({ camera: "not healthy" })).toEqual(OF_CAMERA);
});

it("a namespace that refuses its Role keeps no other namespace from getting its own", async () => {
  const { clock, server, rights, follow } = follower();
  const used = { camera: "healthy", till: "healthy" } as const;
  server.refusal = new KubeError("policy", "a policy forbids Roles here", { status: 403, reason: "Forbidden" });
  expect(await follow(used)).toContain("RoleBinding till/skerry-agent");
  expect(rights.refusalIn(["till"])).toBeNull();
  expect(rights.refusalIn(["camera"])).toMatch(/rights in the namespace camera: .*a policy forbids Roles here/);
  server.refusal = null;
  clock.advance(rights.wakeIn() ?? 0);
  expect(await follow(used)).toEqual(OF_CAMERA);
  expect([rights.refusalIn(["camera"]), rights.wakeIn()]).toEqual([null, null]);
});

it("an agent that may start Pods may also read the Jobs of CronJobs, and the owners of an operator's Pods", () => {
  const kinds = ["CronJob.batch", "Till.example.com"];
  const { objects } = rbacToFollow(rootDocument().bundles.map((each) => ({ ...each, namespaces: ["shop"], kinds })));
  const role = objects.find(({ kind, metadata }) => kind === "Role" && metadata["namespace"] === "shop");
  expect(objectsAt(role ?? {}, "rules")).toEqual(
    expect.arrayContaining([
      { apiGroups: ["batch"], resources: ["jobs"], verbs: ["get", "list", "watch"] },
      { apiGroups: ["apps"], resources: ["daemonsets", "deployments", "replicasets", "statefulsets"], verbs: ["get"] },
    ]),
  );
});
