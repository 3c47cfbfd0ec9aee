/**
 * The six promises of docs/rollout.md. It follows what people did and what clusters took, in the
 * order of time, and asks of each step of a cluster who wanted it. It imports nothing of the product.
 */
import { CANARY, type Deed, type Facts, type Held, type Release } from "./facts.ts";

export interface Breach {
  /** The number of the promise, and what happened, without names. */
  kind: string;
  detail: string;
}

/** What people want of one rollout. */
interface Wish {
  release: Release;
  sites: readonly string[];
  after: string | null;
  /** When a person last asked for it, by the file or by `start`. */
  askedAt: number;
  stop: { by: "revert" | "abort"; at: number } | null;
  pausedAt: number | null;
  isPausedByPerson: boolean;
  /** The file is deleted, or has gone down to a version that was stopped: that starts nothing. */
  badFile: { at: number; next: Pick<Wish, "release" | "sites" | "after"> | null } | null;
  /** A person has let this rollout pass the pause of the fleet. */
  passesFleet: boolean;
}

/** A site that should go back from a release. No `to`: it may not, and needs a person. */
interface Return {
  from: Release;
  to: Release[];
  /** It may stay, too. */
  isOptional: boolean;
}

/** An assignment that a site had accepted reaches its cluster within this time. */
const ACCEPTED_MS = 500;

const name = ({ version, replicas }: Release): string => (replicas === 0 ? version : `${version}+${replicas}`);
const isSame = (one: Release | undefined, other: Release): boolean => one !== undefined && name(one) === name(other);
const order = (version: string): number => Number(version.slice(1));
const holds = (since: number | null | undefined, at: number): boolean => since != null && at > since + ACCEPTED_MS;

export class Oracle {
  readonly breaches: Breach[] = [];
  private readonly facts: Facts;
  private readonly wishes = new Map<string, Wish>();
  /** By name: releases in the order in which people last asked for them. */
  private asked: string[] = [];
  /** By name: when it was reverted or aborted, unless a person has asked for it since. */
  private readonly stopped = new Map<string, number>();
  /** Names of releases that were ever stopped, and of those that the file went back from. */
  private readonly doubted = new Set<string>();
  private readonly completed = new Set<string>();
  private readonly takenBack = new Set<Held>();
  private readonly returns = new Map<string, Return>();
  private fleetPausedAt: number | null = null;
  private now = 0;

  constructor(facts: Facts) {
    this.facts = facts;
    const steps = [...facts.clusters].flatMap(([site, all]) => all.map((held) => ({ at: held.at, site, held })));
    for (const event of [...facts.deeds, ...steps].toSorted((a, b) => a.at - b.at)) {
      this.now = event.at;
      if ("did" in event) this.follow(event);
      else this.judgeStep(event.site, event.held);
    }
    this.now = facts.now;
    if (facts.isAtRest) this.judgeEnd();
    this.judgeText();
  }

  /** What it remembers, without times. Sequences that agree in this owe the same. */
  memory(): string {
    const { wishes, asked, stopped, doubted, completed, returns, fleetPausedAt } = this;
    const all = [
      [...wishes],
      asked,
      [...stopped.keys()],
      [...doubted],
      [...completed],
      [...returns],
      { fleetPausedAt },
    ];
    return JSON.stringify(all, (key, value: unknown) => (/^at$|At$/.test(key) ? value !== null : value));
  }

  /** People have repaired the sites, and have tried `retry`, `resume` and `start`. */
  afterRecovery(): Breach[] {
    const wish = this.wishes.get("pos");
    if (wish === undefined || wish.after !== null) return [];
    const { release, sites } = wish;
    const missing = sites.filter(
      (site) => !isSame(this.history(site).at(-1), release) && this.cannotRun(site, release),
    );
    if (missing.some((site) => this.facts.signed.get(release.version)?.notFor !== site)) return [];
    return sites
      .filter((site) => !isSame(this.history(site).at(-1), release) && !missing.includes(site))
      .map((site) => ({
        kind: "5: a repaired fleet does not get the version",
        detail: `${site} lacks ${name(release)}`,
      }));
  }

