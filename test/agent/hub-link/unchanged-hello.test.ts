import { expect, test } from "vitest";
import { reportWith, talkingSite } from "./session-site.ts";

const EVERY_MS = 3_600_000;

type Site = ReturnType<typeof talkingSite>;

/** The site has sent one report straight to the hub, and has then lost its connection. */
async function disconnectedSite({ isAcknowledged = true } = {}): Promise<Site> {
  const site = talkingSite();
  site.line.isDirect = true;
  await site.talk.onConnect();
  await site.talk.sendReport(reportWith(), EVERY_MS);
  if (isAcknowledged) site.ack(1, 0);
  site.line.connected = false;
  site.said();
  return site;
}

/** Returns what the hub learns about the site's state when the site connects again. */
async function reconnect(site: Site): Promise<{ saysUnchanged: boolean; reports: number }> {
  site.line.connected = true;
  await site.talk.onConnect();
  await site.talk.sendReport(reportWith(), EVERY_MS);
  const [hello, ...reports] = site.said("up/hello", "up/report");
  return { saysUnchanged: hello?.body["unchangedAt"] !== undefined, reports: reports.length };
}

const WHOLE = { saysUnchanged: false, reports: 1 };

test("an unchanged site sends no report, and expects news once the hub has acknowledged it", async () => {
  const site = await disconnectedSite();
  await site.talk.sendReport(reportWith(), EVERY_MS);
  expect(await reconnect(site)).toEqual({ saysUnchanged: true, reports: 0 });
  expect(site.talk.tellsNews()).toBe(false);

  site.ack(1, 0);
  expect([site.talk.tellsNews(), site.counts.news]).toEqual([true, 1]);
});

test("a change that came and went without a connection is followed by a report", async () => {
  const site = await disconnectedSite();
  await site.talk.sendReport(reportWith({ synced: false }), EVERY_MS);
  await site.talk.sendReport(reportWith(), EVERY_MS);
  expect(await reconnect(site)).toEqual(WHOLE);
});

test("a report that became due without a connection is sent", async () => {
  const site = await disconnectedSite();
  site.clock.advance(EVERY_MS);
  await site.talk.sendReport(reportWith(), EVERY_MS);
  expect(await reconnect(site)).toEqual(WHOLE);
});

test("a report that the hub has not acknowledged is sent again", async () => {
  expect(await reconnect(await disconnectedSite({ isAcknowledged: false }))).toEqual(WHOLE);
});

test("at another broker, which may lose the hello, an unchanged site reports", async () => {
  const site = await disconnectedSite();
  site.line.isDirect = false;
  expect(await reconnect(site)).toEqual(WHOLE);
});

test("a hub that lacks the last report gets a new one", async () => {
  const site = await disconnectedSite();
  await reconnect(site);
  site.ack(0, 0, { full: true });
  await site.talk.sendReport(reportWith(), EVERY_MS);
  expect(site.said("up/report")).toHaveLength(1);
});
