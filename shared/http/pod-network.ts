/** Recognizes the two defaults of k3s with which a node reaches a server, but its Pods do not. */
import dns from "node:dns";
import { networkInterfaces } from "node:os";
import { AppError } from "../errors.ts";
import { explainFailure, systemCode } from "./explain-failure.ts";

export interface PodNetwork {
  dnsServers: readonly string[];
  /** The Pod has an IPv6 address that is not link-local. */
  hasIPv6: boolean;
}

/**
 * k3s gives its Pods this server if the node's resolv.conf and that of systemd-resolved each name a
 * loopback or link-local server, or no server (`locateOrGenerateResolvConf` in its source).
 */
const K3S_FALLBACK_DNS = "8.8.8.8";
const NOT_RESOLVED = /^(?:ENOTFOUND|EAI_AGAIN)$/;
/** Without masquerading, no answer finds its way back to the IPv6 address of a Pod. */
const NOT_ANSWERED = /^E(?:AI_AGAIN|TIMEDOUT|NETUNREACH|HOSTUNREACH)$/;

/** Returns null outside of a Pod. */
export function readPodNetwork(): PodNetwork | null {
  if (process.env["KUBERNETES_SERVICE_HOST"] === undefined) return null;
  const addresses = Object.values(networkInterfaces()).flat();
  return {
    dnsServers: dns.getServers(),
    hasIPv6: addresses.some((each) => each?.family === "IPv6" && !each.internal && each.scopeid === 0),
  };
}

/**
 * Returns `error` itself unless the Pod's network can explain it. The message names the cure too,
 * because only the message reaches the hub.
 */
export function blamePodNetwork(error: unknown, host: string, pod: PodNetwork | null): unknown {
  const code = systemCode(error);
  if (pod?.dnsServers.join() === K3S_FALLBACK_DNS && NOT_RESOLVED.test(code)) {
    const problem = code === "ENOTFOUND" ? "does not know" : "does not answer for";
    const message = `the Pods have only the DNS server ${K3S_FALLBACK_DNS}, which ${problem} ${host} (k3s may need --resolv-conf)`;
    const masquerade = pod.hasIPv6 ? "; if this network has only IPv6, also add --flannel-ipv6-masq" : "";
    const fix = `if the node itself knows this name, write this network's DNS servers into a file, start k3s with --resolv-conf FILE, and reboot${masquerade}`;
    return new AppError("unreachable", message, { fix });
  }
  if (pod?.hasIPv6 !== true || !NOT_ANSWERED.test(code)) return error;
  const { message, fix } = explainFailure(error, host, "");
  return new AppError("unreachable", `${message} (with only IPv6, k3s needs --flannel-ipv6-masq)`, {
    fix: `if the node itself reaches ${host}, start k3s with --flannel-ipv6-masq; otherwise ${fix}`,
  });
}