  private follow(deed: Deed): void {
    const { now } = this;
    if (deed.did === "commit") return this.followCommit(deed);
    if (deed.did === "fleet pause" || deed.did === "fleet resume") {
      this.fleetPausedAt = deed.did === "fleet pause" ? now : null;
      for (const wish of this.wishes.values()) wish.passesFleet = false;
    }
    const wish = "rollout" in deed ? this.wishes.get(deed.rollout) : undefined;
    if (wish === undefined) return;
    if (deed.did === "watch") this.followLine(wish, deed.line);
    if (deed.did === "delete") wish.badFile = { at: now, next: null };
    if (deed.did === "pause") Object.assign(wish, { pausedAt: wish.pausedAt ?? now, isPausedByPerson: true });
    if (deed.did === "resume" || deed.did === "retry") Object.assign(wish, { pausedAt: null, passesFleet: true });
    if (deed.did === "start") this.ask(Object.assign(wish, wish.badFile?.next, { badFile: null }));
    if (deed.did === "revert") this.revert(wish, true);
    if (deed.did === "abort") {
      // It ends a rollback, too.
      if (wish.stop !== null) for (const owed of this.returns.values()) owed.isOptional = true;
      this.stop(wish, "abort");
    }
  }

  private followCommit({ rollout, release, sites, after }: Deed & { did: "commit" }): void {
    const { now } = this;
    const before = this.wishes.get(rollout);
    const isDown = before !== undefined && order(release.version) < order(before.release.version);
    if (isDown && this.stopped.has(name(release))) {
      before.badFile = { at: now, next: { release, sites, after } };
      return;
    }
    const fresh = { askedAt: now, stop: null, pausedAt: null, isPausedByPerson: false, passesFleet: false };
    const wish = { ...(before ?? fresh), release, sites, after, badFile: null };
    this.wishes.set(rollout, wish);
    if (isDown) this.doubted.add(name(before.release));
    if (before?.release.version !== release.version) this.ask(wish);
    else if (wish.stop === null && !isSame(before.release, release)) {
      // Other values may be the cure for failures.
      const { pausedAt, isPausedByPerson } = wish;
      this.ask(wish);
      if (isPausedByPerson) wish.pausedAt = pausedAt;
    }
  }

  private ask(wish: Wish): void {
    const asked = name(wish.release);
    Object.assign(wish, { askedAt: this.now, stop: null, pausedAt: null, passesFleet: false });
    this.asked = [...this.asked.filter((each) => each !== asked), asked];
    this.stopped.delete(asked);
    for (const owed of this.returns.values()) if (name(owed.from) === asked) owed.isOptional = true;
  }

  /** The hub stops a run by itself only for a site that has failed. */
  private followLine(wish: Wish, line: string): void {
    if (/ completed:/.test(line)) this.completed.add(name(wish.release));
    const isRevert = / revert(ing|ed):/.test(line) && wish.stop === null;
    const isPause = / paused: (?!by )/.test(line) && (wish.pausedAt ?? wish.badFile) === null;
    const { version } = wish.release;
    if ((!isRevert && !isPause) || !line.includes(` ${version} `)) return;
    const hasFailed = (site: string) => this.history(site).some((held) => held.hasFailed && held.version === version);
    const isRefused = wish.sites.some((site) => this.isBelowFloor(site, version)) || !this.isStaged(wish);
    if (!wish.sites.some(hasFailed) && !isRefused) this.breach("5: a run stops, and no site has failed", line);
    if (isRevert) this.revert(wish, false);
    else Object.assign(wish, { pausedAt: this.now, isPausedByPerson: false });
  }

  private stop(wish: Wish, by: "revert" | "abort"): void {
    wish.stop = { by, at: this.now };
    wish.pausedAt = null;
    this.stopped.set(name(wish.release), this.now);
    this.doubted.add(name(wish.release));
  }

