import type { RunCommand } from "../../hub/people/commands.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { secretsOf, withSecrets } from "../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../shared/errors.ts";
import type { FleetVerb, SiteVerb } from "../../shared/run-verbs.ts";
import { NOW } from "../support/fleet.ts";
import type { Commit, Deed, Restore, RolloutFile, RunVerb, Signed } from "./oracle/facts.ts";
import { CLOSED, type Policy, rolloutText } from "./rollout-text.ts";
import { SELECTED } from "./scenes.ts";
import { lastRuns, refusalOf, show } from "./terminal.ts";
import type { World } from "./world.ts";

/** Enough for the hub and for fast sites to do all that follows at once from an action. */
const MOMENT_MS = 4_000;
/** Enough for the hub to answer a command. */
const ANSWER_MS = 9;

export interface Variant {
  /** The sequence is played as if this rollout did not exist. */
  without?: string;
  /** People really rename and split their files. */
  reorganizes?: boolean;
}

/** One of the files among which people have divided a rollout. */
interface Part {
  name: string;
  /** The file selects only these of the rollout's sites. Left out: it selects all of them. */
  only?: readonly string[] | undefined;
}

/** Commits and commands. Each takes a moment, and is noted for the oracle. */
export class People {
  readonly world: World;
  /** What the next version of `pos` is signed with. */
  nextSigned: Signed = {};
  /** By rollout: its contents in Git, oldest first. Null: it was deleted. */
  private readonly files = new Map<string, (RolloutFile | null)[]>();
  private readonly policy: Policy;
  /** The hub gets no commit and no command for this rollout, but they take their time. */
  private readonly absent: string | undefined;
  /** If this is false, people only spend the time of a reorganization, and leave their files. */
  private readonly reorganizes: boolean;
  /** By rollout: the files that have taken the place of its first file. */
  private readonly parts = new Map<string, readonly Part[]>();
  private reorganizations = 0;
  private requests = 0;
  /** The last command, if the hub has accepted it, and people have done nothing since. */
  private last: { did: Deed["did"]; send(): Promise<unknown> } | null = null;

  constructor(world: World, policy: Policy, { without, reorganizes = false }: Variant = {}) {
    this.absent = without;
    this.reorganizes = reorganizes;
    this.world = world;
    this.policy = policy;
  }

  history(rollout = "pos"): readonly (RolloutFile | null)[] {
    return this.files.get(rollout) ?? [];
  }

  /** Its last content, also if it is deleted now. */
  file(rollout = "pos"): RolloutFile {
    const found = this.history(rollout).findLast((file) => file !== null);
    if (found === undefined) throw new Error(`there is no file of the rollout ${rollout}`);
    return found;
  }

  /** The next commits have this change, too. */
  amend(change: Partial<RolloutFile>, rollout = "pos"): void {
    this.files.set(
      rollout,
      this.history(rollout).map((file) => file && { ...file, ...change }),
    );
  }

  edit(change: Partial<RolloutFile>, rollout = "pos"): Promise<void> {
    return this.push({ [rollout]: { ...this.file(rollout), ...change } });
  }

  /** If the file waits for staging, the same commit names the version there, too. */
  release(signed: Signed = {}, crashesAt: readonly string[] = []): Promise<void> {
    const version = this.world.publish({ ...this.nextSigned, ...signed });
    this.nextSigned = {};
    for (const site of crashesAt) this.world.crashes.add(`${site} ${version}`);
    const { after } = this.file();
    const staging = after === undefined ? {} : { [after]: { ...this.file(after), version } };
    return this.push({ ...staging, pos: { ...this.file(), version } });
  }

  releaseBase(): Promise<void> {
    const version = this.world.publish({}, "base");
    return this.push({ base: { bundle: "base", version, replicas: 0, sites: SELECTED } });
  }

  /** `others`: what else the commit does. */
  async push(files: Readonly<Record<string, RolloutFile | null>> = {}, others: readonly Deed[] = []): Promise<void> {
    const { world } = this;
    this.last = null;
    for (const [rollout, file] of Object.entries(files)) {
      this.files.set(rollout, [...this.history(rollout), file]);
      if (rollout !== this.absent) this.write(rollout, file);
    }
    world.hub.pollRepository();
    // The hub waits a second for more pushes.
    await world.pass(999);
    for (const deed of others) world.note(deed);
    const commits: Commit[] = [];
    for (const [rollout, file] of Object.entries(files)) {
      if (rollout === this.absent) continue;
      if (file === null) world.note({ did: "delete", rollout });
      else commits.push(world.note({ did: "commit", rollout, file, refusal: null }));
    }
    await world.pass(MOMENT_MS - 999);
    for (const commit of commits) commit.refusal = refusalOf(world.hub.read(), commit.rollout);
  }

