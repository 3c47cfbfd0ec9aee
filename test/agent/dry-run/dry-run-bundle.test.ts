import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { type DryRunInput, type DryRunResult, dryRunBundle } from "../../../agent/features/dry-run/dry-run-bundle.ts";
import { type Answer, errorFromAnswer } from "../../../agent/kube/classify-api-error.ts";
import type { InventoryRow } from "../../../agent/store/store.ts";
import type { JsonObject, KubeObject, LiveView } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_LABEL, type RenderedBundle } from "../../../shared/render/render.ts";
import { object, rendered } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { waitFor } from "../../support/wait.ts";
import { ALL_OF_CONFIG, reader } from "../drift/restarts.ts";
import { placed } from "../drift/site.ts";
import { nodePortService } from "../drift/successors.ts";
import { observed } from "../observe/sample.ts";
import { bundleOf, KINDS, liveOf, NOTHING_OWNED, rowsOf, seen } from "../plan/sample.ts";
import { deployment, labSite } from "../reconcile/lab-site.ts";

const NOTHING: LiveView = { objects: new Map(), unseen: new Map() };
const FORCED = { manager: "skerry", force: true, dryRun: false };
type Site = Awaited<ReturnType<typeof labSite>>;

/**
 * Runs a dry run on the lab's API server and checks that it changes nothing there, unless
 * controllers are at work.
 */
async function dryRun(
  site: Site,
  desired: RenderedBundle,
  changes: Partial<DryRunInput> = {},
  controllersRun = false,
): Promise<DryRunResult> {
  const { resourceVersion } = site.lab.state();
  const manifest = { prune: { share: "100%" } } as DryRunInput["manifest"];
  const result = await dryRunBundle({
    manifest,
    desired,
    running: null,
    committed: null,
    live: NOTHING,
    inventory: [],
    jobs: { run: true, records: [] },
    others: new Map(),
    kube: site.kube,
    isCancelled: () => false,
    ...changes,
  });
  if (!controllersRun) expect(site.lab.state().resourceVersion).toBe(resourceVersion);
  return result;
}

const formatChanges = ({ changes }: DryRunResult) =>
  changes
    .map(({ action, object: name, message }) => `${action} ${name}${message === undefined ? "" : `: ${message}`}`)
    .toSorted();

const namespace = (name: string): KubeObject => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
const definition = (properties: JsonObject): KubeObject => ({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "tills.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { kind: "Till", plural: "tills", singular: "till", listKind: "TillList" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", properties: { spec: { type: "object", properties } } } },
      },
    ],
  },
});
const till = (spec: JsonObject) => object("example.com/v1", "Till", "shop", { spec });

it("reports new, changed and unchanged objects", async () => {
  const site = await labSite();
  const before = bundleOf([configMap("a", { x: "1" }), configMap("b", { x: "1" })]);
  for (const { object } of before.objects) await site.kube.apply(object, FORCED);
  const wanted = bundleOf([configMap("a", { x: "2" }), configMap("b", { x: "1" }), configMap("c", { x: "1" })]);
  const result = await dryRun(site, wanted, { running: before });
  expect(formatChanges(result)).toEqual([
    "change v1 ConfigMap shop/a",
    "create v1 ConfigMap shop/c",
    "unchanged v1 ConfigMap shop/b",
  ]);
  expect(result.changes.find(({ action }) => action === "change")?.fields).toEqual([
    { path: "/data/x", from: '"1"', to: '"2"' },
  ]);
  expect(result).toMatchObject({ refused: null, retryReason: null });
});

it("sends no request for an object that is unchanged since its last apply", async () => {
  const site = await labSite();
  const wanted = bundleOf([configMap("a"), configMap("b")]);
  const before = site.lab.state().requests["get"];
  const live = liveOf(seen([configMap("a"), configMap("b")]));
  const result = await dryRun(site, wanted, { live, inventory: rowsOf(wanted) });
  expect(formatChanges(result)).toEqual(["unchanged v1 ConfigMap shop/a", "unchanged v1 ConfigMap shop/b"]);
  expect(site.lab.state().requests["get"]).toBe(before);
});

