import type { RunVerb } from "../../shared/run-verbs.ts";
import type { Game } from "./explore-game.ts";
import { DEADLINE_MS, type Fault, judgeArrival, judgeStart, SOUTH, WAVES } from "./oracle/containment.ts";
import { lastRuns } from "./terminal.ts";
import { named, World } from "./world.ts";

/** People release, merge and pause bad and good versions of `pos`, which runs next to `base`. */

const NORTH = WAVES.flat();
const STEP_MS = 4_000;
const REST_MS = 220_000;

class Play {
  readonly world = new World(false);
  readonly faults = new Map<string, ReadonlySet<Fault>>();
  readonly accepted = new Set<Fault>();
  pausedAt: number | null = null;
  labOffSince: number | null = null;
  isLabOffAccepted = false;
  /** A wave whose machines are switched off while it is open times out, which pauses its run. */
  mayHaveTimedOut = false;
  isBackendDown = false;
  breach: string | null = null;
  /** This is the version in the north's file. */
  version = "";
  #changes = 0;
  readonly #failedAt = new Map<string, number>();

  async begin(): Promise<void> {
    const { world } = this;
    world.bundles.push("base");
    void world.host.start();
    for (const site of [...NORTH, SOUTH]) world.join(site);
    await world.pass(STEP_MS);
    this.commit("base", { bundle: "base", version: world.publish({}, "base"), sites: {} });
    this.release([]);
    this.commitNorth("ada", 0);
    await this.pass(DEADLINE_MS + 4 * STEP_MS);
  }

  faultsOfFile(): Fault[] {
    return [...(this.faults.get(this.version) ?? [])];
  }

  publish(faults: readonly Fault[]): string {
    const { world } = this;
    const version = world.nextVersion();
    this.faults.set(version, new Set(faults));
    if (faults.includes("has no Pods")) world.repository.withoutPods.add(version);
    if (faults.includes("fails in the south")) world.crashes.add(`${SOUTH} ${version}`);
    return world.publish();
  }

  release(faults: readonly Fault[], author = "ada"): void {
    this.version = this.publish(faults);
    if (author !== "pipeline") this.pausedAt = null;
    this.accepted.delete("fails in the south");
    this.isLabOffAccepted = false;
    this.mayHaveTimedOut = this.labOffSince !== null;
    this.commitNorth(author);
    this.commitSouth(this.version);
  }

  commitNorth(author: string, soakSeconds = 50): void {
    const waves = WAVES.slice(0, 2).map((sites, index) => ({
      name: `wave-${index}`,
      sites: named("In", sites),
      soak: `${(index + 1) * soakSeconds}s`,
    }));
    this.commit("north", { version: this.version, sites: named("In", NORTH), waves }, author);
  }

  commitSouth(version: string): void {
    this.commit("south", { version, sites: named("In", [SOUTH]) });
  }

  commit(rollout: string, file: object, author = "ada"): void {
    const site = { deadline: `${DEADLINE_MS / 1000}s`, offlineAfter: "20s", reportEvery: "15s" };
    const text = JSON.stringify({ kind: "Rollout/v1", bundle: "pos", waves: [], site, ...file });
    this.world.repository.commit(rollout, `# change ${(this.#changes += 1)}\n${text}`, author);
    this.world.hub.pollRepository();
  }

  /** Returns false if the hub refuses the command. */
  async command(verb: RunVerb, rollout: string, lacksSites = false): Promise<boolean> {
    const { hub } = this.world;
    const run = lastRuns(hub.read()).find((each) => each.rollout === rollout)?.id ?? "";
    const answer = Promise.allSettled([
      hub.act({ verb, run, who: "kim", reason: `${(this.#changes += 1)}`, lacksSites }),
    ]);
    await this.world.pass(9);
    return (await answer)[0].status === "fulfilled";
  }

  switchLab(isOn: boolean): void {
    this.labOffSince = isOn ? null : (this.labOffSince ?? this.world.now);
    this.mayHaveTimedOut ||= !isOn;
    this.isLabOffAccepted &&= !isOn;
    for (const site of WAVES[0]) {
      this.world.site(site).agent.darken(!isOn);
      if (isOn) this.world.site(site).agent.reconnect();
    }
  }

