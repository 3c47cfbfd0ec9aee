import { expect, test } from "vitest";
import { nodeOf } from "../../support/facts.ts";
import { reportWith, talkingSite } from "./session-site.ts";

test("facts are sent on each connection, until the hub has acknowledged them", async () => {
  const { talk, ack, said, cache } = talkingSite();
  const report = async (name: string) => {
    await talk.sendReport(reportWith({ facts: { nodes: [nodeOf(name)] } }), 0);
    return said("up/report").map(({ body }) => "facts" in body);
  };
  const acknowledge = () => ack(cache.counters().report, 0);
  await talk.onConnect();
  expect([await report("a"), await report("a")]).toEqual([[true], [true]]);
  acknowledge();
  expect(await report("a")).toEqual([false]);
  // The hub may have stored the change, although its acknowledgement is missing.
  expect([await report("b"), await report("a")]).toEqual([[true], [true]]);
  acknowledge();
  await talk.onConnect();
  expect(await report("a")).toEqual([true]);
});
