import type { Site } from "./site.ts";

/**
 * Each start of an agent has a new boot nonce, and an agent that has stopped never sends a hello
 * with its old nonce again. If old nonces reappear, two machines therefore have the keys of one
 * site, which happens when a disk is copied.
 */

const KEPT_BOOTS = 8;
/**
 * A broker may repeat the hellos from before and after a restart, so two reappearing nonces do not
 * prove a clone.
 */
const RETURNS_OF_A_CLONE = 3;
/**
 * Clones may connect only this often, because each connection disconnects the other machine, which
 * then reconnects.
 */
const CONNECT_EVERY_MS = 600_000;

/**
 * Returns the site's state after a hello. A site stays marked as cloned until a person releases it,
 * because the hub cannot tell whether a machine that falls silent is the copy or the original.
 */
export function recordBoot(site: Site, boot: string, now: number): Site {
  const { boots: before = [], cloned } = site;
  if (cloned !== undefined) return { ...site, cloned: { ...cloned, connectedAt: now } };
  if (before.at(-1) === boot) return site;
  const boots = [...before, boot].slice(-KEPT_BOOTS);
  if (boots.length - new Set(boots).size < RETURNS_OF_A_CLONE) return { ...site, boots };
  return { ...site, boots: [], cloned: { since: now, connectedAt: now } };
}

/** Explains the problem and its fix, or returns null if the site is not cloned. */
export function cloneProblem({ id, cloned }: Site): string | null {
  if (cloned === undefined) return null;
  return `two machines connect as this site, because a disk was copied; switch the copy off, then run \`skerry site release ${id} --reason TEXT\``;
}

/**
 * Returns true if the hub should refuse a new connection from a cloned site for now. The comparison
 * is absolute because the clock may have gone back.
 */
export function mustWaitToConnect({ cloned }: Site, now: number): boolean {
  return cloned !== undefined && Math.abs(now - cloned.connectedAt) < CONNECT_EVERY_MS;
}