  async pass(ms: number): Promise<void> {
    const { world } = this;
    const isBaseDown = (site: string): boolean => world.site(site).base.isBroken();
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      const before = this.north();
      const isLabHarmed = WAVES[0].every(isBaseDown) && !WAVES[2].some(isBaseDown);
      await world.pass(STEP_MS);
      const moment = { ...this, now: world.now, failedAt: this.#failedAt, isLabHarmed };
      for (const [index, version = ""] of this.north().entries())
        if (version !== before[index])
          this.breach ??= judgeStart(NORTH[index] as string, before[index] ?? "", version, moment);
      for (const { version, nature } of world.site(SOUTH).pos.history)
        if (nature === "broken" && !this.#failedAt.has(version)) this.#failedAt.set(version, world.now);
      this.#playEffects();
    }
  }

  north(): (string | undefined)[] {
    return NORTH.map((site) => this.world.site(site).pos.history.at(-1)?.version);
  }

  #playEffects(): void {
    for (const { agent, pos, base } of this.world.sites.values()) {
      const isDown =
        this.isBackendDown || this.faults.get(pos.history.at(-1)?.version ?? "")?.has("harms base") === true;
      if (isDown === base.isBroken()) continue;
      // A simulated cluster breaks down only once, unless it forgets its repair.
      if (isDown) delete base.history.at(-1)?.repairedAt;
      agent.changeHealth("base", isDown ? "breakDown" : "repair");
    }
  }
}

const ACTIONS = {
  "release a fix": (play) => play.release([]),
  "merge a fix": (play) => play.release([], "pipeline"),
  "merge something else": (play) => play.release(play.faultsOfFile(), "pipeline"),
  "harm base": (play) => play.release(["harms base"]),
  "drop the Pods": (play) => play.release(["has no Pods"]),
  "fail in the south": (play) => play.release(["fails in the south"]),
  "fix the south": (play) => play.commitSouth(play.publish([])),
  "a customer reverts the south": (play) => play.command("revert", "south", true),
  "edit the file": (play) => play.commitNorth("ada"),
  pause: async (play) => {
    if (await play.command("pause", "north")) play.pausedAt ??= play.world.now;
  },
  resume: async (play) => {
    if (!(await play.command("resume", "north"))) return;
    // A person's pause is the first that `resume` ends.
    if (play.pausedAt === null) {
      for (const fault of play.faultsOfFile()) play.accepted.add(fault);
      play.isLabOffAccepted = play.labOffSince !== null;
    }
    play.pausedAt = null;
  },
  "the lab is switched off": (play) => play.switchLab(false),
  "the lab is switched on": (play) => play.switchLab(true),
  "the backend fails": async (play) => {
    play.isBackendDown = true;
    await play.pass(DEADLINE_MS + 3 * STEP_MS);
    play.isBackendDown = false;
  },
  "the hub restarts": async (play) => {
    play.world.host.crash(1_000);
    await play.pass(3 * STEP_MS);
  },
  wait: (play) => play.pass(68_000),
} satisfies Record<string, (play: Play) => unknown>;
type Action = keyof typeof ACTIONS;

export const BAD_CHANGES: Game<Action> = {
  option: "--play-bad-change",
  scenes: [
    ["harm base"],
    ["drop the Pods"],
    ["fail in the south"],
    ["release a fix", "pause", "merge something else"],
    ["release a fix", "wait", "the lab is switched off"],
    ["release a fix", "a customer reverts the south"],
  ],
  choices: [...(Object.keys(ACTIONS) as Action[]), "wait", "wait", "merge something else"],
  async play(actions) {
    const play = new Play();
    await play.begin();
    for (const action of actions) {
      await ACTIONS[action](play);
      await play.pass(STEP_MS);
    }
    await play.pass(REST_MS);
    if (play.faultsOfFile().length === 0 && play.pausedAt === null && !play.mayHaveTimedOut)
      play.breach ??= judgeArrival(play.version, play.north(), "a good release does not suffer");
    play.switchLab(true);
    await play.pass(STEP_MS);
    play.release([]);
    await play.pass(REST_MS);
    play.world.close();
    return play.breach ?? judgeArrival(play.version, play.north(), "a fix is never blocked");
  },
};
