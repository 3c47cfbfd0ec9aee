import { expect, it } from "vitest";
import { FleetStream } from "../../../hub/http/stream/fleet-stream.ts";
import type { StreamListener } from "../../../hub/http/stream/stream-listener.ts";
import { fleetChange } from "../../../hub/views/fleet/fleet-change.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import { quiet } from "../../support/quiet-log.ts";
import { NOW, siteOf, snapshotOf } from "../views/sample.ts";
import { ScriptedHub } from "./hub.ts";

/** Timers that the test fires. */
function timers() {
  let now = 0;
  const waiting = new Set<{ at: number; run(): void }>();
  return {
    after: (ms: number, run: () => void) => {
      const timer = { at: now + ms, run };
      waiting.add(timer);
      return () => void waiting.delete(timer);
    },
    monotonic: () => now,
    /** Work that takes time. */
    spend: (ms: number) => void (now += ms),
    waiting,
    pass: (ms: number) => {
      const end = now + ms;
      for (;;) {
        const [next] = [...waiting].filter(({ at }) => at <= end).toSorted((a, b) => a.at - b.at);
        if (next === undefined) break;
        waiting.delete(next);
        now = next.at;
        next.run();
      }
      now = end;
    },
  };
}

/** `costMs`: how long it takes to make a view. */
function feedOf(hub: ScriptedHub, { log = quiet, costMs = 0, hasPulse = false } = {}) {
  const time = timers();
  const openView = () => () => {
    time.spend(costMs);
    return fleetView(hub.read());
  };
  return {
    time,
    feed: new FleetStream({
      changeOf: fleetChange,
      openView,
      hasPulse,
      subscribe: (onChange) => hub.subscribe(onChange),
      clock: time,
      log,
    }),
  };
}

interface Taken {
  id: number;
  event: string;
  data: Partial<ReturnType<typeof fleetView>>;
}

/** Null where there is no event. */
async function take(listener: Pick<StreamListener<unknown>, "next">): Promise<Taken | null> {
  const nothing = new Promise<null>((resolve) => setImmediate(() => resolve(null)));
  const event = await Promise.race([listener.next(), nothing]);
  if (event === null) return null;
  const text = event.join("");
  const field = (name: string) => new RegExp(`^${name}: (.*)$`, "m").exec(text)?.[1] ?? "";
  expect(text.endsWith("\n\n")).toBe(true);
  return { id: Number(field("id")), event: field("event"), data: JSON.parse(field("data") || "{}") };
}

const shops = Array.from({ length: 1000 }, (_, index) => siteOf(`s-${index}`));
const sites = (count: number): Partial<Snapshot> => ({ members: shops.slice(0, count) });

it("the first event is the current view", async () => {
  const { feed } = feedOf(new ScriptedHub(snapshotOf(sites(2))));
  expect(String(await feed.listen("views").next())).toMatch(/^id: 0\nevent: fleet\ndata: /);
});

it("many changes within 200 ms cause one event, built once for all listeners", async () => {
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub);
  const [one, two] = [feed.listen("views"), feed.listen("views")];
  await take(one);
  await take(two);
  const before = hub.reads;
  for (let count = 1; count <= 1000; count += 1) hub.show(sites(count));
  time.pass(199);
  expect(await take(one)).toBeNull();
  time.pass(1);
  const taken = await take(one);
  expect(taken).toMatchObject({ id: 1, event: "fleet" });
  expect(taken?.data.sites).toHaveLength(1000);
  expect((await take(two))?.id).toBe(1);
  expect(hub.reads - before).toBe(1);
});

it("continuous changes cause at most five events a second", async () => {
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub);
  const listener = feed.listen("views");
  let last = await take(listener);
  for (let count = 0; count < 1000; count += 1) {
    hub.show(sites(count % 7));
    time.pass(10);
    last = (await take(listener)) ?? last;
  }
  expect(last?.id).toBe(50);
});

it("a view that takes long is made less often, so that it takes 1.5% of the time", async () => {
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub, { costMs: 60 });
  const listener = feed.listen("views");
  await take(listener);
  for (const [count, waitMs] of [200, 4_000, 4_000].entries()) {
    hub.show(sites(count + 1));
    time.pass(waitMs - 1);
    expect(await take(listener)).toBeNull();
    time.pass(1);
    expect((await take(listener))?.data.sites).toHaveLength(count + 1);
  }
});

