import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Puller } from "../../../agent/sources/puller.ts";
import { NO_TRUST, type Trust } from "../../../agent/sources/trust.ts";
import { HEAD_NAMESPACE } from "../../../shared/contract/documents/fleet-head.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { toRelay } from "../../../shared/contract/messages/relayed-documents.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { HttpClient } from "../../../shared/http/http-client.ts";
import type { Source } from "../../../shared/source/source.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { configMap, keys, line, NOW, rootDocument, sign, signedBundle, signedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { box, unsealing } from "../../support/secrets.ts";
import { storeOnDisk } from "../store/full-disk.ts";
import { publisher } from "./site.ts";

const v = (seq: number) => signedBundle({ seq }, [configMap("till", { greeting: `v${seq}` })]);
const POLL = 60_000;

let clock: FakeClock;
let first: ReturnType<typeof publisher>;
let second: ReturnType<typeof publisher>;
let rounds: number;
let wanted: Map<string, string[]>;
let trust: Trust;
let cache: ReturnType<typeof inMemoryAgentStore>;
let hubTellsNews: boolean;
let puller: Puller;

beforeEach(() => {
  clock = new FakeClock(NOW);
  [first, second] = [publisher("first"), publisher("second")];
  [rounds, wanted, trust, cache] = [0, new Map(), NO_TRUST, inMemoryAgentStore()];
  hubTellsNews = true;
  puller = begin([first.source, second.source]);
});

function begin(sources: readonly Source[], pollMs = POLL): Puller {
  return new Puller({
    sources,
    store: cache,
    identity: {
      site: "s-1",
      reportKey: line(keys.report),
      box: box.recipient,
      rootDigest: sha256Hex(signedRoot().body),
      unseal: unsealing,
    },
    clock,
    random: () => 0.5,
    log: quiet,
    pollMs,
    hubTellsNews: () => hubTellsNews,
    isClockSynced: () => true,
    trust: () => trust,
    neededDigests: () => wanted,
    onTrustChange: (next) => {
      trust = next;
    },
    onRoundEnd: () => {
      rounds += 1;
    },
  });
}

/** Advances the clock, and waits for the end of the round. */
async function pass(ms: number): Promise<void> {
  const before = rounds;
  const ended = () => rounds > before;
  clock.advance(ms);
  for (let turn = 0; turn < 2_000 && !ended(); turn += 1) await Promise.resolve();
}
const complete = () => cache.versions().map(({ version }) => version);
const events = () => cache.nextEventBatch(100).map(({ kind, code, words = "" }) => [kind, code, words]);

describe("sources in order", () => {
  it("asks only the first one where that has everything", async () => {
    first.publish(v(1));
    puller.pullNow();
    await pass(0);
    await pass(POLL);
    expect([complete(), first.asked("heads"), second.asked("heads")]).toEqual([["1.0.0"], 2, 0]);
  });

  it("asks the next one where the first is unreachable, and reports each change once", async () => {
    second.publish(v(1));
    first.faults.cut = true;
    puller.pullNow();
    await pass(0);
    for (let round = 0; round < 3; round += 1) await pass(POLL);
    expect(complete()).toEqual(["1.0.0"]);
    expect(events()).toEqual([["source", "unreachable", "first: the source is unreachable"]]);
    first.faults.cut = false;
    first.publish(v(2));
    await pass(POLL);
    expect(complete()).toEqual(["1.0.0", "1.1.0"]);
    expect(events().at(-1)).toEqual(["source", undefined, "first: available again"]);
  });

  it("asks the next one for versions that the first does not have", async () => {
    first.publish(v(1));
    second.publish(v(1));
    second.publish(v(2));
    puller.pullNow();
    await pass(0);
    expect(complete()).toEqual(["1.0.0"]);
    wanted.set("pos", [v(2).digest]);
    puller.fetchMissing([v(2).digest]);
    await pass(0);
    expect(complete()).toEqual(["1.0.0", "1.1.0"]);
  });

  it("fetches a step at once that is assigned during the first round after an outage", async () => {
    for (const seq of [1, 2, 3]) first.publish(v(seq));
    [first.faults.cut, second.faults.cut] = [true, true];
    puller.pullNow();
    await pass(0);
    first.faults.cut = false;
    puller.pullNow();
    const round = pass(0);
    wanted = new Map([["pos", [v(1).digest]]]);
    puller.fetchMissing([v(1).digest]);
    await round;
    await pass(0);
    expect(complete()).toContain("1.0.0");
  });

  it("retries with growing delays where all are unreachable, and at once on request", async () => {
    first.faults.cut = true;
    second.faults.cut = true;
    puller.pullNow();
    await pass(0);
    for (let round = 0; round < 6; round += 1) await pass(20_000);
    expect(first.asked("heads")).toBeLessThan(14);
    const before = first.asked("heads");
    puller.pullNow();
    await pass(0);
    expect(first.asked("heads")).toBe(before + 1);
  });
});

