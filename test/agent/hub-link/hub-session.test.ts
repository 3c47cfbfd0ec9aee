import { beforeEach, describe, expect, it } from "vitest";
import { NO_TRUST } from "../../../agent/sources/trust.ts";
import { openAckProof, requireAssignmentProof } from "../../../hub/messages/hello-proof.ts";
import type { Hello } from "../../../shared/contract/messages/protocol.ts";
import { encodeUnsigned } from "../../../shared/crypto/signed-message.ts";
import { AppError } from "../../../shared/errors.ts";
import { keys, rootDocument, trustedRoot } from "../../support/fleet.ts";
import { assignmentSet, BOOT, reportWith, talkingSite, trustUnder } from "./session-site.ts";

const HOUR = 3_600_000;
const WEEK = 168 * HOUR;
let site: ReturnType<typeof talkingSite>;
beforeEach(() => {
  site = talkingSite();
});

const event = (words: string) => ({ at: "2026-11-02T08:00:00Z", kind: "started" as const, words });
const numbers = (said: ReturnType<typeof site.said>) =>
  said.flatMap(({ body }) =>
    (body["events"] as { number: number; words: string }[]).map((each) => [each.number, each.words]),
  );

describe("on a connection", () => {
  it("the site sends its hello first", async () => {
    await site.talk.sendReport(reportWith(), HOUR);
    expect(site.said()).toEqual([]);
    await site.talk.onConnect();
    await site.talk.sendReport(reportWith(), HOUR);
    const said = site.said();
    expect(said.map(({ kind, retain }) => [kind, retain])).toEqual([
      ["presence", true],
      ["up/hello", false],
      ["up/report", false],
    ]);
    expect(said[1]?.body).toEqual({ boot: BOOT, agent: "0.13.0", report: 0, event: 0, root: 1, record: 1 });
  });

  it("the site relies on news only from a hub that has announced its version on this connection", async () => {
    await site.talk.onConnect();
    expect(site.talk.tellsNews()).toBe(false);
    site.hear("down/ask", { id: "announce", deadline: "2026-11-02T08:01:00Z", what: "announce", hub: "0.3.0" });
    expect([site.talk.tellsNews(), site.counts.news]).toEqual([true, 1]);
    site.talk.onMessage("down/news", new Uint8Array());
    expect([site.counts.news, site.counts.pulls]).toEqual([2, 0]);
    await site.talk.onConnect();
    expect(site.talk.tellsNews()).toBe(false);
  });

  it("the site names a proxy that opens TLS only to a hub that asks who it is: others do not know the field", () => {
    site.talk.onMessage("down/identify", encodeUnsigned('{"id":"identify-1"}', "plain"));
    site.hear("down/ask", { id: "sync-1", deadline: "2026-11-02T08:01:00Z", what: "sync" });
    expect(site.said("up/answer").map(({ body }) => body)).toEqual([
      { id: "identify-1", boot: BOOT, proxy: "CN=Filter" },
      { id: "sync-1", boot: BOOT },
    ]);
  });

  it("says hello again when a hub asks for it, at most twelve times a minute", async () => {
    await site.talk.onConnect();
    for (let time = 0; time < 20; time += 1) site.talk.onMessage("down/hello", new Uint8Array());
    await new Promise((resolve) => setImmediate(resolve));
    expect(site.said("up/hello")).toHaveLength(1 + 12);
  });

  it("the hello has the assignment and the acknowledged numbers", async () => {
    site.hear("down/assign", assignmentSet({ term: 2, number: 7 }));
    site.ack(4, 3);
    await site.talk.onConnect();
    expect(site.said("up/hello")[0]?.body).toMatchObject({ assignment: [2, 7], report: 4, event: 3 });
  });

  it("the hello contains the signed frames of assignment and ack, if there are any", async () => {
    await site.talk.onConnect();
    expect(site.said("up/hello")[0]?.body).not.toHaveProperty("shown");
    site.hear("down/assign", assignmentSet({ term: 2, number: 7 }));
    site.ack(4, 3);
    const again = talkingSite({ cache: site.cache });
    await again.talk.onConnect();
    const hello = again.said("up/hello")[0]?.body as Hello;
    const root = trustedRoot();
    expect(requireAssignmentProof(hello, "s-1", root)).toBeUndefined();
    expect(openAckProof(hello, "s-1", root)).toEqual({ boot: BOOT, term: 1, report: 4, event: 3 });
  });

  it("everything without an ack is sent again", async () => {
    site.cache.addEvents([event("a")]);
    await site.talk.onConnect();
    site.ack(0, 0);
    await site.talk.sendReport(reportWith(), HOUR);
    site.said();
    await site.talk.onConnect();
    await site.talk.sendReport(reportWith(), HOUR);
    expect(site.said().map(({ kind }) => kind)).toEqual(["presence", "up/hello", "up/report", "up/event"]);
  });

  it("an empty outbox causes no write to the disk", async () => {
    const { nextEventBatch } = site.cache;
    let times = 0;
    site.cache.nextEventBatch = (max) => ((times += 1), nextEventBatch(max));
    await site.talk.onConnect();
    site.ack(0, 0);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(times).toBe(0);
    site.cache.addEvents([event("a")]);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(times).toBe(1);
  });

  it("nothing is sent while it is down, and a sudden end is no error", async () => {
    await site.talk.onConnect();
    site.said();
    site.line.broken = true;
    await site.talk.sendReport(reportWith(), HOUR);
    site.line.broken = false;
    site.line.connected = false;
    await site.talk.sendReport(reportWith({ root: 2 }), HOUR);
    expect([site.said(), site.talk.wakeIn(HOUR)]).toEqual([[], null]);
  });
});

