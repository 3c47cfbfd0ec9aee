import { expect, test } from "vitest";
import { namesClusterFirst, returnToCluster } from "../../../hub/broker/return-to-cluster.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

function brokers(atHub: string[]) {
  const clock = new FakeClock(0);
  const state = { atHub, atCluster: [] as string[], isStable: true, isFirst: true };
  const sent: (readonly string[])[] = [];
  const connections = (sites: string[]) => new Map(sites.map((site) => [site, null]));
  returnToCluster({
    embedded: { connections: () => connections(state.atHub), sendAway: (sites) => void sent.push(sites) },
    cluster: { connections: () => connections(state.atCluster), isStable: () => state.isStable },
    isClusterFirst: () => state.isFirst,
    clock,
    log: quiet,
  });
  /** Returns the groups of sites that the hub sends away in this time. */
  return (seconds: number, change: Partial<typeof state> = {}) => {
    Object.assign(state, change);
    clock.advance(seconds * 1000);
    return sent.splice(0);
  };
}

test("sites stay at the hub while the cluster is down, or while the root does not prefer it", () => {
  const pass = brokers(["s-1"]);
  expect(pass(60, { isStable: false })).toEqual([]);
  expect(pass(60, { isStable: true, isFirst: false })).toEqual([]);
  expect(pass(60, { isFirst: true })).toEqual([["s-1"]]);
});

test("a site that cannot reach the cluster ends up trying once a day, until it has been there", () => {
  const pass = brokers(["s-1"]);
  pass(2 * 86_400);
  expect(pass(86_400)).toHaveLength(1);
  pass(5, { atHub: [], atCluster: ["s-1"] });
  expect(pass(5, { atHub: ["s-1"] })).toHaveLength(1);
});

test("a large fleet moves in parts", () => {
  const pass = brokers(Array.from({ length: 1_200 }, (_, index) => `s-${index}`));
  expect(pass(60).map((sites) => sites.length)).toEqual([500, 500, 200]);
});

test.each([
  [["mqtts://broker.example.com:8883", "mqtts://hub.example.com:8443"], true],
  [["mqtts://hub.example.com:8883", "mqtts://hub.example.com:8443"], true],
  [["mqtts://hub.example.com:8443", "mqtts://broker.example.com:8883"], false],
  [["mqtt://broker.internal:1883", "mqtts://hub.example.com:8443"], false],
  [["mqtts://proxy.example.com:443"], false],
])("a root with %j names the cluster first: %s", (urls, expected) => {
  const config: Parameters<typeof namesClusterFirst>[1] = {
    broker: { url: "mqtt://broker.internal:1883" },
    tls: { names: ["hub.example.com"], https: { host: "::", port: 8443 } },
    http: { host: "127.0.0.1" },
  };
  const hubs = urls.map((url) => ({ url }));
  expect(namesClusterFirst(hubs, config)).toBe(expected);
});
