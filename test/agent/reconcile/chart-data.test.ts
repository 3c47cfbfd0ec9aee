/**
 * What the site sends so that k3s and Helm keep a chart. No Helm runs here: test/node/k3s shows the
 * effect with the real one.
 */
import { expect, it } from "vitest";
import { KubeError } from "../../../agent/kube/kube.ts";
import { type JsonObject, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { managedFieldsEntries } from "../../../shared/kubernetes/managed-fields.ts";
import { playHelmController, requestsTo } from "../../k8s/played-helm-controller.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { deployment, labSite } from "./lab-site.ts";
import { defineHelmKinds, helmChart, installed, read, WITH_HELM } from "./next-to-k3s.ts";
import { gone, map, ORDER_ROOT, uidOf } from "./order.ts";
import { claim, reach, rollBack } from "./recovery.ts";

const NAMESPACE = "u-shop";
const [CONF, CHART] = [map(NAMESPACE, "conf"), helmChart("ledger", NAMESPACE)];
const BROKEN = deployment("broken", "stuck", {}, NAMESPACE);
const ALLOWING = { ...WITH_HELM, prune: { share: "100%", allow: [{ kind: "HelmChart" }] } };
const KEEP = "helm.sh/resource-policy";

const chartWith = (spec: JsonObject): KubeObject => ({ ...CHART, spec: { ...objectAt(CHART, "spec"), ...spec } });
const config = (spec: JsonObject): KubeObject => ({ ...CHART, kind: "HelmChartConfig", spec });

/** The site runs 1.0.0 with these objects. A chart among them is healthy without a Job. */
async function siteWith(objects: KubeObject[], hasData: boolean) {
  const site = await labSite(undefined, { namespace: NAMESPACE, root: ORDER_ROOT("u") });
  await defineHelmKinds(site);
  await reach(site, "committed", 1, objects, objects.includes(CONF) ? {} : WITH_HELM);
  if (hasData) await installed(site, "ledger", claim(NAMESPACE));
  const specOf = async (object: KubeObject) => objectAt(await read(site, object), "spec");
  return { ...site, specOf, policy: async (of = CHART) => (await specOf(of))["failurePolicy"] };
}

/** Returns a Job that never ends, as k3s would create it. */
function jobWith(env: JsonObject[]): KubeObject {
  const labels = { "helmcharts.helm.cattle.io/chart": "ledger", "skerry.dev/test": "stuck" };
  const spec = { restartPolicy: "OnFailure", containers: [{ name: "helm", image: IMAGE, env }] };
  const metadata = { name: "helm-install-ledger", namespace: "kube-system", labels };
  return { apiVersion: "batch/v1", kind: "Job", metadata, spec: { template: { metadata: { labels }, spec } } };
}

/** Returns the Secret in which Helm records a revision of the release. */
function revision(version: number, status: string): KubeObject {
  const labels = { owner: "helm", name: "ledger", version: String(version), status };
  const metadata = { name: `sh.helm.release.v1.ledger.v${version}`, namespace: NAMESPACE, labels };
  return { apiVersion: "v1", kind: "Secret", type: "helm.sh/release.v1", metadata };
}

it.each([
  [true, undefined, WITH_HELM, "retry"],
  [true, "reinstall", WITH_HELM, "retry"],
  [true, "abort", WITH_HELM, "abort"],
  [true, "reinstall", ALLOWING, "reinstall"],
  [false, undefined, WITH_HELM, undefined],
  [false, "reinstall", WITH_HELM, "reinstall"],
])(
  "with data: %s, an update with the policy %s and the rules %# gets a safe one",
  async (hasData, named, rules, sent) => {
    const site = await siteWith([CHART], hasData);
    await reach(site, "committed", 2, [chartWith({ version: "2", ...(named && { failurePolicy: named }) })], rules);
    expect(await site.policy()).toBe(sent);
  },
);

it.each([true, false])("with data: %s, a rollback does not restore `reinstall`", async (hasData) => {
  const site = await siteWith([chartWith({ failurePolicy: "reinstall" })], hasData);
  await reach(site, "verifying", 2, [chartWith({ failurePolicy: "retry" }), BROKEN], WITH_HELM);
  await rollBack(site);
  expect(await site.policy()).toBe("retry");
});

it.each(["refuses it", "ignores it"])("a chart with data gets `abort` where k3s lacks `retry` and %s", async (how) => {
  const site = await siteWith([CHART], true);
  if (how === "ignores it") await site.edit(jobWith([{ name: "FAILURE_POLICY", value: "reinstall" }]));
  const apply = site.kube.apply.bind(site.kube);
  site.kube.apply = async (object, options) => {
    if (how === "ignores it" || objectAt(object, "spec")["failurePolicy"] !== "retry") return apply(object, options);
    throw new KubeError("manifest", "not valid", { status: 422, reason: "Invalid", fields: ["spec.failurePolicy"] });
  };
  await reach(site, "committed", 2, [chartWith({ version: "2" })], WITH_HELM);
  expect(await site.policy()).toBe("abort");
});

it("an unchanged HelmChartConfig does not override the policy of a chart that changes", async () => {
  const site = await siteWith([CHART], true);
  await site.edit(config({ failurePolicy: "reinstall" }));
  await reach(site, "committed", 2, [chartWith({ version: "2" })], WITH_HELM);
  expect(await site.policy(config({}))).toBe("retry");
});

it("a rollback empties a HelmChartConfig, and deletes it only when the chart runs again", async () => {
  const site = await siteWith([CONF], true);
  await site.edit(CHART);
  const job = (await site.edit(jobWith([]))).object;
  await reach(site, "verifying", 2, [CONF, config({ valuesContent: "port: 99999" })]);
  await rollBack(site);
  await site.edit(revision(2, "failed"));
  await site.until("failed", () => site.live().view().helmReleases?.objects.size === 1);
  site.skip(60_000);
  await site.run();
  expect(await site.specOf(config({}))).toEqual({ failurePolicy: "retry" });
  await site.kube.remove(refOf(job), { uid: String(job.metadata["uid"]), propagation: "Background" });
  // After repeated failures, the controller waits for any time before it creates the next Job.
  await site.until("no Job", () => site.live().view().helmJobs?.objects.size === 0);
  site.skip(60_000);
  await site.run();
  await read(site, config({}));
  await site.edit(revision(3, "deployed"));
  await gone(site, refOf(config({})));
});

it.each([true, false])("with data: %s, a chart keeps the policy of a HelmChartConfig that goes", async (hasData) => {
  const site = await siteWith([CHART], hasData);
  await reach(site, "committed", 2, [CHART, config({ failurePolicy: "retry", valuesContent: "a: b" })], WITH_HELM);
  expect(await site.policy()).toBeUndefined();
  await reach(site, "committed", 3, [CHART], { ...WITH_HELM, prune: { share: "100%" } });
  site.skip(60_000);
  await gone(site, refOf(config({})));
  expect(await site.policy()).toBe(hasData ? "retry" : undefined);
  expect(site.events().filter((event) => event.startsWith("drift"))).toEqual([]);
});

it("Helm is told to keep the claims of a chart, until the bundle allows their deletion", async () => {
  const site = await siteWith([CHART], true);
  const annotations = async () => (await read(site, claim(NAMESPACE))).metadata["annotations"];
  await reach(site, "committed", 2, [chartWith({ version: "2" })], WITH_HELM);
  expect(await annotations()).toMatchObject({ [KEEP]: "keep" });
  await reach(site, "committed", 3, [chartWith({ version: "3" })], ALLOWING);
  expect(Object.keys((await annotations()) ?? {})).not.toContain(KEEP);
});

it("a release of the old files leaves to Helm what a rendered chart has taken over, and prunes the rest", async () => {
  const site = await siteWith([CHART], false);
  const till = deployment("ledger", "ready", {}, NAMESPACE);
  const { metadata } = await installed(site, "ledger", till);
  const annotations = { "helmcharts.helm.cattle.io/unmanaged": "true" };
  await reach(site, "committed", 2, [{ ...CHART, metadata: { ...CHART.metadata, annotations } }, till, CONF]);
  await reach(site, "verifying", 3, [CHART], {
    prune: { share: "50%" },
    health: { ...WITH_HELM.health, holdFor: "30s" },
  });
  const ofRelease = { "meta.helm.sh/release-name": "ledger", "meta.helm.sh/release-namespace": NAMESPACE };
  const upgraded = { ...deployment("ledger", "ready", { replicas: 2 }, NAMESPACE) };
  // Helm does not force its apply.
  await site.kube.apply(
    { ...upgraded, metadata: { ...till.metadata, annotations: ofRelease } },
    { manager: "helm", force: false, dryRun: false },
  );
  await site.until("upgraded", () => [...site.live().view().objects.values()].some((each) => each.ofRelease));
  site.skip(30_000);
  await site.until("pruned", () => site.cache.inventory("pos").length === 1);
  await gone(site, refOf(CONF));
  const live = await read(site, till);
  expect(live.metadata["uid"]).toBe(metadata["uid"]);
  expect(JSON.stringify([live.metadata["labels"], managedFieldsEntries(live)])).not.toMatch(/"skerry(?:"|.dev.bundle)/);
});

