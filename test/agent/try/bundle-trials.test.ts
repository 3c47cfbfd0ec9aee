import { describe, expect, it, onTestFinished } from "vitest";
import { BundleTrials } from "../../../agent/features/try/bundle-trials.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { type KubeObject, type ObjectRef, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import {
  ANSWER_LEASE,
  contentOfLease,
  requestLease,
  TRIAL_MARK,
  trialAnswer,
  trialLease,
} from "../../../shared/kubernetes/trial-leases.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { JumpingClock } from "../../support/clock.ts";
import { configMap, signedSite, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";
import { trustUnder } from "../hub-link/session-site.ts";
import { assignedLoop } from "../reconcile/assigned-loop.ts";
import { deployment, labSite, runningBundles } from "../reconcile/lab-site.ts";

/** The agent's side of docs/operate/try.md. The test writes the Lease, also as no command would. */

const AS_AGENT = { manager: "skerry", force: true, dryRun: false };
const SHOP = trustUnder(trustedRoot(), signedSite({ labels: { ring: "shop" } }));
const settings = (price: string) => configMap("settings", { price });

function till(fate: "ready" | "stuck" = "ready"): KubeObject {
  const containers = [{ name: "till", image: IMAGE, envFrom: [{ configMapRef: { name: "settings" } }] }];
  const metadata = { labels: { app: "till", "skerry.dev/test": fate } };
  return deployment("till", fate, { template: { metadata, spec: { containers } } });
}

async function testSite(objects = [settings("1"), till()], more: Partial<BundleManifest> = {}, isLab = true) {
  const site = await labSite();
  const { kube } = site;
  await site.edit({ apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } });
  const clock = new JumpingClock();
  const now = { trust: isLab ? site.trust : SHOP, assigned: site.shelve(1, objects, more) };
  const startAgent = () => {
    const trials = new BundleTrials({
      kube,
      clock,
      store: site.cache,
      live: site.live(),
      log: quiet,
      random: () => 0,
      fleet: "shops",
      site: "s-1",
      trust: () => now.trust,
      bundles: () => runningBundles(site),
      viewOf: (bundle) => loop.viewOf(bundle),
      isSuspended: () => false,
      onChange: () => {},
    });
    onTestFinished(() => trials.stop());
    const loop: ReturnType<typeof assignedLoop> = assignedLoop(site, { trials, clock });
    return { loop, stop: () => loop.stop().then(() => trials.stop()) };
  };
  let agent = startAgent();
  const until = (check: () => Promise<void> | void) => waitFor(() => agent.loop.assign(now.assigned).then(check));
  const answer = async () => contentOfLease(await kube.get(ANSWER_LEASE), trialAnswer);
  const trial = async () => (await answer())?.trials[0];
  let renewals = 0;
  const request = async (refs: readonly ObjectRef[], holderIdentity = "ada", leaseDurationSeconds = 120) => {
    const renewTime = `2026-01-01T00:00:${String(renewals++).padStart(2, "0")}.000000Z`;
    const spec = { holderIdentity, leaseDurationSeconds, renewTime };
    await kube.apply(trialLease(requestLease("pos"), { id: "one", objects: refs }, spec), AS_AGENT);
  };
  const write = async (object: KubeObject) => {
    const marks = { labels: { "skerry.dev/bundle": "pos" }, annotations: { [TRIAL_MARK]: "ada" } };
    await kube.apply({ ...object, metadata: { ...object.metadata, ...marks } }, AS_AGENT);
  };
  const announce = async (refs: readonly ObjectRef[]) => {
    await request(refs);
    await until(async () => expect((await trial())?.objects.map(({ ref }) => ref)).toEqual(refs));
  };
  await until(() => expect(site.state()).toBe("committed 1.0.0"));
  return {
    site,
    kube,
    clock,
    now,
    until,
    answer,
    trial,
    request,
    write,
    announce,
    reported: () => agent.loop.report()?.suspended,
    tryOut: async (...changed: KubeObject[]) => {
      await announce(changed.map(refOf));
      for (const object of changed) await write(object);
    },
    release: () => request([], ""),
    untilEnded: (reason: string) => until(async () => expect(await trial()).toMatchObject({ stage: "ended", reason })),
    restart: async () => {
      await agent.stop();
      agent = startAgent();
    },
    pods: async () => (await kube.list({ apiVersion: "v1", kind: "Pod" }, { namespace: "shop" })).objects,
  };
}

const RELEASED = "its Lease was released";
const EXPIRED = "its Lease has expired";
const uidsOf = (pods: readonly KubeObject[]) => new Set(pods.map(({ metadata }) => metadata["uid"]));