it("says which Pods restart for their configuration, and shows no mark", async () => {
  const site = await labSite();
  const version = (mode: string, other: string) => [
    configMap("config", { mode }),
    configMap("other", { other }),
    placed(reader("till", ALL_OF_CONFIG), "shop"),
  ];
  site.assign(1, version("a", "a"));
  await site.until("committed", () => site.state() === "committed 1.0.0");
  const fields = async (objects: KubeObject[]) =>
    (await dryRun(site, bundleOf(objects), {}, true)).changes.flatMap((change) => change.fields);
  expect(await fields(version("a", "b"))).toEqual([{ path: "/data/other", from: '"a"', to: '"b"' }]);
  expect((await fields(version("b", "a"))).toSorted((a, b) => (a.path < b.path ? -1 : 1))).toEqual([
    { path: "/data/mode", from: '"a"', to: '"b"' },
    {
      path: "/spec/template/metadata/annotations/skerry.dev~1config-changed",
      to: '"the Pods restart for ConfigMap config"',
    },
  ]);
});

it("refuses a node port of another Service, unless that one gives it up", async () => {
  const site = await labSite();
  const service = (name: string) => placed(nodePortService(name, 30003), "shop");
  site.assign(1, [service("mqtt")]);
  await site.until("committed", () => site.state() === "committed 1.0.0");
  const now = { live: site.live().view(), inventory: site.cache.inventory("pos") };
  expect(formatChanges(await dryRun(site, bundleOf([service("broker")]), now))).toEqual([
    "delete v1 Service shop/mqtt",
    "not-checked v1 Service shop/broker: v1 Service shop/mqtt has its node port 30003 until the update",
  ]);
  const both = await dryRun(site, bundleOf([service("broker"), service("mqtt")]), now);
  expect(both.refused?.message).toContain("provided port is already allocated");
});

describe("objects that need another object of their bundle", () => {
  it("a namespace that exists: objects in it are checked, although it changes", async () => {
    const wanted = rendered([namespace("shop"), configMap("a")], { kinds: KINDS });
    const result = await dryRun(await labSite(), wanted);
    expect(formatChanges(result)).toEqual(["change v1 Namespace shop", "create v1 ConfigMap shop/a"]);
  });

  it("a new namespace: objects in it are shown but not checked", async () => {
    const site = await labSite();
    const away = { ...configMap("a", { x: "1" }), metadata: { name: "a", namespace: "depot" } };
    const wanted = rendered([namespace("depot"), away], { namespaces: ["shop", "depot"], kinds: KINDS });
    const result = await dryRun(site, wanted);
    expect(formatChanges(result)).toEqual([
      "create v1 Namespace depot",
      "not-checked v1 ConfigMap depot/a: its namespace depot comes with this bundle",
    ]);
    expect(result.changes.find(({ action }) => action === "not-checked")?.fields).toEqual([
      { path: "/data/x", to: '"1"' },
    ]);
    expect(result.refused).toBe(null);
  });

  it("a new CustomResourceDefinition: custom resources are checked against its schema without a request", async () => {
    const site = await labSite();
    const fine = await dryRun(site, bundleOf([definition({ size: { type: "integer" } }), till({ size: 1 })]));
    expect(formatChanges(fine)).toEqual([
      "create apiextensions.k8s.io/v1 CustomResourceDefinition tills.example.com",
      "not-checked example.com/v1 Till shop/till: its CustomResourceDefinition comes with this bundle",
    ]);
    const wrong = await dryRun(site, bundleOf([definition({ size: { type: "integer" } }), till({ size: "1" })]));
    expect(wrong.refused).toEqual({
      code: "kube",
      message:
        "example.com/v1 Till shop/till: does not match the CustomResourceDefinition in this bundle: /spec/size must be of type integer",
    });
  });

  it("a changed CustomResourceDefinition: only custom resources that the old schema allows are checked", async () => {
    const site = await labSite();
    const known = { size: { type: "integer" } };
    const [old] = bundleOf([definition(known)]).objects;
    if (old === undefined) throw new Error("no definition");
    await site.kube.apply(old.object, FORCED);
    await site.until("served", async () => (await site.kube.get(old.ref)) !== null);
    const wanted = bundleOf([definition({ ...known, colour: { type: "string" } }), till({ colour: "red" })]);
    await waitFor(async () =>
      expect(formatChanges(await dryRun(site, wanted))).toEqual([
        "change apiextensions.k8s.io/v1 CustomResourceDefinition tills.example.com",
        "not-checked example.com/v1 Till shop/till: its CustomResourceDefinition comes with this bundle",
      ]),
    );
    expect(formatChanges(await dryRun(site, bundleOf([definition(known), till({ size: 1 })])))).toEqual([
      "create example.com/v1 Till shop/till",
      "unchanged apiextensions.k8s.io/v1 CustomResourceDefinition tills.example.com",
    ]);
  });
});

