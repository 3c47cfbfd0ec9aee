import {
  type DatedDeed,
  type Facts,
  type Held,
  isCommitted,
  isEarlier,
  isOlder,
  isSame,
  type Release,
  type RolloutFile,
} from "./facts.ts";
import { Intent, type Wish } from "./intent.ts";

type DeedOf<Did extends DatedDeed["did"]> = DatedDeed & { did: Did };

/** What people want by `now`, and what clusters have held until then. */
export class Past {
  now = 0;
  intent = new Intent();
  /** Each stop that has ever reached beyond its rollout, also one that has ended or was lost. */
  readonly stoppedContent: { rollout: string; version: string }[] = [];
  readonly facts: Facts;

  constructor(facts: Facts) {
    this.facts = facts;
  }

  deeds<Did extends DatedDeed["did"]>(...kinds: Did[]): DeedOf<Did>[] {
    return this.facts.deeds.filter(
      (deed): deed is DeedOf<Did> => deed.at <= this.now && kinds.includes(deed.did as Did),
    );
  }

  /** When people last did this at the site; -1 if they have not. */
  lastAt(site: string, did: DatedDeed["did"]): number {
    return this.deeds(did).findLast((deed) => "site" in deed && deed.site === site)?.at ?? -1;
  }

  history(site: string, bundle: string): Held[] {
    return (this.facts.clusters.get(bundle)?.get(site) ?? []).filter(({ at }) => at <= this.now);
  }

  /** By the newest record of the site. */
  selects({ sites, regions }: RolloutFile, site: string): boolean {
    if (!sites.includes(site) || regions?.includes(this.regionOf(site)) === false) return false;
    return this.deeds("new record").findLast((deed) => deed.site === site)?.isClosed !== true;
  }

  regionOf(site: string, time: number = this.now): string {
    return this.deeds("label").findLast((deed) => deed.site === site && deed.at <= time)?.region ?? "";
  }

  /**
   * The regions in which the site has been since it took the last release of `history`, beginning
   * with the region that gave it the release. Going back to a release does not count as taking it.
   */
  regionsWith(site: string, history: readonly Held[], until: number = this.now): string[] {
    const takes = history.filter((held) => isSame(history.at(-1), held));
    const upgrade = takes.findLast((held) => isEarlier(history[history.indexOf(held) - 1] ?? held, held));
    const since = (upgrade ?? takes[0])?.at ?? 0;
    const moves = this.deeds("label").filter((deed) => deed.site === site && since < deed.at && deed.at <= until);
    return [this.regionOf(site, since), ...moves.map(({ region }) => region)];
  }

  /**
   * Whether the site took the last release of `history` in a region that the file does not select.
   */
  isFromElsewhere({ regions }: RolloutFile, site: string, history: readonly Held[]): boolean {
    return regions?.includes(this.regionsWith(site, history)[0] ?? "") === false;
  }

  /** Whether the site runs a higher version that it has not taken from this rollout. */
  isAhead({ rollout, file }: Wish, site: string, history: readonly Held[] = this.history(site, file.bundle)): boolean {
    const held = history.at(-1);
    if (held === undefined || !isOlder(file.version, held.version)) return false;
    const wasNamed = this.intent.files.get(rollout)?.some(({ version }) => version === held.version);
    return !wasNamed || this.isFromElsewhere(file, site, history);
  }

  /**
   * When the site joined or moved, or when a new record last ended the time in which it was closed.
   */
  selectedSince(site: string): number {
    const records = this.deeds("new record").filter((deed) => deed.site === site);
    const opening = records.findLast(({ isClosed }, index) => !isClosed && records[index - 1]?.isClosed === true);
    return Math.max(opening?.at ?? this.lastAt(site, "join"), this.lastAt(site, "label"));
  }

  /** Whether a person has skipped the site in this run, or `late: ignore` leaves it out. */
  isLeftOut({ file, plannedAt, skipped }: Pick<Wish, "file" | "plannedAt" | "skipped">, site: string): boolean {
    return skipped.has(site) || (file.ignoresLate === true && this.selectedSince(site) > plannedAt);
  }

