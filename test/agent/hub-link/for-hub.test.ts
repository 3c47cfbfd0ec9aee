import { expect, it } from "vitest";
import { eventForHub } from "../../../agent/hub-link/for-hub.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { eventBatch, type NewEvent, type SiteEvent } from "../../../shared/messages/event.ts";
import { report } from "../../../shared/messages/report.ts";
import { reportOf } from "../../hub/rollout/samples.ts";
import { reportWith, talkingSite } from "./session-site.ts";

const HOUR = 3_600_000;
const digest = "0".repeat(32);
const REPORT = reportWith({
  images: [{ bundle: "pos", digest, state: "downloading", message: "till:2" }],
  blocked: [{ bundle: "pos", digest, reason: "downloading" }],
});

async function connectedTo(hub: string | null, site = talkingSite()) {
  await site.talk.onConnect();
  if (hub !== null) site.hear("down/ask", { id: "announce", deadline: "2026-11-02T08:01:00Z", what: "announce", hub });
  site.said();
  return site;
}

async function newFields(site: ReturnType<typeof talkingSite>): Promise<string[]> {
  await site.talk.sendReport(REPORT, HOUR);
  const [sent] = site.said("up/report");
  return Object.keys(sent?.body ?? { nothing: true }).filter((key) => !(key in reportWith()) && key !== "number");
}

it("each hub gets the fields that it knows, also after it was taken back to an older release", async () => {
  const site = talkingSite();
  expect(await newFields(await connectedTo("0.5.1", site))).toEqual(["blocked", "images"]);
  expect(await newFields(await connectedTo("0.4.0", site))).toEqual(["blocked", "images"]);
  expect(await newFields(await connectedTo("0.3.0", site))).toEqual(["images"]);
  expect(await newFields(await connectedTo(null, site))).toEqual([]);
});

it.each([
  ["0.4.0", "stock-taking", 1],
  ["0.3.0", "pos is suspended for 2 h 0 min by the hub: a printer; stock-taking", undefined],
])("hub %s learns of a suspension beside a hold", async (hub, held, entries) => {
  const site = await connectedTo(hub);
  const suspended = [{ bundle: "pos", by: "hub", note: "a printer", seconds: 7200 } as const];
  await site.talk.sendReport(reportWith({ held: "stock-taking", suspended }), HOUR);
  const body = validate(report, site.said("up/report")[0]?.body, "report");
  expect([body.held, body.suspended?.length]).toEqual([held, entries]);
});

it.each([
  ["0.7.0", 1, undefined],
  ["0.6.0", undefined, "v1 Namespace shop is kept"],
])("hub %s learns of an object that the site keeps", async (hub, entries, waitingOn) => {
  const site = await connectedTo(hub);
  const kept = [{ bundle: "pos", object: "v1 Namespace shop", message: "is kept" }];
  await site.talk.sendReport(reportWith({ kept, items: reportOf({}, undefined).items }), HOUR);
  const body = validate(report, site.said("up/report")[0]?.body, "report");
  expect([body.kept?.length, body.items[0]?.waitingOn]).toEqual([entries, waitingOn]);
});

it.each([
  ["0.4.0", "box3"],
  ["0.3.0", undefined],
])("hub %s learns which node a version waits for", async (hub, awaitedNode) => {
  const site = await connectedTo(hub);
  const running = { bundle: "pos", digest, values: "", record: 1, since: REPORT.at, healthyFor: 0 };
  const waiting = { state: "verifying", waitingOn: "waits for node box3", awaitedNode: "box3" } as const;
  await site.talk.sendReport(reportWith({ items: [{ ...running, ...waiting }] }), HOUR);
  const [item] = validate(report, site.said("up/report")[0]?.body, "report").items;
  expect([item?.waitingOn, item?.awaitedNode]).toEqual(["waits for node box3", awaitedNode]);
});

it("a site says hello again if its new fields get no answer: the hub behind a broker may be older now", async () => {
  const site = await connectedTo("0.4.0");
  const kinds: string[] = [];
  for (let round = 0; round < 3; round += 1) {
    await site.talk.sendReport(REPORT, HOUR);
    kinds.push(...site.said("up/report", "up/hello").map(({ kind }) => kind));
    site.clock.advance(60_000);
  }
  expect(kinds).toEqual(["up/report", "up/report", "up/hello"]);
  expect(await newFields(site)).toEqual([]);
});

it.each([
  ["0.7.0", { kind: "crashed", words: "container till ended" }],
  ["0.6.0", { kind: "source", words: "crashed: container till ended" }],
])("hub %s learns of a crash", (hub, expected) => {
  const event = { number: 1, at: REPORT.at, kind: "crashed", words: "container till ended" } as const;
  expect(eventForHub(event, hub)).toMatchObject(expected);
});

