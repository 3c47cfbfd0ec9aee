import { type Commit, type Deed, type Facts, type Held, isOlder, isSame, name, type Release } from "./facts.ts";

/** What people want of one rollout. */
export interface Wish {
  release: Release;
  sites: readonly string[];
  after: string | null;
  /** When a person last asked for the release, by the file or by `start`. */
  askedAt: number;
  stop: { by: "revert" | "abort"; at: number } | null;
  pause: { isByPerson: boolean; at: number } | null;
  /** The file is deleted or refused. That pauses the run from `at`, until a person resumes it. */
  badFile: { at: number | null; next: Pick<Wish, "release" | "sites" | "after"> | null } | null;
  /** A person has let this rollout pass the pause of the fleet. */
  passesFleet: boolean;
}

/** A site that should go back from a release. No `to`: it may not, and needs a person. */
interface Return {
  from: Release;
  to: Release[];
  mayStay: boolean;
  /** An earlier run had completed with it there, and people have asked for it again since. */
  isUnchanged: boolean;
}

/** An assignment that a site had accepted reaches its cluster within this time. */
export const ACCEPTED_MS = 500;

/** What people want by `now`, and what clusters have held until then. */
export class Past {
  now = 0;
  fleetPausedAt: number | null = null;
  /** By rollout. */
  readonly wishes = new Map<string, Wish>();
  /** By site. */
  readonly returns = new Map<string, Return>();
  /** By site: the release from which a person has sent it back. An edit or `start` may end that. */
  readonly kept = new Map<string, { from: Release; mayEnd: boolean }>();
  /** Names of releases, in the order in which people last asked for them. */
  readonly asked = new Set<string>();
  /** By name: when it was reverted or aborted, unless a person has asked for it since. */
  readonly stopped = new Map<string, number>();
  /** Names of releases that were ever stopped, or that the file went down from. */
  readonly doubted = new Set<string>();
  readonly facts: Facts;
  private readonly takenBack = new Set<Held>();

  constructor(facts: Facts) {
    this.facts = facts;
  }

  follow(deed: Deed): void {
    const { now: at } = this;
    if (deed.did === "commit") return this.commit(deed);
    if (deed.did === "fleet pause" || deed.did === "fleet resume") {
      this.fleetPausedAt = deed.did === "fleet pause" ? at : null;
      for (const wish of this.wishes.values()) wish.passesFleet = false;
    }
    if (deed.did === "site revert") this.revertSite(deed.site);
    if (deed.did === "site retry") this.endKeeping(deed.site);
    const wish = "rollout" in deed ? this.wishes.get(deed.rollout) : undefined;
    if (wish === undefined) return;
    if (deed.did === "delete") wish.badFile = { at: wish.stop === null ? at : null, next: null };
    if (deed.did === "pause") wish.pause = { isByPerson: true, at };
    if (deed.did === "resume" || deed.did === "retry")
      Object.assign(wish, { pause: null, passesFleet: true, badFile: wish.badFile && { ...wish.badFile, at: null } });
    if (deed.did === "start") this.ask(Object.assign(wish, wish.badFile?.next, { badFile: null }));
    if (deed.did === "revert") this.revert(wish, true);
    if (deed.did === "abort") {
      // It ends a rollback, too.
      if (wish.stop !== null) for (const owed of this.returns.values()) owed.mayStay = true;
      this.stop(wish, "abort");
    }
    if (deed.did !== "watch") return;
    const stop = this.stopByHub(wish, deed.line);
    if (stop === "revert") this.revert(wish, false);
    if (stop === "pause") wish.pause = { isByPerson: false, at };
  }

  /** Whether this line is the first to say that the hub has stopped the run by itself. */
  stopByHub({ release, stop, pause, badFile }: Wish, line: string): "revert" | "pause" | null {
    if (!line.includes(` ${release.version} `)) return null;
    if (/ revert(ing|ed):/.test(line) && stop === null) return "revert";
    return / paused: (?!by )/.test(line) && (pause ?? badFile) === null ? "pause" : null;
  }

  private commit({ rollout, release, sites, after, refusal }: Commit): void {
    const before = this.wishes.get(rollout);
    if (before !== undefined && refusal !== null) {
      before.badFile = { at: before.stop === null ? this.now : null, next: { release, sites, after } };
      return;
    }
    const { askedAt = this.now, stop = null, pause = null, passesFleet = false } = before ?? {};
    const wish = { release, sites, after, askedAt, stop, pause, badFile: null, passesFleet };
    this.wishes.set(rollout, wish);
    if (before !== undefined && isOlder(release.version, before.release.version))
      this.doubted.add(name(before.release));
    const isAsEarlier = this.asked.has(name(release)) && !this.stopped.has(name(release));
    if (before?.release.version !== release.version) this.ask(wish);
    else if (!isSame(before.release, release) && (stop === null || isAsEarlier)) {
      this.ask(wish);
      // Other values may be the cure for failures.
      if (pause?.isByPerson) wish.pause = pause;
    }
  }

