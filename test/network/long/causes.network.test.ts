import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { kubeconfigOf } from "../../lab/join/box.ts";
import { ON_ANY_LINE } from "../../lab/network/lab.ts";
import { waitFor } from "../../support/wait.ts";
import { failures } from "../doctor.ts";
import { curlOfManual, useLab } from "../served-shop.ts";

const lab = useLab();

test.concurrent.for(["upload", "download"] as const)("a line drops large packets only in the %s", async (direction) => {
  const shop = await lab().addShop(direction, { firewall: `small packets in the ${direction}` });
  await shop.prepare();
  const [found, curl] = await Promise.all([failures(shop), curlOfManual(shop)]);
  expect(found).toMatch(/^TLS: .*large ones get lost.*MTU/);
  expect(curl.out).toBe("");
});

test.concurrent("a line behind a proxy drops large packets", async () => {
  const shop = await lab().addShop("behind", { squid: {}, firewall: "small packets" });
  await shop.prepare();
  expect(await failures(shop, { HTTPS_PROXY: shop.network.proxy })).toMatch(/^TLS: .*MTU.*also for the proxy/);
});

test.concurrent("a firewall that drops everything after the TCP handshake is not taken for a small MTU", async () => {
  const shop = await lab().addShop("silent", { firewall: "no data" });
  await shop.prepare();
  expect(await failures(shop)).toMatch(/^TLS: .*does not complete the TLS handshake; check that the hub runs/);
});

test.concurrent("no answer returns to the IPv6 address of a Pod", async () => {
  const shop = await lab().addShop("masq", { families: [6], firewall: "broken IPv6" });
  await shop.prepare();
  expect(await failures(shop, { KUBERNETES_SERVICE_HOST: "::1" })).toMatch(/^DNS: .*k3s with --flannel-ipv6-masq/);
});

test.concurrent("`install` uses the proxy from the desk, and says that the node does not", async () => {
  const shop = await lab().addShop("desk", { squid: {}, firewall: "open" });
  const { proxy, testAddress } = shop.network;
  await shop.prepare();
  await shop.start();
  await shop.accept();
  await lab().skerry("network", "set", "desk", "--proxy", `http://${proxy}`);
  await waitFor(async () => expect((await shop.status()).networkSettings?.state).toBe("in-use"), ON_ANY_LINE);
  await shop.network.setFirewall("proxy only");

  const { folder } = lab().internet;
  const adminToken = readFileSync(join(folder, "desk.token"), "utf8");
  const kubeconfig = kubeconfigOf({ server: `http://${testAddress}:6443`, adminToken });
  writeFileSync(join(folder, "desk.kubeconfig"), JSON.stringify(kubeconfig));
  const agent = join(import.meta.dirname, "../../../dist/skerry-agent.js");
  const options = "--join shops/joins/desk/desk.yaml --image example.com/agent:1 --kubeconfig desk.kubeconfig";
  // The agent's backup has the settings a moment after its status.
  await waitFor(async () => {
    const { out, err } = await shop.run([process.execPath, agent, "install", ...options.split(" ")]);
    expect(err).toMatch(/proxy does not apply to the nodes.*install --images/s);
    expect(out).toContain("The agent of site desk is up.");
  });
});