it("an object whose webhook does not support dry runs is not checked, and this is no reason to try again", async () => {
  const site = await labSite();
  const recorded = JSON.parse(readFileSync(new URL("../../golden/kube-errors/1.36.3.json", import.meta.url), "utf8"));
  const answer: Answer = { ...recorded["webhook with side effects, in a dry run"], retryAfter: undefined };
  const kube: DryRunInput["kube"] = {
    get: site.kube.get.bind(site.kube),
    list: site.kube.list.bind(site.kube),
    apply: async (applied, options) => {
      if (applied.metadata.name !== "a") return await site.kube.apply(applied, options);
      throw errorFromAnswer(answer, "a");
    },
  };
  const result = await dryRun(site, bundleOf([configMap("a"), configMap("b")]), { kube });
  expect(formatChanges(result)).toEqual([
    "create v1 ConfigMap shop/b",
    "not-checked v1 ConfigMap shop/a: an admission webhook does not support dry runs",
  ]);
  expect(result).toMatchObject({ refused: null, retryReason: null });
});

describe("a bundle is refused", () => {
  it("where the server refuses an object, but the others are still checked", async () => {
    const site = await labSite();
    const wrong = deployment("till", "ready", { replicas: "many" });
    const result = await dryRun(site, bundleOf([wrong, configMap("a")]));
    expect(formatChanges(result)).toHaveLength(2);
    expect(result.refused).toEqual({
      code: "kube",
      message: expect.stringMatching(/^apps\/v1 Deployment shop\/till: .*schema/),
    });
  });

  it("where an immutable field of an existing object changes", async () => {
    const site = await labSite();
    const [before] = bundleOf([deployment("till", "ready")]).objects;
    if (before === undefined) throw new Error("no deployment");
    await site.kube.apply(before.object, FORCED);
    const named = deployment("other", "ready")["spec"] as JsonObject;
    const wanted = bundleOf([{ ...before.object, spec: named }]);
    expect((await dryRun(site, wanted, {}, true)).refused?.message).toContain("cannot change");
  });

  it.each([
    ["a Deployment's selector", deployment("till", "ready"), deployment("other", "ready")],
    [
      "the data of an immutable ConfigMap",
      { ...configMap("till", { x: "1" }), immutable: true },
      { ...configMap("till", { x: "2" }), immutable: true },
    ],
  ])("unless the bundle allows to recreate the object: %s", async (_, before, after) => {
    const site = await labSite();
    const wanted = { ...after, metadata: before.metadata };
    await site.kube.apply(bundleOf([before]).objects[0]?.object ?? fail(), FORCED);
    const refused = await dryRun(site, bundleOf([wanted]), {}, true);
    expect(refused.refused?.message).toContain("cannot change");
    expect(refused.changes.map(({ action }) => action)).toEqual(["refused"]);
    const recreate = [{ kind: before.kind }];
    const allowed = await dryRun(site, rendered([wanted], { kinds: KINDS }, { recreate }), {}, true);
    expect([allowed.refused, allowed.changes.map(({ action }) => action)]).toEqual([null, ["recreate"]]);
    expect(allowed.changes[0]?.fields.length).toBeGreaterThan(0);
  });

  it("where a kind or a namespace is missing", async () => {
    const site = await labSite();
    expect((await dryRun(site, bundleOf([till({})]))).refused?.message).toContain("does not know its kind");
    const away = { ...configMap("a"), metadata: { name: "a", namespace: "depot" } };
    const wanted = rendered([away], { namespaces: ["depot"] });
    expect((await dryRun(site, wanted)).refused?.message).toContain("its namespace does not exist");
  });

  it("where an object belongs to another bundle, unless that bundle no longer contains it", async () => {
    const site = await labSite();
    const taken = {
      ...configMap("a"),
      metadata: { name: "a", namespace: "shop", labels: { [BUNDLE_LABEL]: "other" } },
    };
    await site.kube.apply(taken, FORCED);
    const wanted = bundleOf([configMap("a")]);
    expect((await dryRun(site, wanted)).refused?.message).toBe("v1 ConfigMap shop/a: belongs to bundle other");
    const others = new Map([["other", NOTHING_OWNED]]);
    expect((await dryRun(site, wanted, { others })).refused).toBe(null);
  });

  it("where it would delete more objects than `prune.share` allows", async () => {
    const site = await labSite();
    const before = bundleOf([configMap("a"), configMap("b")]);
    const inventory: InventoryRow[] = rowsOf(before);
    const live = liveOf(seen([configMap("a"), configMap("b")]));
    const manifest = { prune: { share: "30%" } } as DryRunInput["manifest"];
    const result = await dryRun(site, bundleOf([configMap("b")]), { inventory, live, manifest });
    expect(result.refused?.message).toContain("the bundle allows 30 %");
    const all = await dryRun(site, bundleOf([configMap("b")]), { inventory, live });
    expect(formatChanges(all)).toContain("delete v1 ConfigMap shop/a");
  });
});

