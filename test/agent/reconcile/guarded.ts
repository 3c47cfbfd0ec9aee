import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { until } from "../../attacks/site.ts";
import { type SoloSite, soloSite } from "../../bench/solo-site.ts";
import { runInProcess } from "../../faults/in-process.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";

/** How a webhook answers: `silent` accepts connections and never answers. */
export type WebhookState = "down" | "silent" | "slow" | "well";

/** A webhook that checks the config maps named `guarded-*`. */
export interface Webhook {
  setState(state: WebhookState): Promise<void>;
  calls(): number;
}

const COUNT = 12;
export interface GuardedSite {
  cluster: Cluster;
  namespace: string;
  webhook: Webhook;
}

const label = { guarded: "yes" };

function objects(namespace: string): KubeObject[] {
  return Array.from({ length: COUNT }, (_, n) => n).flatMap((n) =>
    (["free", "guarded"] as const).map((kind) => ({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: `${kind}-${n}`, namespace, ...(kind === "guarded" && { labels: label }) },
      data: { greeting: "1" },
    })),
  );
}

/**
 * Runs `script` with an agent on this cluster. Half of the objects of its bundle are checked by the
 * webhook.
 */
async function withAgent(
  { cluster, namespace }: GuardedSite,
  script: (site: SoloSite, live: (kind: string) => Promise<number>) => Promise<void>,
): Promise<void> {
  const logs = mkdtempSync(join(tmpdir(), "skerry-guarded-"));
  const site = await soloSite(cluster, { poll: "1h", from: "folder" });
  const digest = site.publish({ seq: 1, objects: objects(namespace), deadline: "10m" });
  const agent = runInProcess("agent", site.config, join(logs, "agent.log"), logs);
  try {
    await site.assign(digest, 1);
    await script(site, async (kind) => {
      const { body } = await ask(cluster, "GET", `/api/v1/namespaces/${namespace}/configmaps`);
      const found = body["items"] as (KubeObject & { data?: Record<string, string> })[];
      return found.filter(({ metadata, data }) => metadata.name.startsWith(kind) && data?.["greeting"] === "1").length;
    });
  } finally {
    await agent.stop();
    await site.stop();
    rmSync(logs, { recursive: true, force: true });
  }
}

const REASON = /an admission webhook does not answer/;

/**
 * The other objects are applied and healed, the report has the reason, and the webhook is called
 * less and less often.
 */
export async function withoutAnswer(at: GuardedSite, state: "down" | "silent"): Promise<void> {
  await at.webhook.setState(state);
  await withAgent(at, async (site, live) => {
    await until(
      () => live("free"),
      (count) => count === COUNT,
      "the other objects are not applied",
      60_000,
    );
    await until(
      () => site.item()?.waitingOn ?? "",
      (words) => REASON.test(words),
      "the report does not name the reason",
      60_000,
    );
    const before = at.webhook.calls();
    const from = performance.now();
    const free = `/api/v1/namespaces/${at.namespace}/configmaps/free-0`;
    await ask(at.cluster, "PATCH", free, { data: { greeting: "edited" } });
    await until(
      () => live("free"),
      (count) => count === COUNT,
      "an edit of another object is not healed",
      60_000,
    );
    expect(await live("guarded")).toBe(0);
    await new Promise((resolve) => setTimeout(resolve, 4_000));
    // With doubled delays each object is retried at most every two seconds by now.
    const seconds = (performance.now() - from) / 1000;
    expect(at.webhook.calls() - before).toBeLessThan(COUNT * (2 + seconds / 2));
    await at.webhook.setState("well");
    await until(
      () => site.item()?.state,
      (state) => state === "committed",
      "it is not committed",
      120_000,
    );
    expect(await live("guarded")).toBe(COUNT);
  });
}

/** A slow answer is no failure, so each object is sent once. */
export async function slowAnswer(at: GuardedSite): Promise<void> {
  await at.webhook.setState("slow");
  const before = at.webhook.calls();
  await withAgent(at, async (site) => {
    await until(
      () => site.item()?.state,
      (state) => state === "committed",
      "it is not committed",
      120_000,
    );
    expect(at.webhook.calls() - before).toBe(COUNT);
  });
}
