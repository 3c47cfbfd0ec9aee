import { afterFailure, afterSuccess, beginsRound, firstSearch } from "../../../agent/hub-link/next-route.ts";
import { type Connection, type ConnectionEvents, keepConnected } from "../../../agent/hub-link/reconnect.ts";
import type { Random } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";

interface Outage {
  /** The number of hubs in the root. The last one becomes the leader. */
  hubs: number;
  ms: number;
  /** How long an attempt takes to fail. */
  failsAfterMs?: number;
  /** The site was never connected, so it expects no standby and uses only the plain backoff. */
  isPlain?: boolean;
}

const DEFAULTS = { firstSpreadMs: 10_000, baseMs: 1_000, maxMs: 60_000 };
const ATTEMPT_MS = 100;

/**
 * Plays an outage at one site in simulated time, with the agent's own delays and choice of routes.
 * Returns how long after the outage the site is back, and the number of its attempts.
 */
export function playOutage(outage: Outage, random: Random): { lateMs: number; attempts: number } {
  const { ms, failsAfterMs = ATTEMPT_MS, isPlain = false } = outage;
  const hubs = Array.from({ length: outage.hubs }, (_, index) => `mqtts://hub-${index}`);
  const clock = new FakeClock(0);
  const lostAt = isPlain ? 0 : 3_600_000;
  const result = { lateMs: Number.POSITIVE_INFINITY, attempts: 0 };
  let search = afterSuccess(firstSearch(hubs));
  const attempt = (on: ConnectionEvents): void => {
    if (clock.now() < lostAt) {
      clock.after(0, on.onUp);
      clock.after(lostAt - clock.now(), () => on.onEnd("the hub has died"));
      return;
    }
    result.attempts += 1;
    const lateMs = clock.now() - lostAt - ms;
    if (lateMs >= 0 && search.route.hub === hubs.length - 1 && search.route.transport === "websocket") {
      result.lateMs = lateMs + ATTEMPT_MS;
      return;
    }
    search = afterFailure(search, "nothing", hubs);
    clock.after(failsAfterMs, () => on.onEnd("no connection"));
  };
  const connection: Connection = { publish: async () => {}, bytes: { up: 0, down: 0 }, drop() {}, leave() {} };
  keepConnected(
    { fleet: "shops", site: "s-1", clock, random, backoff: DEFAULTS, beginsRound: () => beginsRound(search, hubs) },
    (on) => (attempt(on), connection),
    { onConnect() {}, onDisconnect() {}, onMessage() {} },
  );
  clock.advance(lostAt + ms + 3_600_000);
  return result;
}