describe("a broker that does not acknowledge", () => {
  const acknowledged = Promise.withResolvers<void>();
  beforeEach(async () => {
    await site.talk.onConnect();
    site.ack(0, 0);
    site.said();
    Object.assign(acknowledged, Promise.withResolvers<void>());
    site.line.acknowledged = acknowledged.promise;
    site.cache.addEvents([event("a")]);
    void site.talk.sendReport(reportWith(), HOUR);
    void site.talk.sendReport(reportWith({ root: 2 }), HOUR);
    site.clock.advance(60_000);
    void site.talk.sendReport(reportWith({ root: 3 }), HOUR);
  });

  it("gets one report, and no timer runs for more", () => {
    expect(site.said().map(({ kind, body }) => [kind, body["number"]])).toEqual([["up/report", 1]]);
    expect([site.cache.counters().report, site.talk.wakeIn(HOUR)]).toEqual([1, null]);
  });

  it("then gets the events, and the current report with the next number", async () => {
    const { changes } = site.counts;
    acknowledged.resolve();
    await site.talk.sendReport(reportWith({ root: 3 }), HOUR);
    expect(site.counts.changes).toBe(changes + 1);
    await site.talk.sendReport(reportWith({ root: 4 }), HOUR);
    expect(site.said().map(({ kind, body }) => [kind, body["number"], body["root"]])).toEqual([
      ["up/report", 1, 1],
      ["up/event", undefined, undefined],
      ["up/report", 2, 4],
    ]);
  });

  it("loses nothing where it closes the connection instead", async () => {
    site.line.connected = false;
    acknowledged.reject(new AppError("unreachable", "the line is cut"));
    await site.talk.sendReport(reportWith(), HOUR);
    site.line.connected = true;
    site.line.acknowledged = Promise.resolve();
    site.said();
    await site.talk.onConnect();
    await site.talk.sendReport(reportWith({ root: 4 }), HOUR);
    expect(site.said().map(({ kind, body }) => [kind, body["number"]])).toEqual([
      ["presence", undefined],
      ["up/hello", undefined],
      ["up/report", 2],
      ["up/event", undefined],
    ]);
  });
});

it("a report that the disk cannot number is sent later", async () => {
  await site.talk.onConnect();
  site.said();
  const { nextReportNumber } = site.cache;
  site.cache.nextReportNumber = () => {
    throw new AppError("storage", "the disk is full");
  };
  await site.talk.sendReport(reportWith(), HOUR);
  site.cache.nextReportNumber = nextReportNumber;
  const { changes } = site.counts;
  site.clock.advance(5_000);
  expect([site.said(), site.counts.changes]).toEqual([[], changes + 1]);
  await site.talk.sendReport(reportWith(), HOUR);
  expect(site.said("up/report")).toHaveLength(1);
});

