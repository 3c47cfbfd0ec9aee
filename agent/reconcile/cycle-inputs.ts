import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import { staleSince } from "../sources/freeze-detection.ts";
import type { Trust } from "../sources/trust.ts";
import type { AgentStore } from "../store/store.ts";
import type { TrustedTime } from "../target/trusted-time.ts";

/**
 * Returns a text that changes with those inputs of a cycle that do not request a cycle themselves.
 * These are the rows of the database, and the times at which the fleet head and assignments expire.
 */
export function cycleInputsKey(store: AgentStore, trust: Trust, set: AssignmentSet | null, time: TrustedTime): string {
  const stale = staleSince(trust, { versions: store.versions(), refusals: store.refusals() }, time);
  const deadlines = set === null ? [] : [set.expires, ...set.items.flatMap(({ notAfter }) => notAfter ?? [])];
  const passed = deadlines.filter((deadline) => Date.parse(deadline) <= time.now);
  return [store.changeCount(), time.synced, stale, passed.length].join();
}