it.each([true, false])("with data: %s, a rollback deals with the release in a new targetNamespace", async (hasData) => {
  const site = await siteWith([chartWith({ targetNamespace: "first" })], false);
  const uid = await uidOf(site, refOf(CHART));
  await reach(site, "verifying", 2, [CHART, BROKEN], WITH_HELM);
  if (hasData) await installed(site, "ledger", claim(NAMESPACE));
  await rollBack(site);
  expect(await site.specOf(CHART)).toMatchObject({ targetNamespace: "first" });
  expect((await uidOf(site, refOf(CHART))) === uid).toBe(hasData);
  expect(JSON.stringify(site.cache.nextEventBatch(100)).includes("helm uninstall ledger -n u-shop")).toBe(hasData);
});

it.each(["a rollback", "the start of the next update"])("a claim that is lost before %s is reported", async (when) => {
  const site = await siteWith([CHART], true);
  await reach(
    site,
    when === "a rollback" ? "verifying" : "committed",
    2,
    when === "a rollback" ? [CHART, BROKEN] : [CHART],
    WITH_HELM,
  );
  const [ref, { digest } = { digest: "" }] = [refOf(claim(NAMESPACE)), site.hold()?.running];
  await site.kube.remove(ref, { uid: await uidOf(site, ref), propagation: "Background" });
  if (when === "a rollback") await rollBack(site);
  else await reach(site, "committed", 3, [CHART], WITH_HELM);
  expect(site.events()).toContain("drift v1 PersistentVolumeClaim u-shop/files");
  expect(site.hold()?.lostClaim?.digest).toBe(when === "a rollback" ? digest : undefined);
});

it("the site does not undo the notation of the Helm controller, but another value", async () => {
  const metadata = { ...CHART.metadata, annotations: {} };
  const chart = { ...chartWith({ timeout: "10m", bootstrap: false, version: "" }), metadata };
  const site = await siteWith([chart], false);
  const request = requestsTo({ ...site.lab, agentTokenFile: "", adminToken: site.lab.token, caFile: null });
  const before = site.cache.inventory("pos")[0]?.fields;
  await playHelmController(request);
  await site.until("accepted", () => site.cache.inventory("pos")[0]?.fields !== before);
  expect(await site.specOf(chart)).toEqual({ ...objectAt(CHART, "spec"), timeout: "10m0s" });
  expect(site.events().filter((event) => event.startsWith("drift"))).toEqual([]);
  await site.kube.apply(chartWith({ timeout: "1m" }), { manager: "kubectl", force: true, dryRun: false });
  await site.until("healed", async () => (await site.specOf(chart))["timeout"] === "10m");
});