  private ask(wish: Wish): void {
    Object.assign(wish, { askedAt: this.now, stop: null, pause: null, passesFleet: false });
    this.asked.delete(name(wish.release));
    this.asked.add(name(wish.release));
    this.stopped.delete(name(wish.release));
    for (const owed of this.returns.values()) owed.mayStay ||= isSame(owed.from, wish.release);
    for (const kept of this.kept.values()) kept.mayEnd = true;
    // A site that has not gone back yet now has what a person wants.
    for (const site of wish.sites) {
      const held = this.history(site).at(-1);
      if (held !== undefined && isSame(held, wish.release)) this.takenBack.delete(held);
    }
  }

  private stop(wish: Wish, by: "revert" | "abort"): void {
    Object.assign(wish, { stop: { by, at: this.now }, pause: null });
    if (wish.badFile !== null) wish.badFile.at = null;
    this.stopped.set(name(wish.release), this.now);
    this.doubted.add(name(wish.release));
  }

  /** Promise 1: where each site with the release must end. */
  private revert(wish: Wish, isByPerson: boolean): void {
    this.stop(wish, "revert");
    const { release } = wish;
    // Failures at further sites do not take back what has passed all waves.
    if (!isByPerson && this.wasThereBefore(release, 0))
      for (const names of [this.stopped, this.doubted]) names.delete(name(release));
    for (const site of wish.sites) this.sendBack(site, release, wish.askedAt, isByPerson);
  }

  private sendBack(site: string, release: Release, askedAt: number, isByPerson: boolean): void {
    const all = this.facts.clusters.get(site) ?? [];
    const history = all.filter((held) => held.at <= this.now + (isSame(held, release) ? ACCEPTED_MS : 0));
    const own = history.slice(history.findLastIndex((held) => !isSame(held, release)) + 1);
    if (own[0] === undefined) return;
    const wasThere = this.wasThereBefore(release, own[0].at);
    if (wasThere && !isByPerson) return;
    const candidates = this.waysBack(history, release);
    for (const held of own) this.takenBack.add(held);
    const isMigrated = own.some(({ hasMigrated }) => hasMigrated);
    const to = candidates.filter(({ version }) => !this.isBelowFloor(site, version) && (isByPerson || !isMigrated));
    const isUnchanged = wasThere && own[0].at < askedAt;
    const mayStay = isUnchanged || isMigrated || to.length < candidates.length;
    this.returns.set(site, { from: release, to, mayStay, isUnchanged });
  }

  private revertSite(site: string): void {
    const { version = "", replicas = 0 } = this.history(site).at(-1) ?? {};
    this.kept.set(site, { from: { version, replicas }, mayEnd: false });
    this.sendBack(site, { version, replicas }, 0, true);
  }

  private endKeeping(site: string): void {
    const owed = this.returns.get(site);
    if (this.kept.delete(site) && owed !== undefined) owed.mayStay = true;
  }

  /** What a site had committed before a release. Past one that people doubted, it may go further. */
  waysBack(history: readonly Held[], release: Release): Release[] {
    const found: Release[] = [];
    for (const held of history.toReversed()) {
      if (isSame(held, release) || held.healthyAt === null || this.takenBack.has(held)) continue;
      found.push({ version: held.version, replicas: held.replicas });
      if (!this.doubted.has(name(held))) break;
    }
    return found;
  }

  /** Whether a site took the release before its last run, and an earlier run has completed with it. */
  private wasThereBefore({ version }: Release, tookAt: number): boolean {
    const lastRun = `${
      this.lines(new RegExp(` ${version} `))
        .at(-1)
        ?.split(" ")[0]
    } `;
    const completed = this.lines(new RegExp(` ${version} completed:`));
    return (
      completed.some((line) => !line.startsWith(lastRun)) && this.lines(new RegExp(`^${lastRun}`), tookAt).length === 0
    );
  }

  /** In the rollout `pos`. */
  hasCompleted({ version }: Release): boolean {
    return this.lines(new RegExp(`^pos.* ${version} completed:`)).length > 0;
  }

  /** Of `skerry rollout watch`. */
  lines(pattern: RegExp, until = this.now): string[] {
    const deeds = this.facts.deeds.filter(({ at }) => at <= until);
    return deeds.flatMap((deed) => (deed.did === "watch" && pattern.test(deed.line) ? deed.line : []));
  }

  wishFor(site: string): Wish | undefined {
    return [...this.wishes.values()].find(({ sites }) => sites.includes(site));
  }

  history(site: string): Held[] {
    return (this.facts.clusters.get(site) ?? []).filter(({ at }) => at <= this.now);
  }

  /** Whether the rollout in `after` names this version, and has not taken it back. */
  isStaged({ after, release }: Wish): boolean {
    const staging = this.wishes.get(after ?? "");
    return staging === undefined || (staging.stop === null && staging.release.version === release.version);
  }

  /** By what the authors have signed. */
  cannotRun(site: string, { version }: Release): boolean {
    const { notFor, requires = false } = this.facts.signed.get(version) ?? {};
    const isMigrated = this.history(site).some((held) => held.hasMigrated && isOlder(version, held.version));
    return notFor === site || requires || isMigrated || this.isBelowFloor(site, version);
  }

  isBelowFloor(site: string, version: string): boolean {
    const committed = this.history(site).filter(({ healthyAt }) => healthyAt !== null);
    return committed.some((held) => isOlder(version, this.facts.signed.get(held.version)?.floor ?? "v0"));
  }
}
