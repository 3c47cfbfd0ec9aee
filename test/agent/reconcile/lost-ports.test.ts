import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { judgeLoss } from "../../../agent/losses/judge-loss.ts";
import { LiveCluster } from "../../../agent/losses/live-cluster.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";

/** No program can listen on this port, so each connection is refused. */
const CLOSED = 0;

async function openPort(): Promise<number> {
  const server = createServer((socket) => socket.destroy());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

interface Change {
  from: number;
  to: number;
  declares: number[];
  mayConnect?: boolean;
}

/** The Pod declared its old port before the update, unless it declares none. */
async function isLost({ from, to, declares, mayConnect = true }: Change): Promise<boolean> {
  const metadata = { name: "web", namespace: "shop", labels: { app: "web" } };
  const containers = [{ ports: declares.map((containerPort) => ({ containerPort })) }];
  const status = { podIP: "127.0.0.1", conditions: [{ type: "Ready", status: "True" }] };
  const objects: KubeObject[] = [
    { apiVersion: "v1", kind: "Pod", metadata, spec: { containers }, status },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { selector: { app: "web" }, ports: [{ port: 80, targetPort: to }] },
    },
  ];
  const list = async ({ kind }: { kind: string }) => ({
    objects: objects.filter((object) => object.kind === kind),
    resourceVersion: "1",
  });
  const cluster = new LiveCluster(
    { list, get: async () => null },
    { dropped: new Set(), mayConnect: () => mayConnect },
  );
  const target = { number: from, isDeclared: declares.length > 0 };
  const loss = { kind: "port", object: "v1 Service shop/web", what: "80", target } as const;
  const verdict = await judgeLoss(loss, { cluster, manifests: [] });
  return verdict.is === "lost" && verdict.what === "80";
}

test("the Pod's answer decides about a new target port, whatever the Pod declares", async () => {
  const [first, second] = [await openPort(), await openPort()];
  expect(await isLost({ from: first, to: second, declares: [first] })).toBe(false);
  expect(await isLost({ from: first, to: CLOSED, declares: [] })).toBe(true);
  expect(await isLost({ from: first, to: CLOSED, declares: [CLOSED] })).toBe(true);
});

test("if the agent may not connect, the declared ports decide", async () => {
  const [first, second] = [await openPort(), await openPort()];
  expect(await isLost({ from: first, to: second, declares: [first], mayConnect: false })).toBe(true);
  expect(await isLost({ from: first, to: CLOSED, declares: [], mayConnect: false })).toBe(false);
});
