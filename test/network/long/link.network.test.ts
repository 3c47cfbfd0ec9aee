import { setTimeout } from "node:timers/promises";
import { expect, test } from "vitest";
import type { SiteDetails } from "../../../shared/contract/api/site.ts";
import type { LabShop } from "../../lab/network/lab.ts";
import type { NetworkOptions } from "../../lab/network/shop-network.ts";
import { waitFor } from "../../support/wait.ts";
import { expectToBeServed, useLab } from "../served-shop.ts";

const lab = useLab();
/** With its default settings, Squid passes no WebSocket when it inspects TLS. */
const SQUID = { inspects: true } as const;
/** This is a multiple of the learned interval, so it does not matter when the count begins. */
const IDLE_SECONDS = 140;
/** A ping is 56 bytes in three TCP packets. */
const PING_BYTES = 56 + 3 * 52;

async function servedShop(id: string, network: NetworkOptions, config = ""): Promise<LabShop> {
  const shop = await lab().addShop(id, network);
  const { squid, proxy } = shop.network;
  await shop.prepare([], squid ? `hub: { caFile: ${squid.caFile} }` : config);
  await expectToBeServed(lab(), shop, squid && { https_proxy: `http://${proxy}` });
  return shop;
}

/** `site show` would ask the site for its objects, and so end its idle time. */
async function expectAtHub(id: string, expected: object): Promise<void> {
  const shown = async () =>
    (JSON.parse(await lab().skerry("site", "ls", "-o", "json")) as SiteDetails[]).find((site) => site.id === id);
  await waitFor(async () => expect(await shown()).toMatchObject(expected), { withinMs: 900_000, everyMs: 20_000 });
}

/**
 * Waits for a period without a new connection, in which the site has only kept its connection open.
 */
async function expectIdleBytes({ network }: LabShop, atMost: number): Promise<void> {
  await waitFor(
    async () => {
      const before = await network.traffic();
      await setTimeout(IDLE_SECONDS * 1000);
      const after = await network.traffic();
      expect(after.connections).toBe(before.connections);
      expect(after.bytes - before.bytes).toBeLessThanOrEqual(atMost);
    },
    { withinMs: 5 * IDLE_SECONDS * 1000 },
  );
}

test.concurrent("behind Squid a site uses HTTPS requests, and on LTE it returns to a WebSocket", async () => {
  const shop = await servedShop("squid", { squid: SQUID });
  const network = { transport: "https", proxy: shop.network.proxy, keepalive: { seconds: 45, reason: "default" } };
  await expectAtHub("squid", { network, proxy: expect.stringContaining("Shop Firewall") });
  await shop.network.setFirewall("LTE");
  await expectAtHub("squid", { network: { transport: "websocket" }, proxy: null, state: "healthy" });
});

test.concurrent("HTTPS requests work with a round trip of 2 s and 5 % loss", async () => {
  await servedShop("ship", { squid: SQUID, roundTripMs: 2000, lossPercent: 5 });
  await expectAtHub("ship", { network: { transport: "https" } });
});

test.concurrent("a site learns a NAT of 30 s, and then costs at most 1.2 times the pings that it needs", async () => {
  const shop = await servedShop("nat", { natSeconds: 30 });
  await expectAtHub("nat", { network: { transport: "websocket", keepalive: { reason: "learned" } } });
  await expectIdleBytes(shop, 1.2 * (IDLE_SECONDS / 30) * PING_BYTES);
});

test.concurrent("a site with HTTPS requests learns a NAT of 30 s, too", async () => {
  await servedShop("both", { natSeconds: 30, squid: SQUID });
  await expectAtHub("both", { network: { transport: "https", keepalive: { seconds: 28, reason: "learned" } } });
});

test.concurrent("neither the agent nor the hub shortens the interval of a metered site", async () => {
  const shop = await servedShop("metered", {}, "keepalive: 10m");
  await expectIdleBytes(shop, 0);
  await expectAtHub("metered", {
    connection: "online",
    network: { keepalive: { seconds: 600, reason: "configured" } },
  });
});
