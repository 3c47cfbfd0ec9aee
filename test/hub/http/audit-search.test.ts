import { expect, test } from "vitest";
import type { AuditRow } from "../../../shared/audit/entry.ts";
import { siteOf, snapshotOf } from "../views/sample.ts";
import { ScriptedHub } from "./hub.ts";
import { peopleOf } from "./people.ts";
import { serveApi } from "./serve.ts";

const TOKEN = "a-long-random-word";
const BY_ADA = { at: "2026-11-02T07:00:00Z", who: "ada", by: "token", address: "10.0.0.7", claimedAddress: null };
const ENTRIES = [
  { ...BY_ADA, number: 3, action: "hold", target: "site s-23", reason: "2 tills are down" },
  { ...BY_ADA, number: 2, action: "hold", target: "site s-2", reason: "a drill, so pause", who: "bob" },
  { ...BY_ADA, number: 1, action: "pause", target: "run pos-2", reason: "fire drill", by: "session" },
] as AuditRow[];

test.each([
  ["pause drill", [2, 1]],
  ['"fire drill"', [1]],
  ['"drill fire"', []],
  ["Kiel 2", [2]],
  ["bob hold", [2]],
  ['"signed in" 10.0.0.7', [1]],
])("the search %s finds the audit entries %j", async (find, numbers) => {
  const members = [2, 23].map((each) => ({ ...siteOf(`s-${each}`), description: { displayName: `Kiel ${each}` } }));
  const hub = new ScriptedHub(snapshotOf({ members }));
  const people = peopleOf(hub, "http://127.0.0.1");
  const store = { ...people.store, audit: async () => ENTRIES };
  const { url } = await serveApi(hub, { token: TOKEN, people: { ...people, provider: null, store } });
  const response = await fetch(`${url}/api/v1/audit?${new URLSearchParams({ find })}`, {
    headers: { authorization: `Bearer ${TOKEN}` },
  });
  expect(await response.json()).toMatchObject({ entries: numbers.map((number) => ({ number })) });
});