describe("the number of requests", () => {
  const countRequests = async (
    site: Site,
    work: () => Promise<DryRunResult>,
  ): Promise<[get: number, patch: number, DryRunResult]> => {
    const { get = 0, patch = 0 } = site.lab.state().requests;
    const result = await work();
    const { requests } = site.lab.state();
    return [(requests["get"] ?? 0) - get, (requests["patch"] ?? 0) - patch, result];
  };

  it("is one for a new object, and two for an object that exists or may exist", async () => {
    const site = await labSite();
    const wanted = bundleOf([configMap("a"), configMap("b"), configMap("c")]);
    // The first request also reads the paths of the API.
    await site.kube.get({ apiVersion: "v1", kind: "ConfigMap", namespace: "shop", name: "a" });
    const [gets, patches, result] = await countRequests(site, () => dryRun(site, wanted));
    expect([gets, patches]).toEqual([0, 3]);
    expect(result.changes.map(({ action }) => action)).toEqual(["create", "create", "create"]);
    const unseen = { objects: new Map(), unseen: new Map([["v1 ConfigMap", "not listed yet"]]) };
    expect((await countRequests(site, () => dryRun(site, wanted, { live: unseen }))).slice(0, 2)).toEqual([3, 3]);
    // An object without our label: no watch shows it.
    const unlabelled = { ...configMap("a", { own: "1" }), metadata: { name: "a", namespace: "shop" } };
    await site.kube.apply(unlabelled, { ...FORCED, manager: "kubectl" });
    const [, applies, changed] = await countRequests(site, () => dryRun(site, wanted));
    expect(applies).toBe(3);
    expect(formatChanges(changed)).toContain("change v1 ConfigMap shop/a");
  });

  it("includes a read of the existing object where the server refuses one that no watch shows", async () => {
    const site = await labSite();
    const old = deployment("till", "ready");
    const metadata = { ...old.metadata, labels: { app: "till" }, finalizers: ["example.com/keep"] };
    const { object: made } = await site.kube.apply({ ...old, metadata }, FORCED);
    const spec = deployment("other", "ready")["spec"] as JsonObject;
    const wanted = bundleOf([{ ...old, spec }]);
    expect((await dryRun(site, wanted, {}, true)).refused?.message).toContain("cannot change");
    const uid = String(made.metadata["uid"]);
    await site.kube.remove(bundleOf([old]).objects[0]?.ref ?? fail(), { uid, propagation: "Background" });
    const result = await dryRun(site, wanted, {}, true);
    expect([result.refused, result.retryReason]).toEqual([
      null,
      "apps/v1 Deployment shop/till: the old object is still being deleted",
    ]);
  });
});

