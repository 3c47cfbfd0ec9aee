import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { namespace } from "../../faults/objects.ts";
import answers from "../../golden/kube-errors/1.36.3.json" with { type: "json" };
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { labClusters } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { type GuardedSite, slowAnswer, type WebhookState, withoutAnswer } from "./guarded.ts";

/** How long the API server waits for the webhook. */
const TIMEOUT_MS = 1_500;

/**
 * A proxy that simulates the webhook in front of the API server of the lab. Its refusals were
 * recorded from a real one.
 */
async function guarded(): Promise<GuardedSite> {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const [lab] = (await labClusters(1, undo)) as [Cluster];
  let state: WebhookState = "well";
  let calls = 0;
  const { port } = new URL(lab.server);
  const server = createServer((incoming, outgoing) => {
    const pass = () => {
      const { method, url: path, headers } = incoming;
      const forward = request({ host: "127.0.0.1", port, method, path, headers }, (answer) => {
        outgoing.writeHead(answer.statusCode ?? 500, answer.headers);
        outgoing.flushHeaders();
        answer.pipe(outgoing);
      });
      forward.on("error", () => outgoing.destroy());
      outgoing.on("close", () => forward.destroy());
      incoming.pipe(forward);
    };
    const isChecked = incoming.method === "PATCH" && /\/configmaps\/guarded-/.test(incoming.url ?? "");
    if (!isChecked || state === "well") return pass();
    calls += 1;
    if (state === "slow") return void setTimeout(pass, TIMEOUT_MS);
    const { status, contentType, body } = answers[state === "down" ? "webhook down" : "webhook, slow"];
    setTimeout(
      () => outgoing.writeHead(status, { "content-type": contentType }).end(body),
      state === "down" ? 0 : TIMEOUT_MS,
    );
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  undo.add(() => {
    server.closeAllConnections();
    server.close();
  });
  const cluster = { ...lab, server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  await ask(cluster, "POST", "/api/v1/namespaces", namespace(), "application/json");
  const webhook = { setState: async (next: WebhookState) => void (state = next), calls: () => calls };
  return { cluster, namespace: "shop", webhook };
}

it.each(["down", "silent"] as const)("applies the other objects while a webhook is %s", async (state) => {
  await withoutAnswer(await guarded(), state);
});

it("waits for a slow webhook", async () => {
  const at = await guarded();
  await slowAnswer(at);
  expect(at.webhook.calls()).toBeGreaterThan(0);
});