describe("a report", () => {
  beforeEach(async () => {
    await site.talk.onConnect();
    await site.talk.sendReport(reportWith(), HOUR);
    site.said();
    site.ack(1, 0);
  });

  it("is sent after a change, and not because time passes", async () => {
    site.clock.advance(HOUR - 1);
    await site.talk.sendReport(reportWith({ at: "2026-11-02T09:00:00Z" }), HOUR);
    expect(site.said()).toEqual([]);
    await site.talk.sendReport(reportWith({ synced: false }), HOUR);
    expect(site.said().map(({ body }) => [body["number"], body["synced"]])).toEqual([[2, false]]);
  });

  it("is sent after its interval without a change", async () => {
    expect(site.talk.wakeIn(HOUR)).toBe(HOUR);
    site.clock.advance(HOUR);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(site.said().map(({ body }) => body["number"])).toEqual([2]);
  });

  it("is sent again with a new number without an ack", async () => {
    await site.talk.sendReport(reportWith({ root: 2 }), HOUR);
    site.said();
    expect(site.talk.wakeIn(HOUR)).toBe(15_000);
    site.clock.advance(14_999);
    await site.talk.sendReport(reportWith({ root: 2 }), HOUR);
    expect(site.said()).toEqual([]);
    site.clock.advance(1);
    await site.talk.sendReport(reportWith({ root: 2 }), HOUR);
    expect(site.said().map(({ body }) => body["number"])).toEqual([3]);
  });

  it("is sent again less and less often until an ack comes", async () => {
    await site.talk.sendReport(reportWith({ root: 2 }), WEEK);
    const waits: number[] = [];
    const resend = async () => {
      waits.push(site.talk.wakeIn(WEEK) ?? 0);
      site.clock.advance(waits.at(-1) ?? 0);
      await site.talk.sendReport(reportWith({ root: 2 }), WEEK);
    };
    for (let time = 0; time < 8; time += 1) await resend();
    expect(waits.map((ms) => ms / 1000)).toEqual([15, 30, 60, 120, 240, 480, 960, 960]);
    expect(site.said()).toHaveLength(9);
    site.ack(3, 0);
    await resend();
    expect(waits.at(-1)).toBe(15_000);
  });

  it("is sent again where the hub asks for it", async () => {
    site.ack(1, 0, { full: true });
    await site.talk.sendReport(reportWith(), HOUR);
    expect(site.said().map(({ body }) => body["number"])).toEqual([2]);
  });
});

