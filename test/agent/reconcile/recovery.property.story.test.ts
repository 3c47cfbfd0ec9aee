import { expect, it } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { fc, unbiasedSample } from "../../support/property.ts";
import { deployment, labSite } from "./lab-site.ts";
import { map, ORDER_ROOT, type OrderSite } from "./order.ts";
import { claim, claimsIn, definition, reach, statefulSet, volumes, withPod } from "./recovery.ts";

const SHOP = "u-shop";
const OWN = "u-own";
const STORIES = Number(process.env["SKERRY_STORIES"] ?? 30);
const DEADLINE_MS = 3_600_000;

const shapes = fc.record({
  /** With 0, the version has no StatefulSet. */
  replicas: fc.constantFrom(0, 1, 2, 3),
  size: fc.constantFrom("1Gi", "2Gi"),
  isParallel: fc.boolean(),
  isRecreated: fc.boolean(),
  hasOtherSelector: fc.boolean(),
  isFrozen: fc.boolean(),
  hasNamespace: fc.boolean(),
  apiVersions: fc.subarray(["v1beta1", "v1"]),
});
type Shape = typeof shapes extends fc.Arbitrary<infer T> ? T : never;

/** Each makes a version fail. So does a Pod of its StatefulSet that is never ready. */
const FAULTS = {
  database: [],
  pod: [deployment("new", "stuck", {}, SHOP), ...[..."abcdefghijkl"].map((name) => map(SHOP, name))],
  invalid: [deployment("new", "ready", { replicas: -1 }, SHOP)],
  unknownKind: [{ apiVersion: "example.org/v1", kind: "Oven", metadata: { name: "new", namespace: SHOP } }],
  finalizer: [
    deployment("new", "stuck", {}, SHOP),
    { ...map(SHOP, "held"), metadata: { name: "held", namespace: SHOP, finalizers: ["example.com/keep"] } },
  ],
  storageClass: [deployment("new", "stuck", {}, SHOP)],
} satisfies Record<string, KubeObject[]>;
type Fault = keyof typeof FAULTS;

const failures = fc.record({
  shape: shapes,
  fault: fc.constantFrom("database", ...(Object.keys(FAULTS) as Fault[])),
  mayRecreate: fc.boolean(),
  /** When the next version comes. */
  next: fc.constantFrom("before the deadline", "during the rollback", "at rest", "after a restart"),
});
type Failure = typeof failures extends fc.Arbitrary<infer T> ? T : never;

const stories = fc.record({
  first: fc.option(shapes, { freq: 4 }),
  failed: fc.array(failures, { minLength: 1, maxLength: 2 }),
  /** Null: the shape of the first version again, which needs no `recreate`. */
  last: fc.option(shapes, { freq: 2 }),
  spare: shapes,
});

function objectsOf(seq: number, shape: Shape, fault?: Fault): KubeObject[] {
  const replicas = Math.max(shape.replicas, fault === "database" ? 1 : 0);
  const podManagementPolicy = shape.isParallel ? "Parallel" : "OrderedReady";
  const set = statefulSet(SHOP, fault === "database" ? "stuck" : "ready", {
    replicas,
    podManagementPolicy,
    ...volumes(shape.size),
  });
  const till = {
    ...(shape.isRecreated && { strategy: { type: "Recreate" } }),
    ...(shape.hasOtherSelector && { selector: { matchLabels: { app: "till", "skerry.dev/test": "ready" } } }),
  };
  const files = claim(OWN, fault === "storageClass" ? { storageClassName: "other" } : {});
  return [
    deployment("till", "ready", till, SHOP),
    map(SHOP, `generated-${seq}`),
    { ...map(SHOP, "conf", String(shape.isFrozen)), immutable: shape.isFrozen },
    ...(replicas > 0 ? [withPod(set, { terminationGracePeriodSeconds: seq })] : []),
    ...(shape.hasNamespace ? [{ apiVersion: "v1", kind: "Namespace", metadata: { name: OWN } }, files] : []),
    ...(shape.apiVersions.length > 0 ? [definition("example.com", ...shape.apiVersions)] : []),
    ...(fault === undefined ? [] : FAULTS[fault]),
  ];
}

/** Everything may be deleted but claims. */
function rulesOf(mayRecreate: boolean): Partial<BundleManifest> {
  return {
    health: { holdFor: "0", deadline: "1h" },
    prune: { share: "60%", allow: [{ kind: "Namespace" }, { kind: "CustomResourceDefinition" }] },
    recreate: mayRecreate ? [{}, { kind: "StatefulSet" }, { kind: "PersistentVolumeClaim" }] : [],
  };
}

/** Time passes faster, so that retries are due. */
async function hurry(site: OrderSite, isReached: () => boolean): Promise<void> {
  await site.until("at rest", () => {
    site.skip(2_000);
    return isReached();
  });
}

async function playFailure(
  site: OrderSite,
  seq: number,
  { shape, fault, mayRecreate, next }: Failure,
  check: () => Promise<void>,
): Promise<void> {
  site.assign(seq, objectsOf(seq, shape, fault), rulesOf(mayRecreate));
  let cycles = 0;
  await hurry(site, () => ++cycles > 8);
  await check();
  if (next === "before the deadline") return;
  if (site.hold()?.state !== "reverting") site.skip(DEADLINE_MS);
  await site.until("given up", () => !/^(applying|verifying)/.test(site.state()));
  if (next === "during the rollback") return;
  if (next === "after a restart") site.restart();
  await hurry(site, () => site.hold()?.state !== "reverting");
  expect(site.hold()?.state).toBe(site.hold()?.committed === null ? "failed" : "reverted");
}

// Each story is a test with a cluster of its own, which ends with it.
it.each(await unbiasedSample(stories, STORIES))(
  "after any failed version a good one installs, and no claim is deleted: story %#",
  async (story) => {
    const { first, failed, last, spare } = story;
    const site = await labSite(undefined, { namespace: SHOP, root: ORDER_ROOT("u") });
    await site.edit({ apiVersion: "v1", kind: "Namespace", metadata: { name: OWN } });
    await site.edit(claim(OWN));
    let claims: string[] = [];
    const expectAllClaims = async (): Promise<void> => {
      const now = [...(await claimsIn(site, SHOP)), ...(await claimsIn(site, OWN))];
      expect(now, JSON.stringify(story)).toEqual(expect.arrayContaining(claims));
      claims = now;
    };
    if (first !== null) await reach(site, "committed", 1, objectsOf(1, first), rulesOf(false));
    for (const [index, failure] of failed.entries()) {
      await expectAllClaims();
      await playFailure(site, index + 2, failure, expectAllClaims);
    }
    site.assign(9, objectsOf(9, last ?? first ?? spare), rulesOf(last !== null));
    await hurry(site, () => !/^(applying|verifying)/.test(site.state()));
    expect(site.state(), JSON.stringify([story, site.hold()?.failed])).toBe("committed 1.8.0");
    await site.until(
      "pruned",
      async () => (await site.names()).filter((name) => name !== "held").join() === "conf,generated-9",
    );
    site.skip(1_000);
    const report = await site.run();
    expect(report?.healthyForMs).toBeGreaterThanOrEqual(1_000);
    expect(site.cache.inventory("pos").map(({ object }) => object.kind)).not.toContain("Oven");
    await expectAllClaims();
  },
);
