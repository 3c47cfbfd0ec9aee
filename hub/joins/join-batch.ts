import type { JoinRequest } from "../../shared/contract/messages/join.ts";

/** The join files from one `skerry join create`. The hub has only the hashes of their tokens. */
export interface JoinBatch {
  name: string;
  createdAt: number;
  createdBy: string;
  /** New machines may ask to join until this time, in ms since 1970. */
  until: number;
  revoked: { at: number; by: string } | null;
  tokens: readonly JoinToken[];
}

export interface JoinToken {
  /** The token's hash, as `joinTokenHash` returns it. */
  hash: string;
  /** The only site that may use the token. */
  site?: string | undefined;
  /** How many machines may use the token. */
  limit: number;
}

/** A machine that asked to join the fleet. */
export interface StoredJoinRequest {
  /** The SHA-256 of the request. A machine repeats the same request until it is accepted. */
  id: string;
  /** This is null if the machine has no join file. */
  file: { batch: string; token: string } | null;
  request: JoinRequest;
  firstSeen: number;
  lastSeen: number;
  /** The address from which the machine last asked. */
  address: string;
  /** Whether the machine has received its site record. */
  joined: boolean;
}