  /**
   * Replaces the files of a rollout with a new file for each group of sites, or with one for all of
   * them. Later commits and commands go to all new files. Before the last wait, both files exist.
   */
  async reorganize(rollout: string, groups: readonly Part["only"][], { copiesFirst = false } = {}): Promise<void> {
    const { world, reorganizes } = this;
    const old = this.partsOf(rollout);
    const parts = groups.map((only) => ({ name: `${rollout}${(this.reorganizations += 1)}`, only }));
    if (reorganizes) {
      this.parts.set(rollout, parts);
      this.write(rollout, this.file(rollout));
    }
    if (copiesFirst) await this.push();
    for (const { name } of reorganizes ? old : []) world.repository.commit(name, null, "ada");
    await this.push();
  }

  /**
   * Gives these sites new records. A label says that a site is closed, and no file selects such a
   * site.
   */
  newRecords(sites: readonly string[], { isClosed }: { isClosed?: boolean } = {}): Promise<void> {
    const deeds = sites.map((site) =>
      this.signNext(site, ({ labels }) => ({
        labels: isClosed === undefined ? labels : { name: site, ...(isClosed && CLOSED) },
      })),
    );
    return this.push({}, deeds);
  }

  move(site: string, region: string): Promise<void> {
    const record = this.signNext(site, ({ labels }) => ({ labels: { ...labels, region } }));
    return this.push({}, [record, { did: "label", site, region }]);
  }

  /** As `skerry secret set`, for all sites. */
  setSecret(isNoReturn: boolean): Promise<void> {
    const { world } = this;
    const secret = secretsOf({ values: world.valuesOfNewSites }).number + 1;
    const withPassword = (values: SiteRecord["values"], floor: number | undefined) => {
      const password = { entry: `entry-${secret}`, sealed: `password ${secret}` };
      const pos = { ...(floor !== undefined && { floor }), values: { DB_PASSWORD: password } };
      return withSecrets(values, { number: secret, bundles: { pos } });
    };
    world.valuesOfNewSites = withPassword({}, undefined);
    const deeds = [...world.sites.keys()].map((site) =>
      this.signNext(site, (record) => ({
        values: withPassword(record.values, isNoReturn ? record.number + 1 : secretsOf(record).bundles["pos"]?.floor),
      })),
    );
    return this.push({}, [...deeds, { did: "secret set", secret, isNoReturn }]);
  }

  rollout(verb: RunVerb, rollout = "pos", { isLimited = false } = {}): Promise<void> {
    const { world } = this;
    const preview = verb === "revert" ? world.hub.previewRollback(this.lastRun(rollout)) : null;
    const leftOut = preview?.left.map(({ site }) => site);
    // Whoever has started a run cannot approve it.
    const request = {
      verb,
      isLimited,
      ...this.signature(),
      ...(verb === "approve" && { wave: "first", who: "bob" }),
    };
    return this.command({ did: verb, rollout, isLimited, ...(leftOut && { leftOut }) }, this.sender(rollout, request));
  }

  /** As `skerry rollout start --records-only`. */
  startRecords(rollout = "pos"): Promise<void> {
    const request = { verb: "start", recordsOnly: true, ...this.signature() } as const;
    return this.command({ did: "start records", rollout }, this.sender(rollout, request));
  }

  skip(site: string, rollout: string): Promise<void> {
    const request = { verb: "skip", site, ...this.signature() } as const;
    return this.command({ did: "skip", rollout, site }, this.sender(rollout, request));
  }

  fleet(verb: FleetVerb): Promise<void> {
    const request = { verb, ...this.signature() };
    return this.command({ did: `fleet ${verb}` }, () => this.world.hub.actOnFleet(request));
  }

  freeze(inMs: number, forMs: number): Promise<void> {
    const { world } = this;
    const [from, until] = [world.now + inMs, world.now + inMs + forMs];
    const dates = { ...(inMs > 0 && { from: NOW + from }), until: NOW + until };
    const request = { verb: "pause", ...dates, ...this.signature() } as const;
    return this.command({ did: "freeze", from, until }, () => world.hub.actOnFleet(request));
  }

