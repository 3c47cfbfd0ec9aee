/** Times the commands of an agent that has many bundles. */
import { join } from "node:path";
import type { Cluster } from "../../lab/demo/cluster.ts";
import { clustersFor } from "../../lab/demo/clusters.ts";
import { until } from "../../lab/demo/stage.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { cpuOf, processorMs } from "../processor-time.ts";
import { soloSite } from "../solo-site.ts";
import type { Times } from "./fleet-work.ts";
import { listOf, USUAL } from "./grown-fleet.ts";

const OBJECTS_PER_BUNDLE = 10;
const COMMANDS = ["status", "plan", "diff", "once", "rbac"];

export async function timeAgent(programs: string, factor: number): Promise<Times> {
  const undo = new Undo();
  try {
    const [cluster] = (await clustersFor("lab", undo)) as [Cluster];
    const site = await soloSite(cluster, { poll: "1h", bundles: ["*"], from: "folder" });
    undo.add(() => site.stop());
    const versions = listOf(factor * USUAL.bundles, (number) => {
      const bundle = `pos-${number}`;
      const objects = listOf(OBJECTS_PER_BUNDLE, (index) => ({
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: `${bundle}-${index}`, namespace: "default" },
        data: { level: "info" },
      }));
      return { bundle, seq: 1, digest: site.publish({ bundle, seq: 1, objects }) };
    });
    const script = join(programs, "skerry-agent.js");
    const { pid } = site.start(script);
    await site.assignAll(versions, { reportEvery: "60s" });
    const committed = (): number => site.reports.at(-1)?.items.filter(({ state }) => state === "committed").length ?? 0;
    await until("all bundles are committed", 600_000, async () => committed() === versions.length);
    const times: Times = new Map([["the agent installs all bundles", cpuOf(pid)]]);
    for (const command of COMMANDS) {
      const before = cpuOf(pid);
      const ms = await processorMs([process.execPath, script, command, "--config", site.config], {});
      times.set(`skerry-agent ${command}`, ms + cpuOf(pid) - before);
    }
    return times;
  } finally {
    await undo.all();
  }
}