it("a listener for changes gets the whole view first, and then what changed since its last event", async () => {
  const hub = new ScriptedHub(snapshotOf(sites(3)));
  const { feed, time } = feedOf(hub);
  const listener = feed.listen("changes");
  const first = await take(listener);
  expect([first?.event, first?.data.sites?.length]).toEqual(["fleet", 3]);
  hub.show(sites(4));
  time.pass(200);
  hub.show({ members: [...shops.slice(1, 4), siteOf("s-4")] });
  time.pass(200);
  const change = await take(listener);
  expect(change).toMatchObject({ event: "change", data: { removed: ["s-0"], sites: [{ id: "s-3" }, { id: "s-4" }] } });
  expect(await take(listener)).toBeNull();
});

it("a slow listener gets only the newest event", async () => {
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub);
  const slow = feed.listen("views");
  for (const count of [1, 2, 3]) {
    hub.show(sites(count));
    time.pass(200);
  }
  expect((await take(slow))?.data.sites).toHaveLength(3);
  expect(await take(slow)).toBeNull();
});

it("sends a heartbeat every 10 s, or the view if time alone changed it", async () => {
  const hub = new ScriptedHub(snapshotOf(sites(1)));
  let now = NOW;
  hub.read = () => ({ ...snapshotOf(sites(1)), now });
  const { feed, time } = feedOf(hub);
  const listener = feed.listen("views");
  await take(listener);
  now += 10_000;
  time.pass(10_000);
  expect(await take(listener)).toEqual({ id: 0, event: "beat", data: { now: "2026-11-02T08:00:10Z" } });
  now += 14 * 3_600_000;
  time.pass(10_000);
  const taken = await take(listener);
  expect([taken?.id, taken?.event, taken?.data.sites?.[0]?.connection]).toEqual([1, "fleet", "offline"]);
});

it("a commit that does not change the view causes no event; without listeners no view is built", async () => {
  const hub = new ScriptedHub(snapshotOf(sites(1)));
  const { feed, time } = feedOf(hub);
  hub.show({});
  time.pass(60_000);
  expect(hub.reads).toBe(0);
  const listener = feed.listen("views");
  await take(listener);
  hub.show({ now: NOW + 500 });
  time.pass(200);
  expect(await take(listener)).toBeNull();
});

it("an error while building the view is logged, and the next view is sent", async () => {
  const errors: string[] = [];
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub, {
    log: { ...quiet, error: (_fields, words) => errors.push(words) },
  });
  const listener = feed.listen("views");
  await take(listener);
  const { read } = hub;
  hub.read = () => {
    throw new Error("a bug");
  };
  hub.show(sites(1));
  time.pass(200);
  expect(errors).toEqual(["internal: a bug"]);
  hub.read = read;
  hub.show(sites(2));
  time.pass(200);
  expect((await take(listener))?.data.sites).toHaveLength(2);
});

it("sends a pulse every 2 s without building a view, but none while the view cannot be built", async () => {
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub, { hasPulse: true });
  const listener = feed.listen("views");
  await take(listener);
  const { read, reads } = hub;
  time.pass(2_000);
  expect([(await take(listener))?.event, await take(listener), hub.reads]).toEqual(["pulse", null, reads]);
  const other = feed.listen("views");
  await take(other);
  hub.read = () => expect.unreachable("a bug");
  hub.show(sites(1));
  time.pass(4_000);
  hub.read = read;
  const next = other.next();
  time.pass(4_000);
  expect(String(await next)).toContain("event: fleet");
});

it("a refresh does not wait for the pause of a busy hub", async () => {
  const hub = new ScriptedHub();
  const { feed } = feedOf(hub, { costMs: 120 });
  await take(feed.listen("views"));
  hub.show(sites(2));
  expect((await take(feed.listen("views")))?.data.sites).toHaveLength(0);
  feed.refresh();
  expect((await take(feed.listen("views")))?.data.sites).toHaveLength(2);
});

it("stop ends all streams, timers and subscriptions", async () => {
  const hub = new ScriptedHub();
  const { feed, time } = feedOf(hub, { hasPulse: true });
  const listener = feed.listen("views");
  await take(listener);
  hub.show(sites(1));
  feed.stop();
  expect(await listener.next()).toBeNull();
  expect([feed.size, hub.watchers, time.waiting.size]).toEqual([0, 0, 0]);
});
