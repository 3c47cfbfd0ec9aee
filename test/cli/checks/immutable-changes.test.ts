import { expect, it } from "vitest";
import { immutableChanges } from "../../../cli/checks/immutable-changes.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { deployment } from "../../agent/reconcile/lab-site.ts";
import { statefulSet, volumes } from "../../agent/reconcile/recovery.ts";

const version = (object: KubeObject, manifest: Partial<BundleManifest> = {}) => ({
  manifest: manifest as BundleManifest,
  files: [{ path: "a.json", bytes: Buffer.from(JSON.stringify(object)) }],
});
const set = (size: string, more = {}) => statefulSet("shop", "ready", { ...volumes(size), ...more });

it("warns of a new selector, unless the workload may be recreated", () => {
  const before = version(deployment("till", "ready"));
  const next = deployment("till", "ready", { selector: { matchLabels: { app: "till", tier: "front" } } });
  expect(immutableChanges(before, version(next))).toEqual([
    expect.stringMatching(
      /^apps\/v1 Deployment shop\/till changes spec.selector, .*`recreate: \[{ kind: Deployment, name: till }\]`/,
    ),
  ]);
  expect(immutableChanges(before, version(next, { recreate: [{ kind: "Deployment" }] }))).toEqual([]);
});

it("warns of a new claim template, and says that `recreate` does not enlarge a claim", () => {
  expect(immutableChanges(version(set("1Gi")), version(set("2Gi")))).toEqual([
    expect.stringMatching(/spec.volumeClaimTemplates, which Kubernetes refuses.*`recreate: .*data-db-0/),
  ]);
  expect(immutableChanges(version(set("1Gi")), version(set("2Gi"), { recreate: [{ kind: "StatefulSet" }] }))).toEqual([
    expect.stringContaining("its existing claims keep their current size"),
  ]);
});

it("does not warn of changes that Kubernetes accepts", () => {
  const next = set("1Gi", { replicas: 3, podManagementPolicy: "OrderedReady" });
  expect(immutableChanges(version(set("1Gi")), version(next))).toEqual([]);
});