  private revert(wish: Wish, isByPerson: boolean): void {
    this.stop(wish, "revert");
    const { release } = wish;
    for (const site of wish.sites) {
      const history = (this.facts.clusters.get(site) ?? []).filter(
        (held) => held.at <= this.now + (isSame(held, release) ? ACCEPTED_MS : 0),
      );
      if (!isSame(history.at(-1), release)) continue;
      const own = history.slice(history.findLastIndex((held) => !isSame(held, release)) + 1);
      // An earlier run has completed with it, and this one has not changed the site.
      const wasThere = this.wasCompletedBefore(wish, own[0]?.at ?? 0);
      if (wasThere && !isByPerson) continue;
      const to: Release[] = [];
      for (const held of history.toReversed()) {
        if (isSame(held, release) || held.healthyAt === null || this.takenBack.has(held)) continue;
        to.push({ version: held.version, replicas: held.replicas });
        if (!this.doubted.has(name(held))) break;
      }
      for (const held of own) this.takenBack.add(held);
      const isMigrated = own.some(({ hasMigrated }) => hasMigrated);
      const allowed = to.filter(({ version }) => !this.isBelowFloor(site, version) && (isByPerson || !isMigrated));
      const isOptional = (wasThere && (own[0]?.at ?? 0) < wish.askedAt) || isMigrated || allowed.length < to.length;
      this.returns.set(site, { from: release, to: allowed, isOptional });
    }
  }

  /** Whether the site took the release in a run that completed, and another run has begun since. */
  private wasCompletedBefore({ release }: Wish, tookAt: number): boolean {
    const lines = this.facts.deeds.flatMap((deed) => (deed.did === "watch" && deed.at <= this.now ? deed : []));
    const last = lines.findLast(({ line }) => line.includes(` ${release.version} `))?.line.split(" ")[0];
    const isEarlier = ({ line, at }: { line: string; at: number }) =>
      at >= tookAt && line.includes(` ${release.version} completed:`) && !line.startsWith(`${last} `);
    return this.completed.has(name(release)) && lines.some(isEarlier);
  }

  private judgeStep(site: string, held: Held): void {
    const history = this.history(site);
    const earlier = history.slice(0, history.indexOf(held));
    const from = earlier.at(-1);
    const committed = earlier.filter(({ healthyAt }) => healthyAt !== null);
    const step = `${site} goes from ${from === undefined ? "nothing" : name(from)} to ${name(held)}`;
    const owed = this.returns.get(site);
    if (isSame(from, held) && from?.record === held.record) return;
    if (owed?.to.some((release) => isSame(release, held))) return void this.returns.delete(site);
    if (from?.healthyAt === null && isSame(committed.at(-1), held)) return void this.returns.delete(site);
    const wish = [...this.wishes.values()].find(({ sites }) => sites.includes(site));
    if (wish === undefined) return this.breach("2: a site changes that no rollout selects", step);
    const crashed = earlier.findLastIndex(
      (each) => each.hasFailed && isSame(each, held) && each.record === held.record,
    );
    const crashedAt = crashed === -1 ? null : (history[crashed + 1]?.at ?? null);
    if (
      crashedAt !== null &&
      !this.facts.deeds.some(({ did, at }) => did !== "watch" && at > crashedAt - ACCEPTED_MS && at <= this.now)
    )
      this.breach("5: a version that has failed runs again, and nobody has asked", step);
    const isWanted = isSame(wish.release, held);
    const isRedeploy = isSame(from, held);
    const isLater = this.asked.indexOf(name(held)) > (from === undefined ? -1 : this.asked.indexOf(name(from)));
    const isPrevious = isSame(
      committed.findLast((each) => from !== undefined && !isSame(each, from)),
      held,
    );
    if (owed !== undefined && !isRedeploy && !(isSame(owed.from, held) && !owed.isOptional)) this.returns.delete(site);
    if (!isRedeploy && holds(this.stopped.get(name(held)), this.now))
      return this.breach("3: a version that was stopped reaches a site", step);
    if (isWanted && !isRedeploy && holds(wish.stop?.at, this.now))
      return this.breach("3: an edit starts a version that was stopped", step);
    if (!isWanted && !isLater && !isRedeploy) {
      if (owed === undefined) return this.breach("1: a site goes back that the version did not change", step);
      if (owed.to.length === 0) return this.breach("1: a site goes back that may not", step);
      return this.breach("1: a revert goes to the wrong version", `${step}, not to ${owed.to.map(name).join(" or ")}`);
    }
    if (!isPrevious || this.doubted.has(name(held)))
      this.judgePause(wish, isWanted, isRedeploy ? "a redeploy" : "a version", step);
    if (isWanted && !isRedeploy && order(held.version) > order(from?.version ?? "v0"))
      this.judgeGates(wish, site, step);
  }

