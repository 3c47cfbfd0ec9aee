import { setImmediate } from "node:timers/promises";
import type { EventKind } from "../../../shared/contract/messages/event.ts";
import type { StoredEvent } from "../../store/store.ts";
import type { HubPort } from "../snapshot.ts";

const EVENTS_PER_READ = 1000;
/** One request reads no more events than this, however many the hub has stored. */
const EVENTS_PER_REQUEST = 10_000;
/** This bounds the memory of a hub that runs for years. */
const MAX_CHANGES_PER_SITE = 32;
/** After each of these events, the site runs the version that the event names. */
const CHANGING: ReadonlySet<EventKind> = new Set(["applying", "committed", "reverted"]);

/**
 * Records that a site began to run a version. `at` is on the site's clock, but is never later than
 * `storedAt`.
 */
export interface VersionChange {
  digest: string;
  at: number;
  storedAt: number;
}

/** Holds the changes of one bundle for each site, oldest first. */
export type VersionChanges = ReadonlyMap<string, readonly VersionChange[]>;

/**
 * Remembers when each site changed its versions. Each request reads the new events, and then goes
 * on with older ones, until the log has reached the oldest event.
 */
export class VersionLog {
  readonly #hub: Pick<HubPort, "events">;
  readonly #bundles = new Map<string, Map<string, VersionChange[]>>();
  #newestRow = 0;
  /** This is the oldest event that was read, or null if there are no older ones. */
  #oldest: StoredEvent | null = null;
  #reading: Promise<void> = Promise.resolve();

  constructor(hub: Pick<HubPort, "events">) {
    this.#hub = hub;
  }

  /** While older events are unread, this is the time in ms since which the log is complete. */
  get readSince(): number | null {
    return this.#oldest?.at ?? null;
  }

  async changesOf(bundle: string): Promise<VersionChanges> {
    const read = () => this.#readMore();
    await (this.#reading = this.#reading.then(read, read));
    return this.#bundles.get(bundle) ?? new Map();
  }

  async #readMore(): Promise<void> {
    const newer = await this.#read(Number.MAX_SAFE_INTEGER, this.#newestRow);
    this.#newestRow = newer[0]?.row ?? this.#newestRow;
    // The events between these and the known ones are unread, so the log begins again.
    if (newer.length === EVENTS_PER_REQUEST) this.#bundles.clear();
    for (const row of newer.toReversed()) this.#add(row, (changes, change) => [...changes, change]);
    if (newer.length === EVENTS_PER_REQUEST) this.#oldest = newer.at(-1) ?? null;
    else if (this.#oldest !== null) await this.#readOlder(this.#oldest.row);
  }

  async #readOlder(before: number): Promise<void> {
    const older = await this.#read(before, 0);
    for (const row of older) this.#add(row, (changes, change) => [change, ...changes]);
    this.#oldest = older.length === EVENTS_PER_REQUEST ? (older.at(-1) ?? null) : null;
  }

  /** Returns the events between two rows, newest first, but no more than one request may read. */
  async #read(before: number, after: number): Promise<StoredEvent[]> {
    const found: StoredEvent[] = [];
    while (found.length < EVENTS_PER_REQUEST) {
      const rows = await this.#hub.events({ before: found.at(-1)?.row ?? before, limit: EVENTS_PER_READ });
      const wanted = rows.filter(({ row }) => row > after);
      found.push(...wanted);
      if (wanted.length < EVENTS_PER_READ) break;
      await setImmediate();
    }
    return found;
  }

  #add(
    { site, at: storedAt, event: { kind, bundle, digest, at } }: StoredEvent,
    join: (changes: readonly VersionChange[], change: VersionChange) => VersionChange[],
  ): void {
    if (!CHANGING.has(kind) || bundle === undefined || digest === undefined) return;
    const sites = this.#bundles.get(bundle) ?? new Map<string, VersionChange[]>();
    const all = join(sites.get(site) ?? [], { digest, at: Math.min(Date.parse(at), storedAt), storedAt });
    const changes = all.filter((change, index) => change.digest !== all[index - 1]?.digest);
    this.#bundles.set(bundle, sites.set(site, changes.slice(-MAX_CHANGES_PER_SITE)));
  }
}
