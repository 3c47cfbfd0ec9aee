import { join } from "node:path";
import { expect, test } from "vitest";
import { EXPECTED, INSTALL, SECTIONS } from "./first-shop.ts";
import { installPrograms, typeCommands } from "./reader.ts";
import { REGISTRY } from "./registry.ts";
import { useShop } from "./shop.ts";

/** The node and `dist/` take the place of the installation. */
const COMMANDS = [...SECTIONS].flatMap(([title, text]) => (title === INSTALL ? [] : text)).join("");

const shop = useShop({ fleet: false });
const { folder } = shop.node;
const JOIN_FILE = join(folder, "shops/joins/shop-1/shop-1.yaml");

test("docs/start/first-shop.md needs 14 commands and one file until the application runs", () => {
  const [before = ""] = [...SECTIONS.values()].join("").split(/(?<=^skerry release .*$)/m);
  const lines = before.replace(/ <<'END'.*?^END$/gms, "").split("\n");
  expect(lines).toHaveLength(14);
  expect(lines.filter((line) => /&&|;/.test(line))).toEqual([]);
  expect(before.match(/^cat > \S+/gm)).toEqual(["cat > bundles/pos/pos.yaml"]);
});

test("its commands start a fleet, and release an application, an update, and one in a new namespace", async () => {
  for (const tag of ["6.9.1", "6.9.2"]) await shop.registry.pushApp(`podinfo:${tag}`);
  const git = await shop.fleet.serveRepository("shops.git");
  installPrograms(shop);
  expect(await typeCommands(shop, COMMANDS.replaceAll("ghcr.io/stefanprodan", REGISTRY), git)).toMatch(EXPECTED);
  expect(await shop.status()).toMatchObject({ root: 3, record: 1, hub: { url: "mqtts://198.18.1.1:8443" } });
});

test("with `imageMirror`, a release reaches the shop through the hub alone", async () => {
  const images = ["--images", join(folder, "certs.d")];
  await shop.skerryAgent("install", "--join", JOIN_FILE, "--image", shop.agentImage, "--within", "10m", ...images);
  await shop.node.cut("registry");
  const image = await shop.registry.pushApp("podinfo:6.9.3");
  const output = await typeCommands(
    shop,
    `
    cd shops
    echo 'imageMirror: { platforms: [linux/amd64] }' >> bundles/pos/bundle.yaml
    skerry release pos --image ${REGISTRY}/podinfo:6.9.3 --watch`,
  );
  expect(output).toMatch(/^published images to the hub's mirror.*completed/ms);
  expect(await shop.node.hasImage(image)).toBe(true);
  await shop.node.restore();
});

test("`--rights fixed` takes the power from the agent, and a later repair does not give it back", async () => {
  const install = ["install", "--join", JOIN_FILE, "--image", shop.agentImage];
  const bindings = () => shop.node.api("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings");
  expect(await bindings()).toContain("skerry-agent-follow");
  await shop.skerryAgent(...install, "--rights", "fixed");
  expect(await shop.skerryAgent(...install)).not.toContain("cluster-admin");
  expect(await bindings()).not.toContain("skerry-agent-follow");
});
