import type { Origin } from "../../shared/audit/entry.ts";
import type { JoinBatchView, JoinList, NewJoinBatch } from "../../shared/contract/api/joins.ts";
import type { JoinAnswer, JoinRequest } from "../../shared/contract/messages/join.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import type { JoinRefusal } from "./join-refusal.ts";

export interface JoinCall {
  /** Null without a join file. */
  token: string | null;
  request: JoinRequest;
  /** Of the caller, for people. */
  address: string;
}

export type JoinResult = JoinAnswer | (JoinRefusal & { state: "refused" });

/** How machines join the fleet. Throws `storage` where nothing can be stored. */
export interface JoinPort {
  /** Throws `schema`, `malformed` and `too-large` for an invalid request. */
  ask(call: JoinCall): Promise<JoinResult>;
  /** From the pinned root to the newest. */
  roots(): readonly AcceptedRoot[];
  list(): JoinList;
  /** The number of machines that wait, and when the last of them came; null where none waits. */
  summary(): { waiting: number; newest: number } | null;
  /** Throws `usage` for another batch with this name. */
  create(batch: NewJoinBatch, who: string, origin?: Origin): Promise<JoinBatchView>;
  /** Null where no batch has this name. */
  revoke(name: string, who: string, origin?: Origin): Promise<JoinBatchView | null>;
}
