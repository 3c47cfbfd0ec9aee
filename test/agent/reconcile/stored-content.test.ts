import { expect, test, vi } from "vitest";
import type { AgentStore } from "../../../agent/store/store.ts";
import { configMap, keys, signedBundle, signedSite } from "../../support/fleet.ts";
import { labSite } from "./lab-site.ts";

const TILL = [configMap("till")];

test.each<[string, (store: AgentStore) => unknown]>([
  ["a changed file", (store) => vi.spyOn(store, "blob").mockReturnValue(Buffer.from("{}"))],
  ["no manifest", (store) => vi.spyOn(store, "manifest").mockReturnValue(null)],
])("a stored version with %s is refused, and deleted so that the site fetches it again", async (_, damage) => {
  const site = await labSite();
  site.assign(1, TILL);
  damage(site.cache);
  await site.run();
  expect([site.hold(), site.cache.versions(), site.refusals()]).toEqual([null, [], ["digest"]]);
});

test("no version starts with a stored site record that a stranger has signed", async () => {
  const site = await labSite();
  site.assign(1, TILL);
  vi.spyOn(site.cache, "recordByNumber").mockReturnValue({
    number: 1,
    root: 1,
    document: signedSite({}, keys.stranger),
  });
  await site.run();
  expect([site.hold(), await site.names(), site.cache.versions().length]).toEqual([null, [], 1]);
});

test("a site without a hub adopts neither a version for other sites nor that of another bundle", async () => {
  const site = await labSite();
  site.shelve(1, TILL, { scope: [{ sites: { ring: "north" } }] });
  const { digest, document } = signedBundle({ name: "pos-b" }, []);
  site.cache.saveManifest(
    { bundle: "pos-b", version: "1.0.0", digest, root: 1, pair: [1, 1], floor: [1, 1] },
    [],
    document,
  );
  site.now({ adopt: true });
  await site.run();
  expect([site.hold(), site.refusals()]).toEqual([null, []]);
});

test("a site adopts nothing until it has a valid record", async () => {
  const site = await labSite();
  const adoption = { id: "a", digest: site.shelve(1, TILL).digest, against: null };
  site.now({ adopt: true, adoption, trust: { ...site.trust, record: null } });
  await site.run();
  expect(site.hold()).toBeNull();
  site.now({ trust: site.trust });
  await site.until("committed", () => site.state() === "committed 1.0.0");
});

test("an agent that cannot render the running version says so, and leaves its objects", async () => {
  const site = await labSite();
  site.assign(1, TILL);
  await site.until("committed", () => site.state() === "committed 1.0.0");
  // This stands for a version that an agent with other rules has committed.
  const { digest } = site.shelve(2, [{ ...configMap("till"), metadata: { name: "till", namespace: "forbidden" } }]);
  for (const state of site.cache.bundleStates()) {
    const running = { ...state.running, digest };
    site.cache.saveBundleState({ ...state, running, committed: running });
  }
  site.now({ assignment: null });
  site.restart();
  expect((await site.run())?.waitingOn).toMatch(/^the running version cannot be rendered: .*forbidden/);
  expect(await site.names()).toEqual(["till"]);
});
