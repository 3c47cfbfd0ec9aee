import { expect, it } from "vitest";
import { type ObservedObjects, siteObjects, workloadNamespaces } from "../../../agent/hub-link/site-objects.ts";
import { type SitePod, siteObjects as schema } from "../../../shared/contract/messages/site-objects.ts";

const HEALTHY = { health: "healthy" } as const;
const NO_PODS = { pods: new Map(), problems: new Map() };

function shop(count: number): ObservedObjects {
  const healthy = Array.from({ length: count }, (_, index) => [`v1 ConfigMap shop/c-${index}`, HEALTHY] as const);
  const waits = { health: "progressing", reason: "1 of 3 replicas are ready" } as const;
  const crashes = { health: "failed", reason: "x".repeat(1000) } as const;
  return {
    health: [...healthy, ["apps/v1 Deployment shop/till", waits], ["batch/v1 Job shop/migrate", crashes]],
    drifted: [
      { object: "v1 ConfigMap shop/c-1", message: "contested: data.rate" },
      { object: "v1 ConfigMap shop/c-2", message: "" },
    ],
  };
}

it("failed, waiting and drifted objects come first", () => {
  const [bundle] = siteObjects([{ bundle: "pos", observed: shop(4) }], NO_PODS);
  expect(bundle).toMatchObject({ bundle: "pos", total: 6, healthy: 4, drifted: 2 });
  expect(bundle?.objects.map(({ object, health, drift }) => [object, health, drift])).toEqual([
    ["batch/v1 Job shop/migrate", "failed", undefined],
    ["apps/v1 Deployment shop/till", "progressing", undefined],
    ["v1 ConfigMap shop/c-1", undefined, "contested: data.rate"],
    ["v1 ConfigMap shop/c-2", undefined, "someone changed it, and the agent is undoing that"],
    ["v1 ConfigMap shop/c-0", undefined, undefined],
    ["v1 ConfigMap shop/c-3", undefined, undefined],
  ]);
});

it("a change to a suspended bundle is said to stay", () => {
  const [bundle] = siteObjects([{ bundle: "pos", observed: shop(4), isSuspended: true }], NO_PODS);
  expect(bundle?.objects[3]?.drift).toBe("someone changed it, and the change stays during the suspension");
});

it("of thousands of objects, healthy ones are left out, and the counts stay", () => {
  const answer = siteObjects(
    [
      { bundle: "pos", observed: shop(20_000) },
      { bundle: "edge", observed: shop(3) },
      { bundle: "new", observed: null },
    ],
    NO_PODS,
  );
  expect(schema.safeParse(answer).error).toBeUndefined();
  expect(JSON.stringify(answer).length).toBeLessThanOrEqual(160 * 1024);
  expect(answer.map(({ bundle, total }) => [bundle, total])).toEqual([
    ["pos", 20_002],
    ["edge", 5],
  ]);
  const ill = answer.flatMap(({ objects }) => objects).filter(({ health }) => health !== undefined);
  expect(ill).toHaveLength(4);
  expect(answer[0]?.objects.length).toBeGreaterThan(1000);
});

const pod = (name: string, more: Partial<SitePod> = {}): SitePod => {
  return { name, phase: "Running", ready: [1, 1], restarts: 0, ...more };
};

it("the Pods of a workload are below it, failing ones first, and at most ten", () => {
  const till = [
    ...Array.from({ length: 10 }, (_, index) => pod(`fine-${index}`)),
    pod("starts", { health: "progressing" }),
    pod("crashes", { health: "failed", reason: "CrashLoopBackOff" }),
    pod("waits", { health: "progressing", reason: "ImagePullBackOff" }),
  ];
  const pods = new Map([["apps/v1 Deployment shop/till", till]]);
  const problems = new Map([["bank", "RBAC does not allow it"]]);
  const bank: ObservedObjects = { health: [["apps/v1 DaemonSet bank/atm", HEALTHY]], drifted: [] };
  const bundles = [
    { bundle: "pos", observed: shop(1) },
    { bundle: "bank", observed: bank },
  ];
  expect(workloadNamespaces(bundles)).toEqual(new Set(["shop", "bank"]));
  const answer = siteObjects(bundles, { pods, problems });
  expect(schema.safeParse(answer).error).toBeUndefined();
  const below = answer[0]?.objects.find(({ object }) => object.endsWith("shop/till"))?.pods;
  expect(below?.total).toBe(13);
  expect(below?.first.map(({ name }) => name)).toEqual([
    "crashes",
    "waits",
    "starts",
    ...till.slice(0, 7).map(({ name }) => name),
  ]);
  expect(answer.map(({ podsMissing }) => podsMissing)).toEqual([undefined, "RBAC does not allow it"]);
});

it("Pods never take the space of objects, and failing ones get it first", () => {
  const names = Array.from({ length: 300 }, (_, index) => `apps/v1 Deployment shop/d-${index}`);
  const reason = "€".repeat(1000);
  const pods = new Map(
    names.map((name, index) => [
      name,
      [pod("fine"), ...(index === 299 ? [pod("ill", { health: "failed", reason })] : [])],
    ]),
  );
  const bundle = { bundle: "pos", observed: { health: names.map((name) => [name, HEALTHY] as const), drifted: [] } };
  const [alone] = siteObjects([bundle], NO_PODS);
  const answer = siteObjects([bundle], { pods, problems: new Map() }, 30_000);
  expect(answer[0]?.objects).toHaveLength(alone?.objects.length ?? 0);
  expect(answer[0]?.objects.at(-1)?.pods?.first.map(({ name }) => name)).toContain("ill");
  expect(Buffer.byteLength(JSON.stringify(answer))).toBeLessThanOrEqual(30_000);
  expect(answer[0]?.objects.filter(({ pods: below }) => below?.first.length === 0).length).toBeGreaterThan(0);
});
