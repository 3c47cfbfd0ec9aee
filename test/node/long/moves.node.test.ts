import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseAllDocuments, stringify } from "yaml";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/** The recipes of `docs/operate/reorganize.md`. The cluster's UIDs and restart counts judge them. */

const shop = useShop();
const { node, fleet, registry } = shop;

const MOVES_TO = "skerry.dev/moves-to";
const yaml = (object: object) => `---\n${JSON.stringify(object)}\n`;
const named = (name: string) => ({ name, namespace: "shop" });
const configMap = (name: string) => yaml({ apiVersion: "v1", kind: "ConfigMap", metadata: named(name) });

/** A Deployment with a Service, a volume claim, and a ConfigMap that restarts it. */
function application(name: string, image: string): string {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
  return [
    webApp(name, image, {
      container: { volumeMounts: [{ name: "data", mountPath: "/data" }], envFrom: [{ configMapRef: { name } }] },
      pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: name } }] },
    }),
    yaml({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: named(name), spec }),
    configMap(name),
  ].join("");
}

function annotated(manifests: string, receiver: string): string {
  return parseAllDocuments(manifests)
    .map((document) => document.toJS() as KubeObject)
    .map((object) => yaml({ ...object, metadata: { ...object.metadata, annotations: { [MOVES_TO]: receiver } } }))
    .join("");
}

function writeSource(name: string, more: object = {}): void {
  const source = { kind: "BundleSource/v1", name, version: "1.0.0", content: { manifests: "manifests" } };
  const health = { holdFor: "2s", deadline: "5m", ...more };
  fleet.put(
    `bundles/${name}/bundle.yaml`,
    stringify({ ...source, scope: [{ sites: {} }], restartOnChange: true, health }),
  );
}

const skerry = (...args: string[]) => fleet.skerry(...args, "--key", fleet.key("ada"), "--watch", "--for", "10m");
const read = (file: string) => readFileSync(join(fleet.folder, file), "utf8");

/** Returns the UIDs of the application's objects and Pods, and the restart counts of the Pods. */
async function identities(name: string): Promise<string> {
  const columns = "-o=custom-columns=:.kind,:.metadata.uid,:.metadata.deletionTimestamp,:..restartCount";
  const objects = await node.kubectl("-n", "shop", "get", "deployment,service,pvc,configmap", name, columns);
  return objects + (await node.kubectl("-n", "shop", "get", "pods", `--selector=app=${name}`, columns));
}

async function untilOwnedBy(name: string, bundle: string): Promise<void> {
  const labels = String.raw`-o=jsonpath={.items[*].metadata.labels.skerry\.dev/bundle}`;
  await eventually(async () => {
    const owners = await node.kubectl("-n", "shop", "get", "deployment,service,pvc,configmap", name, labels);
    expect(owners.trim().split(" ")).toEqual([bundle, bundle, bundle, bundle]);
  });
}

test("an application with a volume moves to another bundle, back with a revert, and on again", async () => {
  const spooler = application("spooler", await registry.pushApp("spooler:1.0.0"));
  for (const name of ["app-pos", "app-printer"]) {
    writeSource(name);
    fleet.put(`bundles/${name}/manifests/own.yaml`, configMap(name));
  }
  fleet.put("bundles/app-pos/manifests/spooler.yaml", spooler);
  await skerry("release", "app-pos", "app-printer");
  await shop.untilAnswers("spooler", "1.0.0");
  const before = await identities("spooler");

  for (const name of ["app-pos", "app-printer"])
    fleet.put(`bundles/${name}/manifests/spooler.yaml`, annotated(spooler, "app-printer"));
  // The receiver comes first, and completes its rollout without the objects.
  await skerry("release", "app-printer");
  await untilOwnedBy("spooler", "app-pos");
  await skerry("release", "app-pos");
  await untilOwnedBy("spooler", "app-printer");

  await fleet.skerry("rollout", "revert", "app-printer", "--reason", "a test");
  await untilOwnedBy("spooler", "app-pos");
  fleet.put("bundles/app-printer/manifests/more.yaml", configMap("more"));
  await skerry("release", "app-printer", "--accept", "reverted:1.0.1");
  await untilOwnedBy("spooler", "app-printer");

  rmSync(join(fleet.folder, "bundles/app-pos/manifests/spooler.yaml"));
  await skerry("release", "app-pos");
  fleet.put("bundles/app-printer/manifests/spooler.yaml", spooler);
  await skerry("release", "app-printer");
  await untilOwnedBy("spooler", "app-printer");
  expect(await identities("spooler")).toBe(before);
});

test("a bundle with a volume, a Job and a health check gets another name", async () => {
  const image = await registry.pushApp("scale:1.0.0");
  const pod = { restartPolicy: "Never", containers: [{ name: "migrate", image, command: ["true"] }] };
  const job = yaml({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: named("migrate"),
    spec: { template: { spec: pod } },
  });
  const check = {
    name: "scale",
    service: "shop/scale",
    port: 80,
    http: { path: "/" },
    interval: "1s",
    initialDelay: "0",
  };
  writeSource("app-scale", { checks: [check] });
  fleet.put("bundles/app-scale/manifests/all.yaml", application("scale", image) + job);
  await skerry("release", "app-scale");
  const before = await identities("scale");

  const source = `${read("bundles/app-scale/bundle.yaml")}movesTo: app-weigher\n`;
  fleet.put("bundles/app-scale/bundle.yaml", source);
  cpSync(join(fleet.folder, "bundles/app-scale"), join(fleet.folder, "bundles/app-weigher"), { recursive: true });
  fleet.put("bundles/app-weigher/bundle.yaml", source.replace(/^name: app-scale$/m, "name: app-weigher"));
  await skerry("release", "app-weigher", "app-scale");
  await untilOwnedBy("scale", "app-weigher");
  await shop.untilBundle("app-weigher", { objects: { total: 6, healthy: 6, drifted: 0 } });

  await skerry("bundle", "remove", "app-scale");
  fleet.put("bundles/app-weigher/bundle.yaml", read("bundles/app-weigher/bundle.yaml").replace(/^movesTo.*\n/m, ""));
  await skerry("release", "app-weigher");
  await shop.untilAnswers("scale", "1.0.0");
  expect(await identities("scale")).toBe(before);

  await skerry("bundle", "remove", "app-weigher");
  await eventually(async () =>
    expect(await fleet.skerry("fleet", "status")).toMatch(
      /1 site keeps objects that app-weigher no longer has.*v1 PersistentVolumeClaim shop\/scale is kept/s,
    ),
  );
  expect(before).toContain(await node.kubectl("-n", "shop", "get", "pvc/scale", "-o=jsonpath={.metadata.uid}"));
});