describe("a trial", () => {
  it.each(["correct", "report", "ignore"] as const)("is left alone and then undone, with drift: %s", async (mode) => {
    const lab = await testSite(undefined, { drift: { mode } });
    await lab.tryOut(configMap("settings", { price: "2", more: "x" }), configMap("extra"));
    await lab.until(() => expect(lab.reported()).toMatchObject([{ bundle: "pos", by: "trial", note: "ada" }]));
    expect(await lab.site.data("settings")).toEqual({ price: "2", more: "x" });
    const podsOfTrial = uidsOf(await lab.pods());
    await lab.release();
    await lab.untilEnded(RELEASED);
    expect([await lab.site.names(), await lab.site.data("settings")]).toEqual([["settings"], { price: "1" }]);
    await waitFor(async () => expect(uidsOf(await lab.pods()).isDisjointFrom(podsOfTrial)).toBe(true));
    expect(lab.reported()).toBeUndefined();
  });

  it("restarts no Pod whose configuration it has not touched", async () => {
    const lab = await testSite();
    const pods = uidsOf(await lab.pods());
    await lab.tryOut(configMap("extra"));
    await lab.release();
    await lab.untilEnded(RELEASED);
    expect(uidsOf(await lab.pods())).toEqual(pods);
  });

  it("replaces the broken Pod that a StatefulSet would wait for", async () => {
    const set = (fate: "ready" | "stuck") => ({
      ...deployment("db", fate, { serviceName: "db" }),
      kind: "StatefulSet",
    });
    const lab = await testSite([set("ready")]);
    const fates = async () => (await lab.pods()).map(({ metadata }) => objectAt(metadata, "labels")["skerry.dev/test"]);
    await lab.tryOut(set("stuck"));
    await lab.until(async () => expect(await fates()).toEqual(["stuck"]));
    await lab.release();
    await lab.untilEnded(RELEASED);
    expect(await fates()).toEqual(["ready"]);
  });

  it("is reported until the signed version is healthy, but not beyond its deadline", async () => {
    const lab = await testSite();
    await lab.tryOut(settings("2"));
    // This field is not the trial's, so it stays, and the signed version does not recover.
    const { apiVersion, kind, metadata } = till();
    await lab.site.edit({ apiVersion, kind, metadata, spec: { minReadySeconds: 9_999 } });
    await lab.release();
    await lab.until(async () => expect((await lab.trial())?.stage).toBe("recovering"));
    expect(lab.reported()).toMatchObject([{ by: "trial", isEnding: true }]);
    lab.clock.jump(61_000);
    await lab.until(() => expect(lab.reported()).toBeUndefined());
  });
});

describe("a trial ends", () => {
  it("after five minutes without a renewal, whatever time the Lease names", async () => {
    const lab = await testSite();
    await lab.request([refOf(settings("2"))], "ada", 86_400);
    await lab.until(async () => expect((await lab.trial())?.stage).toBe("running"));
    await lab.write(settings("2"));
    lab.clock.jump(301_000);
    await lab.untilEnded(EXPIRED);
    expect(await lab.site.data("settings")).toEqual({ price: "1" });
    await lab.restart();
    await lab.request([]);
    await lab.until(() => expect(lab.reported()).toBeUndefined());
    expect((await lab.trial())?.stage).toBe("ended");
  });

  it("not with a restart of the agent, but with two restarts without a renewal", async () => {
    const lab = await testSite();
    await lab.tryOut(settings("2"), configMap("extra"));
    await lab.restart();
    await lab.until(async () => expect((await lab.trial())?.renewalAtStart).toBeDefined());
    expect(await lab.site.data("settings")).toEqual({ price: "2" });
    await lab.restart();
    await lab.untilEnded(EXPIRED);
    expect([await lab.site.names(), await lab.site.data("settings")]).toEqual([["settings"], { price: "1" }]);
  });

  it.each(["restoring", "recovering"])("completely, if the agent is killed while it is %s", async (stage) => {
    const lab = await testSite(undefined, { drift: { mode: "ignore" } });
    await lab.tryOut(settings("2"), configMap("extra"));
    const podsOfTrial = uidsOf(await lab.pods());
    await lab.release();
    await lab.until(async () => expect((await lab.trial())?.stage).toBe(stage));
    await lab.restart();
    await lab.untilEnded(RELEASED);
    expect([await lab.site.names(), await lab.site.data("settings")]).toEqual([["settings"], { price: "1" }]);
    await waitFor(async () => expect(uidsOf(await lab.pods()).isDisjointFrom(podsOfTrial)).toBe(true));
  });

  it("when somebody deletes its Lease", async () => {
    const lab = await testSite();
    await lab.tryOut(configMap("extra"));
    const uid = String((await lab.kube.get(requestLease("pos")))?.metadata["uid"]);
    await lab.kube.remove(requestLease("pos"), { uid, propagation: "Background" });
    await lab.untilEnded(RELEASED);
    expect(await lab.site.names()).toEqual(["settings"]);
  });

  it("when the site stops being a test site, also while the agent is down", async () => {
    const lab = await testSite();
    await lab.tryOut(configMap("extra"));
    lab.now.trust = SHOP;
    await lab.restart();
    await lab.untilEnded("the site's record no longer has `ring: lab`");
    expect([await lab.site.names(), (await lab.answer())?.isLab]).toEqual([["settings"], false]);
  });

  it("for an emergency, but not for an ordinary version", async () => {
    const lab = await testSite();
    await lab.tryOut(settings("2"), configMap("extra"));
    lab.now.assigned = lab.site.shelve(2, [settings("3"), till(), configMap("extra", { signed: "yes" })]);
    for (const _ of [1, 2, 3]) await lab.until(() => {});
    expect([lab.site.state(), (await lab.trial())?.stage]).toEqual(["committed 1.0.0", "running"]);
    lab.now.assigned = { ...lab.now.assigned, emergency: true };
    await lab.untilEnded("an emergency version of pos has arrived");
    await lab.until(() => expect(lab.site.state()).toBe("committed 1.1.0"));
    expect([await lab.site.data("settings"), await lab.site.data("extra")]).toEqual([
      { price: "3" },
      { signed: "yes" },
    ]);
  });
});