  site(verb: Exclude<SiteVerb, "sync"> | "revert", site: string): Promise<void> {
    const request = { site, verb, ...(verb === "revert" && { bundles: ["pos"] }), ...this.signature() };
    const { dark, darkSince } = this.world.site(site).agent;
    const absence = dark && { awaySince: darkSince - NOW };
    return this.command({ did: `site ${verb}`, site, ...absence }, () => this.world.hub.actOnSite(request));
  }

  mayHaveHolds(): boolean {
    return this.mayBeHeld().length > 0;
  }

  async releaseHolds(): Promise<void> {
    for (const site of this.mayBeHeld()) await this.site("release", site);
  }

  async loseHub(did: Restore["did"]): Promise<void> {
    const { world } = this;
    this.last = null;
    world.loseHub(did);
    const { refusals } = world.note<Restore>({ did, refusals: {} });
    await world.pass(10_000);
    for (const rollout of this.files.keys()) refusals[rollout] = refusalOf(world.hub.read(), rollout);
  }

  canRepeat(): boolean {
    return this.last !== null;
  }

  /** Sends the last command again, as after a lost answer. */
  async repeat(): Promise<void> {
    const { world, last } = this;
    if (last === null) return;
    const before = await show(world.hub);
    const answer = errorOf(last.send());
    await world.pass(ANSWER_MS);
    const after = await show(world.hub);
    const deed = world.note<Deed & { did: "repeat" }>({
      did: "repeat",
      request: last.did,
      refusal: null,
      before,
      after,
    });
    await world.pass(MOMENT_MS - ANSWER_MS);
    deed.refusal = refusalIn(await answer);
  }

  /** A restore can bring back a hold that people had released. */
  private mayBeHeld(): string[] {
    const { deeds } = this.world;
    const restored = deeds.findLastIndex(({ did }) => did === "restore");
    const isReleasedAfter = (site: string, index: number) =>
      deeds.slice(Math.max(index, restored)).some((deed) => deed.did === "site release" && deed.site === site);
    const sites = deeds.flatMap((deed, index) =>
      deed.did === "site hold" && !isReleasedAfter(deed.site, index) ? deed.site : [],
    );
    return [...new Set(sites)];
  }

  private partsOf(rollout: string): readonly Part[] {
    return this.parts.get(rollout) ?? [{ name: rollout }];
  }

  private write(rollout: string, file: RolloutFile | null): void {
    for (const { name, only } of this.partsOf(rollout))
      this.world.repository.commit(name, file && rolloutText(file, this.policy, only), "ada");
  }

  private sender(rollout: string, request: Omit<RunCommand, "run">): () => Promise<unknown> {
    const runs = this.partsOf(rollout).map(({ name }) => this.lastRun(name));
    return () => Promise.all(runs.map((run) => this.world.hub.act({ ...request, run })));
  }

  private lastRun(rollout: string): string {
    return lastRuns(this.world.hub.read()).find((each) => each.rollout === rollout)?.id ?? rollout;
  }

  private signNext(site: string, change: (record: SiteRecord) => Partial<SiteRecord>): Deed {
    const before = this.world.repository.record(site);
    const record = { ...before, number: before.number + 1, ...change(before) };
    this.world.sign(record);
    return { did: "new record", site, number: record.number, isClosed: record.labels["state"] === CLOSED.state };
  }

  private signature(): { who: string; reason: string } {
    return { who: "kim", reason: `reason ${(this.requests += 1)}` };
  }

  private async command(deed: Deed, send: () => Promise<unknown>): Promise<void> {
    const { world } = this;
    const [index, at] = [world.deeds.length, world.now];
    world.note(deed);
    const answer = errorOf(send());
    await world.pass(MOMENT_MS);
    const words = refusalIn(await answer);
    this.last = words === null ? { did: deed.did, send } : null;
    if (words === null) return;
    world.trace.note(`refused: ${words}`);
    world.deeds[index] = { did: "refused", request: deed, words, at };
  }
}

/**
 * Null if the hub accepts the command. It never rejects, because time must pass before it is
 * awaited.
 */
function errorOf(answer: Promise<unknown>): Promise<unknown> {
  return answer.then(
    () => null,
    (error: unknown) => error,
  );
}

/** Why the hub has refused a command. Any other error is thrown. */
function refusalIn(error: unknown): string | null {
  if (error === null) return null;
  if (!(error instanceof AppError) || error.code === "internal") throw error;
  return error.message;
}
