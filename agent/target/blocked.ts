import type { RefusalCode } from "../../shared/errors.ts";
import { BLOCK_CODES, type BlockReason } from "../../shared/messages/blocked.ts";

/** Why nothing starts. */
export type StayReason =
  | BlockReason
  | "nothing-assigned"
  | "settled" // the desired revision runs
  | "moving"; // an update is in progress

const CODES: Partial<Record<StayReason, RefusalCode>> = BLOCK_CODES;

export interface Blocked {
  do: "stay";
  reason: StayReason;
  /** Empty where the reason says enough. */
  message: string;
  /** Set where this is reported as a refusal. */
  code: RefusalCode | null;
  /** When time alone ends it: wall clock, ms. */
  until: number | null;
}

export function blocked(
  reason: StayReason,
  message = "",
  more: { code?: RefusalCode | null; until?: number | null } = {},
): Blocked {
  return { do: "stay", reason, message, code: CODES[reason] ?? null, until: null, ...more };
}
