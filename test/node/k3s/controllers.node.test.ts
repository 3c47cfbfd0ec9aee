/**
 * The site next to the real Helm controller and volume provisioner of k3s. The agent has the rights
 * that `install` gives it for all optional kinds together.
 */
import { describe, expect, test } from "vitest";
import { helmControllerContract } from "../../contract/k3s/helm-controller.ts";
import { provisionerContract } from "../../contract/k3s/provisioner.ts";
import type { Request } from "../../k8s/played-helm-controller.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { roundTrips } from "./round-trips.ts";
import { ARCHIVE, askTill, helmChart, helmChartConfig, objectsOf, SOURCE } from "./till-chart.ts";

const KINDS = ["*", "HelmChart.helm.cattle.io", "HelmChartConfig.helm.cattle.io", "CronJob.batch", "StatefulSet.apps"];
const shop = useShop({ k3s: true, delegation: { kinds: KINDS, keys: ["ada", "bob"], threshold: 2 } });
const { node, fleet, registry } = shop;

const request: Request = async (method, path, body, type = "application/merge-patch+json") => {
  const login = ["--cacert", "ca.crt", "--cert", "tls.crt", "--key", "tls.key"];
  const data = body === undefined ? [] : ["-H", `content-type: ${type}`, "--data-raw", JSON.stringify(body)];
  const url = `https://198.18.0.2:21443${path}`;
  const output = await node.run("curl", "-sS", ...login, "-X", method, ...data, "-w", "%{http_code}", url);
  return { status: Number(output.slice(-3)), body: JSON.parse(output.slice(0, -3)) };
};

const till = (name: string) => eventually(() => askTill(shop, name));
const within = (deadline: string) => ({ bundle: { health: { holdFor: "2s", deadline } } });

/** Waits until an operator at the desk can read this text in the status of the rollout. */
async function untilStatusSays(bundle: string, text: RegExp): Promise<void> {
  await eventually(async () => expect(await fleet.skerry("rollout", "status", bundle).catch(String)).toMatch(text));
}

describe.concurrent("the contracts", () => {
  helmControllerContract(request, async () => ({ ...SOURCE, valuesContent: "claims: []" }));
  provisionerContract(node);
});

describe("round trips", () => roundTrips(shop));

describe.concurrent("a site", () => {
  test("leaves the controller's notation alone, checks the chart's Service, and reports Helm's error", async () => {
    const checks = [{ name: "till", service: "shop/checked", port: 80, http: { path: "/" }, interval: "2s" }];
    const release = { bundle: { health: { holdFor: "2s", deadline: "10m", checks } } };
    const spec = { timeout: "10m", bootstrap: false };
    await shop.deploy("app-checked", "1.0.0", helmChart("checked", {}, spec), release);
    const { body } = await request("GET", "/apis/helm.cattle.io/v1/namespaces/shop/helmcharts/checked");
    expect(body).toMatchObject({ metadata: { generation: 2 }, spec: { timeout: "10m0s" } });
    await fleet.release("app-checked", "1.1.0", helmChart("checked", { port: 99_999 }, spec), release);
    await untilStatusSays("app-checked", /Helm has failed: .*99999: must be between 1 and 65535/);
    await shop.untilBundle("app-checked", { version: "1.0.0", state: "reverted" });
  });

  test("updates a bundle with its own claim, and reports the provisioner's error", async () => {
    const image = await registry.pushApp("notes:1");
    const notes = (claim: string, mode: string, version: string) => `---
{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: ${claim}, namespace: shop },
  spec: { accessModes: [${mode}], resources: { requests: { storage: 1Mi } } } }
---
{ apiVersion: apps/v1, kind: Deployment, metadata: { name: notes, namespace: shop }, spec: {
  selector: { matchLabels: { app: notes } }, template: { metadata: { labels: { app: notes, is: ${version} } }, spec: {
    containers: [{ name: app, image: "${image}" }], volumes: [{ name: data, persistentVolumeClaim: { claimName: ${claim} } }] } } } }
`;
    const holding = { bundle: { health: { holdFor: "30s", deadline: "10m" } } };
    await shop.deploy("app-notes", "1.0.0", notes("notes", "ReadWriteOnce", "one"));
    await shop.deploy("app-notes", "1.1.0", notes("notes", "ReadWriteOnce", "two"), holding);
    await fleet.release("app-notes", "1.2.0", notes("notes-shared", "ReadWriteMany", "three"), within("90s"));
    await untilStatusSays("app-notes", /the claim notes-shared gets no volume: .*only supports ReadWriteOnce/);
  });

  test("does not let a bad HelmChartConfig uninstall a chart of k3s", async () => {
    await node.apply(helmChart("ingress", { claims: [] }));
    await till("ingress");
    const before = await objectsOf(shop, "ingress");
    await shop.deploy("app-ingress", "1.0.0", helmChartConfig("ingress", { greeting: "ours" }));
    await fleet.release("app-ingress", "1.1.0", helmChartConfig("ingress", { port: 99_999 }), within("1h"));
    await shop.untilBundle("app-ingress", { version: "1.0.0", state: "reverted" });
    await eventually(async () => expect(await askTill(shop, "ingress")).toEqual(["ours"]));
    expect(await objectsOf(shop, "ingress")).toEqual(before);
  });

  test("uninstalls the second release after a failed change of targetNamespace", async () => {
    await node.kubectl("create", "namespace", "elsewhere");
    await shop.deploy("app-moved", "1.0.0", helmChart("moved", { claims: [] }));
    const before = await objectsOf(shop, "moved");
    const checks = [{ name: "till", service: "elsewhere/moved", port: 80, http: { path: "/missing" } }];
    const chart = helmChart("moved", { claims: [] }, { targetNamespace: "elsewhere" });
    await fleet.release("app-moved", "1.1.0", chart, { bundle: { health: { holdFor: "2s", deadline: "2m", checks } } });
    await eventually(async () => expect(await objectsOf(shop, "moved", "elsewhere")).not.toEqual({}));
    await shop.untilBundle("app-moved", { version: "1.0.0", state: "reverted" });
    expect([await objectsOf(shop, "moved"), await objectsOf(shop, "moved", "elsewhere")]).toEqual([before, {}]);
  });

  test("rolls back while the chart's repository is unreachable, and reports a claim that is lost then", async () => {
    const image = await registry.pushApp("charts:1", {
      files: { "chart.txt": ARCHIVE.toString("base64") },
      script: "base64 -d /chart.txt >/www/till.tgz; exec httpd -f -p 8080 -h /www",
    });
    await node.kubectl("run", "charts", `--image=${image}`, "--port=8080", "--expose");
    const spec = { chartContent: "", chart: "http://charts.default.svc.cluster.local:8080/till.tgz" };
    await shop.deploy("app-remote", "1.0.0", helmChart("remote", {}, spec));
    const before = await till("remote");
    await node.kubectl("delete", "pod", "charts", "--now");
    await fleet.release("app-remote", "1.1.0", helmChart("remote", { greeting: "two" }, spec), within("90s"));
    await untilStatusSays("app-remote", /Helm has failed: .*till\.tgz/);
    await shop.untilBundle("app-remote", { version: "1.0.0", state: "reverted" });
    expect(await till("remote")).toEqual(before);
    await node.kubectl("delete", "-n", "shop", "pvc/remote-data", "--wait=false");
    await eventually(async () =>
      expect(await fleet.skerry("fleet", "events")).toMatch(/remote-data.*claim was deleted/),
    );
  });
});