function fail(): never {
  throw new Error("the bundle has no object");
}

it("sends at most four requests at a time, and must be repeated where the server does not answer", async () => {
  const site = await labSite();
  let open = 0;
  let maxOpen = 0;
  const kube: DryRunInput["kube"] = {
    get: site.kube.get.bind(site.kube),
    list: site.kube.list.bind(site.kube),
    apply: async (object) => {
      open += 1;
      maxOpen = Math.max(maxOpen, open);
      await new Promise((resolve) => setTimeout(resolve, 5));
      open -= 1;
      return { object, created: true, warnings: [] };
    },
  };
  const many = bundleOf(Array.from({ length: 30 }, (_, index) => configMap(`c-${index}`)));
  expect((await dryRun(site, many, { kube })).changes).toHaveLength(30);
  expect(maxOpen).toBe(4);
  site.kube.close();
  expect((await dryRun(site, many)).retryReason).toContain("no answer from the API server");
});

it("stops when it is cancelled", async () => {
  const site = await labSite();
  let checks = 0;
  const many = bundleOf(Array.from({ length: 30 }, (_, index) => configMap(`c-${index}`)));
  const result = await dryRun(site, many, {
    isCancelled: () => {
      checks += 1;
      return checks > 6;
    },
  });
  expect(result).toEqual({ changes: [], refused: null, retryReason: "the dry run was cancelled" });
  expect(site.lab.state().requests["patch"] ?? 0).toBeLessThan(10);
});

it("a changed Job is recreated only where the update runs Jobs", async () => {
  const site = await labSite();
  const job = (command: string) =>
    object("batch/v1", "Job", "shop", {
      spec: {
        template: {
          spec: {
            restartPolicy: "Never",
            containers: [{ name: "m", image: `registry.example/till:1@sha256:${"1".repeat(64)}`, command: [command] }],
          },
        },
      },
    });
  const [before] = bundleOf([job("one")]).objects;
  if (before === undefined) throw new Error("no Job");
  const first = await dryRun(site, bundleOf([job("one")]));
  expect(formatChanges(first)).toEqual(["create batch/v1 Job shop/till"]);
  await site.kube.apply(before.object, FORCED);
  const changed = await dryRun(site, bundleOf([job("two")]), {}, true);
  expect(formatChanges(changed)).toEqual(["recreate batch/v1 Job shop/till"]);
  const withoutJobs = await dryRun(site, bundleOf([job("two")]), { jobs: { run: false, records: [] } }, true);
  expect(formatChanges(withoutJobs)).toEqual(["unchanged batch/v1 Job shop/till"]);
});

it("an object that others made immutable is not refused where the version leaves it as it is, or ignores its fields", async () => {
  const site = await labSite();
  const frozen = { ...configMap("a", { x: "theirs" }), immutable: true };
  await site.kube.apply(frozen, FORCED);
  const wanted = bundleOf([configMap("a", { x: "1" })]);
  const live = liveOf([observed(frozen, { fields: "other" })]);
  expect(formatChanges(await dryRun(site, wanted, { live, inventory: rowsOf(wanted) }))).toEqual([
    "unchanged v1 ConfigMap shop/a",
  ]);
  expect(formatChanges(await dryRun(site, wanted, { live }))[0]).toContain("refused v1 ConfigMap shop/a");
  const drift = { mode: "correct" as const, ignore: [{ kind: "ConfigMap", paths: ["/data", "/immutable"] }] };
  const ignoring = rendered([configMap("a", { x: "1" })], {}, { drift });
  expect((await dryRun(site, ignoring, { live })).refused).toBe(null);
});
