import { randomBytes } from "node:crypto";
import { gzipSync } from "node:zlib";
import { beforeEach, expect, it } from "vitest";
import { type KindRef, type Kube, KubeError, type WatchOptions } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { healthOfObjects, summariseHealth } from "../../../agent/observe/observe-object.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { object, rendered } from "../../shared/render/sample.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint } from "../../support/secrets.ts";

const CHART = object("helm.cattle.io/v1", "HelmChart", "shop", { spec: { chart: "till" } });
const CONFIG = object("helm.cattle.io/v1", "HelmChartConfig", "shop", { spec: { valuesContent: "a: 1" } });
const MADE = { jobName: "helm-install-till", conditions: [{ type: "JobCreated", status: "True" }] };
const DONE = { conditions: [{ type: "Complete", status: "True" }] };

let clock: FakeClock;
let watches: Map<string, WatchOptions>;
let live: LiveState;
let maySeeJobs: boolean;
beforeEach(() => {
  clock = new FakeClock(0);
  watches = new Map();
  maySeeJobs = true;
  const kube = {
    watch: (kind: KindRef, options: WatchOptions) =>
      new Promise<void>((resolve, reject) => {
        options.signal.addEventListener("abort", () => resolve());
        watches.set(kind.kind, options);
        if (kind.kind === "Job" && !maySeeJobs)
          reject(new KubeError("forbidden", "RBAC does not allow it", { status: 403, reason: "" }));
      }),
  } as Partial<Kube> as Kube;
  live = new LiveState({ kube, clock, random: () => 1, log: quiet, onChange: () => {}, fingerprint });
});

/** Watches a bundle with this one object, until all watches have listed their objects. */
function follow(wanted: KubeObject): void {
  live.watchKinds([{ apiVersion: wanted.apiVersion, kind: wanted.kind, namespace: "shop" }]);
  for (const [kind, watch] of watches)
    if (kind !== "Job" || maySeeJobs) watch.onEvent({ type: "synced", resourceVersion: "1" });
}

let version = 1;
function tell(of: KubeObject, status: JsonObject, metadata: JsonObject = {}): void {
  version += 1;
  const labels = of.kind === "Job" ? {} : { "skerry.dev/bundle": "pos" };
  const whole = { ...of.metadata, labels, uid: `u-${of.metadata.name}`, resourceVersion: String(version), ...metadata };
  watches.get(of.kind)?.onEvent({ type: "modified", object: { ...of, metadata: whole, status } });
}

const JOB: KubeObject = {
  apiVersion: "batch/v1",
  kind: "Job",
  metadata: { name: "helm-install-till", namespace: "shop" },
  spec: { backoffLimit: 1000 },
};

function words(of: KubeObject, now: number | null = clock.monotonic()): string {
  const { verdict } = summariseHealth(healthOfObjects(rendered([of]), live.view(), new Map(), now));
  return verdict.health === "healthy" ? "healthy" : `${verdict.health}: ${verdict.reason}`;
}

it("a chart has the health of its Job, which is found by the label of k3s", () => {
  follow(CHART);
  expect(watches.get("Job")?.labels).toBe("helmcharts.helm.cattle.io/chart");
  tell(CHART, MADE);
  clock.advance(10_000);
  const name = "helm.cattle.io/v1 HelmChart shop/till";
  expect(words(CHART)).toBe(`progressing: ${name} its Job helm-install-till does not exist`);
  tell(JOB, { active: 1 });
  expect(words(CHART)).toBe(`progressing: ${name} Job helm-install-till: 0 of 1 completions`);
  tell(JOB, { conditions: [{ type: "Failed", status: "True", reason: "BackoffLimitExceeded" }] });
  expect(words(CHART)).toBe(`failed: ${name} Job helm-install-till: job failed: BackoffLimitExceeded`);
  tell(JOB, DONE);
  expect(words(CHART)).toBe("healthy");
});

it("an old Job does not count for a chart that has just changed", () => {
  follow(CHART);
  tell(JOB, DONE);
  tell(CHART, MADE, { generation: 1 });
  clock.advance(10_000);
  expect(words(CHART)).toBe("healthy");
  tell(CHART, MADE, { generation: 2 });
  expect(words(CHART)).toBe("progressing: helm.cattle.io/v1 HelmChart shop/till k3s may not have processed it yet");
  // A restart of the agent does not affect a committed bundle.
  expect(words(CHART, null)).toBe("healthy");
  clock.advance(10_000);
  expect(words(CHART)).toBe("healthy");
});

it("without the right to read Jobs, only the status of the chart counts", async () => {
  maySeeJobs = false;
  follow(CHART);
  tell(CHART, MADE);
  clock.advance(10_000);
  expect(words(CHART)).toBe("healthy");
  tell(CHART, { ...MADE, conditions: [{ type: "Failed", status: "True" }] });
  expect(words(CHART)).toBe("failed: helm.cattle.io/v1 HelmChart shop/till has failed");
});

it("a HelmChartConfig belongs to the Job of the chart with its name, if there is one", () => {
  follow(CONFIG);
  tell(CONFIG, {});
  clock.advance(10_000);
  expect(words(CONFIG)).toBe("healthy");
  tell(JOB, { active: 1 });
  expect(words(CONFIG)).toContain("Job helm-install-till: 0 of 1 completions");
});

