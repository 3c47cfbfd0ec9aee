import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { putFile, REGISTRY } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/**
 * The kubelet deletes two of these images every 5 minutes, so 50 releases take about two hours.
 */
const RELEASES = Number(process.env["SKERRY_RELEASES"] ?? 50);
const ROUNDS_MS = 1_800_000;

const PRIVATE_REGISTRY = "registry.wan.test:21502";
const LOGIN = JSON.stringify({ auths: { [PRIVATE_REGISTRY]: { username: "shop", password: "secret" } } });
const HTPASSWD = "shop:$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW\n";
const PULL_SECRET = `---
apiVersion: v1
kind: Secret
metadata: { name: login, namespace: shop }
type: kubernetes.io/dockerconfigjson
stringData: { .dockerconfigjson: '${LOGIN}' }
`;

const shop = useShop();
const { node, fleet, registry } = shop;

/**
 * Packed and unpacked, each image takes 8 % of the disk, and shares almost nothing with the others.
 */
async function release(version: string, script?: string): Promise<string> {
  const files = { compressible: `${version}\n`.repeat(25e6).slice(0, 150e6) };
  const image = await registry.pushApp(`till:${version}`, {
    megabytes: 90,
    files,
    gzip: true,
    ...(script && { script }),
  });
  const tagged = image.replace(REGISTRY, PRIVATE_REGISTRY).replace(/@.*/, "");
  const pod = { imagePullSecrets: [{ name: "login" }] };
  const till = webApp("till", tagged, { spec: { strategy: { type: "Recreate" } }, pod });
  const health = { holdFor: script === undefined ? "2s" : "5m", deadline: "1h" };
  await fleet.release("app-till", version, till + PULL_SECRET, {
    locks: true,
    bundle: { plainSecrets: ["login"], health },
  });
  return image;
}

async function freePercent(): Promise<number> {
  const [free = 0, all = 0] = (await node.run("stat", "-f", "--format", "%a %b", "/var/lib")).split(" ").map(Number);
  return (100 * free) / all;
}

/**
 * Waits for a state, and fails at once if the disk has needed a person or has come under pressure.
 */
async function withoutTrouble(isDone: () => Promise<boolean>): Promise<void> {
  const trouble = await eventually(async () => {
    const { bundles } = await shop.status();
    const events = await node.api("/api/v1/events");
    const found = /MB more are free|EvictionThresholdMet|NodeHasDiskPressure/.exec(JSON.stringify(bundles) + events);
    if (found === null && !(await isDone())) throw new Error(`the site still shows ${JSON.stringify(bundles)}`);
    return found?.[0];
  }, ROUNDS_MS);
  expect(trouble).toBeUndefined();
}

test(`a small disk takes ${RELEASES} releases of a large private image, and a rollback needs no network`, {
  timeout: RELEASES * ROUNDS_MS,
}, async () => {
  writeFileSync(join(node.folder, "htpasswd"), HTPASSWD);
  putFile(join(node.folder, ".docker/config.json"), LOGIN);
  const images: string[] = [];
  for (let number = 1; number <= RELEASES; number += 1) {
    const version = `${number}.0.0`;
    images.push(await release(version));
    await withoutTrouble(async () =>
      (await shop.status()).bundles.some((bundle) => bundle.version === version && bundle.state === "committed"),
    );
    await shop.untilAnswers("till", version);
    // A short run gets the disk that years of releases leave: the kubelet itself deletes nothing.
    if (number === RELEASES && (await freePercent()) > 17) await node.fillDisk(83);
  }

  // It never becomes ready, and crashes once the name of a Service resolves.
  const bad = await release("99.0.0", "until nslookup -type=a crash.shop.svc.cluster.local; do sleep 1; done; exit 1");
  await withoutTrouble(async () => JSON.stringify(await shop.pods("app=till")).includes(bad.slice(-64)));
  expect(await node.hasImage(images[0] ?? "")).toBe(false);
  await node.cut();
  await node.kubectl("-n", "shop", "create", "service", "clusterip", "crash", "--tcp=80");
  await shop.untilBundle("app-till", { version: `${RELEASES}.0.0`, state: "reverted" });
  await shop.untilAnswers("till", `${RELEASES}.0.0`);
  await withoutTrouble(async () => true);
});