describe("a Lease", () => {
  it("has no effect at a site without `ring: lab`", async () => {
    const shop = await testSite(undefined, {}, false);
    await shop.request([refOf(settings("2"))]);
    await shop.write(settings("2"));
    await shop.until(async () => expect(await shop.site.data("settings")).toEqual({ price: "1" }));
    expect([await shop.answer(), shop.reported()]).toEqual([null, undefined]);
  });

  it("starts no trial during an update", async () => {
    const lab = await testSite();
    lab.now.assigned = lab.site.shelve(2, [settings("1"), till("stuck")]);
    await lab.until(() => expect(lab.site.state()).toBe("verifying 1.1.0"));
    await lab.request([]);
    await lab.untilEnded("an update or rollback of pos is under way");
  });

  it("makes the agent delete nothing that the trial has not added, even with the marks of a trial", async () => {
    const lab = await testSite();
    await lab.site.edit({ apiVersion: "v1", kind: "Namespace", metadata: { name: "other" } });
    const inNamespace = (namespace: string) => ({ ...configMap("a"), metadata: { name: "a", namespace } });
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "a", namespace: "shop" }, spec };
    const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", metadata: claim.metadata };
    await lab.site.edit(configMap("of-site"));
    const refused: KubeObject[] = [
      configMap("of-site"),
      claim,
      inNamespace("other"),
      inNamespace("skerry-system"),
      role,
    ];
    await lab.tryOut(...refused);
    await lab.write(configMap("never-announced"));
    expect((await lab.trial())?.objects.map(({ reason }) => reason)).toEqual([
      "it exists already, and does not belong to the bundle",
      "a trial changes no PersistentVolumeClaim",
      "delegation pos* does not allow namespace other",
      "a trial changes nothing in skerry-system",
      "delegation pos* does not allow kind Role.rbac.authorization.k8s.io",
    ]);
    await lab.release();
    await lab.untilEnded(RELEASED);
    for (const object of [...refused, configMap("never-announced")])
      expect(await lab.kube.get(refOf(object))).not.toBeNull();
  });

  it("makes the agent delete nothing that the site or another bundle has created since", async () => {
    const lab = await testSite();
    await lab.announce([refOf(configMap("of-site")), refOf(configMap("of-menu"))]);
    await lab.site.edit(configMap("of-site"));
    await lab.write(configMap("of-menu"));
    const { cache } = lab.site;
    const row = { object: refOf(configMap("of-menu")), uid: null, desired: "a", fields: null, live: null };
    for (const state of cache.bundleStates()) cache.saveBundleState({ ...state, bundle: "pos-menu" });
    cache.saveInventory("pos-menu", [{ ...row, state: "intended" }]);
    await lab.release();
    await lab.untilEnded(RELEASED);
    expect([await lab.site.data("of-site"), await lab.site.data("of-menu")]).not.toContain(undefined);
  });
});