  private judgePause(wish: Wish, isWanted: boolean, what: string, step: string): void {
    const { now } = this;
    if (holds(this.fleetPausedAt, now) && !wish.passesFleet)
      this.breach(`4: ${what} passes the pause of the fleet`, step);
    else if (
      isWanted &&
      holds(wish.pausedAt ?? (this.completed.has(name(wish.release)) ? null : wish.badFile?.at), now)
    )
      this.breach(`4: ${what} passes the pause of a run`, step);
  }

  /** Of a site that goes up to the version of the file. */
  private judgeGates(wish: Wish, site: string, step: string): void {
    const { release, askedAt, sites } = wish;
    const canary = this.history(CANARY.site);
    const hasSoaked = canary.some(({ version, healthyAt }, index) => {
      const until = canary[index + 1]?.at ?? this.now;
      return version === release.version && until >= askedAt && until - (healthyAt ?? until) >= CANARY.soakMs;
    });
    const wasStopped = this.facts.deeds.some(
      (deed) =>
        deed.did === "watch" && deed.at < askedAt && new RegExp(` ${release.version} (revert|abort)`).test(deed.line),
    );
    if (wasStopped && sites.includes(CANARY.site) && site !== CANARY.site && !hasSoaked)
      this.breach("3: a version that was stopped skips its waves", step);
    const isNew = this.history(site)
      .slice(0, -1)
      .every(({ version }) => order(version) < order(release.version));
    const isNewest = release.version === `v${this.facts.signed.size}`;
    if (isNew && isNewest && !this.isStaged(wish)) this.breach("3: production takes what staging does not run", step);
  }

  private isStaged({ after, release }: Wish): boolean {
    const staging = this.wishes.get(after ?? "");
    return staging === undefined || (staging.stop === null && staging.release.version === release.version);
  }

  private judgeEnd(): void {
    const { fleet, rollouts } = this.facts.shown;
    for (const [site, { from, to, isOptional }] of this.returns) {
      const stays = `${site} stays on ${name(from)}`;
      if (to.length > 0 && !isOptional) this.breach("1: a site stays on a reverted version", stays);
      const isWanted = [...this.wishes.values()].some(
        ({ release, stop }) => release.version === from.version && stop?.by !== "revert",
      );
      if (to.length === 0 && !isWanted && !fleet.split("needs you:")[1]?.includes(site))
        this.breach("1: a site that may not go back does not need you", stays);
    }
    for (const [rollout, wish] of this.wishes) {
      const line = rollouts[rollout]?.split("\n")[0] ?? "";
      const waitsForStaging = wish.after !== null && line.includes(`waiting for rollout ${wish.after}`);
      const waitsForBundle = this.facts.signed.get(wish.release.version)?.requires && line.includes("deferred: ");
      if (waitsForBundle) continue;
      if (!waitsForStaging && !/ (completed|reverted|paused|aborted)\b/.test(line))
        this.breach("5: a run does not end", line);
      const isFleetPaused = this.fleetPausedAt !== null && !wish.passesFleet;
      if (waitsForStaging || isFleetPaused || (wish.stop ?? wish.pausedAt ?? wish.badFile) !== null) continue;
      if (line.includes(" paused")) this.breach("5: a run stays paused, and nobody wants that", line);
      else for (const site of wish.sites) this.judgeArrival(site, wish.release);
    }
  }

  /** Nothing keeps the release of the file from this site. */
  private judgeArrival(site: string, release: Release): void {
    const history = this.history(site);
    const last = history.at(-1);
    if (isSame(last, release)) return;
    const { notFor } = this.facts.signed.get(release.version) ?? {};
    const hasFailed = history.some((held) => held.hasFailed && isSame(held, release));
    const hasReason = hasFailed || this.cannotRun(site, release);
    const detail = `${site} runs ${last === undefined ? "nothing" : name(last)}, not ${name(release)}`;
    if (!hasReason) this.breach("2: a site does not end on the version of the file", detail);
    else if (this.row(site).why === "-" && notFor !== site)
      this.breach("2: a site stays behind without a reason", detail);
  }

