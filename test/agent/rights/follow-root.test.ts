import { expect, it } from "vitest";
import type { Right } from "../../../agent/kube/kube.ts";
import { RootFollower } from "../../../agent/rights/follow-root.ts";
import { missingRights } from "../../../agent/rights/missing-rights.ts";
import { rbacFor, rbacToFollow } from "../../../agent/rights/rbac-rules.ts";
import { formatRef, type KubeObject, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { FakeClock } from "../../support/clock.ts";
import { rootDocument, siteDocument } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitUntil } from "../../support/wait.ts";

it("names the rights that the agent lacks", async () => {
  const { objects } = rbacFor(rootDocument().bundles, []);
  const asked: Right[] = [];
  const mayI = async (right: Right) => {
    asked.push(right);
    return right.resource !== "configmaps" && right.name !== "skerry-hold";
  };
  expect(await missingRights(objects, { mayI })).toEqual([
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

it("ends with the rights of the newest root, also if those of an older one take longer", async () => {
  const older = rootDocument();
  const newer = rootDocument({
    bundles: older.bundles.map((each) => ({ ...each, kinds: ["*"], namespaces: ["signs"] })),
  });
  const firstAnswer = Promise.withResolvers<boolean>();
  const answers = [firstAnswer.promise];
  const applied: KubeObject[] = [];
  const kube = {
    mayI: async () => answers.pop() ?? true,
    apply: async (object: KubeObject) => void applied.push(object),
  } as unknown as ConstructorParameters<typeof RootFollower>[0]["kube"];
  const follower = new RootFollower({ kube, clock: new FakeClock(0), log: quiet });
  for (const root of [older, newer]) {
    follower.follow(root, { bundles: ["*"] });
    await new Promise(setImmediate);
  }
  firstAnswer.resolve(true);
  await new Promise(setImmediate);
  expect(applied).toEqual([older, newer].flatMap(({ bundles }) => rbacFor(bundles, []).objects));
});

it("applies the rights of a new root only where the agent may grant them", async () => {
  const root = rootDocument();
  const applied: string[] = [];
  let mayEscalate = false;
  let isBusy = true;
  const clock = new FakeClock(0);
  const kube = {
    mayI: async () => mayEscalate,
    apply: async (object: KubeObject) => {
      if (isBusy) throw new Error("busy");
      applied.push(formatRef(refOf(object)));
      return { object, created: true, warnings: [] };
    },
  } as unknown as ConstructorParameters<typeof RootFollower>[0]["kube"];
  const follower = new RootFollower({ kube, clock, log: quiet });
  follower.follow(root, siteDocument());
  await new Promise(setImmediate);
  mayEscalate = true;
  follower.follow(root, siteDocument());
  await new Promise(setImmediate);
  expect(applied).toEqual([]);
  isBusy = false;
  await waitUntil(() => {
    clock.advance(60_000);
    return applied.length > 0;
  });
  await waitUntil(() => applied.length === rbacFor(root.bundles, []).objects.length);
  follower.stop();
});

it("a namespace that refuses its Role keeps no other namespace from getting its own", async () => {
  const root = rootDocument({
    bundles: rootDocument().bundles.map((each) => ({ ...each, namespaces: ["camera", "till"] })),
  });
  const applied = new Set<string>();
  let isTerminating = true;
  const clock = new FakeClock(0);
  const kube = {
    mayI: async () => true,
    apply: async (object: KubeObject) => {
      const { namespace } = refOf(object);
      if (isTerminating && namespace === "camera") throw new Error("the namespace is being terminated");
      applied.add(`${object.kind} in ${namespace}`);
    },
  } as unknown as ConstructorParameters<typeof RootFollower>[0]["kube"];
  const follower = new RootFollower({ kube, clock, log: quiet });
  follower.follow(root, { bundles: ["*"] });
  await new Promise(setImmediate);
  expect([...applied]).toEqual(expect.arrayContaining(["Role in till", "RoleBinding in till"]));
  isTerminating = false;
  clock.advance(60_000);
  await waitUntil(() => applied.has("RoleBinding in camera"));
  follower.stop();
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
