import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect } from "vitest";
import { MIRROR_ANNOTATION } from "../../agent/observe/nodes.ts";
import { hexOf } from "../../shared/images/image-layout.ts";
import { DEPLOYMENT_VARIABLE } from "../../shared/kubernetes/agent-deployment.ts";
import { startFakeRegistry } from "../cli/build/fake-registry.ts";
import { Undo } from "../lab/demo/undo.ts";
import { HUB_HOST } from "../lab/network/internet.ts";
import { type LabShop, type NetworkLab, ON_ANY_LINE, startNetworkLab } from "../lab/network/lab.ts";
import { webApp } from "../node/web-app.ts";
import { digestOf, imageOf, noise } from "../support/oci-image.ts";
import { waitFor } from "../support/wait.ts";

const IMAGE = imageOf([noise("till", 60_000)]);
const BUNDLE = `kind: BundleSource/v1
name: pos
version: 1.0.0
content: { manifests: . }
scope: [{ sites: {} }]
health: { holdFor: 1s, deadline: 10m }
imageMirror: { platforms: [linux/amd64] }
`;

/** Starts a lab for the tests of this file. Its hub has a bundle with an image for every site. */
export function useLab(): () => NetworkLab {
  const undo = new Undo();
  let lab: NetworkLab;
  beforeAll(async () => {
    lab = await startNetworkLab(undo);
    const registry = await startFakeRegistry();
    undo.add(registry.stop);
    registry.instead = ({ url = "" }, response) => {
      response.end(IMAGE.blobs.get(url.slice(url.lastIndexOf("/") + 1)));
      return true;
    };
    lab.put("bundles/pos/app.yaml", webApp("till", `${registry.host}/till:1@${IMAGE.digest}`));
    lab.put("bundles/pos/bundle.yaml", BUNDLE);
    await lab.release("hello");
  });
  beforeEach(({ onTestFailed }) => onTestFailed(() => void process.stderr.write(lab.logs())));
  afterAll(() => undo.all());
  return () => lab;
}

/** Runs the test with curl from the manual. */
export function curlOfManual(shop: LabShop, env: Record<string, string> = {}): ReturnType<LabShop["run"]> {
  const manual = readFileSync(join(import.meta.dirname, "../../docs/sites/network.md"), "utf8");
  const [command = ""] = /^curl .*?(?=\n```)/ms.exec(manual) ?? [];
  return shop.run(["sh", "-c", command.replace("hub.example.com:8443", HUB_HOST)], env);
}

/**
 * The machine joins, gets its assignment, the bundle and the image, and reports that to the hub.
 */
export async function expectToBeServed(
  lab: NetworkLab,
  shop: LabShop,
  env: Record<string, string> = {},
): Promise<void> {
  await waitFor(async () => expect(await curlOfManual(shop, env)).toMatchObject({ out: "ok\n", err: "" }), ON_ANY_LINE);
  await setUpImages(shop);
  await shop.start({ ...env, [DEPLOYMENT_VARIABLE]: "skerry-agent" });
  await shop.accept();
  await waitFor(async () => expect((await shop.status()).bundles).toMatchObject([{ state: "committed" }]), ON_ANY_LINE);
  expect(await shop.greeting()).toBe("hello");
  for (const { digest } of IMAGE.layers) {
    const stored = globSync(join(shop.dataDir, "**", hexOf(digest)));
    expect(stored.map((file) => digestOf(readFileSync(file)))).toContain(digest);
  }
  const { site } = await shop.status();
  const atHub = () => lab.skerry("site", "show", site, "-o", "json");
  await waitFor(async () => expect(await atHub()).toMatch(/"state": ?"committed"/), { ...ON_ANY_LINE, everyMs: 5_000 });
}

/** An agent downloads images only if it has a Deployment, and a node that asks it for them. */
async function setUpImages(shop: LabShop): Promise<void> {
  await shop.kube("POST", "/api/v1/nodes", {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: "box", annotations: { [MIRROR_ANNOTATION]: "true" } },
    status: {
      conditions: [{ type: "Ready", status: "True" }],
      nodeInfo: { operatingSystem: "linux", architecture: "amd64" },
    },
  });
  const labels = { app: "skerry-agent" };
  const containers = [{ name: "agent", image: "registry.lab.test/skerry-agent:1" }];
  await shop.kube("POST", "/apis/apps/v1/namespaces/skerry-system/deployments", {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "skerry-agent" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  });
}
