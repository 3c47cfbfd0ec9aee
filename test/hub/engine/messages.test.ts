import { afterEach, beforeEach, expect, test } from "vitest";
import { BODY_MAX_BYTES, PACKET_MAX_BYTES, topicOf } from "../../../shared/contract/messages/protocol.ts";
import { keys } from "../../support/fleet.ts";
import { FLEET } from "./fake-site.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";
import { ackBody, setOf, signedByHub } from "./shown-frames.ts";

let lab: HubLab;

beforeEach(async () => {
  lab = await hubWithSites();
  lab.commits.length = 0;
  lab.trace.length = 0;
});

afterEach(() => lab.end());

const event = (number: number) => ({ number, at: "2026-11-02T08:00:00Z", kind: "drift" as const });

test("a report is acknowledged to its sender after it was stored", async () => {
  const site = lab.site("s-1");
  lab.faults.store = true;
  await expect(site.report()).rejects.toMatchObject({ code: "storage" });
  expect(site.acks).toEqual([]);
  lab.faults.store = false;
  await site.report();
  await lab.settle();
  expect(site.acks).toEqual([{ boot: site.boot, term: 1, report: 2, event: 0 }]);
  expect(lab.trace.indexOf("store.ingest")).toBeLessThan(lab.trace.indexOf("bus.ack"));
});

test("messages that arrive together are all stored and acknowledged", async () => {
  const sent = [...lab.sites.values()].flatMap((site) => [site.hello(), site.report(), site.event(event(1))]);
  await Promise.all(sent);
  await lab.settle();
  for (const { acks, boot } of lab.sites.values()) {
    expect(acks.at(-1)).toEqual({ boot, term: 1, report: 1, event: 1 });
  }
});

test("a repeated event is stored once and acknowledged again", async () => {
  const site = lab.site("s-1");
  await site.event(event(1), event(2));
  await site.event(event(1), event(2), event(3));
  await lab.settle();
  const kept = await lab.hub.events({ site: "s-1", limit: 10 });
  expect(kept.map((each) => each.event.number)).toEqual([3, 2, 1]);
  expect(site.acks.map((ack) => ack.event)).toEqual([2, 3]);
});

test("a presence message is visible at once, without a commit", async () => {
  const site = lab.site("s-1");
  await site.say("presence", { online: false, boot: site.boot });
  expect(lab.commits).toEqual([]);
  expect(lab.hub.read().members.find(({ id }) => id === "s-1")?.site.presence).toBe("offline");
});

const REPORT = topicOf(FLEET, "s-1", "up/report");
const HELLO = { boot: "0".repeat(16), agent: "0.12.0", report: 0, event: 0, root: 1, record: 1 };

test.each([
  {
    name: "signed with another key",
    code: "signature",
    message: () => ({ topic: REPORT, frame: lab.site("s-1").frame("up/report", {}, keys.stranger) }),
  },
  {
    name: "moved to the topic of another kind",
    code: "signature",
    message: () => ({ topic: topicOf(FLEET, "s-1", "up/event"), frame: lab.site("s-1").frame("up/report", {}) }),
  },
  {
    name: "moved to another site",
    code: "signature",
    message: () => ({
      topic: topicOf(FLEET, "s-2", "up/hello"),
      client: "s-2",
      frame: lab.site("s-1").frame("up/hello", HELLO),
    }),
  },
  {
    name: "from a client that is not the site",
    code: "sender",
    message: () => ({ topic: REPORT, client: "s-2", frame: lab.site("s-1").frame("up/report", {}) }),
  },
  {
    name: "from a site without a record",
    code: "sender",
    message: () => ({ topic: topicOf(FLEET, "s-9", "up/hello"), client: "s-9", frame: new Uint8Array(100) }),
  },
  {
    name: "for another fleet",
    code: "fleet",
    message: () => ({ topic: topicOf("ships", "s-1", "up/hello"), frame: new Uint8Array(100) }),
  },
  {
    name: "on a topic of the hub",
    code: "sender",
    message: () => ({
      topic: topicOf(FLEET, "s-1", "down/ack"),
      frame: lab.site("s-1").frame("down/ack", {}),
    }),
  },
  { name: "on no topic of ours", code: "malformed", message: () => ({ topic: "a/b", frame: new Uint8Array(100) }) },
  { name: "less than a signature", code: "malformed", message: () => ({ topic: REPORT, frame: new Uint8Array(3) }) },
  {
    name: "over the cap of a packet",
    code: "too-large",
    message: () => ({ topic: REPORT, frame: new Uint8Array(PACKET_MAX_BYTES + 1) }),
  },
  {
    name: "over the cap of a body once inflated",
    code: "too-large",
    message: () => ({
      topic: REPORT,
      frame: lab.site("s-1").frame("up/report", { held: "x".repeat(BODY_MAX_BYTES) }),
    }),
  },
  {
    name: "with a field of the wrong type",
    code: "schema",
    message: () => ({
      topic: topicOf(FLEET, "s-1", "up/hello"),
      frame: lab.site("s-1").frame("up/hello", { ...HELLO, report: "all" }),
    }),
  },
])("a message $name is refused as $code, reported once, and changes nothing", async ({ code, message }) => {
  const before = lab.hub.read();
  const { topic, frame, client = "s-1" } = { client: undefined, ...message() };
  for (let again = 0; again < 3; again += 1) await lab.hub.onMessage({ topic, client: client ?? "s-1", frame });
  await lab.settle();
  expect(lab.hub.read()).toEqual({ ...before });
  expect([...lab.sites.values()].flatMap((site) => site.acks)).toEqual([]);
  expect(await lab.notices(code)).toHaveLength(1);
  expect(await lab.notices()).toHaveLength(1);
  expect(lab.commits.map(({ batch }) => Object.keys(batch).filter((key) => key !== "notices"))).toEqual([
    ["sites", "events", "connections"],
  ]);
});

