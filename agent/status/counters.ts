import type { CrashReason } from "../../shared/contract/messages/crashes.ts";
import type { Kube } from "../kube/kube.ts";

/** All counters begin at the start of the agent. */
export interface Counters {
  cycles: number;
  cycleSeconds: number;
  driftHealed: number;
  crashes: Map<CrashReason, number>;
  /** The key is the name of a method of `Kube`. */
  requests: Map<string, number>;
  /** The values are times of the wall clock in ms. */
  lastSuccess: Map<"cycle" | "source" | "hub", number>;
}

export function newCounters(): Counters {
  return {
    cycles: 0,
    cycleSeconds: 0,
    driftHealed: 0,
    crashes: new Map(),
    requests: new Map(),
    lastSuccess: new Map(),
  };
}

/** Counts the calls of `kube`. A watch counts once. */
export function countRequests<K extends Kube>(kube: K, { requests }: Counters): K {
  return new Proxy(kube, {
    get: (target, key) => {
      const member: unknown = Reflect.get(target, key);
      if (typeof member !== "function" || key === "close") return member;
      return (...args: unknown[]) => {
        const verb = String(key);
        requests.set(verb, (requests.get(verb) ?? 0) + 1);
        return Reflect.apply(member, target, args);
      };
    },
  });
}
