import { type Episode, episodesOf, type WorldSite } from "./world.ts";

/** This is the truth about one site, whatever the hub believes. Times are those of the world. */
export class Shop {
  readonly site: WorldSite;
  /** Has `link`, `power`, and the bundles that do not work at the moment. */
  down: ReadonlySet<string> = new Set();
  /** `down` stays the same until this time. */
  changesAt = Number.NEGATIVE_INFINITY;
  /** `cause` is set if a version has caused the episode. The earliest episode comes first. */
  #coming: { kind: string; episode: Episode; cause?: string }[];

  constructor(site: WorldSite, kinds: readonly string[]) {
    this.site = site;
    this.#coming = kinds.flatMap((kind) => episodesOf(site, kind).map((episode) => ({ kind, episode })));
    this.suffer("", []);
  }

  get isReachable(): boolean {
    return !this.down.has("link") && !this.down.has("power");
  }

  suffer(kind: string, episodes: readonly Episode[], cause?: string): void {
    const added = episodes.map((episode) => ({ kind, episode, ...(cause && { cause }) }));
    this.#coming = [...this.#coming, ...added].toSorted((a, b) => a.episode[0] - b.episode[0]);
    this.changesAt = Number.NEGATIVE_INFINITY;
  }

  recoverFrom(cause: string): void {
    this.#coming = this.#coming.filter((each) => each.cause !== cause);
    this.changesAt = Number.NEGATIVE_INFINITY;
  }

  advanceTo(now: number): void {
    const begun = this.#coming.findIndex(({ episode: [since] }) => since > now);
    const present = this.#coming.splice(0, begun === -1 ? this.#coming.length : begun);
    const lasting = present.filter(({ episode: [, until] }) => until > now);
    const next = this.#coming[0]?.episode[0] ?? Number.POSITIVE_INFINITY;
    this.#coming.unshift(...lasting);
    this.down = new Set(lasting.map(({ kind }) => kind));
    this.changesAt = Math.min(next, ...lasting.map(({ episode: [, until] }) => until));
  }
}
