import type { NodeFacts } from "../../shared/contract/messages/facts.ts";

/** A ready node of k3s. */
export function nodeOf(name: string, more: Partial<NodeFacts> = {}): NodeFacts {
  const system = { kubernetes: "v1.33.4+k3s1", os: "Ubuntu 24.04.3 LTS", kernel: "6.8.0-79-generic" };
  return { name, ...system, architecture: "amd64", diskFree: 50, ...more };
}
