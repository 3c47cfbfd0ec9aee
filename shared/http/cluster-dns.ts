/**
 * The agent's Pod uses its node's DNS servers, so that it can find the hub while the cluster's DNS
 * is down. But only the cluster's DNS knows the names of Services, so this module asks it first.
 */
import dns, { type LookupAddress } from "node:dns";
import { Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { isIP, type LookupFunction } from "node:net";
import { AGENT_NAMESPACE } from "../contract/documents/root.ts";
import { DNS_VARIABLE } from "../kubernetes/agent-deployment.ts";

const TIMEOUT_MS = 2_000;

interface ClusterDns {
  server: string;
  /**
   * The address of the Service `kubernetes`. A reverse lookup of it reveals the cluster's domain.
   */
  apiServer: string;
}

/**
 * Makes all connections of this process ask the cluster's DNS first. Does nothing outside an
 * agent's Pod.
 */
export function useClusterDns(): void {
  const cluster = clusterDnsOf(process.env);
  if (cluster === null) return;
  Object.assign(dns, { lookup: clusterFirst(cluster, readFileSync("/etc/hosts", "utf8"), dns.lookup) });
}

/**
 * k3s and kubeadm give the first address in the Service range to the API server, and the tenth to
 * DNS.
 */
export function clusterDnsOf(env: Readonly<Record<string, string | undefined>>): ClusterDns | null {
  const apiServer = env["KUBERNETES_SERVICE_HOST"] ?? "";
  if (env["SKERRY_NODE"] === undefined || isIP(apiServer) === 0) return null;
  const server = env[DNS_VARIABLE] ?? apiServer.replace(/\.1$/, ".10").replace(/:1$/, ":a");
  return server === apiServer || isIP(server) === 0 ? null : { server, apiServer };
}

/** `hosts` is the content of `/etc/hosts`. Its names take precedence over DNS, as in every Pod. */
export function clusterFirst(cluster: ClusterDns, hosts: string, ofNode: LookupFunction): LookupFunction {
  const fixedNames = new Set(hosts.replaceAll(/#.*/g, "").split(/\s+/));
  return (host, options, done) => {
    if (isIP(host) !== 0 || fixedNames.has(host)) return ofNode(host, options, done);
    const answer = (addresses: LookupAddress[]): void => {
      const [first] = addresses;
      if (first === undefined) ofNode(host, options, done);
      else if (options.all === true) done(null, addresses);
      else done(null, first.address, first.family);
    };
    askCluster(cluster, host).then(answer, () => answer([]));
  };
}

/** Tries the search domains that the kubelet gives to other Pods. Rejects if DNS does not work. */
async function askCluster({ server, apiServer }: ClusterDns, host: string): Promise<LookupAddress[]> {
  const resolver = new Resolver({ timeout: TIMEOUT_MS, tries: 1 });
  resolver.setServers([server]);
  const [apiName = ""] = await resolver.reverse(apiServer).catch(() => []);
  const domain = /^kubernetes\.default\.svc\.(.+)$/.exec(apiName)?.[1] ?? "cluster.local";
  const suffixes = host.endsWith(".") ? [] : [`.${AGENT_NAMESPACE}.svc.${domain}`, `.svc.${domain}`, `.${domain}`];
  for (const name of [...suffixes.map((suffix) => host + suffix), host]) {
    const found = await Promise.all([
      resolver.resolve4(name).catch(noneIfUnknown),
      resolver.resolve6(name).catch(() => []),
    ]);
    const addresses = found.flat().map((address) => ({ address, family: isIP(address) }));
    if (addresses.length > 0) return addresses;
  }
  return [];
}

function noneIfUnknown(error: NodeJS.ErrnoException): string[] {
  if (error.code === dns.NOTFOUND || error.code === dns.NODATA) return [];
  throw error;
}
