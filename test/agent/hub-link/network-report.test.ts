import { expect, test } from "vitest";
import { reportWith, talkingSite } from "./session-site.ts";

test("the description of the network goes only to a hub that knows it, and again when it changes", async () => {
  const { talk, hear, ack, said, cache } = talkingSite();
  const announce = (hub: string) =>
    hear("down/ask", { id: "a", deadline: "2026-11-02T09:00:00Z", what: "announce", hub });
  const report = async (seconds: number) => {
    const network = { transport: "https", keepalive: { seconds, reason: "learned" } } as const;
    await talk.sendReport(reportWith({ network }), 0);
    ack(cache.counters().report, 0);
    return said("up/report").map(({ body }) => "network" in body);
  };
  await talk.onConnect();
  announce("0.5.0");
  expect(await report(28)).toEqual([false]);
  announce("0.6.0");
  expect([await report(28), await report(28), await report(18)]).toEqual([[true], [false], [true]]);
});
