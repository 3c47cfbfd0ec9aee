import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { connect } from "../kube/connect.ts";
import { type Kube, KubeError } from "../kube/kube.ts";

const K3S = "/etc/rancher/k3s/k3s.yaml";
const RKE2 = "/etc/rancher/rke2/rke2.yaml";

/**
 * Runs `work` with the cluster of this machine, as its administrator. Without a given kubeconfig
 * or context, it uses the service account in a Pod, and otherwise the kubeconfig of kubectl, k3s or
 * RKE2. Throws `config`.
 */
export async function withCluster(
  given: string | undefined,
  work: (kube: Kube) => Promise<void>,
  context?: string,
): Promise<void> {
  const usesAccount = context === undefined && process.env["KUBERNETES_SERVICE_HOST"] !== undefined;
  const kubeconfig = given ?? (usesAccount ? undefined : findKubeconfig());
  const kube = await connect(kubeconfig === undefined ? {} : { kubeconfig, context });
  try {
    await work(kube);
  } catch (error) {
    throw kubeconfig !== undefined && error instanceof KubeError ? namingKubeconfig(error, kubeconfig) : error;
  } finally {
    kube.close();
  }
}

/**
 * A cluster that was installed again has new certificates, and old copies of its kubeconfig fail.
 */
function namingKubeconfig(cause: KubeError, kubeconfig: string): AppError {
  const isStale = cause.status === 401 || /CERT|SIGNATURE|ISSUER/.test(cause.reason);
  if (!isStale && cause.status !== 0) return cause;
  const message = isStale
    ? `the kubeconfig does not fit the API server at ${cause.where} (${cause.reason})`
    : `${cause.message} at ${cause.where}`;
  const fix = isStale
    ? `if the cluster was installed again, replace this file by a new copy; k3s keeps it in ${K3S}`
    : "check that the cluster runs, or name another kubeconfig with --kubeconfig";
  return new AppError(cause.code, message, { where: kubeconfig, fix, cause });
}

/** Returns the path of the kubeconfig of kubectl, k3s or RKE2. Throws `config`. */
export function findKubeconfig(): string {
  const named = [...new Set(process.env["KUBECONFIG"]?.split(delimiter))].filter(existsSync);
  // kubectl merges such files. Any one of them alone could name another cluster.
  if (named.length > 1) {
    throw new AppError("config", "KUBECONFIG names several files, and Skerry reads only one", {
      where: named.join(", "),
      fix: "give the file of this site's cluster with --kubeconfig",
    });
  }
  const found = [...named, K3S, join(homedir(), ".kube/config"), RKE2].find(existsSync);
  if (found !== undefined) return found;
  throw new AppError("config", "found no cluster on this machine", {
    where: K3S,
    fix: "start k3s, or give the path of a kubeconfig with --kubeconfig; an agent node of k3s needs that of a server",
  });
}
