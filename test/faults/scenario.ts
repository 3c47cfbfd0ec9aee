import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { waitUntil } from "../support/wait.ts";
import { type Orders, type Point, readTally, type Tally } from "./killing-journal.ts";
import type { ProgramName, Victim, Victims } from "./victims.ts";

const STOP_WITHIN_MS = 30_000;

export interface Played {
  /** Descriptions of what was lost. */
  lost: string[];
  /** How many kills happened before the story ended. */
  killed: number;
  /** From the processes that were not killed. */
  tally: Tally;
}

export interface Scenario {
  program: ProgramName;
  story: string;
  /**
   * Plays the whole story. The program is killed at each of `kills` in turn, and started again
   * after each.
   */
  play(victims: Victims, kills: readonly Point[]): Promise<Played>;
}

/** Runs one program during a story, and starts it again after each kill. */
export class Lives {
  readonly tally: Tally = {};
  killed = 0;
  /** Set when the program ended without a kill or a signal. */
  failure: string | null = null;
  private readonly start: (orders: Orders) => Victim;
  private readonly resume: () => Victim;
  private readonly tallyFile: string;
  private readonly kills: Point[];
  private victim: Victim | null = null;
  private stopping = false;

  /** `start` runs a process that can be killed. `resume` continues without kills. */
  constructor(dir: string, kills: readonly Point[], start: (orders: Orders) => Victim, resume: () => Victim) {
    this.tallyFile = join(dir, "tally.json");
    this.kills = [...kills];
    this.start = start;
    this.resume = resume;
  }

  begin(): void {
    const kill = this.kills.shift() ?? null;
    const victim = kill === null && this.killed > 0 ? this.resume() : this.start({ tallyFile: this.tallyFile, kill });
    this.victim = victim;
    void victim.ended.then((how) => {
      if (how === "SIGKILL") this.killed += 1;
      if (this.stopping) return;
      if (how === "SIGKILL") this.begin();
      else this.failure = `ended with ${how}`;
    });
  }

  /** Stops the program. Returns false where it was killed while it stopped. */
  async end(): Promise<boolean> {
    const { victim } = this;
    if (victim === null) return true;
    this.stopping = true;
    this.victim = null;
    const how = await Promise.race([victim.stop(), setTimeout(STOP_WITHIN_MS, null, { ref: false })]);
    this.stopping = false;
    if (how === null) throw new Error(`it does not end within ${STOP_WITHIN_MS / 1000} s of SIGTERM`);
    if (how !== "0") return false;
    // A program inside of this process writes no tally.
    if (!existsSync(this.tallyFile)) return true;
    for (const [place, count] of Object.entries(readTally(this.tallyFile))) {
      this.tally[place] = (this.tally[place] ?? 0) + count;
    }
    return true;
  }

  /** Like `end`, but starts the program again where it was killed while it stopped. */
  async endOrRestart(): Promise<boolean> {
    if (await this.end()) return true;
    this.begin();
    return false;
  }
}

const LOOK_MS = 20;
const PATIENCE_MS = 120_000;

/** Waits until `holds` is true. Throws `what` after two minutes, or when the program has ended. */
export async function untilTrue(
  what: string,
  lives: Pick<Lives, "failure">,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  const isOver = async () => {
    if (await holds()) return true;
    if (lives.failure !== null) throw new Error(`${what}: it ${lives.failure}`);
    return false;
  };
  await waitUntil(isOver, what, { withinMs: PATIENCE_MS, everyMs: LOOK_MS });
}
