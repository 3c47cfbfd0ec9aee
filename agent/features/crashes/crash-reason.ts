import { CRASH_DETAIL_MAX_LENGTH, type CrashReason } from "../../../shared/contract/messages/crashes.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { ContainerExit } from "../../observe/container-exits.ts";

/** A program ends with one of these codes after SIGTERM or SIGKILL, unless it chooses its own. */
const STOPPED_CODES: ReadonlySet<number> = new Set([0, 137, 143]);
/** The kubelet records its event just before it stops a container, and times have whole seconds. */
const ROUNDING_MS = 1_000;

/**
 * The kubelet has stopped a container. The status of the Pod does not say that, but an event does.
 */
export interface Kill {
  podUid: string;
  container: string;
  cause: "probe" | "hook" | "other";
  /** The time of the last such kill, in ms since 1970 on the node's clock. */
  at: number;
  isRepeated: boolean;
}

/** Returns null for all other Kubernetes events. */
export function killOf(event: KubeObject): Kill | null {
  const { uid, fieldPath } = objectAt(event, "involvedObject");
  const container = /\{(.+)\}$/.exec(String(fieldPath))?.[1];
  if (event["reason"] !== "Killing" || container === undefined) return null;
  const message = String(event["message"]);
  return {
    podUid: String(uid),
    container,
    cause: /failed \w+ probe/.test(message) ? "probe" : message.includes("PostStartHook") ? "hook" : "other",
    at: Date.parse(String(event["lastTimestamp"])),
    isRepeated: Number(event["count"]) > 1,
  };
}

/** Returns null if the end of the container was not a crash. */
export function crashReason(exit: ContainerExit, podUid: string, all: readonly Kill[]): CrashReason | null {
  if (exit.isOomKilled) return "OOMKilled";
  const { container, exitCode, startedAt, finishedAt } = exit;
  const kills = all.filter((kill) => kill.podUid === podUid && kill.container === container);
  // A kill in the second in which this container started was that of its predecessor.
  const own = kills.filter(({ at }) => (at > startedAt || at >= finishedAt) && at <= finishedAt + ROUNDING_MS);
  if (own.some(({ cause }) => cause === "probe")) return "ProbeFailed";
  if (own.some(({ cause }) => cause === "other")) return null;
  // The kubelet drops most events of a Pod that keeps failing, so this kill may have no event.
  const keepsFailingProbe = kills.some(({ cause, isRepeated }) => cause === "probe" && isRepeated);
  if (keepsFailingProbe && STOPPED_CODES.has(exitCode)) return "ProbeFailed";
  return exitCode === 0 ? null : "Error";
}

/** The kubelet begins its message with these words if a Pod has exceeded a limit of its own. */
const OWN_LIMIT = /^(?:Usage of EmptyDir volume|Pod ephemeral local storage usage|Container \S+ exceeded its local)/;

/**
 * Returns the limit that an evicted Pod has exceeded, in the kubelet's words. Returns null if the
 * Pod was evicted for the sake of its node, which says nothing about a version.
 */
export function exceededLimit(message: string): string | null {
  return OWN_LIMIT.test(message) ? message.replace(/\.\s*$/, "").slice(0, CRASH_DETAIL_MAX_LENGTH) : null;
}
