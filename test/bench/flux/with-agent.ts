import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Cluster } from "../../lab/demo/cluster.ts";
import { realClusters } from "../../lab/demo/clusters.ts";
import { until } from "../../lab/demo/stage.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import { PATIENCE_MS } from "../../support/wait.ts";
import { soloSite } from "../solo-site.ts";
import type { Reconciler } from "./reconciler.ts";

/** Starts an agent with the default poll interval. */
export async function withAgent(undo: Undo): Promise<Reconciler> {
  const [cluster] = (await realClusters(1, undo)) as [Cluster];
  const site = await soloSite(cluster, { poll: "5m" });
  undo.add(() => site.stop());
  const { pid } = site.start();
  await until("the agent reports", PATIENCE_MS, async () => site.reports.length > 0);
  let seq = 0;
  return {
    cluster,
    pids: [pid],
    release: async (objects) => {
      seq += 1;
      const digest = site.publish({ seq, objects, deadline: "300s" });
      await site.assign(digest, seq, { reportEvery: "60s" });
      await until("the version is committed", PATIENCE_MS, async () => {
        const item = site.item();
        return item?.digest === shortenDigest(digest) && item.state === "committed";
      });
    },
    announceDrift: async () => {},
  };
}
