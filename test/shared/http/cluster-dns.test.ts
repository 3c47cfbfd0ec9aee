import { createSocket } from "node:dgram";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { clusterDnsOf, clusterFirst } from "../../../shared/http/cluster-dns.ts";
import { waitFor } from "../../support/wait.ts";

const [OF_CLUSTER, OF_NODE] = ["10.43.0.7", "192.0.2.1"];
const [A, PTR] = [1, 12];

function encoded(name: string): Buffer {
  return Buffer.from([...name.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]), 0]);
}

/** An answer of RFC 1035, from a cluster with the domain `shop.test` that knows one name. */
function answerTo(query: Buffer, known: string): Buffer {
  const end = query.indexOf(0, 12) + 1;
  const type = query.readUInt16BE(end);
  const isKnown = type === PTR || (type === A && query.subarray(12, end).equals(encoded(known)));
  const data = type === PTR ? encoded("kubernetes.default.svc.shop.test") : OF_CLUSTER.split(".").map(Number);
  const header = [...query.subarray(0, 2), 0x81, isKnown ? 0x80 : 0x83, 0, 1, 0, Number(isKnown), 0, 0, 0, 0];
  const record = isKnown ? [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 0, 0, data.length, ...data] : [];
  return Buffer.from([...header, ...query.subarray(12, end + 4), ...record]);
}

it.each([
  ["git", "git.skerry-system.svc.shop.test", OF_CLUSTER],
  ["git.tools", "git.tools.svc.shop.test", OF_CLUSTER],
  ["git.tools.svc", "git.tools.svc.shop.test", OF_CLUSTER],
  ["git.tools.svc.shop.test.", "git.tools.svc.shop.test", OF_CLUSTER],
  ["hub.test", "hub.test", OF_CLUSTER],
  ["hub.test", "other.test", OF_NODE],
  ["alias.test", "alias.test", OF_NODE],
  ["hub.test", null, OF_NODE],
])("%s, where the cluster's DNS knows %s (null: it is silent), is %s", async (host, known, address) => {
  const socket = createSocket("udp4", (query, from) => {
    if (known !== null) socket.send(answerTo(query, known), from.port, from.address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  onTestFinished(() => void socket.close());
  const cluster = { server: `127.0.0.1:${socket.address().port}`, apiServer: "10.43.0.1" };
  const lookup = () =>
    clusterFirst(cluster, `${OF_NODE} alias.test\n`, (_host, _options, done) => done(null, OF_NODE, 4));
  const ask = () => new Promise((resolve) => lookup()(host, {}, (_error, found) => resolve(found)));
  // The server has two seconds, so a busy machine may need another try.
  if (address === OF_CLUSTER) await waitFor(async () => expect(await ask()).toBe(address));
  else expect(await ask()).toBe(address);
});

it.each([
  [{}, "10.43.0.10"],
  [{ KUBERNETES_SERVICE_HOST: "fd00:43::1" }, "fd00:43::a"],
  [{ SKERRY_CLUSTER_DNS: "10.43.0.3" }, "10.43.0.3"],
  [{ KUBERNETES_SERVICE_HOST: undefined }, undefined],
  [{ SKERRY_NODE: undefined }, undefined],
])("with %o the DNS server of the cluster is %s", (env, server) => {
  expect(clusterDnsOf({ SKERRY_NODE: "box", KUBERNETES_SERVICE_HOST: "10.43.0.1", ...env })?.server).toBe(server);
});