  /** The sites that the file selects, and that have joined. */
  selected(file: RolloutFile): string[] {
    return file.sites.filter((site) => this.facts.clusters.get(file.bundle)?.has(site) && this.selects(file, site));
  }

  /** The other rollouts of the same bundle that select the site, too. */
  rivals({ rollout, file }: Wish, site: string): Wish[] {
    return [...this.intent.wishes.values()].filter(
      (other) => other.rollout !== rollout && other.file.bundle === file.bundle && this.selects(other.file, site),
    );
  }

  /** The rivals whose newest run began later. The site belongs to a rollout that has none. */
  laterRivals(wish: Wish, site: string): Wish[] {
    const beganAt = (each: Wish) => each.beganAt ?? each.earlierBeganAt;
    return this.rivals(wish, site).filter((rival) => beganAt(rival) >= beganAt(wish));
  }

  /** Which password the newest records had at that time. */
  secretAt(time: number): number {
    return this.deeds("secret set").findLast(({ at }) => at < time)?.secret ?? 0;
  }

  hasNewerRecords(file: RolloutFile): boolean {
    return this.deeds("new record").some(
      ({ site, number }) =>
        this.selects(file, site) && number > (this.history(site, file.bundle).at(-1)?.record ?? number),
    );
  }

  /**
   * Whether the dry run of the release may have failed, and nobody has asked again since the
   * repair.
   */
  isBlocked({ version }: Release): boolean {
    const blockedAt = this.deeds("block").findLast((deed) => deed.version === version)?.at;
    const repairedAt = this.deeds("repair").find(({ at }) => at >= (blockedAt ?? 0))?.at ?? Number.POSITIVE_INFINITY;
    return blockedAt !== undefined && !this.deeds("retry").some(({ at }) => at >= repairedAt);
  }

  /** By what the authors have signed. `history` is that of the site. */
  cannotRun(site: string, release: Release, history: readonly Held[] = this.history(site, release.bundle)): boolean {
    return (
      this.facts.signed.get(release.version)?.notFor === site ||
      this.breaksRequires(site, release) ||
      this.isBelowFloor(history, release) ||
      isStuckAbove(history, release)
    );
  }

  /**
   * Whether the release needs a newer `base`, or is a `base` that is too old for the `pos` of the
   * site.
   */
  breaksRequires(site: string, release: Release): boolean {
    const committed = (bundle: string) =>
      bundle === release.bundle
        ? release
        : this.history(site, bundle).findLast(({ healthyAt }) => healthyAt !== null && healthyAt <= this.now);
    // A `pos` that the site still verifies needs its `base`, too.
    const running = release.bundle === "base" ? this.history(site, "pos").at(-1) : undefined;
    return [committed("pos"), running].some((pos) => {
      const requires = this.facts.signed.get(pos?.version ?? "")?.requires;
      return requires !== undefined && isOlder(committed("base")?.version ?? "v0", requires);
    });
  }

  /**
   * A site may go back to its own previous version, unless the floor is the version that it has
   * committed.
   */
  isBelowFloor(history: readonly Held[], { version }: Release): boolean {
    const floorOf = (held: Held) => this.facts.signed.get(held.version)?.floor ?? "v0";
    const committed = history.filter(isCommitted);
    const [last, previous] = committed.toReversed();
    if (last === undefined || last.version === version) return false;
    if (previous?.version === version && !committed.some((held) => floorOf(held) === last.version)) return false;
    return committed.some((held) => isOlder(version, floorOf(held)));
  }
}

/** A site that has migrated its data goes back only after it has committed the new programs. */
function isStuckAbove(history: readonly Held[], { version }: Release): boolean {
  const uncommitted = history.slice(history.findLastIndex(isCommitted) + 1);
  return uncommitted.some((held) => held.hasMigrated && isOlder(version, held.version));
}
