import type { Bus } from "../../../hub/broker/bus.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { type EventBatch, eventBatch } from "../../../shared/contract/messages/event.ts";
import {
  type Answer,
  answer,
  BODY_MAX_BYTES,
  FRAME_NAMESPACE,
  hello,
  PACKET_MAX_BYTES,
  parseTopic,
  type TopicKind,
  topicOf,
} from "../../../shared/contract/messages/protocol.ts";
import { type Report, report } from "../../../shared/contract/messages/report.ts";
import { encodeFrame, openFrame } from "../../../shared/crypto/signed-message.ts";
import type { PrivateKey, PublicKey } from "../../../shared/crypto/ssh-public-key.ts";
import { keys } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

/**
 * A minimal hub for site `s-1` of fleet `shops`. It acknowledges everything, and sends what the
 * test passes to `send`.
 */
export interface SoloHub {
  url: string;
  /** All received messages, in order. */
  reports: Report[];
  batches: EventBatch[];
  /** Events without duplicates. */
  events: EventBatch["events"];
  answers: Answer[];
  send(
    kind: TopicKind,
    body: unknown,
    options?: { retain?: boolean; key?: PrivateKey; signedFor?: string },
  ): Promise<void>;
  /** Publishes any bytes to any topic. */
  raw(topic: string, frame: Uint8Array): Promise<void>;
  /** Stops taking and acknowledging messages until the returned function is called. */
  stall(): () => void;
  close(): Promise<void>;
}

/** `reportKeys`: keys that the site may sign with. */
export async function soloHub(reportKeys: readonly PublicKey[] = [keys.report.public]): Promise<SoloHub> {
  const reports: Report[] = [];
  const batches: EventBatch[] = [];
  const events: EventBatch["events"] = [];
  const answers: Answer[] = [];
  let acked = { boot: "", term: 1, report: 0, event: 0 };
  let stalled = Promise.resolve();
  const bus: Bus = await embeddedBroker(
    { host: "127.0.0.1", port: 0, fleet: "shops", isKnownSite: (id) => id === "s-1", log: quiet },
    {
      onMessage: async ({ topic, frame }) => {
        await stalled;
        const { kind } = parseTopic(topic);
        const opened = openFrame({
          topic,
          namespace: FRAME_NAMESPACE[kind],
          bytes: frame,
          maxBytes: PACKET_MAX_BYTES,
          maxInflated: BODY_MAX_BYTES,
          keys: [...reportKeys],
        });
        if (kind === "up/report") {
          const body = report.parse(opened.json);
          reports.push(body);
          acked = { ...acked, boot: body.boot, report: body.number };
        } else if (kind === "up/event") {
          const batch = eventBatch.parse(opened.json);
          batches.push(batch);
          events.push(...batch.events.filter((event) => event.number > acked.event));
          const newest = Math.max(acked.event, ...batch.events.map((event) => event.number));
          acked = { ...acked, boot: batch.boot, event: newest };
        } else if (kind === "up/answer") answers.push(answer.parse(opened.json));
        else if (kind === "up/hello") acked = { ...acked, boot: hello.parse(opened.json).boot };
        else return;
        setImmediate(() => void send("down/ack", acked).catch(() => {}));
      },
      onViolation: () => {},
    },
  );
  const send: SoloHub["send"] = (kind, body, { retain = false, key = keys.assign, signedFor } = {}) => {
    const topic = topicOf("shops", "s-1", kind);
    const frame = encodeFrame({
      topic: signedFor ?? topic,
      namespace: FRAME_NAMESPACE[kind],
      json: stringifySorted(body),
      format: "deflate",
      key,
    });
    return bus.publish(topic, frame, { retain });
  };
  return {
    url: bus.url,
    reports,
    batches,
    events,
    answers,
    send,
    raw: (topic, frame) => bus.publish(topic, frame, { retain: false }),
    stall: () => {
      const { promise, resolve } = Promise.withResolvers<void>();
      stalled = promise;
      return resolve;
    },
    close: () => bus.close(),
  };
}
