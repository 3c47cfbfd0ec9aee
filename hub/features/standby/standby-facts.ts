import type { Credentials } from "./credentials.ts";
import { isMissing, type Peer } from "./peers.ts";

/** What the leader knows of another hub of its store. */
export interface StandbyFacts {
  name: string;
  version: string;
  /** The time of its last heartbeat, in ms on the leader's clock. */
  seenAt: number;
  /** A standby is `filling` while it copies what it lacks, and `lacking` after any failure. */
  state: "ready" | "filling" | "lacking" | "missing";
  /** What sites could no longer download if this standby took over now. */
  lacks: { count: number; examples: readonly string[] };
  /** Says why the standby's last attempt to fill its mirror failed. */
  failure: string | null;
  credentials: Credentials | null;
}

const MAX_EXAMPLES = 10;

export function standbyFacts(peer: Peer, lacks: readonly string[], now: number): StandbyFacts {
  const { name, version, silentMs, failure, credentials = null } = peer;
  return {
    name,
    version,
    seenAt: now - silentMs,
    state: stateOf(peer, lacks),
    lacks: { count: lacks.length, examples: lacks.slice(0, MAX_EXAMPLES) },
    failure,
    credentials,
  };
}

function stateOf(peer: Peer, lacks: readonly string[]): StandbyFacts["state"] {
  if (isMissing(peer)) return "missing";
  if (peer.failure !== null) return "lacking";
  return lacks.length === 0 ? "ready" : "filling";
}
