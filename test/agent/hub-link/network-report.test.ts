import { expect, test } from "vitest";
import { reportWith, talkingSite } from "./session-site.ts";

test("the description of the network is in the first report of a connection, and again when it changes", async () => {
  const { talk, ack, said, cache } = talkingSite();
  const report = async (seconds: number) => {
    const network = { transport: "https", keepalive: { seconds, reason: "learned" } } as const;
    await talk.sendReport(reportWith({ network }), 0);
    ack(cache.counters().report, 0);
    return said("up/report").map(({ body }) => "network" in body);
  };
  await talk.onConnect();
  expect([await report(28), await report(28), await report(18)]).toEqual([[true], [false], [true]]);
  await talk.onConnect();
  expect(await report(18)).toEqual([true]);
});
