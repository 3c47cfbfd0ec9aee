/**
 * Measures the losses that a site reports against the truth. After each drawn version, the test
 * replaces all Pods and calls the Services. `SKERRY_LOSS_SEEDS=100-139` draws other versions.
 */
import { expect, test } from "vitest";
import { describeLoss } from "../../../shared/contract/messages/losses.ts";
import { seeded } from "../../support/clock.ts";
import { drawShop, drawVersion, manifestsOf, operatedObjects, SERVER, type ShopFiles } from "../loss-edits.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";

const [FIRST = 1, LAST = 18] = (process.env["SKERRY_LOSS_SEEDS"] ?? "1-18").split("-").map(Number);
/** Versions are tried side by side, each in its own namespace. */
const NAMESPACES = ["shop-a", "shop-b", "shop-c"];
/** A Service that has not answered for this long after all Pods were deleted counts as broken. */
const RECOVERY_MS = 60_000;
const RULES = [
  { apiVersion: "networking.k8s.io/v1", kind: "Ingress", cel: "true" },
  { apiVersion: "v1", kind: "PersistentVolumeClaim", cel: "true" },
];
const BUNDLE = { health: { holdFor: "2s", deadline: "3m", rules: RULES }, prune: { share: "100%" } };

const shop = useShop({ delegation: { namespaces: NAMESPACES } });
const { node, fleet, registry } = shop;

interface Result {
  seed: number;
  edits: string[];
  /** This is null if the site has rolled the version back. */
  losses: string[] | null;
  works: boolean;
}

/** Asks for the receipts as the Ingress would, and calls the two other Services. */
async function callServices(namespace: string): Promise<void> {
  const ingress = JSON.parse(await node.api(`/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses/door`));
  const { name, port } = ingress.spec.defaultBackend.service;
  const { items } = JSON.parse(await node.api(`/api/v1/namespaces/${namespace}/services`));
  const addressOf = (service: string): string =>
    items.find((each: { metadata: { name: string } }) => each.metadata.name === service).spec.clusterIP;
  const urls = [`${addressOf(name)}:${port.number}/data/receipt`, addressOf("db"), addressOf("scanner")];
  await node.run(
    "curl",
    "-fsS",
    "--fail-early",
    "--connect-timeout",
    "3",
    "-m",
    "30",
    ...urls.map((url) => `http://${url}`),
  );
}

async function tryVersions(namespace: string, image: string, seeds: number[]): Promise<Result[]> {
  const [bundle, results] = [`app-${namespace}`, [] as Result[]];
  let count = 0;
  const release = async (files: ShopFiles): Promise<Result["losses"]> => {
    const version = `${++count}.0.0`;
    await fleet.release(bundle, version, manifestsOf(files, namespace, image), { bundle: BUNDLE });
    const statusOf = async () => (await shop.status()).bundles.find((each) => each.bundle === bundle);
    const hasFailed = await eventually(async () => {
      const { committed, state, failed = [] } = (await statusOf()) ?? {};
      const isBack = state === "reverted" && failed.some((each) => each.version === version);
      expect(isBack || committed === version).toBe(true);
      return isBack;
    });
    if (hasFailed) return null;
    const ended = new RegExp(`${version.replaceAll(".", "\\.")}\\b.*\\b(?:paused|completed)`, "is");
    await eventually(async () => expect(await fleet.skerry("rollout", "status", bundle).catch(String)).toMatch(ended));
    return (await statusOf())?.losses?.map(describeLoss) ?? [];
  };
  await node.apply(operatedObjects(namespace, image));
  for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) {
    const random = seeded(seed);
    const usual = drawShop(random);
    // The way back to the usual files is a good version too.
    const lossesOfRepair = await release(usual);
    if (results.length === 0)
      await node.kubectl("-n", namespace, "exec", "deployment/web", "--", "sh", "-c", "echo 1 > /www/data/receipt");
    await eventually(() => callServices(namespace));
    expect(lossesOfRepair, `before seed ${seed}`).toEqual([]);

    const { edits, files } = drawVersion(usual, random);
    const losses = await release({ ...files, keys: [...files.keys, "edited"] });
    await node.kubectl("-n", namespace, "delete", "pods", "--selector", "role");
    const works = await eventually(() => callServices(namespace), RECOVERY_MS).then(
      () => true,
      () => false,
    );
    results.push({ seed, edits, losses, works });
    process.stdout.write(`${JSON.stringify(results.at(-1))}\n`);
  }
  return results;
}

test("a site reports no loss for a version that works, and one for most that do not", {
  timeout: 7_200_000,
}, async () => {
  const image = await registry.pushApp("shop:1", { script: SERVER });
  const seeds = Array.from({ length: LAST - FIRST + 1 }, (_, index) => FIRST + index);
  const results = (await Promise.all(NAMESPACES.map((namespace) => tryVersions(namespace, image, seeds)))).flat();
  const committed = results.filter(({ losses }) => losses !== null);
  const [good, bad] = [committed.filter(({ works }) => works), committed.filter(({ works }) => !works)];
  const falseLosses = good.filter(({ losses }) => losses?.length !== 0);
  const missed = bad.filter(({ losses }) => losses?.length === 0);
  process.stdout.write(
    `false losses: ${falseLosses.length} of ${good.length} good versions; missed: ${missed.length} of ${bad.length} bad versions; rolled back: ${results.length - committed.length}\n`,
  );
  expect(falseLosses).toEqual([]);
  // The manual names this limit: no object of the cluster shows on which port a program listens.
  expect(missed.filter(({ edits }) => !edits.includes("move the program without the port"))).toEqual([]);
  expect(Math.min(good.length, bad.length)).toBeGreaterThan(0);
});
