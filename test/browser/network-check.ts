import { strict as assert } from "node:assert";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import type { Check } from "./check.ts";
import { calm, memberFor, SHOPS } from "./scenes.ts";

/**
 * The first shop is behind a proxy without WebSockets, and reconnects every 75 s. The proxy of the
 * second shop has failed.
 */
function badNetwork(now: number): Snapshot {
  const members = SHOPS.map((shop) => memberFor(shop, "runs2", now));
  const site = members[0]?.site;
  assert.ok(site?.report);
  site.connects = Array.from({ length: 10 }, (_, index) => now - (9 - index) * 75_000);
  const keepalive = { seconds: 28, reason: "learned", wantedSeconds: 45 } as const;
  site.report.body.network = { transport: "https", proxy: "proxy.shop.example:3128", keepalive };
  const second = members[1]?.site.report;
  assert.ok(second);
  const proxyProblem = "the proxy proxy.shop.example:3128 gives no connection within 10 s";
  second.body.network = { transport: "websocket", failedProxy: "proxy.shop.example:3128", proxyProblem, keepalive };
  return { ...calm(now), members };
}

export const NETWORK_CHECK: Check = {
  what: "the page names a site that reconnects all the time, and shows how it is connected",
  run: async (stage) => {
    stage.hub.show(badNetwork(Date.now()));
    const page = await stage.open();
    const attention = await page.getByRole("region", { name: "Needs attention" }).innerText();
    assert.match(attention, /s-0001: reconnects about every 75 s/);
    assert.match(attention, /The proxy has failed at 1 site.*within 10 s\s+s-0002/s);
    await stage.shot(page, "network-fleet");
    const site = await stage.open({}, "sites/s-0001?tab=machines");
    const network = await site.getByRole("region", { name: "Network" }).innerText();
    assert.match(network, /HTTPS requests[\s\S]*proxy.shop.example:3128[\s\S]*every 28 s instead of 45 s/);
    await stage.shot(site, "network-site");
    const bypassing = await stage.open({}, "sites/s-0002");
    assert.match(await bypassing.getByRole("region", { name: "What is wrong here" }).innerText(), /repair the proxy/);
    await stage.shot(bypassing, "network-failed-proxy");
  },
};
