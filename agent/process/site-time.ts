import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { BUILT_AT } from "../../shared/process/built-at.ts";
import type { ClockSync } from "../../shared/process/clock-sync.ts";
import { VERSION } from "../../shared/version.ts";
import { CLOCK_NOT_SYNCED } from "../status/status.ts";
import type { AgentStore } from "../store/store.ts";
import { type TrustedTime, trustedTime } from "../target/trusted-time.ts";

/** Returns the time that decisions use. Events carry the time of the wall clock instead. */
export function readTrustedTime(clock: Clock, sync: ClockSync, store: AgentStore): TrustedTime {
  return trustedTime({ now: clock.now(), synced: sync.synced }, Math.max(BUILT_AT, store.minimumTime()));
}

export function startedMessage({ synced }: TrustedTime): string {
  return synced ? `agent ${VERSION}` : `agent ${VERSION}; ${CLOCK_NOT_SYNCED}`;
}

/**
 * Records that the clock has gained or lost its synchronisation. If the event cannot be stored,
 * `status` still shows the state of the clock.
 */
export function recordClockChange(
  store: Pick<AgentStore, "addEvents">,
  clock: Clock,
  log: Log,
  { synced }: TrustedTime,
): void {
  const message = synced ? "the clock is synced now" : CLOCK_NOT_SYNCED;
  log.info({ synced }, message);
  try {
    store.addEvents([{ at: formatTimestamp(clock.now()), kind: "source", words: message }]);
  } catch (error) {
    log.error({ words: formatError(error) }, "cannot store the event about the clock");
  }
}