it("a HelmChartConfig is not healthy while k3s waits before the next Job for a failed release", () => {
  const record = (version: number, status: string) => {
    const metadata = { name: `sh.helm.release.v1.till.v${version}`, namespace: "tills" };
    const labels = { owner: "helm", name: "till", version: String(version), status };
    tell({ apiVersion: "v1", kind: "Secret", type: "helm.sh/release.v1", metadata }, {}, { labels });
    return words(CONFIG);
  };
  follow(CONFIG);
  tell(CONFIG, {});
  clock.advance(20_000);
  expect(record(1, "deployed")).toBe("healthy");
  expect(record(2, "failed")).toMatch(/^progressing: .*its Job helm-install-till does not exist/);
  expect(record(3, "deployed")).toBe("healthy");
});

it("a chart whose Job is Complete has the health of the newest revision of its release", () => {
  const chart = { ...CHART, spec: { chart: "till", targetNamespace: "tills" } };
  const record = (version: number, status: string, name = "till", namespace = "tills") => {
    const metadata = { name: `sh.helm.release.v1.${name}.v${version}`, namespace };
    const labels = { owner: "helm", name, version: String(version), status };
    tell({ apiVersion: "v1", kind: "Secret", type: "helm.sh/release.v1", metadata }, {}, { labels });
    return words(chart);
  };
  follow(chart);
  tell(chart, MADE);
  tell(JOB, DONE);
  clock.advance(10_000);
  expect([record(8, "deployed"), record(9, "failed", "menu"), record(9, "failed", "till", "shop")]).toEqual(
    Array(3).fill("healthy"),
  );
  expect(record(9, "pending-upgrade")).toMatch(/^progressing: .*revision 9 is pending-upgrade/);
  expect(record(9, "failed")).toMatch(/^failed: .*revision 9 is failed; see `helm history till -n tills`/);
  expect(record(10, "deployed")).toBe("healthy");
});

it("a chart needs no status, because that write of k3s can be lost", () => {
  follow(CHART);
  tell(CHART, {});
  clock.advance(10_000);
  expect(words(CHART)).toContain("its Job helm-install-till does not exist");
  tell(JOB, DONE);
  expect(words(CHART)).toBe("healthy");
});

it.each([
  ["its upgrade has failed", { generation: 2, number: 2, policy: "retry" }, /^failed: .*Helm has failed: bad port$/],
  ["its values are secret", { generation: 2, number: 2, policy: "retry", sources: 2 }, /^failed: .*helm history/],
  ["an earlier Job has failed", { generation: 2, number: 2, policy: "retry", hash: "old" }, /^progressing: .*Job/],
  ["k3s will reinstall it", { generation: 2, number: 2, policy: "reinstall" }, /^progressing: .*bad port/],
  ["k3s has reinstalled it in vain", { generation: 2, number: 1, policy: "reinstall" }, /^failed: .*bad port/],
  [
    "only k3s has rewritten a new chart",
    { generation: 2, number: 1, policy: "reinstall", time: "then" },
    /^progressing/,
  ],
  ["its first installation may recover", { generation: 1, number: 1, policy: "reinstall" }, /^progressing: .*bad port/],
])("while the next Job of a chart runs, the site sees that %s", (_, facts, expected) => {
  const { generation, number, policy, hash, sources, time } = { hash: "new", sources: 1, time: "now", ...facts };
  const env = [
    { name: "FAILURE_POLICY", value: policy },
    { name: "CONFIG_HASH", value: "new" },
  ];
  const volumes = [{ name: "values", projected: { sources: Array.from({ length: sources }, () => ({})) } }];
  const info = { description: 'Upgrade "till" failed: bad port', status: "failed" };
  const release = btoa(
    gzipSync(JSON.stringify({ name: "till", info, manifest: randomBytes(50_000).toString("hex") })).toString("base64"),
  );
  const secret = { apiVersion: "v1", kind: "Secret", type: "helm.sh/release.v1", data: { release } };
  const labels = {
    name: "till",
    version: String(number),
    status: "failed",
    "helmcharts.helm.cattle.io/configHash": hash,
  };
  follow(CHART);
  const managedFields = [{ manager: "skerry", operation: "Apply", time, fieldsV1: {} }];
  tell(CHART, MADE, { generation, creationTimestamp: "then", managedFields });
  tell(
    { ...JOB, spec: { template: { spec: { containers: [{ env }], volumes } } } },
    { active: 1 },
    { labels: { "helmcharts.helm.cattle.io/chart": "till" } },
  );
  tell({ ...secret, metadata: { name: "revision", namespace: "shop" } }, {}, { labels });
  clock.advance(10_000);
  expect(words(CHART)).toMatch(expected);
});

it("a suspended Job does not count, and neither does the Job from before a changed HelmChartConfig", () => {
  follow(CHART);
  follow(CONFIG);
  tell(CHART, MADE);
  tell({ ...JOB, spec: { suspend: true } }, {}, { labels: { "helmcharts.helm.cattle.io/chart": "till" } });
  clock.advance(10_000);
  expect(words(CHART)).toContain("k3s is starting or replacing its Job");
  tell(JOB, DONE);
  tell(CONFIG, {});
  expect(words(CHART)).toContain("k3s may not have processed it yet");
});
