import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { waitUntil } from "../../support/wait.ts";

/** Many programs share two cores, and some recoveries wait for a keep-alive or a backoff. */
export const PATIENCE = { withinMs: 360_000, everyMs: 500 };
/** A hub that wrongly continues reaches the next site well within this time. */
const QUIET_MS = 10_000;
const SHOP = "/api/v1/namespaces/shop";

/** A release is healthy once its Service has an address, so the test decides when a wave passes. */
export function manifestsOf(release: number): string {
  return `{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: till, namespace: shop }, data: { release: "${release}" } }
---
apiVersion: v1
kind: Service
metadata: { name: till-${release}, namespace: shop }
spec: { type: LoadBalancer, ports: [{ port: 80 }] }
`;
}

/** Reads from the clusters which release each site runs. The first site is the canary. */
export class Sites {
  /** This release does not become healthy at the canary. */
  stalled: number | null = null;
  /** For each site, this lists the releases that its cluster has held, in order. */
  readonly histories: number[][];
  readonly #clusters: readonly Cluster[];

  constructor(clusters: readonly Cluster[]) {
    this.#clusters = clusters;
    this.histories = clusters.map(() => []);
  }

  /** Records the releases, and plays the controller of load balancers. Call it regularly. */
  async observe(): Promise<void> {
    for (const [index, cluster] of this.#clusters.entries()) {
      const { status, body } = await ask(cluster, "GET", `${SHOP}/configmaps/till`);
      if (status !== 200) continue;
      const release = Number((body["data"] as { release: string }).release);
      if (this.#releases()[index] !== release) this.histories[index]?.push(release);
      if (index === 0 && release === this.stalled) continue;
      const address = { status: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } } };
      await ask(cluster, "PATCH", `${SHOP}/services/till-${release}/status`, address);
    }
  }

  async reach(...releases: number[]): Promise<void> {
    const problem = (): string => `the clusters hold ${this.#releases().join()} instead of ${releases.join()}`;
    await waitUntil(() => this.#releases().join() === releases.join(), problem, PATIENCE);
  }

  async stayAt(...releases: number[]): Promise<void> {
    await sleep(QUIET_MS);
    assert.deepEqual(this.#releases(), releases);
  }

  #releases(): number[] {
    return this.histories.map((history) => history.at(-1) ?? 0);
  }
}
