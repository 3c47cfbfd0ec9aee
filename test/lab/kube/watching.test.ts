import { afterEach, expect, test } from "vitest";
import { waitUntil } from "../../support/wait.ts";
import { at, type Client, CONFIG_MAPS, configMap, startClient, type WatchLine } from "./client.ts";
import type { LabOptions } from "./cluster.ts";

let client: Client;
afterEach(() => client.cluster.stop());

async function start(options: LabOptions = {}): Promise<void> {
  client = await startClient(options);
}

const WATCH = "watch=true&allowWatchBookmarks=true";

function told(events: WatchLine[]): string[] {
  return events.map(({ type, object }) => `${type} ${String(at(object, "metadata", "name") ?? "")}`.trim());
}

test("sends existing objects first, then bookmarks", async () => {
  await start({ bookmarkMs: 10 });
  await client.apply(`${CONFIG_MAPS}/one`, configMap("one", {}, { labels: { app: "x" } }));
  const { events } = await client.watch(`${CONFIG_MAPS}?${WATCH}&labelSelector=app%3Dx`, ({ length }) => length > 2);
  expect(told(events)).toEqual(["ADDED one", "BOOKMARK", "BOOKMARK"]);
  expect(at(events, 1, "object", "metadata", "resourceVersion")).toBe(client.cluster.state().resourceVersion);
});

test("refuses `sendInitialEvents`, like a release without WatchList", async () => {
  await start();
  const { code, body } = await client.get(
    `${CONFIG_MAPS}?${WATCH}&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`,
  );
  expect([code, at(body, "details", "causes", 0, "field")]).toEqual([422, "sendInitialEvents"]);
});

test("sends an ERROR with 410 for an old resourceVersion", async () => {
  await start({ history: 2 });
  const { body } = await client.get(CONFIG_MAPS);
  const from = String(at(body, "metadata", "resourceVersion"));
  for (const a of ["1", "2", "3"]) await client.apply(`${CONFIG_MAPS}/old`, configMap("old", { a }));
  const { events, ended } = await client.watch(`${CONFIG_MAPS}?watch=true&resourceVersion=${from}`, () => false);
  expect(ended).toBe(true);
  expect(events).toMatchObject([{ type: "ERROR", object: { kind: "Status", code: 410, reason: "Expired" } }]);
});

test("a future resourceVersion gives a silent watch, and 504 for a list", async () => {
  await start({ bookmarkMs: 10 });
  const query = "watch=true&resourceVersion=999999&timeoutSeconds=1";
  const watched = client.watch(`${CONFIG_MAPS}?${query}`, () => false);
  await waitUntil(async () => (client.cluster.state().openWatches === 1 ? true : null), "it is open");
  await client.apply(`${CONFIG_MAPS}/late`, configMap("late", {}));
  expect(await watched).toEqual({ events: [], ended: true });
  const { code, body } = await client.get(`${CONFIG_MAPS}?resourceVersion=999999`);
  expect([code, at(body, "details", "causes", 0, "reason")]).toEqual([504, "ResourceVersionTooLarge"]);
});

test("an object that loses its label is DELETED, with the resourceVersion of the change", async () => {
  await start();
  const labelled = (app: string) => configMap("moved", {}, { labels: { app } });
  const { body } = await client.apply(`${CONFIG_MAPS}/moved`, labelled("x"));
  const from = String(at(body, "metadata", "resourceVersion"));
  const moved = await client.apply(`${CONFIG_MAPS}/moved`, labelled("y"));
  const path = `${CONFIG_MAPS}?watch=true&labelSelector=app%3Dx&resourceVersion=${from}`;
  const { events } = await client.watch(path, ({ length }) => length > 0);
  expect(told(events)).toEqual(["DELETED moved"]);
  expect(at(events, 0, "object", "metadata", "resourceVersion")).toBe(at(moved.body, "metadata", "resourceVersion"));
});

test("closed watches end without an error, and silenced watches stay open", async () => {
  await start();
  const closed = client.watch(`${CONFIG_MAPS}?watch=true`, () => false);
  await waitUntil(async () => (client.cluster.state().openWatches === 1 ? true : null), "it is open");
  client.cluster.closeWatches();
  expect((await closed).ended).toBe(true);

  const silent = client.watch(`${CONFIG_MAPS}?${WATCH}&timeoutSeconds=1`, () => false);
  await waitUntil(async () => (client.cluster.state().openWatches === 1 ? true : null), "it is open");
  client.cluster.faults.set({ silentWatches: true });
  client.cluster.faults.clear();
  await client.apply(`${CONFIG_MAPS}/unheard`, configMap("unheard", {}));
  expect(told((await silent).events)).not.toContain("ADDED unheard");
  const { events } = await client.watch(`${CONFIG_MAPS}?${WATCH}`, ({ length }) => length > 0);
  expect(told(events)).toContain("ADDED unheard");
});

test("pages of a list continue, and give 410 after a change", async () => {
  await start();
  for (const name of ["a", "b", "c"]) await client.apply(`${CONFIG_MAPS}/${name}`, configMap(name, {}));
  const first = await client.get(`${CONFIG_MAPS}?limit=2`);
  const next = String(at(first.body, "metadata", "continue"));
  const second = await client.get(`${CONFIG_MAPS}?limit=2&continue=${next}`);
  expect(at(second.body, "items", 0, "metadata", "name")).toBe("c");
  await client.apply(`${CONFIG_MAPS}/d`, configMap("d", {}));
  expect((await client.get(`${CONFIG_MAPS}?limit=2&continue=${next}`)).code).toBe(410);
});