test("a refused message does not affect the others of its batch", async () => {
  const site = lab.site("s-1");
  const bad = lab.hub.onMessage({ topic: REPORT, client: "s-1", frame: new Uint8Array(100) });
  await Promise.all([bad, site.report(), site.event(event(1))]);
  await lab.settle();
  expect(site.acks.at(-1)).toEqual({ boot: site.boot, term: 1, report: 1, event: 1 });
  expect(await lab.notices("signature")).toHaveLength(1);
});

test("a refusal, or a violation at the broker, is reported again after a minute", async () => {
  const breach = { client: "s-1", message: "sender: site s-1 spoke where it may not" };
  for (let second = 0; second < 65; second += 1) {
    lab.hub.onViolation(breach);
    lab.clock.advance(1_000);
    await lab.settle();
  }
  expect(await lab.notices("sender")).toHaveLength(2);
});

test("a site with two report keys may sign with either", async () => {
  const site = lab.addSite("s-3", { ring: "shop" }, [keys.report]);
  await lab.pass(6);
  lab.commits.length = 0;
  await lab.hub.onMessage({
    topic: topicOf(FLEET, "s-3", "up/hello"),
    client: "s-3",
    frame: site.frame("up/hello", { ...HELLO, boot: site.boot }, keys.report),
  });
  await lab.settle();
  expect(site.acks.at(-1)).toMatchObject({ boot: site.boot, event: 0 });
  expect(await lab.notices("signature")).toEqual([]);
});

const restorations = async () => (await lab.notices()).filter((each) => each.startsWith("this hub was restored"));

test("a hub that finds out that it was restored pauses its runs, and fences the hub before it", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  const site = lab.site("s-1");
  await site.hello({ event: 12, shown: { ack: signedByHub("s-1", "down/ack", ackBody(0, 12)) } });
  await lab.settle();
  expect(lab.run("pos-1").run.phase).toMatchObject({ kind: "paused", because: { kind: "restore" } });
  expect(site.set).toMatchObject({ term: 2 });
  expect(site.acks.at(-1)).toMatchObject({ term: 2 });
  const pausing = lab.commits.find(({ batch }) => batch.meta !== undefined);
  expect(pausing?.batch.runs).toHaveLength(1);
  expect((await restorations())[0]).toContain("s-1 has event 12 acknowledged; the last one stored here is 0");

  await lab.hub.act({ run: "pos-1", verb: "resume", who: "kim", reason: "looked at it" });
  await lab.site("s-2").hello({ event: 7, shown: { ack: signedByHub("s-2", "down/ack", ackBody(0, 7)) } });
  // It accepted the new term, but its proof is from before the restore: that term is fenced.
  await site.hello({ event: 12, shown: { ack: signedByHub("s-1", "down/ack", ackBody(900, 12)) } });
  await lab.pass(20);
  expect(lab.run("pos-1").run.phase.kind).toBe("completed");
  expect(await restorations()).toHaveLength(1);
  expect(await lab.notices("assignment")).toEqual([]);
});

test("a site with an assignment that is not stored proves that the hub was restored", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
  const { boot } = lab.site("s-1");
  const shown = { assign: signedByHub("s-1", "down/assign", setOf("s-1", 4, 2)) };
  await lab.site("s-1").say("up/hello", { ...HELLO, boot, assignment: [4, 2], shown });
  await lab.settle();
  expect(lab.run("pos-1").run.phase.kind).toBe("paused");
  expect(lab.commits.find(({ batch }) => batch.meta !== undefined)?.batch.meta).toEqual({
    term: 5,
    restored: expect.stringContaining("s-1 has assignment 4.2"),
  });
});

test("a site whose acknowledged report is not stored is asked for a full report", async () => {
  const site = lab.site("s-1");
  await site.hello({ report: 40 });
  await lab.settle();
  expect(site.acks).toEqual([{ boot: site.boot, term: 1, report: 0, event: 0, full: true }]);
});

test("a site adds 2,000 events a day, also over failed commits and a restart; others are not limited", async () => {
  const site = lab.site("s-1");
  const send = (batch: number) => site.event(...Array.from({ length: 200 }, (_, n) => event(batch * 200 + n + 1)));
  const stored = async (id: string) => (await lab.hub.events({ site: id, limit: 5_000 })).length;
  lab.faults.store = true;
  await expect(send(0)).rejects.toMatchObject({ code: "storage" });
  lab.faults.store = false;
  await send(0);
  for (let batch = 0; batch < 11; batch += 1) await send(batch);
  await lab.kill();
  await lab.start();
  await send(11);
  await lab.site("s-2").event(event(1));
  await lab.settle();
  expect([await stored("s-1"), await stored("s-2"), site.acks.at(-1)?.event]).toEqual([2_000, 1, 2_400]);
  expect(await lab.notices("too-large")).toEqual([expect.stringContaining("has sent 2000 events today")]);
  await lab.kill();
  lab.clock.advance(86_400_000);
  await lab.start();
  await send(12);
  expect(await stored("s-1")).toBe(2_200);
});

test("refusals add 120 events an hour, for all senders together", async () => {
  for (let minute = 0; minute < 50; minute += 1) {
    for (const client of ["s-1", "s-2", "stranger"]) lab.hub.onViolation({ client, message: "a wrong password" });
    await lab.settle();
    lab.clock.advance(60_000);
  }
  expect(await lab.notices("sender")).toHaveLength(120);
});
