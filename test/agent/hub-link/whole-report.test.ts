import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { openMessage } from "../../../hub/messages/open-message.ts";
import { topicOf } from "../../../shared/contract/messages/protocol.ts";
import { report } from "../../../shared/contract/messages/report.ts";
import { keys } from "../../support/fleet.ts";
import { talkingSite } from "./session-site.ts";

const EXAMPLE = new URL("../../golden/documents/report/full.json", import.meta.url);
const { number: _, ...FULL } = report.parse(JSON.parse(readFileSync(EXAMPLE, "utf8")));
const CRASHED = { at: FULL.at, kind: "crashed", words: "a Job failed" } as const;

test("the first report of a connection and its events are whole, before the hub has announced itself", async () => {
  const site = talkingSite();
  site.cache.addEvents([CRASHED]);
  await site.talk.onConnect();
  site.ack(0, 0);
  await site.talk.sendReport(FULL, 3_600_000);
  expect(site.said("up/report", "up/event").map(({ body }) => body)).toEqual([
    { ...FULL, number: 1 },
    { boot: expect.any(String), events: [{ ...CRASHED, number: 1 }] },
  ]);
});

test("a report on a USB drive is whole", () => {
  const visit = talkingSite().talk.signVisit(FULL);
  if (visit.kind !== "Report/v1") throw new Error("the drive has no report");
  const frame = Buffer.from(visit.report, "base64");
  const message = { topic: topicOf("shops", visit.site, "up/report"), client: visit.site, frame };
  const { body } = openMessage(message, { fleet: "shops", keysOf: () => [keys.report.public] });
  expect(body).toEqual({ ...FULL, number: 1 });
});
