import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, test } from "vitest";
import type { TrustDocuments } from "../../../hub/messages/trust-frame.ts";
import { TrustRelay } from "../../../hub/messages/trust-relay.ts";
import { AppError } from "../../../shared/errors.ts";
import { signedRoot, signedSite } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

let published: { topic: string; retain: boolean }[];
let places: string[];
let isDown: boolean;
let held: TrustDocuments;
let relay: TrustRelay;

const roots = (...numbers: number[]) => numbers.map((number) => ({ number, document: signedRoot({ number }) }));

beforeEach(() => {
  published = [];
  places = [];
  isDown = false;
  held = { roots: roots(1, 2), record: { number: 1, document: signedSite() }, head: null };
  relay = new TrustRelay({
    fleet: "shops",
    bus: {
      url: "",
      publish: async (topic, _frame, { retain }) => {
        await setImmediate();
        if (topic.includes("/slow-")) await new Promise(() => {});
        if (isDown) throw new AppError("unreachable", "down");
        published.push({ topic, retain });
      },
      close: async () => {},
    },
    journal: (effect, place) => places.push(`${effect} ${place}`),
    log: quiet,
    trustDocuments: () => held,
  });
});

/** The number of messages since the last call, after all work is done. */
async function newMessages(): Promise<number> {
  for (let turn = 0; turn < 20; turn += 1) await setImmediate();
  return published.splice(0).length;
}

const holding = (root: number) => ({ root, record: 1, head: 0 });

test("documents are sent to the topic of the site, and not retained", async () => {
  relay.onTrustVersions("s-1", holding(1), true);
  for (let turn = 0; turn < 20; turn += 1) await setImmediate();
  expect(published).toEqual([{ topic: "skerry/1/shops/s-1/down/trust", retain: false }]);
  expect(places).toEqual(["bus.trust before", "bus.trust after"]);
});

test("a site that refuses a document gets it again only after its next hello", async () => {
  relay.onTrustVersions("s-1", holding(1), true);
  expect(await newMessages()).toBe(1);
  relay.onTrustVersions("s-1", holding(1), false);
  relay.onTrustVersions("s-1", holding(1), false);
  expect(await newMessages()).toBe(0);
  relay.onTrustVersions("s-1", holding(1), true);
  expect(await newMessages()).toBe(1);
});

test("a site gets the remaining documents after its next report", async () => {
  held = { ...held, roots: roots(1, 2, 3) };
  relay.onTrustVersions("s-1", holding(1), true);
  expect(await newMessages()).toBe(1);
  relay.onTrustVersions("s-1", holding(2), false);
  expect(await newMessages()).toBe(1);
  relay.onTrustVersions("s-1", holding(3), false);
  expect(await newMessages()).toBe(0);
});

test("a new document is sent once to each known site", async () => {
  for (let index = 0; index < 50; index += 1) relay.onTrustVersions(`s-${index}`, holding(2), true);
  expect(await newMessages()).toBe(0);
  held = { ...held, roots: roots(1, 2, 3) };
  relay.onDocumentsChanged();
  relay.onDocumentsChanged();
  expect(await newMessages()).toBe(50);
  relay.onDocumentsChanged();
  expect(await newMessages()).toBe(0);
});

test("a document that could not be published is sent again after the next report", async () => {
  isDown = true;
  relay.onTrustVersions("s-1", holding(1), true);
  expect(await newMessages()).toBe(0);
  isDown = false;
  relay.onTrustVersions("s-1", holding(1), false);
  expect(await newMessages()).toBe(1);
});

test("a report during a transfer causes another one with what is missing then", async () => {
  relay.onTrustVersions("s-1", holding(1), true);
  held = { ...held, roots: roots(1, 2, 3) };
  relay.onTrustVersions("s-1", holding(2), false);
  expect(await newMessages()).toBe(2);
});

test("stop waits for the current transfers", async () => {
  for (let index = 0; index < 50; index += 1) relay.onTrustVersions(`s-${index}`, holding(1), true);
  await relay.stop();
  expect(await newMessages()).toBe(35);
  relay.onTrustVersions("s-9", holding(1), true);
  expect(await newMessages()).toBe(0);
});

test("news that the bus did not take is sent with the next change", async () => {
  relay.onTrustVersions("s-1", holding(2), true);
  isDown = true;
  relay.onNewVersions(["s-1", "s-2"]);
  expect(await newMessages()).toBe(0);
  isDown = false;
  relay.onDocumentsChanged();
  expect(await newMessages()).toBe(1);
  relay.onDocumentsChanged();
  expect(await newMessages()).toBe(0);
});

test("sites for which the broker accepts nothing do not keep the documents from a hundred others", async () => {
  for (const site of ["slow-1", "slow-2"]) relay.onTrustVersions(site, holding(1), true);
  for (let site = 0; site < 100; site += 1) relay.onTrustVersions(`s-${site}`, holding(1), true);
  expect(await newMessages()).toBe(100);
});
