import type { Command } from "commander";
import { systemClock } from "../../shared/process/system-clock.ts";
import { resetNode } from "../install/set-up-node.ts";
import type { Kube } from "../kube/kube.ts";
import { withCluster } from "./open-cluster.ts";

export function uninstallCommand(program: Command): Command {
  return program
    .command("uninstall")
    .description("remove the agent from the cluster of this machine; what its bundles installed stays")
    .option("--kubeconfig <file>", "cluster to remove it from (default: that of k3s or kubectl on this machine)")
    .option("--context <name>", "context of the kubeconfig (default: the current one)")
    .action(({ kubeconfig, context }: { kubeconfig?: string; context?: string }) =>
      withCluster(kubeconfig, uninstall, context),
    );
}

async function uninstall(kube: Kube): Promise<void> {
  const say = (line: string): void => void process.stdout.write(`${line}\n`);
  for (const line of await resetNode(kube, systemClock)) say(line);
  const { eraseCopies } = await import("../install/erase-copies.ts");
  const { lines, nodesWithKeys } = await eraseCopies(kube, systemClock);
  for (const line of lines) say(line);
  const { uninstallAgent } = await import("../install/uninstall.ts");
  const deleted = await uninstallAgent(kube, systemClock);
  for (const object of deleted) say(`deleted ${object}`);
  if (deleted.length === 0) return say("There is no agent in this cluster.");
  say(
    nodesWithKeys.length === 0
      ? "The agent and its keys are gone."
      : `The agent is gone, but its keys may still be on these nodes: ${nodesWithKeys.join(", ")}.`,
  );
  process.stdout.write(NEXT_STEPS);
}

const NEXT_STEPS = `What its bundles installed stays; to see it:
  kubectl get all --all-namespaces -l skerry.dev/bundle
If a file in /var/lib/rancher/k3s/server/manifests installed the agent, delete it now. k3s applies it
again at each start, and every 15 s while another file of that folder fails.
`;
