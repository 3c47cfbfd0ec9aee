import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../../agent/plan/apply-plan.ts";
import { type OwnershipByBundle, type VersionObjects } from "../../../agent/plan/ownership.ts";
import type { KubeObject, ObservedObject } from "../../../shared/kubernetes/kube-object.ts";
import { object } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { observed } from "../observe/sample.ts";
import { bundleOf, inWords, liveOf, NOTHING_OWNED, objectsIn, planned, refName, row, rowsOf } from "./sample.ts";

const [till, old] = [configMap("till"), configMap("old")];
const bundle = bundleOf([till]);
const before = bundleOf([till, old]);
const leaving = (seen: ObservedObject, changes: Partial<PlanInput> = {}) =>
  inWords(planned(bundle, { inventory: rowsOf(before), live: liveOf([observed(till), seen]), ...changes }));

describe("an object that is kept", () => {
  it("has the annotation for it", () => {
    const words = "waits for protected: v1 ConfigMap shop/old is kept: it has the annotation skerry.dev/prune: never";
    expect(leaving(observed(old, { keep: "skerry.dev/prune: never" }))).toEqual([words]);
    expect(leaving(observed(old, { keep: "helm.sh/resource-policy: keep" }))).toEqual([
      "waits for protected: v1 ConfigMap shop/old is kept: it has the annotation helm.sh/resource-policy: keep",
    ]);
    expect(leaving(observed(old))).toEqual(["delete ConfigMap old"]);
    // The limit counts deletions only.
    expect(leaving(observed(old, { keep: "skerry.dev/prune: never" }), { pruneShare: 0 })).toEqual([words]);
  });

  it.each<[string, KubeObject]>([
    ["a namespace", { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop-2" } }],
    ["a claim", object("v1", "PersistentVolumeClaim", "shop")],
    ["a volume", object("v1", "PersistentVolume", null)],
    ["a definition", object("apiextensions.k8s.io/v1", "CustomResourceDefinition", null)],
  ])("is %s, unless the bundle says that it may go", (_title, guarded) => {
    const whole = bundleOf([guarded, till]);
    const { kind } = guarded;
    const { name } = guarded.metadata;
    const go = (allow: PlanInput["allow"]) =>
      inWords(planned(bundle, { allow, inventory: rowsOf(whole), live: liveOf([observed(till), observed(guarded)]) }));
    const kept = [
      `waits for protected: ${refName(guarded)} is kept: the bundle does not allow its deletion (prune.allow)`,
    ];
    expect(go([])).toEqual(kept);
    expect(go([{ kind: "Other" }, { kind, name: "another" }, { kind, apiVersion: "v9" }])).toEqual(kept);
    expect(go([{ kind }])).toEqual([`delete ${kind} ${name}`]);
    expect(go([{ kind, name }])).toEqual([`delete ${kind} ${name}`]);
    expect(go([{}])).toEqual([`delete ${kind} ${name}`]);
  });
});

it("keeps a namespace with an object that must stay", () => {
  const space = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
  const removal = (inside: ObservedObject) =>
    inWords(
      planned(
        { ...bundle, objects: [] },
        {
          removesBundle: true,
          allow: [{}],
          inventory: rowsOf(bundleOf([space])),
          live: liveOf([observed(space), inside]),
        },
      ),
    );
  const kept = ["waits for protected: v1 Namespace shop is kept: it contains v1 ConfigMap shop/old"];
  expect(removal(observed(old, { bundle: "base" }))).toEqual(kept);
  expect(removal(observed(old, { keep: "skerry.dev/prune: never" }))).toEqual(kept);
  expect(removal(observed(old))).toEqual(["delete Namespace shop"]);
});

describe("an object of a failed version", () => {
  const update = { isSettled: false, committed: new Map(), pruneShare: 0 };

  it("is deleted when the next version is healthy, whatever the share is", () => {
    expect(leaving(observed(old), update)).toEqual(["delete ConfigMap old"]);
    const health = [[refName(till), { health: "progressing", reason: "starts" }]] as const;
    expect(leaving(observed(old), { ...update, health })).toEqual([
      "waits for apply: v1 ConfigMap shop/old is deleted when the version is healthy",
    ]);
  });

  it("is deleted first where it may be in the way", () => {
    const steps = leaving(observed(old, { mayBeInTheWay: true }), { ...update, inventory: [row(before, "old")] });
    expect(steps).toEqual(["delete ConfigMap old", "apply ConfigMap till: changed"]);
  });

  it("does not delay the update after its deletion was refused", () => {
    const backoff = new Map([[refName(old), { until: 0, message: "refused" }]]);
    const live = liveOf([observed(till), observed(old)]);
    expect(planned(bundle, { ...update, inventory: rowsOf(before), live, backoff })).toMatchObject({
      steps: [{ do: "delete" }],
      notApplied: null,
    });
  });
});

describe("an object that moves to another bundle", () => {
  const base = (runs: VersionObjects | null, wants: VersionObjects | null = null): OwnershipByBundle =>
    new Map([["base", { ...NOTHING_OWNED, runs, wants }]]);
  const left = ["waits for handover: v1 ConfigMap shop/old stays for bundle base, which takes it over"];

  it("is not deleted in between", () => {
    expect(leaving(observed(old), { ownership: base(objectsIn(), objectsIn(old)) })).toEqual(left);
    expect(leaving(observed(old), { ownership: base(objectsIn(old)) })).toEqual(left);
    expect(leaving(observed(old, { bundle: "base" }), { ownership: base(objectsIn(old)) })).toEqual([
      "forget ConfigMap old",
    ]);
  });

  it("is deleted where the other bundle does not have it", () => {
    expect(leaving(observed(old), { ownership: base(objectsIn(), objectsIn(till)) })).toEqual(["delete ConfigMap old"]);
    expect(leaving(observed(old), { ownership: base(null) })).toEqual(["delete ConfigMap old"]);
  });

  it("stays while the next version of the other bundle is unknown", () => {
    const ownership: OwnershipByBundle = new Map([["base", { ...NOTHING_OWNED, isComing: true }]]);
    const words = "stays until the next version of base is on disk, which may take it over";
    const found = planned(bundle, {
      inventory: rowsOf(before),
      live: liveOf([observed(till), observed(old)]),
      ownership,
    });
    expect(inWords(found)).toEqual([`waits for handover: v1 ConfigMap shop/old ${words}`]);
    expect(found.notApplied).toBeNull();
  });

  const take = (others: OwnershipByBundle) =>
    inWords(planned(bundle, { ownership: others, live: liveOf([observed(till, { bundle: "base" })]) }));
  const held = ["waits for taken: v1 ConfigMap shop/till belongs to bundle base"];

  it("is taken over when its old bundle runs without it", () => {
    expect(take(base(objectsIn(till)))).toEqual(held);
    expect(take(base(objectsIn(old)))).toEqual(["apply ConfigMap till: changed"]);
    expect(take(base(objectsIn()))).toEqual(["apply ConfigMap till: changed"]);
  });

  it("is not taken over from a bundle with unknown content", () => {
    expect(take(base(null))).toEqual(held);
    expect(take(new Map())).toEqual(held);
  });
});

it("deletes webhooks first, then custom resources, their controllers, and definitions and namespaces last", () => {
  const kinds: KubeObject[] = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop-2" } },
    object("apiextensions.k8s.io/v1", "CustomResourceDefinition", null),
    object("apps/v1", "Deployment", "shop"),
    object("example.com/v1", "Till", "shop"),
    object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", null),
  ];
  const whole = bundleOf(kinds);
  const goes = (live: ObservedObject[]) =>
    inWords(
      planned(bundle, {
        inventory: [...rowsOf(whole), row(bundle, "till")],
        live: liveOf([...live, observed(till)]),
        allow: [{}],
      }),
    ).map((words) => words.replace(/^delete (\w+) .*/, "$1").replace(/^(waits for \w+: \S+ \w+).*/, "$1"));
  const waits = [
    "waits for order: v1 Namespace",
    "waits for order: apiextensions.k8s.io/v1 CustomResourceDefinition",
    "waits for order: apps/v1 Deployment",
  ];
  expect(goes(kinds.map((each) => observed(each)))).toEqual(["ValidatingWebhookConfiguration", "Till", ...waits]);
  const going = kinds.slice(0, -1).map((each) => observed(each, each.kind === "Till" ? { deleting: true } : {}));
  expect(goes(going)).toEqual([
    "forget ValidatingWebhookConfiguration till",
    ...waits,
    "waits for deletion: example.com/v1 Till",
  ]);
  const gone = kinds.slice(0, 3).map((each) => observed(each));
  expect(goes(gone).slice(-3)).toEqual(["Deployment", "Namespace", "CustomResourceDefinition"]);
});

it("a pruned autoscaler leaves the replicas of a workload that the version does not have", () => {
  const autoscaler = object("autoscaling/v2", "HorizontalPodAutoscaler", "shop");
  const scaleTarget = { apiVersion: "apps/v1", kind: "Deployment", namespace: "shop", name: "other" };
  const live = liveOf([observed(till), observed(autoscaler, { scaleTarget })]);
  const { steps } = planned(bundle, { inventory: rowsOf(bundleOf([till, autoscaler])), live });
  expect(steps).toMatchObject([{ do: "delete", ref: { kind: "HorizontalPodAutoscaler" } }]);
  expect(steps[0]).not.toHaveProperty("releases");
});
