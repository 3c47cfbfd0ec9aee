import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { connect } from "../kube/connect.ts";
import type { Kube } from "../kube/kube.ts";

const K3S = "/etc/rancher/k3s/k3s.yaml";

/**
 * Connects to the cluster of this machine as its administrator. Without a given kubeconfig, it uses
 * the service account in a Pod, and otherwise the kubeconfig of kubectl or k3s. Throws `config`.
 */
export async function openCluster(kubeconfig: string | undefined): Promise<Kube & { close(): void }> {
  if (kubeconfig !== undefined) return await connect({ kubeconfig });
  if (process.env["KUBERNETES_SERVICE_HOST"] !== undefined) return await connect({});
  return await connect({ kubeconfig: findKubeconfig() });
}

/** Returns the path of the kubeconfig of kubectl or k3s. Throws `config`. */
export function findKubeconfig(): string {
  const named = [...new Set(process.env["KUBECONFIG"]?.split(delimiter))].filter(existsSync);
  // kubectl merges such files. Any one of them alone could name another cluster.
  if (named.length > 1) {
    throw new AppError("config", "KUBECONFIG names several files, and Skerry reads only one", {
      where: named.join(", "),
      fix: "give the file of this site's cluster with --kubeconfig",
    });
  }
  const found = [...named, K3S, join(homedir(), ".kube/config")].find(existsSync);
  if (found !== undefined) return found;
  throw new AppError("config", "found no cluster on this machine", {
    where: K3S,
    fix: "start k3s, or give the path of a kubeconfig with --kubeconfig; an agent node of k3s needs that of a server",
  });
}
