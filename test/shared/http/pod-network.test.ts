import { expect, test } from "vitest";
import { formatError } from "../../../shared/errors.ts";
import { blamePodNetwork, type PodNetwork } from "../../../shared/http/pod-network.ts";

const GOOGLE = { dnsServers: ["8.8.8.8"], hasIPv6: false };
const OWN = { dnsServers: ["10.0.0.1", "8.8.8.8"], hasIPv6: false };

test.each<[string, PodNetwork | null, string[]]>([
  ["ENOTFOUND", GOOGLE, ["--resolv-conf"]],
  ["EAI_AGAIN", GOOGLE, ["--resolv-conf"]],
  ["EAI_AGAIN", { ...GOOGLE, hasIPv6: true }, ["--resolv-conf", "--flannel-ipv6-masq"]],
  ["EAI_AGAIN", { ...OWN, hasIPv6: true }, ["--flannel-ipv6-masq"]],
  ["ETIMEDOUT", { ...OWN, hasIPv6: true }, ["--flannel-ipv6-masq"]],
  ["ECONNREFUSED", { ...GOOGLE, hasIPv6: true }, []],
  ["ETIMEDOUT", GOOGLE, []],
  ["ENOTFOUND", OWN, []],
  ["ENOTFOUND", null, []],
])("%s in the Pod %j names the flags %j of k3s", (code, pod, flags) => {
  const error = Object.assign(new Error("failed"), { code });
  const blamed = blamePodNetwork(error, "hub.test", pod);
  expect([...new Set(formatError(blamed).match(/--[\w-]+/g))]).toEqual(flags);
  expect(blamed === error).toBe(flags.length === 0);
});
