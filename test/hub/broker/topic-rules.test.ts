import { describe, expect, it } from "vitest";
import { connectViolation, publishViolation, subscribeViolation } from "../../../hub/broker/topic-rules.ts";
import { TOPIC_KINDS, topicOf } from "../../../shared/contract/messages/protocol.ts";

const publish = (topic: string, qos: 0 | 1 | 2 = 1) => publishViolation("harbour", "pos-1", { topic, qos });

describe("topic rules", () => {
  it("allows a site to publish only to its own `up/` and `presence` topics", () => {
    for (const kind of TOPIC_KINDS) {
      const allowed = kind.startsWith("up/") || kind === "presence";
      expect([kind, publish(topicOf("harbour", "pos-1", kind)) === undefined]).toEqual([kind, allowed]);
    }
  });

  it.each([
    "skerry/1/harbour/pos-2/up/report",
    "skerry/1/harbour/pos-10/up/report",
    "skerry/1/other/pos-1/up/report",
    "skerry/2/harbour/pos-1/up/report",
    "skerry/1/harbour/all/notice",
    "skerry/1/harbour/pos-1/up/unknown",
    "skerry/1/harbour/pos-1/up/report/",
    "/skerry/1/harbour/pos-1/up/report",
    "$SYS/broker",
    "",
  ])("does not allow a site to publish to %s", (topic) => {
    expect(publish(topic)).toBe(`may not publish on ${JSON.stringify(topic)}`);
  });

  it("refuses QoS 2", () => {
    expect(publish("skerry/1/harbour/pos-1/up/report", 2)).toMatch(/QoS 2/);
  });

  it("truncates a long topic in the message", () => {
    expect(publish("x".repeat(60_000))?.length).toBeLessThan(300);
  });

  it("allows a site to subscribe to its own `down/#`, and `all/#`", () => {
    expect(subscribeViolation("harbour", "pos-1", "skerry/1/harbour/pos-1/down/#")).toBeUndefined();
    expect(subscribeViolation("harbour", "pos-1", "skerry/1/harbour/all/#")).toBeUndefined();
  });

  it.each([
    "#",
    "+/1/harbour/pos-1/down/#",
    "skerry/1/harbour/+/down/#",
    "skerry/1/harbour/pos-2/down/#",
    "skerry/1/harbour/pos-1/#",
    "skerry/1/harbour/pos-1/up/#",
    "skerry/1/other/all/#",
    "$SYS/#",
  ])("does not allow a site to subscribe to %s", (filter) => {
    expect(subscribeViolation("harbour", "pos-1", filter)).toBe(`may not subscribe to ${JSON.stringify(filter)}`);
  });

  it("refuses MQTT 5", () => {
    expect(connectViolation("harbour", { clientId: "pos-1", keepalive: 60, protocolVersion: 5 })).toContain("MQTT 5");
  });

  it("checks the topic of a will, and requires a keepalive", () => {
    const will = (topic: string) => connectViolation("harbour", { clientId: "pos-1", keepalive: 60, will: { topic } });
    expect(will("skerry/1/harbour/pos-1/presence")).toBeUndefined();
    expect(will("skerry/1/harbour/pos-2/presence")).toMatch(/has an invalid will: it may not publish on/);
    expect(connectViolation("harbour", { clientId: "pos-1", keepalive: 60 })).toBeUndefined();
    expect(connectViolation("harbour", { clientId: "pos-1", keepalive: 0 })).toMatch(/keepalive/);
  });
});
