import { beforeEach, expect, test } from "vitest";
import { AckSender } from "../../../hub/messages/ack-sender.ts";
import { FRAME_NAMESPACE } from "../../../shared/contract/messages/protocol.ts";
import { openFrame } from "../../../shared/crypto/signed-message.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { keys } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

const SIGNING_MS = 3;

let clock: FakeClock;
let sent: unknown[];
let acks: AckSender;

const ack = (report: number) => ({ boot: "0123456789abcdef", term: 1, report, event: 0 });

beforeEach(() => {
  clock = new FakeClock(0);
  sent = [];
  const publish = async (topic: string, bytes: Uint8Array) => {
    const limits = { maxBytes: 1_000, maxInflated: 1_000 };
    const frame = { topic, namespace: FRAME_NAMESPACE["down/ack"], bytes, ...limits, keys: [keys.assign.public] };
    sent.push(openFrame(frame).json);
    clock.advance(SIGNING_MS);
  };
  const signer = { fleet: "shops", key: keys.assign };
  const bus = { url: "", publish, close: async () => {} };
  acks = new AckSender({ bus, signer, clock, journal: noJournal, log: quiet });
});

test("a busy hub sends one acknowledgement for several messages of a site", () => {
  acks.send([["s-1", ack(1)]]);
  expect(sent).toEqual([ack(1)]);
  acks.send([["s-1", { ...ack(2), full: true }]]);
  acks.send([["s-1", ack(3)]]);
  clock.advance(50 * SIGNING_MS - 1);
  expect(sent).toHaveLength(1);
  clock.advance(1);
  expect(sent.slice(1)).toEqual([{ ...ack(3), full: true }]);

  acks.send([["s-1", ack(4)]]);
  acks.stop();
  clock.advance(60_000);
  expect(sent).toHaveLength(2);
});

test("after 50 acknowledgements other work gets its turn, and none is lost", () => {
  acks.send(Array.from({ length: 120 }, (_, site) => [`s-${site}`, ack(1)]));
  expect(sent).toHaveLength(50);
  acks.send([["s-0", ack(2)]]);
  clock.advance(100);
  clock.advance(100);
  expect(sent).toHaveLength(120);
  clock.advance(5_000);
  expect(sent).toHaveLength(121);
});
