import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { ISOLATED_ENV } from "../support/isolate-git.ts";
import { CHECKOUT } from "./agent-image.ts";
import { bashArguments, EXPECTED, INSTALL, SECTIONS } from "./first-shop.ts";
import { CONTROL } from "./machine.ts";
import { putFile, REGISTRY } from "./registry.ts";
import { useShop } from "./shop.ts";

/** The node and `dist/` take the place of the installation. */
const COMMANDS = [...SECTIONS].flatMap(([title, text]) => (title === INSTALL ? [] : text)).join("");

const shop = useShop({ fleet: false });
const { folder } = shop.node;
const JOIN_FILE = join(folder, "shops/joins/shop-1/shop-1.yaml");

/** Returns all output of a script that has worked. */
async function typeCommands(commands: string, git = ""): Promise<string> {
  const env = { ...ISOLATED_ENV, HOME: folder, PATH: `${folder}/bin:${process.env["PATH"]}` };
  const args = bashArguments(`exec &> ~/log/guide.log\n${commands}`, { git, hub: "198.18.1.1" });
  const isDone = await promisify(execFile)("bash", args, { cwd: folder, env }).then(Boolean, () => false);
  const output = readFileSync(join(folder, "log/guide.log"), "utf8");
  expect(isDone, output).toBe(true);
  return output;
}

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
  // The operator is in the WAN, and the person who installs the agent is at the node.
  const program = (name: string) => `${process.execPath} ${CHECKOUT}/dist/${name}.js`;
  const programs = {
    git: "wan git",
    skerry: `wan env NODE_EXTRA_CA_CERTS=${folder}/ca.crt ${program("skerry")}`,
    "skerry-hub": `wan ${program("skerry-hub")}`,
    "skerry-agent": `node ${program("skerry-agent")}`,
    kubectl: "node kubectl",
  };
  for (const [name, command] of Object.entries(programs)) {
    putFile(join(folder, "bin", name), `#!/bin/sh\nexec ${CONTROL} ${folder} ${command} "$@"\n`);
  }
  const own = COMMANDS.replaceAll("ghcr.io/stefanprodan", REGISTRY)
    .replace("skerry-agent install", `$& --image ${shop.agentImage} --within 10m`)
    .replace("~/hub.log", "~/log/hub.log");
  expect(await typeCommands(own, git)).toMatch(EXPECTED);
  expect(await shop.status()).toMatchObject({ root: 3, record: 1, hub: { url: "mqtts://198.18.1.1:8443" } });
});

test("with `imageMirror`, a release reaches the shop through the hub alone", async () => {
  const images = ["--images", join(folder, "certs.d")];
  await shop.skerryAgent("install", "--join", JOIN_FILE, "--image", shop.agentImage, "--within", "10m", ...images);
  await shop.node.cut("registry");
  const image = await shop.registry.pushApp("podinfo:6.9.3");
  const output = await typeCommands(`
    cd shops
    echo 'imageMirror: { platforms: [linux/amd64] }' >> bundles/pos/bundle.yaml
    skerry release pos --image ${REGISTRY}/podinfo:6.9.3 --watch`);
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
