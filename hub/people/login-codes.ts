import { randomInt } from "node:crypto";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { Clock } from "../../shared/ports.ts";
import type { Origin } from "../common/audit/entry.ts";

/** People may have to type the code, so no two of these look alike. */
const CHARACTERS = "23456789abcdefghjkmnpqrstuvwxyz";
const LENGTH = 10;
const VALID_MS = 600_000;

/** Returns the secret of the new session; null where the person has lost access since. */
export type StartSession = (origin: Origin) => Promise<string | null>;

/**
 * One-time codes for `skerry login`. As in PKCE (RFC 7636), a code works only together with the
 * secret whose hash, the challenge, came with the request. So a code is worth nothing to others.
 */
export class LoginCodes {
  private readonly clock: Pick<Clock, "monotonic">;
  private readonly open = new Map<string, { challenge: string; endsAt: number; start: StartSession }>();

  constructor(clock: Pick<Clock, "monotonic">) {
    this.clock = clock;
  }

  create(challenge: string, start: StartSession): string {
    const now = this.clock.monotonic();
    for (const [code, { endsAt }] of this.open) if (endsAt <= now) this.open.delete(code);
    const code = Array.from({ length: LENGTH }, () => CHARACTERS[randomInt(CHARACTERS.length)]).join("");
    this.open.set(code, { challenge, endsAt: now + VALID_MS, start });
    return code;
  }

  /** Null for a code that is unknown, used, or too old, and for another secret. */
  redeem(code: string, verifier: string): StartSession | null {
    const found = this.open.get(code);
    this.open.delete(code);
    if (found === undefined || found.endsAt <= this.clock.monotonic()) return null;
    return found.challenge === sha256Hex(verifier) ? found.start : null;
  }
}
