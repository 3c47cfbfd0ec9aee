import { BlockList, isIP } from "node:net";

const PRIVATE = new BlockList();
for (const [network, bits] of [
  ["127.0.0.0", 8],
  ["10.0.0.0", 8],
  ["172.16.0.0", 12],
  ["192.168.0.0", 16],
  ["169.254.0.0", 16],
  // The internet does not route this range either. Tailscale and some Pod networks use it.
  ["100.64.0.0", 10],
] as const)
  PRIVATE.addSubnet(network, bits, "ipv4");
for (const [network, bits] of [
  ["::1", 128],
  ["fc00::", 7],
  ["fe80::", 10],
] as const)
  PRIVATE.addSubnet(network, bits, "ipv6");

/**
 * Whether a server that listens on this host can be reached only from this machine or its private
 * network.
 */
export function isPrivateHost(host: string): boolean {
  if (isIP(host) === 0) return host === "localhost";
  return PRIVATE.check(host, isIP(host) === 6 ? "ipv6" : "ipv4");
}
