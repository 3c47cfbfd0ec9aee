import { randomBytes } from "node:crypto";
import { describe, expect, it, onTestFinished } from "vitest";
import { type DryRunInput, dryRunBundle } from "../../agent/features/dry-run/dry-run-bundle.ts";
import { connect } from "../../agent/kube/connect.ts";
import { groupKindOf, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { deployment, siteOn } from "../agent/reconcile/lab-site.ts";
import { map } from "../agent/reconcile/order.ts";
import { ADMISSION, hookService, rulesFor, selectorOf, webhookFor } from "../agent/reconcile/own-webhook.ts";
import { metaOf } from "../contract/kube/objects.ts";
import { rendered } from "../shared/render/sample.ts";
import { waitFor } from "../support/wait.ts";
import { sitesOfThisRun } from "./sites.ts";

/** No container runs here, so a webhook never answers. */

const KINDS = [
  "ValidatingWebhookConfiguration",
  "MutatingWebhookConfiguration",
  "ValidatingAdmissionPolicyBinding",
  "ValidatingAdmissionPolicy",
].map((kind) => ({ apiVersion: ADMISSION, kind }));
const PATIENT = { health: { holdFor: "0", deadline: "10h" }, prune: { share: "100%" } };
const REFUSED = /admission (?:webhook|policy)/;

async function stage() {
  const [access] = await sitesOfThisRun();
  const kube = await connect({ kubeconfig: access?.agentKubeconfig ?? "" });
  const namespace = `guards-${randomBytes(4).toString("hex")}`;
  const clusterWide = (kinds: typeof KINDS) =>
    Promise.all(kinds.map((kind) => kube.get({ ...kind, namespace: "", name: namespace })));
  onTestFinished(async () => {
    for (const found of await clusterWide([...KINDS, { apiVersion: "v1", kind: "Namespace" }]))
      if (found !== null) await kube.remove(refOf(found), { uid: metaOf(found, "uid"), propagation: "Background" });
    kube.close();
  });
  const allowed = { namespaces: [namespace], kinds: ["*", ...KINDS.map(groupKindOf)] };
  const root = { bundles: [{ pattern: "pos*", keys: ["pos", "site"], threshold: 2, epoch: 1, ...allowed }] };
  const site = await siteOn(kube, { namespace, root });
  const tryOut = (object: KubeObject) => kube.apply(object, { manager: "tester", force: true, dryRun: true });
  return {
    site,
    namespace,
    tryOut,
    reach: (state: string) => site.until(state, () => site.state() === state),
    /** The agent's clock runs faster meanwhile. */
    hurryTo: (state: string) =>
      site.until(state, () => {
        site.skip(100);
        return site.state() === state;
      }),
    untilRefused: (object: KubeObject) => waitFor(() => expect(tryOut(object)).rejects.toThrow(REFUSED)),
    hasExemption: async () => JSON.stringify(await clusterWide(KINDS)).includes("exemption"),
    dryRun: (objects: KubeObject[]) =>
      dryRunBundle({
        manifest: PATIENT as DryRunInput["manifest"],
        desired: rendered(objects, allowed),
        running: null,
        live: site.live().view(),
        inventory: site.cache.inventory("pos"),
        jobs: { run: true, records: [] },
        committed: null,
        others: new Map(),
        kube,
        isCancelled: () => false,
      }),
  };
}

/** This webhook's Service does not exist, so the API server fails without a connection. */
const deadWebhook = (namespace: string) => webhookFor("Validating", namespace, { rules: rulesFor("configmaps") });

function policy(name: string, resource: string, expression: string): KubeObject[] {
  const matchConstraints = { resourceRules: rulesFor(resource), namespaceSelector: selectorOf(name) };
  const common = { apiVersion: ADMISSION, metadata: { name } };
  return [
    { ...common, kind: "ValidatingAdmissionPolicy", spec: { matchConstraints, validations: [{ expression }] } },
    { ...common, kind: "ValidatingAdmissionPolicyBinding", spec: { policyName: name, validationActions: ["Deny"] } },
  ];
}

describe("a bundle's own webhook or policy, on a real server", { timeout: 240_000 }, () => {
  it("stays in force during a fix that removes it, and has no exemption after a kill", async () => {
    const { site, namespace, reach, hurryTo, untilRefused, tryOut, hasExemption, dryRun } = await stage();
    site.assign(1, [deadWebhook(namespace), map(namespace, "a")], PATIENT);
    await reach("committed 1.0.0");
    await untilRefused(map(namespace, "other"));
    const fix = [map(namespace, "a", "2")];
    expect(await dryRun(fix)).toMatchObject({ refused: null, retryReason: null });
    // The phase never completes, so the update lasts until the next version.
    const phases = [{ name: "first", objects: { name: "a" } }];
    site.assign(2, [...fix, deployment("a", "stuck", {}, namespace), map(namespace, "b")], { ...PATIENT, phases });
    await site.until("exempt", hasExemption);
    await expect(tryOut(map(namespace, "other"))).rejects.toThrow(REFUSED);
    site.restart();
    await site.until("no longer exempt", async () => !(await hasExemption()));
    await untilRefused(map(namespace, "a", "3"));
    site.assign(3, [map(namespace, "a", "3")], PATIENT);
    await hurryTo("committed 1.2.0");
    expect(await site.data("a")).toEqual({ v: "3" });
    expect(await site.kube.get(refOf(deadWebhook(namespace)))).toBeNull();
  });

  it("lets its server's Pods start although it checks everything, and can be renamed meanwhile", async () => {
    const { site, namespace, reach, hurryTo, untilRefused, hasExemption } = await stage();
    const version = (name: string, replicas: number) => [
      webhookFor("Mutating", namespace, { name, rules: rulesFor("*/*") }),
      // The API server finds no such port in the Service, and so does not try to connect.
      { ...hookService(namespace), spec: { selector: { app: "hook" }, ports: [{ port: 1 }] } },
      deployment("hook", "ready", { replicas }, namespace),
    ];
    site.assign(1, version("old.example.com", 1), PATIENT);
    await reach("committed 1.0.0");
    await untilRefused(map(namespace, "other"));
    site.assign(2, version("new.example.com", 2), PATIENT);
    await hurryTo("committed 1.1.0");
    await site.until("no longer exempt", async () => !(await hasExemption()));
    expect(await site.run()).toMatchObject({ drifted: 0 });
  });

  it("still fails a version that violates it, but not a version that changes it", async () => {
    const { site, namespace, reach, untilRefused, dryRun } = await stage();
    const version = (allowed: string, value: string) => [
      ...policy(namespace, "configmaps", `object.data.v == "${allowed}"`),
      map(namespace, "a", value),
    ];
    site.assign(1, version("1", "1"), PATIENT);
    await reach("committed 1.0.0");
    await untilRefused(map(namespace, "a", "2"));
    expect((await dryRun(version("1", "2"))).refused?.message).toMatch(REFUSED);
    expect(await dryRun(version("2", "2"))).toMatchObject({ refused: null, retryReason: null });
    site.assign(2, version("1", "2"), PATIENT);
    await reach("reverted 1.0.0");
    site.assign(3, version("2", "2"), { ...PATIENT, floor: [1, 1] });
    await reach("committed 1.2.0");
    expect(site.events().join()).not.toContain("drift");
  });

  it("lets the Pods of an earlier phase start, if the fix removes it", async () => {
    const { site, namespace, reach, hurryTo, untilRefused } = await stage();
    site.assign(1, policy(namespace, "pods", "false"), PATIENT);
    await reach("committed 1.0.0");
    const spec = { containers: [{ name: "a", image: "a" }] };
    await untilRefused({ apiVersion: "v1", kind: "Pod", metadata: { name: "a", namespace }, spec });
    const phases = [{ name: "first", objects: { kind: "Deployment" } }];
    site.assign(2, [deployment("db", "ready", {}, namespace), map(namespace, "a")], { ...PATIENT, phases });
    await hurryTo("committed 1.1.0");
  });

  it("is the only one that the agent changes, and an update that changed nothing rolls back", async () => {
    const { site, namespace, reach, untilRefused } = await stage();
    site.assign(1, [deadWebhook(`${namespace}-own`), map(namespace, "a")], PATIENT);
    await reach("committed 1.0.0");
    const metadata = { name: namespace, labels: { "skerry.dev/bundle": "pos" } };
    const { object: foreign } = await site.edit({ ...deadWebhook(namespace), metadata });
    await untilRefused(map(namespace, "other"));
    site.assign(2, [map(namespace, "a", "2")], PATIENT);
    await site.until("rolled back", () => {
      if (site.state() === "applying 1.1.0") site.skip(1_800_000);
      return site.state() === "reverted 1.0.0";
    });
    expect(await site.run()).toMatchObject({ drifted: 0, waitingOn: expect.not.stringMatching(REFUSED) });
    expect(await site.kube.get(refOf(foreign))).toEqual(foreign);
    site.assign(3, [map(namespace, "a")], PATIENT);
    await reach("committed 1.2.0");
  });
});
