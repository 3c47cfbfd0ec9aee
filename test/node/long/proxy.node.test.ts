import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { configureSquid, INTERCEPT_PORT, PROXY_PORT } from "../../lab/network/squid.ts";
import { CHECKOUT, pushAgent } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const HUB_PORT = 21444;
const [FIRST, SECOND, THIRD] = [21510, 21520, 21530];

const shop = useShop({ install: false });
const { node, fleet, registry } = shop;
const joinFile = join(fleet.folder, "joins/s-1/s-1.yaml");
const key = ["--key", fleet.key("site")];

/** Starts a Squid that inspects TLS, and returns the options that lead through it. */
async function startSquid(port: number): Promise<string[]> {
  const folder = join(node.folder, `squid-${port}`);
  const { command, caFile } = configureSquid(folder, {
    login: `till:${passwordOf(port)}`,
    inspects: true,
    port: HUB_PORT,
  });
  const file = join(folder, "squid.conf");
  const text = readFileSync(file, "utf8").replace(`port ${PROXY_PORT}`, `port ${port}`);
  writeFileSync(file, text.replace(`port ${INTERCEPT_PORT}`, `port ${port + 1}`));
  await node.inWan("sh", "-c", 'chmod a+x .; setsid "$@" >>log/squid.log 2>&1 &', "-", ...command);
  await eventually(() => node.inWan("curl", "-sS", `http://127.0.0.1:${port}/`));
  return ["--proxy", `http://till@proxy.wan.test:${port}`, "--ca", caFile];
}

function passwordOf(port: number): string {
  return `sesame%#${port}`;
}

/** Returns a command that pipes the password of a proxy into one of the programs. */
function piped(port: number, program: string, args: readonly string[]): string[] {
  return ["sh", "-c", 'echo "$0" | node "$@"', passwordOf(port), join(CHECKOUT, `dist/${program}.js`), ...args];
}

function atDesk(port: number, ...args: string[]): Promise<string> {
  return node.inWan("env", "-C", fleet.folder, "SKERRY_TOKEN_FILE=../token", ...piped(port, "skerry", args));
}

/** The firewall refuses everything that the shop sends to this port. */
async function close(port: number): Promise<void> {
  const rules = `add table inet closed
    add chain inet closed in { type filter hook input priority 0; }
    add rule inet closed in iifname shop tcp dport ${port} reject with tcp reset`;
  await node.inWan("nft", rules);
}

async function untilConnectedThrough(port: number, more: object = {}): Promise<void> {
  await eventually(async () => {
    const sites: unknown = JSON.parse(await fleet.skerry("site", "ls", "-o", "json"));
    expect(sites).toMatchObject([{ connection: "online", network: { proxy: `proxy.wan.test:${port}` }, ...more }]);
  });
}

test("a machine behind a Squid that inspects TLS and asks for a password joins, and gets an image", async () => {
  await close(HUB_PORT);
  await atDesk(FIRST, "join", "create", "s-1", "--agent", "../agent.yaml", ...(await startSquid(FIRST)));
  const images = ["--images", join(node.folder, "certs.d")];
  await shop.skerryAgent("install", "--join", joinFile, "--image", shop.agentImage, "--within", "10m", ...images);
  await eventually(() => fleet.skerry("site", "accept", "--batch", "s-1", "--push", ...key));
  await untilConnectedThrough(FIRST);
  await node.cut("registry");
  const bundle = { imageMirror: { platforms: ["linux/amd64"] } };
  await shop.deploy("app-till", "1.0.0", webApp("till", await registry.pushApp("till:1.0.0")), { bundle });
  await shop.untilAnswers("till", "1.0.0");
  await node.restore();
  await close(HUB_PORT);
});

test("the desk moves it to another proxy, through which it upgrades its agent", async () => {
  const options = await startSquid(SECOND);
  await atDesk(SECOND, "network", "set", "s-1", ...options.slice(0, 2), ...key);
  const untrusted = { state: "given-up", text: expect.stringContaining("certificate") as unknown };
  await untilConnectedThrough(FIRST, { networkSettings: untrusted });
  await atDesk(SECOND, "network", "set", "s-1", ...options, ...key);
  await untilConnectedThrough(SECOND, { networkSettings: { state: "in-use" } });
  await close(FIRST);
  await fleet.releaseAgent("9.0.0", await pushAgent(registry, "9.0.0", { version: "9.0.0" }));
  await shop.untilBundle("agent", { version: "9.0.0", state: "committed" });
  await untilConnectedThrough(SECOND, { agent: "9.0.0", networkSettings: { state: "in-use" } });
});

test("when all known proxies are dead, `install` gives a new one to the agent of a bundle", async () => {
  await close(SECOND);
  const install = ["install", "--join", joinFile, "--image", shop.agentImage, ...(await startSquid(THIRD))];
  await expect(node.run(...piped(THIRD, "skerry-agent", install.slice(0, -2)))).rejects.toThrow("--ca FILE");
  expect(await node.run(...piped(THIRD, "skerry-agent", install))).toContain(`proxy proxy.wan.test:${THIRD}`);
  await untilConnectedThrough(THIRD, { agent: "9.0.0", state: "healthy", networkSettings: { state: "given-up" } });
  expect(await node.run(...piped(THIRD, "skerry-agent", install))).not.toContain("applied");
  const objects = await node.kubectl(
    "--namespace=skerry-system",
    "get",
    "configmaps,deployments,pods",
    "--output=yaml",
  );
  expect(objects + (await shop.diagnose("hub"))).not.toContain("sesame");
});

test("an upgrade whose Deployment does not read the Secret fails its trial, and the site stays connected", async () => {
  const image = await pushAgent(registry, "9.0.1", { version: "9.0.1" });
  await fleet.releaseAgent("9.0.1", image, {}, (yaml) => yaml.replace(/ *- secretRef:\n.*\n.*\n/, ""));
  await eventually(async () => expect(JSON.stringify(await shop.status())).toContain("but the old one does"));
  await untilConnectedThrough(THIRD, { agent: "9.0.0" });
});