describe("with a hub that tells news", () => {
  const DEFAULT_POLL = 5 * 60_000;

  beforeEach(async () => {
    first.publish(v(1));
    puller = begin([first.source], DEFAULT_POLL);
    puller.pullNow();
    await pass(0);
  });

  /** How often the source is asked in so many intervals. */
  async function polls(intervals: number): Promise<number> {
    const before = first.asked("heads");
    for (let each = 0; each < intervals; each += 1) await pass(DEFAULT_POLL);
    return first.asked("heads") - before;
  }

  it("polls four times a day, and still ends a round in each interval", async () => {
    expect([await polls(288), rounds]).toEqual([4, 289]);
  });

  it("finds a root within 6 hours, although the hub says nothing", async () => {
    first.publishRoot(2, signedRoot({ number: 2 }));
    await polls(72);
    expect(trust.root?.document.number).toBe(2);
  });

  it("polls once after news, at the usual time", async () => {
    first.publish(v(2));
    puller.expectNews();
    await pass(0);
    expect(complete()).toEqual(["1.0.0"]);
    expect([await polls(1), complete(), await polls(3)]).toEqual([1, ["1.0.0", "1.1.0"], 0]);
  });

  it("does not lose news that comes during a poll", async () => {
    puller.expectNews();
    clock.advance(DEFAULT_POLL);
    puller.expectNews();
    await pass(0);
    expect(await polls(3)).toBe(1);
  });

  it("polls once after a relayed root", async () => {
    puller.acceptRelayed({ roots: [toRelay(signedRoot({ number: 2 }))] });
    expect(await polls(3)).toBe(1);
  });

  it("polls in each interval without the connection", async () => {
    hubTellsNews = false;
    expect(await polls(3)).toBe(3);
  });

  it("polls in each interval until it has an assigned version", async () => {
    wanted.set("pos", [v(2).digest]);
    expect(await polls(3)).toBe(3);
    first.publish(v(2));
    expect(await polls(3)).toBe(1);
  });

  it("polls again after a failure", async () => {
    first.faults.cut = true;
    puller.expectNews();
    await polls(1);
    first.faults.cut = false;
    first.publish(v(2));
    await polls(1);
    expect(complete()).toEqual(["1.0.0", "1.1.0"]);
  });

  it("polls in each interval while updates may be withheld", async () => {
    const roles = { ...rootDocument().roles, head: { keys: ["root2"], threshold: 1 } };
    const head = (number: number) => {
      const body = { fleet: "shops", number, createdAt: formatTimestamp(clock.now()), root: 2, newest: {} };
      return sign(body, HEAD_NAMESPACE, { root2: keys.root2 });
    };
    first.publishRoot(2, signedRoot({ number: 2, roles, head: { freshFor: "1h" } }));
    first.publishHead(head(1));
    puller.expectNews();
    expect([await polls(12), await polls(3)]).toEqual([1, 3]);
    first.publishHead(head(2));
    expect([await polls(3), trust.head?.number]).toEqual([1, 2]);
  });
});

it("continues after a full disk", async () => {
  const { addEvents } = cache;
  cache.addEvents = () => {
    throw new AppError("storage", "the disk is full");
  };
  first.faults.cut = true;
  puller.pullNow();
  await pass(0);
  cache.addEvents = addEvents;
  first.publish(v(1));
  first.faults.cut = false;
  await pass(POLL);
  expect(complete()).toEqual(["1.0.0"]);
});

it("starts at most ten rounds in five seconds", async () => {
  puller.pullNow();
  for (let each = 0; each < 200; each += 1) {
    await pass(10);
    puller.pullNow();
  }
  expect(first.asked("heads")).toBe(10);
});

