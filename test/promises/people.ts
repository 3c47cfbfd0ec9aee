import { AppError } from "../../shared/errors.ts";
import type { FleetVerb, SiteVerb } from "../../shared/run-verbs.ts";
import { CANARY, type Commit, type Deed, type Release, type RunVerb, type Signed } from "./oracle/facts.ts";
import { lastRuns, refusalOf } from "./terminal.ts";
import { named, type World } from "./world.ts";

export type Policy = "pause" | "revertAll";

export interface RolloutFile extends Release {
  sites: readonly string[];
  /** Left out: it has one wave. */
  soakMs?: number;
  after?: string;
  minSample?: number;
  comment?: string;
}

/** Enough for the hub and for fast sites to do all that follows at once from an action. */
const MOMENT_MS = 4_000;

/** Commits and commands. Each takes a moment, and is noted for the oracle. */
export class People {
  readonly world: World;
  /** By rollout: its contents in Git, oldest first. Null: it was deleted. */
  private readonly files = new Map<string, (RolloutFile | null)[]>();
  private readonly policy: Policy;
  private requests = 0;

  constructor(world: World, policy: Policy) {
    this.world = world;
    this.policy = policy;
  }

  history(rollout = "pos"): readonly (RolloutFile | null)[] {
    return this.files.get(rollout) ?? [];
  }

  /** Its last content, also if it is deleted now. */
  file(): RolloutFile {
    const found = this.history().findLast((file) => file !== null);
    if (found === undefined) throw new Error("there is no rollout file");
    return found;
  }

  /** The next commits have this change, too. */
  amend(change: Partial<RolloutFile>): void {
    this.files.set(
      "pos",
      this.history().map((file) => file && { ...file, ...change }),
    );
  }

  edit(change: Partial<RolloutFile>): Promise<void> {
    return this.push({ pos: { ...this.file(), ...change } });
  }

  release(signed: Signed = {}, crashesAt: readonly string[] = []): Promise<void> {
    const version = this.world.publish(signed);
    for (const site of crashesAt) this.world.crashes.add(`${site} ${version}`);
    return this.edit({ version });
  }

  async push(files: Readonly<Record<string, RolloutFile | null>> = {}): Promise<void> {
    const { world } = this;
    for (const [rollout, file] of Object.entries(files)) {
      this.files.set(rollout, [...this.history(rollout), file]);
      world.repository.commit(rollout, file && this.text(file), "ada");
    }
    world.hub.pollRepository();
    // The hub waits a second for more pushes.
    await world.pass(999);
    const commits: Commit[] = [];
    for (const [rollout, file] of Object.entries(files)) {
      if (file === null) world.note({ did: "delete", rollout });
      else {
        const { version, replicas, sites, after = null } = file;
        commits.push(
          world.note({ did: "commit", rollout, release: { version, replicas }, sites, after, refusal: null }),
        );
      }
    }
    await world.pass(MOMENT_MS - 999);
    for (const commit of commits) commit.refusal = refusalOf(world.hub.read(), commit.rollout);
  }

  rollout(verb: RunVerb, rollout = "pos"): Promise<void> {
    const { hub } = this.world;
    const run = lastRuns(hub.read()).find((each) => each.rollout === rollout)?.id ?? rollout;
    return this.command({ did: verb, rollout }, hub.act({ run, verb, ...this.signature() }));
  }

  fleet(verb: FleetVerb): Promise<void> {
    return this.command({ did: `fleet ${verb}` }, this.world.hub.actOnFleet({ verb, ...this.signature() }));
  }

  site(verb: SiteVerb, site: string): Promise<void> {
    const deed = verb === "retry" || verb === "redeploy" ? ({ did: `site ${verb}`, site } as const) : null;
    return this.command(deed, this.world.hub.actOnSite({ site, verb, ...this.signature() }));
  }

  revertSite(site: string): Promise<void> {
    const answer = this.world.hub.actOnSite({ site, verb: "revert", bundles: ["pos"], ...this.signature() });
    return this.command({ did: "site revert", site }, answer);
  }

  newRecord(site: string): Promise<void> {
    const { repository } = this.world;
    const record = repository.record(site);
    repository.sign({ ...record, number: record.number + 1 });
    this.world.site(site).agent.learn(repository.record(site));
    return this.push();
  }

  private signature(): { who: string; reason: string } {
    return { who: "kim", reason: `reason ${(this.requests += 1)}` };
  }

  private async command(deed: Deed | null, answer: Promise<unknown>): Promise<void> {
    const { world } = this;
    const index = world.deeds.length;
    if (deed !== null) world.note(deed);
    const refusal = answer.then(
      () => null,
      (error: unknown) => error,
    );
    await world.pass(MOMENT_MS);
    const error = await refusal;
    if (error === null) return;
    if (!(error instanceof AppError) || error.code === "internal") throw error;
    world.trace.note(`refused: ${error.message}`);
    if (deed !== null) world.deeds.splice(index, 1);
  }

  private text({ version, replicas, sites, soakMs, after, minSample = 1, comment = "" }: RolloutFile): string {
    const waves = [
      { name: "first", sites: { name: CANARY.site }, soak: `${(soakMs ?? 0) / 1000}s` },
      { name: "second", sites: named("NotIn", [CANARY.site, "last"]) },
    ];
    const file = {
      kind: "Rollout/v1",
      bundle: "pos",
      version,
      sites: named("In", sites),
      ...(replicas > 0 && { values: { REPLICAS: replicas } }),
      waves: [...(soakMs === undefined ? [] : waves), { name: "rest" }],
      quorum: "10%",
      // oxlint-disable-next-line unicorn/no-thenable -- the file's own key, and never a function
      failure: { over: "0%", minSample, then: this.policy },
      site: { deadline: "3m", offlineAfter: "20s", reportEvery: "10m" },
      ...(after !== undefined && { after: [{ rollout: after, soak: "20s" }] }),
    };
    return `# ${comment}\n${JSON.stringify(file)}\n`;
  }
}