it("an event that the hub would refuse does not block the outbox", async () => {
  const site = await connectedTo("0.3.0");
  const at = "2026-11-02T08:00:00Z";
  const newer = { at, kind: "paused", code: "quota", words: "no room", size: 3 } as unknown as NewEvent;
  site.cache.addEvents([newer, { at, kind: "failed", bundle: "pos", digest, code: "kube" }]);
  site.ack(0, 0);
  await site.talk.sendReport(reportWith(), HOUR);
  expect(validate(eventBatch, site.said("up/event")[0]?.body, "events").events).toEqual([
    { number: 1, at, kind: "source", words: "paused: quota: no room" },
    { number: 2, at, kind: "failed", bundle: "pos", digest, code: "kube" },
  ]);
});

it.each([
  ["0.8.0", true],
  ["0.7.0", undefined],
])("hub %s learns that a download waits for disk space", async (hub, needsDiskSpace) => {
  const site = await connectedTo(hub);
  const images = [{ bundle: "pos", digest, state: "downloading", message: "till:2", needsDiskSpace: true } as const];
  await site.talk.sendReport(reportWith({ images }), HOUR);
  const body = validate(report, site.said("up/report")[0]?.body, "report");
  expect(body.images).toEqual([{ ...images[0], needsDiskSpace }]);
});

it.each([
  ["0.8.0", true],
  ["0.7.0", false],
])("hub %s learns of the owner's settings: %s", async (hub, learns) => {
  const site = await connectedTo(hub);
  const owner = { approve: true, offers: [], approvals: [] };
  await site.talk.sendReport(reportWith({ owner }), HOUR);
  expect(validate(report, site.said("up/report")[0]?.body, "report").owner).toEqual(learns ? owner : undefined);
});

it.each([
  ["0.7.0", "it is gone", true],
  ["0.6.0", undefined, undefined],
])("hub %s learns why a proxy has failed, and that a node needs a person", async (hub, proxyProblem, needsSetUp) => {
  const site = await connectedTo(hub);
  const keepalive = { seconds: 45, reason: "default" } as const;
  const network = { transport: "https", keepalive, failedProxy: "proxy:3128", proxyProblem: "it is gone" } as const;
  const images = [{ bundle: "pos", digest, state: "downloading", message: "till:2", needsSetUp: true } as const];
  await site.talk.sendReport(reportWith({ network, images }), HOUR);
  const body = validate(report, site.said("up/report")[0]?.body, "report");
  expect(body).toMatchObject({ network: { failedProxy: "proxy:3128" }, images: [{ message: "till:2" }] });
  expect([body.network?.proxyProblem, body.images?.[0]?.needsSetUp]).toEqual([proxyProblem, needsSetUp]);
});

const JOB_FAILED = { at: REPORT.at, kind: "crashed", words: "a Job failed", firstHub: "0.8.0" } as const;
const STARTED = { at: REPORT.at, kind: "started", words: "started" } as const;

/** Plays a hub that confirms all events, and returns their texts. */
async function eventsHeard(site: ReturnType<typeof talkingSite>): Promise<(string | undefined)[]> {
  const heard: SiteEvent[] = [];
  for (let round = 0; round < 3; round += 1) {
    site.ack(site.cache.counters().report, heard.at(-1)?.number ?? 0);
    await site.talk.sendReport(reportWith(), HOUR);
    heard.push(...site.said("up/event").flatMap(({ body }) => validate(eventBatch, body, "events").events));
  }
  return heard.map(({ words }) => words);
}

it.each([
  ["0.8.0", ["a Job failed", "started", "a Job failed"]],
  ["0.7.0", ["started"]],
])("only a hub that knows failed Jobs gets their events, even if it announces late: %s", async (hub, expected) => {
  const site = await connectedTo(null);
  site.cache.addEvents([JOB_FAILED, STARTED, JOB_FAILED]);
  expect(await eventsHeard(site)).toEqual([]);
  site.hear("down/ask", { id: "announce", deadline: "2026-11-02T08:01:00Z", what: "announce", hub });
  expect(await eventsHeard(site)).toEqual(expected);
  expect(site.cache.unconfirmedEvents()).toBe(0);
});

it("events of failed Jobs do not block the outbox at a hub that never announces its version", async () => {
  const site = await connectedTo(null);
  site.cache.addEvents([...Array.from({ length: 250 }, () => JOB_FAILED), STARTED]);
  site.clock.advance(60_000);
  expect(await eventsHeard(site)).toEqual(["started"]);
  expect(site.cache.unconfirmedEvents()).toBe(0);
});
