import * as z from "zod/mini";
import type { RosterRow } from "../../store/roster.ts";
import { credentials } from "./credentials.ts";

/** What a hub says of itself in the roster. A newer hub may add fields. */
const announcement = z.object({
  /** The host name and the port, which stay the same when the hub restarts. */
  name: z.string(),
  version: z.string(),
  role: z.enum(["leader", "standby", "stopped"]),
  /** This is the same for hubs that share one data folder. */
  folderId: z.string(),
  failure: z.nullable(z.string()),
  /** Only a standby announces this. */
  credentials: z.optional(credentials),
});
export type Announcement = z.infer<typeof announcement>;

/** Another hub of the same store. */
export type Peer = Announcement & Omit<RosterRow, "body">;

export const HEARTBEAT_MS = 5_000;
/** Each running hub has sent a heartbeat within this time. */
export const HEARD_WITHIN_MS = 3 * HEARTBEAT_MS;
const MISSING_MS = 30_000;
export const FORGOTTEN_MS = 7 * 86_400_000;

/** Returns null for a row that cannot be read, such as an empty file after a power cut. */
export function peerOf({ body, ...row }: RosterRow): Peer | null {
  try {
    return { ...announcement.parse(JSON.parse(body)), ...row };
  } catch {
    return null;
  }
}

export function isMissing({ role, silentMs }: Peer): boolean {
  return role !== "stopped" && silentMs > MISSING_MS;
}

/**
 * Returns the hub whose place a new process takes. That is its own earlier process if there is one,
 * so a restart of the leader does not hide a dead standby. A Pod comes back under another name, and
 * takes the place of any hub that ended before the Pod started.
 */
export function predecessorOf(self: { name: string; uptimeMs: number }, peers: readonly Peer[]): Peer | undefined {
  const earlier = peers.filter(({ silentMs }) => silentMs >= self.uptimeMs);
  return (
    earlier.find(({ name }) => name === self.name) ??
    earlier.find(({ role, silentMs }) => role !== "stopped" && silentMs > HEARD_WITHIN_MS)
  );
}

/** A leader that was killed is still in the roster, so the latest heartbeat decides. */
export function leaderAmong<T extends Peer>(peers: readonly T[]): T | undefined {
  const leaders = peers.filter((peer) => peer.role === "leader" && !isMissing(peer));
  return leaders.toSorted((a, b) => a.silentMs - b.silentMs)[0];
}

/** Of the hubs that share a data folder, only one may write to its mirror. */
export function writesMirror(self: Pick<Peer, "id" | "folderId">, peers: readonly Peer[]): boolean {
  const sharing = peers.filter((peer) => peer.folderId === self.folderId && !isMissing(peer));
  return !sharing.some(({ id, role }) => role === "leader" || (role === "standby" && id < self.id));
}
