import { expect, test } from "vitest";
import { hubForJoins } from "../../../cli/join/root-for-joins.ts";

const plain = { url: "mqtt://hub.example.com:1883", ca: "" };
const broker = { url: "mqtts://broker.example.com:8883", ca: "" };
const hub = { url: "mqtts://hub.example.com:443", ca: "" };

test("new machines ask the hub, and not the MQTT cluster that the root names first", () => {
  expect(hubForJoins([broker, hub], "https://hub.example.com/")).toBe(hub);
});

test.each([undefined, "http://127.0.0.1:8080", "no address"])("with --hub %s, they ask the first with TLS", (named) => {
  expect(hubForJoins([plain, hub, broker], named)).toBe(hub);
});
