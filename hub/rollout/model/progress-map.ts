import type { Plan } from "../../../shared/waves/plan.ts";
import { pendingProgress, type SiteProgress } from "./site-progress.ts";

type Entry = readonly [site: string, progress: SiteProgress];

/**
 * Holds the progress of each site of a run, in the order of the plan. Sites that joined later come
 * last. The map is immutable, and `with` returns a new version at a cost proportional to the
 * changes. To achieve this, the newest version owns the whole list, and each older version keeps
 * only the entries that its successor replaced (Baker, "Shallow binding makes functional arrays
 * fast", 1991).
 */
export class ProgressMap implements Iterable<[site: string, progress: SiteProgress]> {
  readonly size: number;
  #state: Newest | Older;

  private constructor(list: Newest) {
    this.size = list.ids.length;
    this.#state = list;
  }

  static of(entries: Iterable<Entry>): ProgressMap {
    return new ProgressMap(listOf(entries));
  }

  /** The index of a site never changes. */
  indexOf(site: string): number | undefined {
    const index = this.#list().indexes.get(site);
    return index !== undefined && index < this.size ? index : undefined;
  }

  get(site: string): SiteProgress | undefined {
    const index = this.indexOf(site);
    return index === undefined ? undefined : this.at(index);
  }

  has(site: string): boolean {
    return this.indexOf(site) !== undefined;
  }

  idAt(index: number): string {
    return existing(this.#list().ids[index], index);
  }

  at(index: number): SiteProgress {
    let state = this.#state;
    while ("next" in state) {
      const replaced = state.replaced.get(index);
      if (replaced !== undefined) return replaced;
      state = state.next.#state;
    }
    return existing(state.progress[index], index);
  }

  /** New sites are added at the end. */
  with(changes: Iterable<Entry>): ProgressMap {
    // Only the newest version can pass its list on. An older version has to make a copy.
    const list = "next" in this.#state ? listOf(this) : this.#state;
    const replaced = new Map<number, SiteProgress>();
    for (const [site, progress] of changes) {
      const index = list.indexes.get(site);
      if (index === undefined) {
        append(list, site, progress);
        continue;
      }
      // If a site changes twice, only the first replaced entry belongs to this version.
      if (!replaced.has(index)) replaced.set(index, existing(list.progress[index], index));
      list.progress[index] = progress;
    }
    const next = new ProgressMap(list);
    if (list === this.#state) this.#state = { replaced, next };
    return next;
  }

  /**
   * Returns the indexes of the sites that changed since `earlier`, in ascending order. If this
   * version does not descend from `earlier`, it returns all indexes.
   */
  changedSince(earlier: ProgressMap | undefined): number[] {
    const changed = new Set<number>();
    let version = earlier;
    while (version !== undefined && version !== this) {
      const state: Newest | Older = version.#state;
      if (!("next" in state)) break;
      for (const index of state.replaced.keys()) changed.add(index);
      version = state.next;
    }
    if (version !== this || earlier === undefined) return Array.from({ length: this.size }, (_, index) => index);
    for (let index = earlier.size; index < this.size; index += 1) changed.add(index);
    return [...Uint32Array.from(changed).toSorted()];
  }

  *[Symbol.iterator](): Iterator<[string, SiteProgress]> {
    for (let index = 0; index < this.size; index += 1) yield [this.idAt(index), this.at(index)];
  }

  toJSON(): [string, SiteProgress][] {
    return [...this];
  }

  #list(): Newest {
    let state = this.#state;
    while ("next" in state) state = state.next.#state;
    return state;
  }
}

interface Newest {
  ids: string[];
  indexes: Map<string, number>;
  /** The entries are in the same order as `ids`. */
  progress: SiteProgress[];
}

interface Older {
  replaced: ReadonlyMap<number, SiteProgress>;
  next: ProgressMap;
}

function listOf(entries: Iterable<Entry>): Newest {
  const list: Newest = { ids: [], indexes: new Map(), progress: [] };
  for (const [site, progress] of entries) append(list, site, progress);
  return list;
}

function append({ ids, indexes, progress }: Newest, site: string, added: SiteProgress): void {
  indexes.set(site, ids.length);
  ids.push(site);
  progress.push(added);
}

function existing<T>(value: T | undefined, index: number): T {
  if (value === undefined) throw new RangeError(`no site has the index ${index}`);
  return value;
}

export function initialProgress({ waves }: Plan, startedAt: number): ProgressMap {
  return ProgressMap.of(
    waves.flatMap(({ sites }, wave) =>
      sites.map((site): [string, SiteProgress] => [site, pendingProgress(wave, startedAt)]),
    ),
  );
}
