import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { Clock } from "../../../shared/ports.ts";
import type { Roster } from "../../store/roster.ts";
import { EMPTY_INVENTORY, type Inventory, inventory, readInventory } from "./inventory.ts";
import { type Announcement, FORGOTTEN_MS, isMissing, type Peer, peerOf, predecessorOf } from "./peers.ts";

export interface HeartbeatOptions {
  roster: Roster;
  self: Pick<Peer, "id" | "name" | "version" | "folderId">;
  /** The folder of this hub's mirror. */
  mirror: string;
  clock: Pick<Clock, "monotonic">;
}

/** The result of one heartbeat. */
export interface Group {
  peers: (Peer & { holds: Inventory | null })[];
  /** What this hub's mirror holds. It is read only while a hub with another mirror runs. */
  holds: Inventory;
}

/** Announces this hub in the roster, and reads what the other hubs have announced. */
export class Heartbeat {
  private readonly options: HeartbeatOptions;
  private readonly startedAt: number;
  private hasReplaced = false;
  private hasWritten = false;
  private peers: Group["peers"] = [];

  constructor(options: HeartbeatOptions) {
    this.options = options;
    this.startedAt = options.clock.monotonic();
  }

  /** Throws if the roster cannot be read or written. */
  async send(state: Pick<Announcement, "role" | "failure" | "credentials">): Promise<Group> {
    const { roster, mirror } = this.options;
    const { id, ...self } = this.options.self;
    const rows = await roster.list();
    // A hub that has never had a standby writes nothing.
    if (rows.length === 0 && state.role !== "standby") return { peers: [], holds: EMPTY_INVENTORY };
    const others = rows.filter((row) => row.id !== id);
    // A database from before this hub's start has been restored, with the row of its predecessor.
    if (this.hasWritten && others.length === rows.length) this.hasReplaced = false;
    for (const row of others) if (row.silentMs > FORGOTTEN_MS) await roster.remove(row.id);
    const known = others.filter(({ silentMs }) => silentMs <= FORGOTTEN_MS).flatMap((row) => peerOf(row) ?? []);
    const peers = (await this.withoutPredecessor(known)).filter(({ role }) => role !== "stopped");
    const isCompared =
      state.role !== "stopped" && peers.some((peer) => peer.folderId !== self.folderId && !isMissing(peer));
    const holds = isCompared ? await readInventory(mirror) : EMPTY_INVENTORY;
    const text = JSON.stringify(isCompared ? holds : null);
    const hash = sha256Hex(text);
    const isStored = rows.some((row) => row.id === id && row.inventoryHash === hash);
    await roster.write(id, JSON.stringify({ ...self, ...state }), isStored ? undefined : { hash, text });
    this.hasWritten = true;
    const withInventories: Group["peers"] = [];
    for (const peer of peers) withInventories.push({ ...peer, holds: await this.inventoryOf(peer) });
    this.peers = withInventories;
    return { peers: withInventories, holds };
  }

  private async withoutPredecessor(peers: readonly Peer[]): Promise<readonly Peer[]> {
    const { roster, self, clock } = this.options;
    const predecessor = predecessorOf({ name: self.name, uptimeMs: clock.monotonic() - this.startedAt }, peers);
    if (predecessor === undefined || (this.hasReplaced && predecessor.name !== self.name)) return peers;
    await roster.remove(predecessor.id);
    this.hasReplaced = true;
    return peers.filter((peer) => peer !== predecessor);
  }

  /** An inventory can take megabytes, so it is read only when it has changed. */
  private async inventoryOf({ id, inventoryHash }: Peer): Promise<Inventory | null> {
    const known = this.peers.find((peer) => peer.id === id && peer.inventoryHash === inventoryHash);
    if (known !== undefined) return known.holds;
    return inventory.safeParse(JSON.parse((await this.options.roster.inventory(id)) ?? "null")).data ?? null;
  }
}
