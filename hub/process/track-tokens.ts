import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { Store } from "../store/store.ts";

/** A token's last use is stored at most this often, rather than with each request. */
const STEP_MS = 3_600_000;

/** Wraps a store so that it does not find expired tokens, and records when each token was used. */
export function trackTokens(store: Store, { clock, log }: { clock: Clock; log: Log }): Store {
  const findPerson: Store["findPerson"] = async (hash) => {
    const person = await store.findPerson(hash);
    const now = clock.now();
    if (person === null || now >= (person.until ?? Number.POSITIVE_INFINITY)) return null;
    if (Math.abs(now - (person.usedAt ?? 0)) < STEP_MS) return person;
    // A failure is ignored, because people must be able to see the hub while its disk is full.
    await store
      .markTokenUsed(hash, now)
      .catch((error: unknown) => log.debug({}, `the use of a token is not stored: ${formatError(error)}`));
    return person;
  };
  return { ...store, findPerson };
}
