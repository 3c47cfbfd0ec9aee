import type { ArchivedRun } from "../rollout/model/archived-run.ts";
import { FINAL_OUTLOOK } from "../rollout/model/outlook.ts";
import type { Run } from "../rollout/model/run.ts";
import { runFromStore } from "../rollout/model/stored-run.ts";
import type { Store } from "../store/store.ts";
import type { RunSnapshot } from "../views/snapshot.ts";

/** A page ends with the run that reaches one of these limits. */
const PAGE = { runs: 100, sites: 30_000 };
/**
 * Pages are cached because an open web UI asks for the same runs after each change of the fleet.
 */
const CACHED_PAGES = 2;

/** Reads archived runs from the store, with their sites. */
export class ArchiveReader {
  readonly #store: Pick<Store, "run">;
  /** The most recently used run comes last. */
  readonly #cache = new Map<string, RunSnapshot>();

  constructor(store: Pick<Store, "run">) {
    this.#store = store;
  }

  /**
   * Reads one page with the newest of these runs. The argument and the result are sorted oldest
   * first.
   */
  async page(runs: readonly ArchivedRun[]): Promise<RunSnapshot[]> {
    const page: RunSnapshot[] = [];
    for (const archived of runs.toReversed()) {
      if (pagesOf(page) >= 1) break;
      const found = this.#cache.get(archived.id) ?? (await this.#read(archived));
      if (found === null) continue;
      page.unshift(found);
      this.#remember(found);
    }
    return page;
  }

  /** Reads a run that will change again, and so must not stay in the cache. */
  async take(archived: ArchivedRun): Promise<Run | undefined> {
    const found = await this.#read(archived);
    this.#cache.delete(archived.id);
    return found?.run;
  }

  async #read(archived: ArchivedRun): Promise<RunSnapshot | null> {
    const stored = await this.#store.run(archived.id);
    if (stored === null) return null;
    const run = runFromStore(stored);
    return { run, ...FINAL_OUTLOOK, openWave: null, verbs: [] };
  }

  #remember(found: RunSnapshot): void {
    this.#cache.delete(found.run.id);
    for (const id of this.#cache.keys()) {
      if (pagesOf([...this.#cache.values()]) < CACHED_PAGES) break;
      this.#cache.delete(id);
    }
    this.#cache.set(found.run.id, found);
  }
}

function pagesOf(runs: readonly RunSnapshot[]): number {
  const sites = runs.reduce((sum, { run }) => sum + run.sites.size + run.plan.left.length, 0);
  return Math.max(runs.length / PAGE.runs, sites / PAGE.sites);
}
