import { test } from "vitest";
import { expectToBeServed, useLab } from "../served-shop.ts";

const lab = useLab();
const SATELLITE = { roundTripMs: 2_000, lossPercent: 5 };

test.concurrent("a line has a round trip of 2 s, and loses 5 % of the packets", async () => {
  const shop = await lab().addShop("ship", SATELLITE);
  await shop.prepare();
  await expectToBeServed(lab(), shop);
});

test.concurrent("such a line also has a broken IPv6 route", async () => {
  const shop = await lab().addShop("ferry", { ...SATELLITE, families: [4, 6], firewall: "broken IPv6" });
  await shop.prepare();
  await expectToBeServed(lab(), shop);
});

test.concurrent("such a line is behind a proxy that inspects TLS and passes no WebSockets", async () => {
  const shop = await lab().addShop("tanker", { ...SATELLITE, squid: { inspects: true } });
  await shop.prepare(["--ca", shop.network.squid?.caFile ?? ""]);
  await expectToBeServed(lab(), shop, { HTTPS_PROXY: shop.network.proxy });
});