describe("events", () => {
  beforeEach(async () => {
    await site.talk.onConnect();
    site.ack(0, 0);
    site.cache.addEvents([event("a"), event("b")]);
    await site.talk.sendReport(reportWith(), HOUR);
  });

  it("get no number before the first ack, because the hub may know higher numbers than a new disk", async () => {
    const anew = talkingSite();
    await anew.talk.onConnect();
    anew.cache.addEvents([event("a")]);
    await anew.talk.sendReport(reportWith(), HOUR);
    expect(anew.said("up/event")).toEqual([]);
    anew.ack(5, 7);
    await anew.talk.sendReport(reportWith(), HOUR);
    expect(numbers(anew.said("up/event"))).toEqual([[8, "a"]]);
  });

  it("are sent again with the same numbers until an ack comes", async () => {
    expect(numbers(site.said("up/event"))).toEqual([
      [1, "a"],
      [2, "b"],
    ]);
    site.cache.addEvents([event("c")]);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(site.said("up/event")).toEqual([]);
    site.clock.advance(15_000);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(numbers(site.said("up/event"))).toEqual([
      [1, "a"],
      [2, "b"],
      [3, "c"],
    ]);
    site.ack(9, 2);
    site.clock.advance(15_000);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(numbers(site.said("up/event"))).toEqual([[3, "c"]]);
    site.ack(9, 3);
    site.clock.advance(15_000);
    await site.talk.sendReport(reportWith(), HOUR);
    expect(site.said("up/event")).toEqual([]);
  });

  it("stay after an ack for another start of this site", () => {
    site.ack(1, 2, { boot: "f".repeat(16) });
    expect(site.cache.nextEventBatch(9)).toHaveLength(2);
    site.ack(1, 2);
    expect(site.cache.nextEventBatch(9)).toHaveLength(0);
  });

  it("stay after an ack with an impossible number", () => {
    site.ack(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    expect(site.refusals()).toEqual(["malformed"]);
    expect(Math.max(...Object.values(site.cache.counters()))).toBeLessThan(100);
  });

  it("stay after an ack that no hub of this fleet has signed, which is reported", () => {
    site.hear("down/ack", { boot: BOOT, term: 1, report: 1, event: 2 }, keys.stranger);
    expect(site.cache.counters().eventAcked).toBe(0);
    expect(site.refusals()).toEqual(["signature"]);
  });

  it("continue the numbers of the hub's ack where the site lost its own", async () => {
    site.said();
    site.ack(40, 30);
    expect(site.cache.counters()).toMatchObject({ report: 40, event: 30 });
    site.cache.addEvents([event("c")]);
    await site.talk.sendReport(reportWith({ root: 2 }), HOUR);
    const said = site.said();
    expect(said[0]?.body["number"]).toBe(41);
    expect(numbers(said.slice(1)).at(-1)).toEqual([33, "c"]);
  });
});

describe("an assignment set", () => {
  it("is accepted, reported, and valid after a restart without the hub", () => {
    site.hear("down/assign", assignmentSet({ number: 3 }));
    expect(site.talk.currentAssignment()?.number).toBe(3);
    expect(site.cache.nextEventBatch(9).map(({ kind, words }) => [kind, words])).toEqual([
      ["assigned", "assignment 1.3"],
    ]);
    expect(talkingSite({ cache: site.cache, boot: "f".repeat(16) }).talk.currentAssignment()?.number).toBe(3);
  });

  it("that only changes how often to report needs neither an event nor a report", async () => {
    await site.talk.onConnect();
    const item = {
      bundle: "pos",
      version: "1.0.0",
      digest: "a".repeat(64),
      pair: [1, 1] as [number, number],
      record: 1,
    };
    const items = [{ ...item, mode: "run" as const, run: "pos-1", wave: "all", values: {}, reportEvery: "60s" }];
    site.hear("down/assign", assignmentSet({ number: 3, items }));
    await site.talk.sendReport(reportWith({ assignment: [1, 3] }), HOUR);
    site.said();
    const slower = items.map((item) => ({ ...item, reportEvery: "10m" }));
    site.hear("down/assign", assignmentSet({ number: 4, items: slower }));
    await site.talk.sendReport(reportWith({ assignment: [1, 4] }), HOUR);
    expect(site.said()).toEqual([]);
    expect(site.talk.currentAssignment()?.items[0]?.reportEvery).toBe("10m");
    site.hear("down/assign", assignmentSet({ number: 5, items: [] }));
    await site.talk.sendReport(reportWith({ assignment: [1, 5] }), HOUR);
    expect(site.said().map(({ kind }) => kind)).toContain("up/report");
    expect(site.cache.nextEventBatch(9).map(({ words }) => words)).toEqual(["assignment 1.3", "assignment 1.5"]);

    // Such a set does not cancel the confirmation of the set that came just before it.
    site.hear("down/assign", assignmentSet({ number: 6, items }));
    site.hear("down/assign", assignmentSet({ number: 7, items: slower }));
    await site.talk.sendReport(reportWith({ assignment: [1, 7] }), HOUR);
    expect(site.said().map(({ kind }) => kind)).toContain("up/report");
  });

  it("that arrives again changes nothing", () => {
    site.hear("down/assign", assignmentSet({ number: 3 }));
    const { changes } = site.counts;
    site.hear("down/assign", assignmentSet({ number: 3 }));
    expect([site.counts.changes, site.cache.nextEventBatch(9)]).toEqual([
      changes,
      expect.objectContaining({ length: 1 }),
    ]);
  });

  it.each<[string, string, () => void]>([
    ["older", "assignment", () => site.hear("down/assign", assignmentSet({ number: 2 }))],
    ["of an older term", "assignment", () => site.hear("down/assign", assignmentSet({ number: 9, term: 1 }))],
    [
      "for another site",
      "assignment",
      () => site.hear("down/assign", assignmentSet({ term: 2, number: 4, site: "s-2" })),
    ],
    [
      "for another site, redirected by the broker",
      "signature",
      () => site.hear("down/assign", assignmentSet({ term: 2, number: 4 }), keys.assign, "s-2"),
    ],
    [
      "of another fleet",
      "fleet",
      () => site.hear("down/assign", assignmentSet({ term: 2, number: 4, fleet: "ships" })),
    ],
    [
      "signed by an unknown key",
      "signature",
      () => site.hear("down/assign", assignmentSet({ term: 2, number: 4 }), keys.stranger),
    ],
    ["of another shape", "schema", () => site.hear("down/assign", { ...assignmentSet({ number: 4 }), extra: 1 })],
  ])("that is %s is refused and reported once, and the old one stays", (_title, code, hear) => {
    site.hear("down/assign", assignmentSet({ term: 2, number: 3 }));
    hear();
    hear();
    expect([site.talk.currentAssignment()?.number, site.refusals()]).toEqual([3, [code]]);
    expect(talkingSite({ cache: site.cache }).talk.currentAssignment()?.number).toBe(3);
  });

  it("that names a newer root waits for that root", () => {
    site.hear("down/assign", assignmentSet({ root: 2 }));
    expect([site.talk.currentAssignment(), site.counts.pulls, site.refusals()]).toEqual([null, 1, []]);
    site.setTrust(trustUnder(trustedRoot({ number: 2 })));
    expect(site.talk.currentAssignment()?.root).toBe(2);
  });

  it("signed by a key of the next root is accepted with that root", () => {
    site.hear("down/assign", assignmentSet(), keys.stranger);
    expect([site.talk.currentAssignment(), site.refusals()]).toEqual([null, ["signature"]]);
    const roles = { ...rootDocument().roles, assign: { keys: ["stranger"], threshold: 1 } };
    site.setTrust(trustUnder(trustedRoot({ number: 2, roles })));
    expect(site.talk.currentAssignment()?.number).toBe(1);
  });

  it("that was refused is refused again under the next root, without another report", () => {
    site.hear("down/assign", assignmentSet(), keys.stranger);
    site.setTrust(trustUnder(trustedRoot({ number: 2 })));
    expect([site.talk.currentAssignment(), site.refusals()]).toEqual([null, ["signature"]]);
  });

  it("is no longer valid once its key is not in the root", () => {
    site.hear("down/assign", assignmentSet());
    const roles = { ...rootDocument().roles, assign: { keys: ["stranger"], threshold: 1 } };
    site.setTrust(trustUnder(trustedRoot({ number: 2, roles })));
    expect(site.talk.currentAssignment()).toBeNull();
  });

  it("signed by a new key may have a lower number", () => {
    site.hear("down/assign", assignmentSet({ term: 5, number: 9 }));
    const roles = { ...rootDocument().roles, assign: { keys: ["assign", "stranger"], threshold: 1 } };
    site.setTrust(trustUnder(trustedRoot({ number: 2, roles })));
    site.hear("down/assign", assignmentSet({ term: 1, number: 1 }), keys.stranger);
    expect(site.talk.currentAssignment()).toMatchObject({ term: 1, number: 1 });
  });
});

it("an assignment that cannot be stored is tried again", () => {
  const { saveAssignment } = site.cache;
  site.cache.saveAssignment = () => {
    throw new AppError("storage", "the disk is full");
  };
  site.hear("down/assign", assignmentSet());
  expect([site.talk.currentAssignment(), site.refusals()]).toEqual([null, []]);
  site.cache.saveAssignment = saveAssignment;
  site.clock.advance(5_000);
  expect(site.talk.currentAssignment()?.number).toBe(1);
});

it("the number of reported refusals per hour is limited", () => {
  for (let each = 0; each < 100; each += 1)
    site.talk.onMessage("down/assign", Buffer.from(`stranger ${each}`.repeat(9)));
  expect([site.refusals().length, site.counts.changes]).toEqual([16, 16]);
  site.clock.advance(3_600_000);
  site.talk.onMessage("down/assign", Buffer.from("another".repeat(9)));
  expect(site.refusals().length).toBe(17);
});

describe("a question", () => {
  const ask = { id: "q-1", deadline: "2026-11-02T08:01:00Z" };

  it("to check the sources is executed and answered", async () => {
    site.hear("down/ask", { ...ask, what: "sync" });
    await Promise.resolve();
    expect(site.counts.pulls).toBe(1);
    expect(site.said().map(({ kind, body }) => [kind, body])).toEqual([["up/answer", { id: "q-1", boot: BOOT }]]);
  });

  it("for the objects of the site is answered with them", async () => {
    site.hear("down/ask", { ...ask, what: "objects" });
    await Promise.resolve();
    const [objects] = [{ object: "v1 ConfigMap a/b" }];
    expect(site.said()[0]?.body).toMatchObject({ id: "q-1", objects: [{ bundle: "pos", objects: [objects] }] });
  });

  it("for logs is answered once, and only by the start of the agent that it names", async () => {
    const question = { ...ask, what: "logs", boot: BOOT, query: {} };
    site.hear("down/ask", { ...question, boot: "f".repeat(16) });
    site.hear("down/ask", question);
    site.hear("down/ask", question);
    await Promise.resolve();
    expect(site.said().map(({ body }) => body["logs"])).toEqual([
      { missing: "the agent has just restarted: try again" },
      { logs: [], more: 0 },
    ]);
  });

  it("for logs is answered at most twelve times a minute", async () => {
    for (let time = 0; time < 20; time += 1)
      site.hear("down/ask", { ...ask, id: `q-${time}`, what: "logs", boot: BOOT, query: {} });
    await Promise.resolve();
    expect(site.said()).toHaveLength(12);
  });

  it("that this version does not support is reported", () => {
    site.hear("down/ask", { ...ask, what: "diagnostics" });
    expect([site.said(), site.refusals()]).toEqual([[], ["unsupported"]]);
  });
});

describe("assignments with a wrong or stolen key", () => {
  const roles = (...names: string[]) => ({ ...rootDocument().roles, assign: { keys: names, threshold: 1 } });
  const item = { bundle: "pos", version: "1.0.0", digest: "a".repeat(64), pair: [1, 1] as [number, number], record: 1 };
  const run = { ...item, mode: "run" as const, run: "r-1", wave: "all", values: {} };

  it("with a stolen key are valid until the root drops the key", () => {
    site.hear("down/assign", assignmentSet({ number: 3, items: [run] }));
    expect(site.talk.currentAssignment()?.items).toHaveLength(1);
    site.setTrust(trustUnder(trustedRoot({ number: 2, roles: roles("stranger") })));
    expect(site.talk.currentAssignment()).toBeNull();
    site.hear("down/assign", assignmentSet({ number: 4, items: [run] }));
    expect([site.talk.currentAssignment(), site.refusals()]).toEqual([null, ["signature"]]);
    site.hear("down/assign", assignmentSet({ number: 1 }), keys.stranger);
    expect(site.talk.currentAssignment()?.number).toBe(1);
  });

  it("with a removed key are not valid after a restart either", () => {
    site.hear("down/assign", assignmentSet({ number: 3, items: [run] }));
    const dropped = trustUnder(trustedRoot({ number: 2, roles: roles("stranger") }));
    const later = talkingSite({ cache: site.cache, boot: "f".repeat(16) });
    later.setTrust(dropped);
    expect(later.talk.currentAssignment()).toBeNull();
  });

  it("without items remove nothing from the site", () => {
    site.hear("down/assign", assignmentSet({ number: 3, items: [run] }));
    site.hear("down/assign", assignmentSet({ number: 4, items: [] }));
    expect([site.talk.currentAssignment()?.items, site.refusals()]).toEqual([[], []]);
  });

  it("with a lower term are refused, whatever their number", () => {
    site.hear("down/assign", assignmentSet({ term: 3, number: 1 }));
    site.hear("down/assign", assignmentSet({ term: 2, number: 99 }));
    expect([site.talk.currentAssignment(), site.refusals()]).toMatchObject([{ term: 3, number: 1 }, ["assignment"]]);
    site.hear("down/assign", assignmentSet({ term: 4, number: 1 }));
    expect(site.talk.currentAssignment()).toMatchObject({ term: 4, number: 1 });
  });

  it("with the same bundle twice are refused", () => {
    site.hear("down/assign", assignmentSet({ items: [run, { ...run, digest: "b".repeat(64) }] }));
    expect([site.talk.currentAssignment(), site.refusals()]).toEqual([null, ["schema"]]);
  });

  it("with a known number and other content are ignored", () => {
    site.hear("down/assign", assignmentSet({ number: 3, items: [run] }));
    site.hear("down/assign", assignmentSet({ number: 3, items: [] }));
    expect(site.talk.currentAssignment()?.items).toHaveLength(1);
  });
});

it("a site without a root obeys no message, and accepts its assignment when the root arrives", () => {
  site.setTrust(NO_TRUST);
  site.hear("down/assign", assignmentSet());
  site.hear("down/ask", { id: "q-1", deadline: "2026-11-02T08:01:00Z", what: "sync" });
  expect([site.talk.currentAssignment(), site.said(), site.refusals()]).toEqual([null, [], []]);
  site.setTrust(trustUnder(trustedRoot()));
  expect(site.talk.currentAssignment()?.number).toBe(1);
});

it("a message of a kind that only sites send is refused", () => {
  site.hear("up/report", {});
  expect(site.refusals()).toEqual(["unsupported"]);
});