  private judgeText(): void {
    const { clusters, silent, shown, isAtRest } = this.facts;
    for (const site of clusters.keys()) {
      if (silent.has(site)) continue;
      const { text, condition, version, why } = this.row(site);
      const history = this.history(site);
      const last = history.at(-1);
      const wanted = [...this.wishes.values()].find(({ sites }) => sites.includes(site))?.release;
      const cannot =
        wanted !== undefined &&
        (this.facts.signed.get(wanted.version)?.requires || this.isBelowFloor(site, wanted.version));
      const isThere = wanted !== undefined && isSame(last, wanted) && last?.healthyAt != null;
      const hasFailed = history.some((held) => held.hasFailed) || cannot || this.returns.has(site);
      const newerThan = /newer version than (v\d+)/.exec(why)?.[1];
      if (version !== last?.version) this.breach("6: a site is shown with another version", text);
      if (condition === "healthy" && last?.healthyAt == null)
        this.breach("6: a site is shown as healthy, and is not", text);
      if (condition === "failed" && (isThere || !hasFailed))
        this.breach("6: a site is shown as failed, and is not", text);
      if (newerThan !== undefined && order(newerThan) >= order(last?.version ?? "v0"))
        this.breach("6: a site is shown as ahead, and is not", text);
      if (isAtRest && /^(installs|has installed|has not confirmed)/.test(why) && !cannot)
        this.breach("6: a site is shown as on its way, and is not", text);
    }
    for (const [rollout, { release, sites }] of this.wishes) {
      const line = shown.rollouts[rollout]?.split("\n")[0] ?? "";
      const heard = sites.filter((site) => !silent.has(site));
      const [, back, of] = /(\d+) of (\d+) back/.exec(line) ?? [];
      const notBack = heard.filter(
        (site) => isSame(this.returns.get(site)?.from, release) && !this.returns.get(site)?.isOptional,
      );
      if (back !== undefined && back === of && notBack.length > 0 && !line.includes("cannot go back"))
        this.breach("6: all sites are shown as back, and are not", `${notBack.join(", ")}: ${line}`);
      const [, version, healthy = 0] = / (v\d+) completed: (\d+) of/.exec(line) ?? [];
      const having = sites.filter((site) => silent.has(site) || this.history(site).at(-1)?.version === version);
      if (Number(healthy) > having.length) this.breach("6: more sites are shown with a version than run it", line);
    }
    if (/^paused /m.test(shown.fleet) !== (this.fleetPausedAt !== null))
      this.breach("6: the pause of the fleet is shown wrongly", "");
  }

  /** Up to now. */
  private history(site: string): Held[] {
    return (this.facts.clusters.get(site) ?? []).filter(({ at }) => at <= this.now);
  }

  /** By what the authors have signed. */
  private cannotRun(site: string, { version }: Release): boolean {
    const { notFor, requires = false } = this.facts.signed.get(version) ?? {};
    const isMigrated = this.history(site).some((held) => held.hasMigrated && order(held.version) > order(version));
    return notFor === site || requires || isMigrated || this.isBelowFloor(site, version);
  }

  private isBelowFloor(site: string, version: string): boolean {
    const committed = this.history(site).filter(({ healthyAt }) => healthyAt !== null);
    return committed.some((held) => order(version) < order(this.facts.signed.get(held.version)?.floor ?? "v0"));
  }

  /** Of `skerry site ls`. */
  private row(site: string): { text: string; condition: string; version: string | undefined; why: string } {
    const text = this.facts.shown.sites.split("\n").find((line) => line.startsWith(`${site} `)) ?? "";
    const [, condition = "", bundles = "", why = "-"] = text.split(/ {2,}/);
    return { text, condition, version: /^pos (v\d+)/.exec(bundles)?.[1], why };
  }

  private breach(kind: string, detail: string): void {
    this.breaches.push({ kind, detail });
  }
}
