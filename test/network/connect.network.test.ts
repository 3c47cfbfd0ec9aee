import { expect, test } from "vitest";
import { HUB_HOST } from "../lab/network/internet.ts";
import type { LabShop } from "../lab/network/lab.ts";
import { waitFor } from "../support/wait.ts";
import { doctor, failures, STEPS } from "./doctor.ts";
import { curlOfManual, expectToBeServed, useLab } from "./served-shop.ts";

const lab = useLab();

/** The settings stay as they are. The restart only ends the connections of the old line. */
async function expectToWorkOnLte(shop: LabShop, env: Record<string, string> = {}): Promise<void> {
  await shop.network.setFirewall("LTE");
  await shop.start(env);
  const working = { hub: { connected: true }, sources: [{ state: "well", askedAt: expect.any(String) }] };
  await waitFor(async () => expect(await shop.status()).toMatchObject(working), { everyMs: 500 });
}

test.concurrent("a proxy with the login of a domain inspects TLS, and allows only port 443 and no WebSockets; then LTE", async () => {
  const shop = await lab().addShop("strict", { squid: { login: "SHOP\\till:50%off", inspects: true } });
  const env = { https_proxy: `http://SHOP\\till:50%off@${shop.network.proxy}` };
  await shop.prepare(["--ca", shop.network.squid?.caFile ?? ""]);
  await expectToBeServed(lab(), shop, env);
  expect(await failures(shop, env)).toMatch(
    /^WebSocket: .*HTTPS requests instead.*network team to allow WebSockets.*$/,
  );
  await expectToWorkOnLte(shop, env);
  const shown = `none, because ${shop.network.proxy} failed`;
  await waitFor(async () => expect(await lab().skerry("site", "show", "strict")).toContain(shown), { everyMs: 2_000 });
  expect(await lab().skerry("network", "status")).toMatch(
    /^strict +connected without its proxy: .*no connection within/m,
  );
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

test.concurrent("a line drops large packets: `doctor` names the MTU, and its cure works", async () => {
  const shop = await lab().addShop("mtu", { firewall: "small packets" });
  await shop.prepare();
  expect((await shop.run(["curl", "-sS", "--insecure", `https://${HUB_HOST}/livez`])).out).toBe("ok\n");
  const [found, curl] = await Promise.all([failures(shop), curlOfManual(shop)]);
  expect(found).toMatch(/^TLS: .*large ones get lost.*MTU of this machine's network interface to 1350 and reboot$/);
  expect(curl.out).toBe("");
  await shop.network.setMtu(1350);
  expect([await failures(shop), (await curlOfManual(shop)).out]).toEqual(["", "ok\n"]);
});

test.concurrent("`doctor` names the DNS server of k3s, and an entry of NO_PROXY that curl ignores", async () => {
  const shop = await lab().addShop("dns", { squid: {} });
  await shop.prepare();
  // The shop's router rejects the packets to this address.
  shop.network.useDnsServer("8.8.8.8");
  const inPod = { KUBERNETES_SERVICE_HOST: "10.43.0.1" };
  expect(await failures(shop, inPod)).toMatch(/^DNS: .*8\.8\.8\.8.*start k3s with --resolv-conf FILE, and reboot$/);
  expect(await failures(shop, { ...inPod, HTTPS_PROXY: "proxy.lab.test:3128" })).toMatch(/^DNS: .*--resolv-conf FILE/);
  for (const no_proxy of ["*.lab.test", "localhost,*", `${HUB_HOST}:443`]) {
    const env = { https_proxy: shop.network.proxy, no_proxy };
    expect((await curlOfManual(shop, env)).out).toBe("ok\n");
    expect(await failures(shop, env)).toMatch(/^DNS: .*NO_PROXY or --noproxy covers hub.lab.test.*remove that entry/);
  }
});
