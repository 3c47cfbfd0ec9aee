import { randomInt } from "node:crypto";
import type { Origin } from "../../shared/audit/entry.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { Clock } from "../../shared/ports.ts";

/** People may have to type the code, so no two of these characters look alike. */
const CHARACTERS = "23456789abcdefghjkmnpqrstuvwxyz";
const LENGTH = 10;
const VALID_MS = 600_000;

/** Returns the secret of the new session, or null if the person has lost access in the meantime. */
export type StartSession = (origin: Origin) => Promise<string | null>;

/**
 * One-time codes for `skerry login`. As in PKCE (RFC 7636), the request carries the hash of a
 * secret (the challenge), and the code works only together with that secret. A code is therefore
 * useless to anybody else.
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

  /** Returns null if the code is unknown, used or expired, or if the verifier is wrong. */
  redeem(code: string, verifier: string): StartSession | null {
    const found = this.open.get(code);
    this.open.delete(code);
    if (found === undefined || found.endsAt <= this.clock.monotonic()) return null;
    return found.challenge === sha256Hex(verifier) ? found.start : null;
  }
}
