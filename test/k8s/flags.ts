import path from "node:path";

/** The flags of the components. All of them listen on 127.0.0.1. */

export function etcdFlags(folder: string, clientPort: number, peerPort: number): string[] {
  const client = `http://127.0.0.1:${clientPort}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  return [
    `--data-dir=${path.join(folder, "etcd")}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=default=${peer}`,
    "--unsafe-no-fsync",
    "--log-level=warn",
  ];
}

export interface ApiServerFiles {
  /** The server writes its certificate and key here, and uses them again. */
  certificates: string;
  tokens: string;
  serviceAccountKey: string;
}

/** `prefix` separates the sites in their common etcd. */
export function apiServerFlags(port: number, etcd: string, prefix: string, files: ApiServerFiles): string[] {
  return [
    `--etcd-servers=${etcd}`,
    `--etcd-prefix=${prefix}`,
    "--bind-address=127.0.0.1",
    "--advertise-address=127.0.0.1",
    // The Service "kubernetes" cannot have a loopback address as endpoint, and no test needs it.
    "--endpoint-reconciler-type=none",
    `--secure-port=${port}`,
    `--cert-dir=${files.certificates}`,
    "--authorization-mode=RBAC",
    `--token-auth-file=${files.tokens}`,
    "--allow-privileged=true",
    "--service-account-issuer=https://kubernetes.default.svc",
    `--service-account-key-file=${files.serviceAccountKey}`,
    `--service-account-signing-key-file=${files.serviceAccountKey}`,
    // The API server calls webhooks and aggregated APIs at these addresses, which are on this
    // machine.
    "--service-cluster-ip-range=127.77.0.0/16",
    "--profiling=false",
  ];
}

export function controllerManagerFlags(kubeconfig: string, caFile: string, serviceAccountKey: string): string[] {
  return [
    `--kubeconfig=${kubeconfig}`,
    `--root-ca-file=${caFile}`,
    `--service-account-private-key-file=${serviceAccountKey}`,
    "--leader-elect=false",
    "--secure-port=0",
    // Nodes of kwok report every 10 minutes. If one counts as lost, its Pods are never ready again.
    "--node-monitor-grace-period=24h",
    "--kube-api-qps=200",
    "--kube-api-burst=400",
  ];
}

export function schedulerFlags(kubeconfig: string): string[] {
  return [`--kubeconfig=${kubeconfig}`, "--leader-elect=false", "--secure-port=0"];
}

export function kwokFlags(kubeconfig: string, stages: string): string[] {
  return [`--kubeconfig=${kubeconfig}`, `--config=${stages}`, "--manage-all-nodes=true", "--node-ip=127.0.0.1"];
}
