import { expect, onTestFinished, test } from "vitest";
import { fleetMetrics } from "../../hub/features/metrics/fleet-metrics.ts";
import { dailyFleet } from "./daily-fleet.ts";

async function openFleet() {
  const fleet = await dailyFleet();
  onTestFinished(() => fleet.end());
  const { lab } = fleet;
  const site = lab.site("s-1");
  const last = lab.hub.read().members.find(({ id }) => id === "s-1")?.site.report?.body;
  const report = async (fields: object): Promise<void> => {
    site.number += 1;
    await site.say("up/report", { ...last, number: site.number, ...fields });
    await lab.settle();
  };
  return {
    lab,
    report,
    answer: async (command: string) => (await fleet.skerry(...command.split(" "))).out.join("\n"),
    metrics: () => fleetMetrics(lab.hub.read()),
    async reconnect(times: number, everySeconds: number): Promise<void> {
      for (let count = 0; count < times; count += 1) {
        lab.clock.advance(everySeconds * 1000);
        await lab.site("s-1").hello();
        await lab.settle();
      }
    },
  };
}

test("the hub shows how a site is connected, until a report says something else", async () => {
  const { report, answer, metrics } = await openFleet();
  const keepalive = { seconds: 280, reason: "learned", wantedSeconds: 600 };
  const network = { transport: "https", proxy: "proxy.shop:3128", keepalive };
  await report({ network });
  await report({});
  expect((await answer("site show s-1")).replaceAll(/ +/g, " ")).toContain(
    [
      "transport HTTPS requests, because no WebSocket gets through",
      "proxy proxy.shop:3128",
      "keep-alive every 280 s instead of 10 min, because the network cuts idle connections",
    ].join("\n"),
  );
  expect(JSON.parse(await answer("site ls -o json"))[0].network).toEqual(network);
  expect(metrics()).toContain('skerry_hub_sites_by_transport{transport="https"} 1');
  await report({ boot: "f".repeat(16), network: { transport: "websocket", keepalive } });
  expect(await answer("site show s-1")).not.toMatch(/HTTPS|proxy/);
});

test("a site that reconnects all the time is named, until it has been calm for 15 minutes", async () => {
  const { lab, answer, metrics, reconnect } = await openFleet();
  await reconnect(9, 75);
  expect(await answer("fleet status")).not.toContain("reconnect");
  await reconnect(1, 75);
  expect(await answer("fleet status")).toMatch(/1 site reconnects all the time\n +s-1: reconnects about every 75 s/);
  for (const command of ["site ls", "site show s-1"])
    expect(await answer(command)).toContain("reconnects about every 75 s");
  expect(metrics()).toContain("skerry_hub_sites_reconnecting 1");
  lab.clock.advance(900_000);
  expect(metrics()).toContain("skerry_hub_sites_reconnecting 0");
});

test("neither rare reconnects nor restarts of the hub name a site", async () => {
  const { lab, metrics, reconnect } = await openFleet();
  await reconnect(12, 600);
  for (let restart = 0; restart < 10; restart += 1) {
    await lab.kill();
    await lab.start();
    await reconnect(2, 30);
  }
  expect(metrics()).toContain("skerry_hub_sites_reconnecting 0");
});

test("a failed proxy, settings that were given up and a node without images need a person", async () => {
  const { report, answer } = await openFleet();
  const network = { transport: "websocket", keepalive: { seconds: 45, reason: "default" } };
  const proxyProblem = "the proxy proxy.shop:3128 answers 503";
  await report({ network: { ...network, failedProxy: "proxy.shop:3128", proxyProblem } });
  for (const command of ["fleet status", "network status", "site show s-1"])
    expect(await answer(command)).toContain(proxyProblem);
  expect(await answer("fleet status")).toMatch(/The proxy has failed at 1 site.*repair the proxy/s);
  expect(await answer("site show s-1")).toContain("repair the proxy");

  await report({ network: { ...network, settings: { id: "", state: "given-up", text: "the proxy answers 407" } } });
  expect(await answer("fleet status")).toMatch(/network settings do not work at 1 site: s-1.*407.*skerry network set/s);

  const images = [{ bundle: "pos", digest: "0".repeat(32), state: "downloading", message: "run it", needsSetUp: true }];
  await report({ network, images });
  expect(await answer("fleet status")).toMatch(/A node cannot get the images of pos at 1 site: s-1\n +run it/);
  await report({ network, images: [{ ...images[0], needsSetUp: undefined, needsDiskSpace: true }] });
  expect(await answer("fleet status")).toMatch(/1 site waits for disk space to download pos.*skerry site retry s-1/s);

  await report({ network });
  expect(await answer("fleet status")).not.toMatch(/proxy|network|images/);
});
