import {
  type DatedDeed,
  type Facts,
  type Held,
  isCommitted,
  isOlder,
  type Release,
  type RolloutFile,
} from "./facts.ts";
import { Intent, type Wish } from "./intent.ts";

type DeedOf<Did extends DatedDeed["did"]> = DatedDeed & { did: Did };

/** What people want by `now`, and what clusters have held until then. */
export class Past {
  now = 0;
  intent = new Intent();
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
  selects({ sites }: RolloutFile, site: string): boolean {
    return sites.includes(site) && this.deeds("new record").findLast((deed) => deed.site === site)?.isClosed !== true;
  }

  /** When the site joined, or when a new record last ended the time in which it was closed. */
  selectedSince(site: string): number {
    const records = this.deeds("new record").filter((deed) => deed.site === site);
    const opening = records.findLast(({ isClosed }, index) => !isClosed && records[index - 1]?.isClosed === true);
    return opening?.at ?? this.lastAt(site, "join");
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

  hasNewerRecords({ bundle, sites }: RolloutFile): boolean {
    return this.deeds("new record").some(
      ({ site, number }) => sites.includes(site) && number > (this.history(site, bundle).at(-1)?.record ?? number),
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
