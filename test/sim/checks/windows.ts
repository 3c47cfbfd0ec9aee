import type { Facts, ObservedRun } from "./facts.ts";

const MINUTE_MS = 60_000;
/** The windows of a simulation open every 20 minutes for 10 minutes. */
const EVERY = 20;
const FOR = 10;
/** Minutes ahead of UTC. */
const ZONES: Readonly<Record<string, number>> = { "Europe/Berlin": 60, "Asia/Kathmandu": 345 };
export const SITE_ZONES = Object.keys(ZONES);

/** Only an emergency or a return may start outside a window. */
export function checkWindow(checker: Facts, { id, purpose, spec }: ObservedRun, site: string, at: number): void {
  const [window] = spec.windows ?? [];
  if (window === undefined || purpose.kind === "return" || spec.lane === "emergency") return;
  const minute = minutesSinceOpening(checker, window.zone, site, at);
  if (minute >= FOR)
    checker.fail("window", `${id} assigns ${site} its version ${minute - FOR} minutes after the window`, [site, id]);
}

function minutesSinceOpening(checker: Facts, zone: string, site: string, at: number): number {
  const offset = ZONES[zone === "site" ? (checker.zones.get(site) ?? "") : zone] ?? 0;
  return (Math.floor(at / MINUTE_MS) + offset) % EVERY;
}
