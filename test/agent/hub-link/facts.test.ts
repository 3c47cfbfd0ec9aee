import { expect, test } from "vitest";
import { nodeOf } from "../../support/facts.ts";
import { reportWith, talkingSite } from "./session-site.ts";

test("facts go only to a hub that knows them, and only until it has acknowledged them", async () => {
  const { talk, hear, ack, said, cache } = talkingSite();
  const announce = (hub: string) =>
    hear("down/ask", { id: "a", deadline: "2026-11-02T09:00:00Z", what: "announce", hub });
  const report = async (name: string) => {
    await talk.sendReport(reportWith({ facts: { nodes: [nodeOf(name)] } }), 0);
    return said("up/report").map(({ body }) => "facts" in body);
  };
  const acknowledge = () => ack(cache.counters().report, 0);
  await talk.onConnect();
  announce("0.3.0");
  expect(await report("a")).toEqual([false]);
  acknowledge();
  announce("0.4.0");
  expect([await report("a"), await report("a")]).toEqual([[true], [true]]);
  acknowledge();
  expect(await report("a")).toEqual([false]);
  // The hub may have stored the change, although its acknowledgement is missing.
  expect([await report("b"), await report("a")]).toEqual([[true], [true]]);
  acknowledge();
  await talk.onConnect();
  announce("0.4.0");
  expect(await report("a")).toEqual([true]);
});
