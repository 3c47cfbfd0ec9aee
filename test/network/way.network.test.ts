import { expect, test } from "vitest";
import type { Finding } from "../../shared/finding.ts";
import type { LabShop } from "../lab/network/lab.ts";
import { waitFor } from "../support/wait.ts";
import { expectToBeServed, useLab } from "./served-shop.ts";

const lab = useLab();
const STEPS = ["DNS", "TCP", "proxy", "TLS", "WebSocket", "hub"];

async function doctor(shop: LabShop, env: Record<string, string> = {}): Promise<Finding[]> {
  const findings = JSON.parse((await shop.agent(["doctor", "-o", "json"], env)).out) as Finding[];
  return findings.filter(({ check }) => STEPS.includes(check));
}

/** Returns each step that fails, as `step: message; fix`. */
async function failures(shop: LabShop, env: Record<string, string> = {}): Promise<string> {
  const failed = (await doctor(shop, env)).filter(({ isOk }) => !isOk);
  return failed.map(({ check, message, fix }) => `${check}: ${message}; ${fix}`).join("\n");
}

/** The settings stay as they are. The restart only ends the connections of the old line. */
async function expectToWorkOnLte(shop: LabShop, env: Record<string, string> = {}): Promise<void> {
  await shop.network.setFirewall("LTE");
  await shop.start(env);
  const working = { hub: { connected: true }, sources: [{ state: "well", askedAt: expect.any(String) }] };
  await waitFor(async () => expect(await shop.status()).toMatchObject(working), { everyMs: 500 });
}

test.concurrent("a proxy with a password inspects TLS, and allows only port 443 and no WebSockets; then LTE", async () => {
  const shop = await lab().addShop("strict", { squid: { login: "till:50%off", inspects: true } });
  const env = { https_proxy: `http://till:50%off@${shop.network.proxy}` };
  await shop.prepare(["--ca", shop.network.squid?.caFile ?? ""]);
  await expectToBeServed(lab(), shop, env);
  expect(await failures(shop, env)).toMatch(
    /^WebSocket: .*HTTPS requests instead.*network team to allow WebSockets.*$/,
  );
  await expectToWorkOnLte(shop, env);
  const shown = `none, because ${shop.network.proxy} failed`;
  await waitFor(async () => expect(await lab().skerry("site", "show", "strict")).toContain(shown), { everyMs: 2_000 });
});

test.concurrent("a firewall inspects TLS without a proxy setting, and `hub.caFile` names it; then LTE", async () => {
  const squid = { inspects: true, passesWebSockets: true } as const;
  const shop = await lab().addShop("inspected", { squid, firewall: "transparent inspection" });
  await shop.prepare([], `hub: { caFile: ${shop.network.squid?.caFile} }`);
  await expectToBeServed(lab(), shop);
  expect(await lab().skerry("site", "show", "inspected")).toContain("Shop Firewall");
  await expectToWorkOnLte(shop);
});

test.concurrent("a shop has only IPv6", async () => {
  const shop = await lab().addShop("ipv6", { families: [6] });
  await shop.prepare();
  // The kubelet sets this variable, and would send its probes over IPv6.
  await expectToBeServed(lab(), shop, { KUBERNETES_SERVICE_HOST: "::1" });
  expect(await doctor(shop)).toMatchObject(STEPS.map((check) => ({ check, isOk: true })));
  expect(await shop.run(["curl", "--fail", "http://[::1]:9464/readyz"])).toMatchObject({ code: 0 });
});

test.concurrent("the IPv6 route of a shop swallows all packets", async () => {
  const shop = await lab().addShop("broken", { families: [4, 6], firewall: "broken IPv6" });
  await shop.prepare();
  await expectToBeServed(lab(), shop);
  // Outside of a Pod, the site page stays off the machine's public IPv6 address.
  expect((await shop.run(["ss", "-ltn"])).out).toContain("0.0.0.0:9464");
});

test.concurrent("a shop has only IPv4 and a slow line, and the hub also has an IPv6 address", async () => {
  const shop = await lab().addShop("ship", { roundTripMs: 600 });
  await shop.prepare();
  await expectToBeServed(lab(), shop);
  expect(await lab().skerryAt(shop, "site", "ls")).toContain("ship");
});

test.concurrent("before a machine has joined, `doctor` names the first step that fails", async () => {
  const shop = await lab().addShop("new", { squid: { login: "till:right", inspects: true } });
  const { proxy } = shop.network;
  await shop.prepare();
  await shop.network.setFirewall("DNS only");
  const through = (address: string) => failures(shop, { ALL_PROXY: `http://${address}` });
  expect(await failures(shop)).toMatch(/^TCP: hub.lab.test:443 .*network team.*firewall.*$/);
  expect(await through("typo.lab.test:3128")).toMatch(/^DNS: .*proxy typo.lab.test.*network team.*$/);
  expect(await through(`till:wrong@${proxy}`)).toMatch(/^proxy: .*407.*password.*network team.*$/);
  expect(await through(`till:right@${proxy}`)).toMatch(/^TLS: .*Shop Firewall.*network team.*CA$/);
});

test.concurrent("`doctor` says which port to ask for if the proxy forbids it", async () => {
  const shop = await lab().addShop("port", { squid: { port: 80 } });
  await shop.prepare();
  expect(await failures(shop, { HTTPS_PROXY: shop.network.proxy })).toMatch(
    /^proxy: .*403.*allow HTTPS to hub.lab.test:443$/,
  );
});
