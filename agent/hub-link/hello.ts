import type { AssignmentSet } from "../../shared/contract/messages/assignment.ts";
import type { Hello } from "../../shared/contract/messages/protocol.ts";
import type { AgentStore } from "../store/store.ts";

export interface HelloInput {
  boot: string;
  agent: string;
  /** The current assignment set. */
  set: AssignmentSet | null;
  /**
   * The numbers of the root and the site record. A number is 0 if the site has no such document
   * yet.
   */
  root: number;
  record: number;
}

/**
 * Builds the first message of each connection. `shown` proves to a hub that was restored from a
 * backup what it had signed before.
 */
export function buildHello(
  store: Pick<AgentStore, "counters" | "assignment" | "lastAckFrame">,
  { boot, agent, set, root, record }: HelloInput,
): Hello {
  const { reportAcked, eventAcked } = store.counters();
  const assign = set === null ? null : (store.assignment()?.frame ?? null);
  const ack = store.lastAckFrame();
  const shown = { ...(assign && { assign: base64(assign) }), ...(ack && { ack: base64(ack) }) };
  return {
    boot,
    agent,
    ...(set === null ? {} : { assignment: [set.term, set.number] as [number, number] }),
    report: reportAcked,
    event: eventAcked,
    root,
    record,
    ...((assign ?? ack) && { shown }),
  };
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}
