import type { Command } from "commander";
import { systemClock } from "../../shared/process/system-clock.ts";
import { resetNode } from "../install/set-up-node.ts";
import { withCluster } from "./open-cluster.ts";

export function uninstallCommand(program: Command): Command {
  return program
    .command("uninstall")
    .description("remove the agent from the cluster of this machine; what its bundles installed stays")
    .option("--kubeconfig <file>", "cluster to remove it from (default: that of k3s or kubectl on this machine)")
    .action(async ({ kubeconfig }: { kubeconfig?: string }) => {
      await withCluster(kubeconfig, async (kube) => {
        for (const line of await resetNode(kube, systemClock)) process.stdout.write(`${line}\n`);
        const { eraseCopies } = await import("../install/erase-copies.ts");
        for (const line of await eraseCopies(kube, systemClock)) process.stdout.write(`${line}\n`);
        const { uninstallAgent } = await import("../install/uninstall.ts");
        const deleted = await uninstallAgent(kube, systemClock);
        for (const object of deleted) process.stdout.write(`deleted ${object}\n`);
        process.stdout.write(deleted.length === 0 ? "There is no agent in this cluster.\n" : NEXT_STEPS);
      });
    });
}

const NEXT_STEPS = `The agent and its keys are gone. What its bundles installed stays; to see it:
  kubectl get all --all-namespaces -l skerry.dev/bundle
If a file in /var/lib/rancher/k3s/server/manifests installed the agent, delete it now. k3s applies it
again at each start, and every 15 s while another file of that folder fails.
`;
