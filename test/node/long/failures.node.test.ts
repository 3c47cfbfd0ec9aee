import { expect, test } from "vitest";
import { stringify } from "yaml";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { definition } from "../../agent/reconcile/recovery.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/** These failures leave every object of a bundle healthy. */

const shop = useShop({ delegation: { kinds: ["Deployment.apps", "Service", "CronJob.batch", "Scale.shop.example"] } });
const { node, fleet, registry } = shop;

const LOGS = { bundle: { logs: { sites: {} } } };
const metadata = (name: string) => ({ name, namespace: "shop" });
const kubectl = (...args: string[]) => node.kubectl("--namespace=shop", ...args);

async function untilCounted(bundle: string, last: object): Promise<void> {
  await eventually(async () => {
    const found = (await shop.status()).bundles.find((each) => each.bundle === bundle);
    expect(found).toMatchObject({ state: "committed", crashes: { total: 0, further: { last } } });
  });
}

/** Several of these commands have an exit code other than 0 while something needs a person. */
async function untilHubSays(command: string, ...texts: (string | RegExp)[]): Promise<void> {
  await eventually(async () => {
    const output = (await fleet.skerry(...command.split(" ")).catch(String)).replaceAll(/\s+/g, " ");
    for (const text of texts) expect(output).toMatch(text);
  });
}

test.concurrent.each([
  ["export", "OnFailure", "exit 3", { detail: "BackoffLimitExceeded", exitCode: 3 }, { backoffLimit: 1 }],
  ["import", "Never", "sleep 999", { detail: "DeadlineExceeded", exitCode: 0 }, { activeDeadlineSeconds: 45 }],
])("the failed Jobs of the CronJob %s are counted, with their log", async (name, restartPolicy, end, last, limits) => {
  const image = await registry.pushApp(`${name}:1`, { script: `echo "${name} has no database"; ${end}` });
  const template = { spec: { restartPolicy, containers: [{ name, image }] } };
  const spec = { schedule: "* * * * *", concurrencyPolicy: "Forbid", jobTemplate: { spec: { ...limits, template } } };
  const cronJob = { apiVersion: "batch/v1", kind: "CronJob", metadata: metadata(name), spec };
  await shop.deploy(`app-${name}`, "1.0.0", stringify(cronJob), LOGS);
  await untilCounted(`app-${name}`, { workload: `batch/v1 CronJob shop/${name}`, reason: "JobFailed", ...last });
  await untilHubSays("site show s-1", `with a failed Job in shop/${name} (${last.detail}`);
  await untilHubSays(`site logs s-1 ${name} --crashed`, `${name} has no database`);
  await kubectl("patch", "cronjob", name, "--patch", '{"spec":{"suspend":true}}');
});

test.concurrent("a monthly CronJob whose image is missing is never installed, and its run pauses", async () => {
  const image = await registry.pushApp("monthly:1", { script: "true" });
  const cronJobWith = (used: string): string => {
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "monthly", image: used }] } };
    const spec = { schedule: "0 0 1 * *", jobTemplate: { spec: { template } } };
    return stringify({ apiVersion: "batch/v1", kind: "CronJob", metadata: metadata("monthly"), spec });
  };
  await shop.deploy("app-monthly", "1.0.0", cronJobWith(image));
  await fleet.release("app-monthly", "2.0.0", cronJobWith(image.replace(/sha256:.*/, `sha256:${"0".repeat(64)}`)));
  await untilHubSays("rollout status app-monthly", /paused/i, "2.0.0", "monthly:1");
  expect(await kubectl("get", "cronjob", "monthly", "-o", "yaml")).toContain(image);
});

test.concurrent.each([
  ["spool", 0],
  ["cache", 1],
])("the eviction of %s, which then exits with %i, is counted", async (name, exitCode) => {
  const script = `trap "exit ${exitCode}" TERM; httpd -p 8080 -h /www; echo "${name} fills up"; while :; do sleep 1; done`;
  const container = { volumeMounts: [{ name, mountPath: "/data" }] };
  const pod = { terminationGracePeriodSeconds: 10, volumes: [{ name, emptyDir: { sizeLimit: "1Mi" } }] };
  const image = await registry.pushApp(`${name}:1`, { script });
  await shop.deploy(`app-${name}`, "1.0.0", webApp(name, image, { container, pod }), LOGS);
  await kubectl("exec", `svc/${name}`, "--", "dd", "if=/dev/zero", "of=/data/file", "bs=1M", "count=3");
  const detail = `Usage of EmptyDir volume "${name}" exceeds the limit "1Mi"`;
  await untilCounted(`app-${name}`, { reason: "Evicted", detail });
  await untilHubSays("site show s-1", `with an eviction in shop/${name} (${detail})`);
  // The kubelet sometimes removes the container at once. The Pod has then failed, and has no log.
  await untilHubSays(`site logs s-1 ${name} --crashed`, `kept when app-${name} 1.0.0 crashed`, `Evicted: ${detail}`);
});

test.concurrent("a crash of a Pod that an operator has created is counted, with its log", async () => {
  await node.apply(stringify(definition("shop.example", "v1")));
  const resource = { apiVersion: "shop.example/v1", kind: "Scale", metadata: metadata("edge"), status: { ok: true } };
  await shop.deploy("app-edge", "1.0.0", stringify(resource), LOGS);
  const { uid } = (JSON.parse(await kubectl("get", "scales.shop.example", "edge", "-ojson")) as KubeObject).metadata;
  const script = `httpd -p 8080 -h /www; until [ -e /leak ]; do sleep 1; done
echo "the queue grows"; exec dd if=/dev/zero of=/dev/null bs=100M count=1`;
  const container = { resources: { limits: { memory: "32Mi" } } };
  await node.apply(webApp("edge", await registry.pushApp("edge:1", { script }), { container }));
  const ownerReferences = [{ apiVersion: resource.apiVersion, kind: "Scale", name: "edge", uid, controller: true }];
  await kubectl("patch", "deployment", "edge", "--patch", JSON.stringify({ metadata: { ownerReferences } }));
  await eventually(() => kubectl("exec", "svc/edge", "--", "touch", "/leak"));
  await untilCounted("app-edge", { workload: "apps/v1 Deployment shop/edge", reason: "OOMKilled" });
  await untilHubSays("site logs s-1 edge", "the queue grows");
});

test.concurrent("a version does not pass its wave at a site where somebody has stopped its Pods", async () => {
  const image = await registry.pushApp("db:1");
  const db = (container: object) => webApp("db", image, { spec: { replicas: 1 }, container });
  await shop.deploy("app-db", "1.0.0", db({}));
  await kubectl("scale", "deployment/db", "--replicas=0");
  await shop.deploy("app-db", "1.1.0", db({ env: [{ name: "BUILD", value: "2" }] }));
  const scaled = [{ object: "apps/v1 Deployment shop/db", replicas: 0, wanted: 1, untested: true as const }];
  await shop.untilBundle("app-db", { scaled });
  await untilHubSays("fleet status", "shop/db was scaled to 0", "kubectl -n shop scale deployment/db --replicas=1");
  await untilHubSays("rollout status app-db", /1\.1\.0.*s-1 is not counted, because shop\/db was scaled to 0/);
  await kubectl("scale", "deployment/db", "--replicas=1");
  await untilHubSays("rollout status app-db", "Completed");
  await shop.deploy("app-db", "1.2.0", webApp("db", image, { spec: { replicas: 2 } }));
  expect(await kubectl("get", "deployment/db", "--output=jsonpath={.status.readyReplicas}")).toBe("2");
});
