import { execFileSync } from "node:child_process";
import { cpSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { putFile } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop({ roles: "admin" });
const { node, fleet, registry } = shop;

const logs = (...args: string[]) => fleet.skerry("site", "logs", "s-1", ...args);

function withCheck(check: object) {
  const checks = [{ name: "works", port: 80, interval: "2s", failureThreshold: 5, ...check }];
  return { bundle: { health: { holdFor: "2s", deadline: "5m", checks }, logs: { sites: {} } } };
}

/** In a namespace that no delegation names. It scrapes the Service `shop/scale`. */
async function startPrometheus(): Promise<void> {
  const program = "/usr/bin/prometheus";
  const layer = await registry.layer((root) => {
    const libraries = execFileSync("ldd", [program], { encoding: "utf8" }).match(/\/\S+/g) ?? [];
    for (const file of [program, ...libraries]) cpSync(realpathSync(file), join(root, file));
    const job = "job_name: scale, scrape_interval: 2s, static_configs: [{ targets: [scale.shop.svc.cluster.local] }]";
    putFile(join(root, "config.yml"), `scrape_configs: [{ ${job} }]`);
  });
  const Entrypoint = [program, "--config.file=/config.yml", "--web.listen-address=:8080"];
  const manifests = webApp("prometheus", registry.push("prometheus:1", [layer], { Entrypoint }));
  await node.kubectl("create", "namespace", "monitoring");
  await node.apply(manifests.replaceAll("namespace: shop", "namespace: monitoring"));
}

test.concurrent("a version whose metric is out of bounds is rolled back", async () => {
  const scale = async (version: string, errors: number) =>
    webApp("scale", await registry.pushApp(`scale:${version}`, { files: { "www/metrics": `errors ${errors}\n` } }));
  const release = withCheck({
    service: "monitoring/prometheus",
    prometheus: { query: "errors", max: 0.1 },
    initialDelay: "8s",
  });
  await startPrometheus();
  await fleet.release("app-scale", "1.0.0", await scale("1.0.0", 0), release);
  await eventually(async () =>
    expect(JSON.stringify(await shop.status())).toContain("may not get Service monitoring/prometheus"),
  );
  // The commands of docs/bundles/health.md.
  const create = (args: string) => node.kubectl("-n", "monitoring", "create", ...args.split(" "));
  await create("role skerry-checks --verb get --resource services --resource-name prometheus");
  await create("rolebinding skerry-checks --role skerry-checks --serviceaccount skerry-system:skerry-agent");
  await shop.untilBundle("app-scale", { version: "1.0.0", state: "committed" });

  await fleet.release("app-scale", "2.0.0", await scale("2.0.0", 0.5), release);
  const { failed } = await shop.untilBundle("app-scale", { version: "1.0.0", state: "reverted" });
  expect(JSON.stringify(failed)).toContain("check works fails: the value is above 0.1 (0.5)");
});

test.concurrent("logs leave the site only where the bundle allows it, also those of a pruned Job", async () => {
  const script = `
    [ -e /data/ran ] || { touch /data/ran; echo first run; exit 1; }
    seq 200; printf 'card \\033[2J4711\\n'; exec httpd -f -p 8080 -h /www`;
  const image = await registry.pushApp("pay:1", { script });
  const pay = webApp("pay", image, {
    pod: { volumes: [{ name: "data", emptyDir: {} }] },
    container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
  });
  await shop.deploy("app-pay", "1.0.0", pay);
  await expect(logs("pay")).rejects.toThrow("app-pay 1.0.0 does not allow logs to leave this site");

  const release = { bundle: { logs: { sites: {} } } };
  await shop.deploy("app-pay", "1.1.0", pay, release);
  expect(await logs("pay", "--tail", "2")).toMatch(
    /^==> Deployment shop\/pay, Pod \S+ container pay\n200\ncard {2}\[2J4711\s*$/,
  );
  expect(await logs("deployment/pay", "--previous")).toMatch(/container pay\nfirst run\s*$/);
  await expect(logs("coredns", "-n", "kube-system")).rejects.toThrow("no such workload");

  const containers = [{ name: "migrate", image, command: ["sh", "-c", "echo no column price; exit 3"] }];
  const spec = { backoffLimit: 0, template: { spec: { restartPolicy: "Never", containers } } };
  const job = { apiVersion: "batch/v1", kind: "Job", metadata: { name: "migrate", namespace: "shop" }, spec };
  await fleet.release("app-pay", "2.0.0", `${pay}---\n${JSON.stringify(job)}\n`, release);
  await shop.untilBundle("app-pay", { version: "1.1.0", state: "reverted" });
  await eventually(async () => expect(await shop.pods("job-name=migrate")).toEqual([]));
  expect(await logs("job/migrate")).toMatch(/kept when app-pay 2\.0\.0 failed [^]*\nno column price/);
  expect(await fleet.skerry("audit", "export")).toMatch(/^(?=.*"who":"ada")(?=.*"action":"logs").*job\/migrate/m);
  expect(await node.inWan("sh", "-c", "grep -rl 'first run' hub/*.db* log/hub.log; echo $?")).toMatch(/^1\s*$/);
});

/** It answers 500 while the file /broken exists. */
async function till(version: string, files: Record<string, string> = {}): Promise<string> {
  const health = `#!/bin/sh
    if [ -e /broken ]; then echo no price list >&2; printf 'Status: 500 Error\\r\\n'; fi
    printf 'Content-Type: text/plain\\r\\n\\r\\n'`;
  return webApp(
    "till",
    await registry.pushApp(`till:${version}`, { files: { "www/cgi-bin/health": health, ...files } }),
  );
}

const TILL_CHECK = { service: "shop/till", http: { path: "/cgi-bin/health" } };
const TILL_FAILS = "check works fails: Service shop/till answers 500 to GET /cgi-bin/health";

test.concurrent("the hub does not count a committed version as healthy while its check fails", async () => {
  const release = { ...withCheck(TILL_CHECK), rollout: { waves: [{ name: "all", soak: "1h" }] } };
  await shop.deploy("app-till", "1.0.0", await till("1.0.0"), release);
  // The exit code is 3 while a run goes on.
  const untilHubSays = (words: string) =>
    eventually(async () => expect(await fleet.skerry("rollout", "status", "app-till").catch(String)).toContain(words));
  await node.kubectl("-n", "shop", "exec", "deployment/till", "--", "touch", "/broken");
  await shop.untilBundle("app-till", { state: "committed", waitingOn: TILL_FAILS });
  await untilHubSays("app-till is unhealthy at s-1");
  expect(await logs("till", "--previous")).toContain("there is no log from before a restart");
  await node.kubectl("-n", "shop", "exec", "deployment/till", "--", "rm", "/broken");
  await untilHubSays("1 of 1 sites is updated and healthy");
});

test("without link and cluster DNS, a version that is ready and answers 500 is rolled back", async () => {
  await node.kubectl("-n", "kube-system", "delete", "service", "kube-dns");
  await shop.deploy("app-till", "1.1.0", await till("1.1.0"), withCheck(TILL_CHECK));
  // The Deployment gets a new name, so the healthy Pod of 1.1.0 stays behind the Service.
  const renamed = (await till("2.0.0", { broken: "" })).replace("name: till", "name: till-2");
  await fleet.release("app-till", "2.0.0", renamed, withCheck(TILL_CHECK));
  await shop.untilBundle("app-till", { version: "2.0.0" });
  await node.cut();
  const { failed } = await shop.untilBundle("app-till", { version: "1.1.0", state: "reverted" });
  expect(JSON.stringify(failed)).toContain(TILL_FAILS);
  await shop.untilAnswers("till", "1.1.0");
  await node.restore();
  const kept = await eventually(() => logs("till-2", "--failed"));
  expect(kept).toContain("\nno price list");
});