describe("a mirror with invalid content", () => {
  const changed = () => new Map([["0-till.json", new TextEncoder().encode("{}")]]);

  it("is set aside and reported, and the next source is used", async () => {
    first.publish(v(1), "pos", changed());
    second.publish(v(1));
    puller.pullNow();
    await pass(0);
    expect(complete()).toEqual(["1.0.0"]);
    expect(events().map(([kind, code]) => [kind, code])).toEqual([
      ["refused", "digest"],
      ["source", "digest"],
    ]);
    puller.pullNow();
    await pass(0);
    expect(first.asked("heads")).toBe(1);
  });

  it("is retried after a delay, and used again when it is repaired", async () => {
    first.publish(v(1), "pos", changed());
    puller = begin([first.source]);
    puller.pullNow();
    await pass(0);
    first.publish(v(1));
    for (let round = 0; round < 3; round += 1) await pass(POLL);
    expect(complete()).toEqual(["1.0.0"]);
    expect(events().at(-1)).toEqual(["source", undefined, "first: available again"]);
  });

  it("cannot withhold a version by removing its signatures", async () => {
    const bare = { ...v(1), document: { ...v(1).document, signatures: new Map<string, string>() } };
    first.publish(bare);
    second.publish(v(1));
    puller.pullNow();
    await pass(0);
    expect(complete()).toEqual(["1.0.0"]);
    expect(events()[0]?.slice(0, 2)).toEqual(["refused", "threshold"]);
  });
});

describe("a message of the hub with trust documents", () => {
  const message = (number: number) => ({ roots: [toRelay(signedRoot({ number }))] });

  it("is processed at once where no pull is running", async () => {
    puller.pullNow();
    await pass(0);
    puller.acceptRelayed(message(2));
    expect(trust.root?.document.number).toBe(2);
  });

  it("waits for the end of a running pull; only the newest one is kept", async () => {
    puller.pullNow();
    await pass(0);
    clock.advance(POLL);
    puller.acceptRelayed({ roots: [] });
    puller.acceptRelayed({ roots: [2, 3].map((number) => toRelay(signedRoot({ number }))) });
    const atOnce = trust.root?.document.number;
    await pass(0);
    expect([atOnce, trust.root?.document.number]).toEqual([1, 3]);
    await pass(POLL);
    expect(trust.root?.document.number).toBe(3);
  });

  it("is rate-limited while it has no news, and the last one is processed", async () => {
    first.faults.cut = second.faults.cut = true;
    puller.acceptRelayed({ roots: [toRelay(signedRoot())] });
    await pass(0);
    const forged = (number: number) => toRelay(signedRoot({ number, fleet: "ships" }));
    for (let each = 2; each < 100; each += 1) puller.acceptRelayed({ roots: [forged(each)] });
    expect(trust.root?.document.number).toBe(1);
    puller.acceptRelayed({ roots: [toRelay(signedRoot({ number: 2 }))] });
    expect(trust.root?.document.number).toBe(1);
    clock.advance(60_000);
    expect(trust.root?.document.number).toBe(2);
  });

  it("does no harm where the disk is full", () => {
    const kept = cache.saveRoot;
    cache.saveRoot = () => {
      throw new AppError("storage", "the disk is full");
    };
    puller.acceptRelayed({ roots: [toRelay(signedRoot())] });
    expect(trust.root).toBeNull();
    cache.saveRoot = kept;
    puller.acceptRelayed({ roots: [toRelay(signedRoot())] });
    expect(trust.root?.document.number).toBe(1);
  });

  it("reaches a site without reachable sources", async () => {
    puller.pullNow();
    await pass(0);
    [first.faults.cut, second.faults.cut] = [true, true];
    await pass(POLL);
    puller.acceptRelayed(message(2));
    expect([trust.root?.document.number, cache.roots().length]).toEqual([2, 2]);
  });
});

it("repeats credentials that the server refuses once a minute at most, also if the hub asks", async () => {
  const server = createServer((_request, response) => response.writeHead(401).end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new HttpClient({ url, idleTimeoutMs: 60_000 });
  const denied: unknown = await client.request({ url, maxBytes: 100 }).catch((error: unknown) => error);
  const heads = vi.fn<Source["heads"]>().mockRejectedValue(denied);
  puller = begin([{ ...first.source, heads }], 5 * POLL);
  puller.pullNow();
  await pass(0);
  puller.pullNow();
  await pass(POLL - 1);
  expect(heads).toHaveBeenCalledOnce();
  await pass(POLL);
  expect(heads).toHaveBeenCalledTimes(2);
});

it("does not blame a source for a full disk, and asks no other source", async () => {
  const disk = { isFull: false };
  cache = storeOnDisk(":memory:", disk);
  puller = begin([first.source, second.source]);
  disk.isFull = true;
  puller.pullNow();
  await pass(0);
  const [status] = puller.sourceStatus().sources;
  expect([status?.askedAt, status?.problem, second.asked("heads")]).toEqual([formatTimestamp(NOW), undefined, 0]);
});
