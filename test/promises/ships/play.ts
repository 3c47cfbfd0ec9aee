import { AppError } from "../../../shared/errors.ts";
import { fleetAfter } from "../../hub/rollout/tables/events.ts";
import { nameOf } from "../../hub/rollout/tables/vocabulary.ts";
import type { Game } from "../explore-game.ts";
import { type Drive, Ship } from "./ship.ts";

/** The site `a` is the canary, `b` is online, and `c` is its twin on a ship. */
class Voyage {
  readonly fleet = fleetAfter("a opens, b opens, c opens, c leaves, north completes v1 half-present");
  readonly ship = new Ship(this.fleet.site("c"));
  readonly drives: Drive[] = [];
  readonly reports: (() => void)[] = [];
  /** Lists the versions that people have released and not reverted. */
  readonly good = [1];
  newest = 1;
  /** This many of the drives in the post are older than the last visit. */
  overtaken = 0;
  breach: string | null = null;

  play(...events: string[]): void {
    for (const event of [...events, "sites follow", "5m pass", "sites follow"]) this.fleet.play(event);
  }

  release({ needsStep = false, withPassword = false, waves = "" } = {}): void {
    if (this.newest === 5) return;
    const [from, number] = [this.versionOf("b"), ++this.newest];
    if (withPassword) this.setPassword();
    if (needsStep && from !== "v1") this.play(`v${number} is from ${from}`);
    this.play(`north names v${number} half-present${waves}`);
    this.good.push(number);
  }

  setPassword(): void {
    this.play("a has a new secret", "b has a new secret", "c has a new secret");
  }

  runs(id: string): string {
    return nameOf(this.fleet.site(id).disk.state?.running);
  }

  versionOf(id: string): string {
    return this.runs(id).replace(/#.*/, "");
  }

  visit(): () => void {
    this.ship.adopt(this.ship.writeDrive());
    const [twin, ship] = [this.runs("b"), this.runs("c")];
    const difference = `the ship runs ${ship}, and its twin ${twin}`;
    if (this.versionOf("b") !== this.versionOf("c")) this.breach ??= `another version: ${difference}`;
    else if (twin !== ship) this.breach ??= `other secrets: ${difference}`;
    this.overtaken = this.drives.length;
    return this.ship.writeReport();
  }

  deliver(): void {
    const [drive, before] = [this.drives.shift(), this.runs("c")];
    if (drive === undefined) return;
    this.ship.adopt(drive);
    if (this.overtaken-- > 0 && this.runs("c") !== before)
      this.breach ??= `an overtaken drive: it replaces ${before} by ${this.runs("c")}`;
  }
}

const ACTIONS: Readonly<Record<string, (voyage: Voyage) => void>> = {
  release: (voyage) => voyage.release(),
  "release with a step": (voyage) => voyage.release({ needsStep: true }),
  "release with a password": (voyage) => voyage.release({ withPassword: true }),
  "release to the canary": (voyage) => voyage.release({ waves: " soaking" }),
  promote: (voyage) => voyage.play("promote north --wave lab"),
  "set a password": (voyage) => voyage.setPassword(),
  rotate: (voyage) => {
    voyage.setPassword();
    voyage.play("start north --records-only");
  },
  revert: (voyage) => {
    const run = [...voyage.fleet.hub.runs.values()].at(-1);
    if (run?.id === "north-1") return;
    const before = voyage.versionOf("a");
    voyage.play("revert north");
    if (voyage.versionOf("a") !== before) voyage.good.pop();
  },
  "file goes back": (voyage) => {
    if (voyage.good.length < 2) return;
    voyage.good.pop();
    voyage.play(`north names v${voyage.good.at(-1)} half-present`);
  },
  visit: (voyage) => voyage.visit()(),
  "visit with the report in the post": (voyage) => voyage.reports.push(voyage.visit()),
  "report arrives": (voyage) => voyage.reports.shift()?.(),
  "drive is posted": (voyage) => voyage.drives.push(voyage.ship.writeDrive()),
  "drive arrives": (voyage) => voyage.deliver(),
};

export const SHIPS: Game<string> = {
  option: "--play-ship",
  scenes: [["report arrives"], ["report arrives", "release"], []],
  choices: [...Object.keys(ACTIONS), "revert", "visit with the report in the post"],
  play: async (actions) => {
    const voyage = new Voyage();
    for (const action of ["visit with the report in the post", ...actions, "visit"]) {
      try {
        ACTIONS[action]?.(voyage);
      } catch (error) {
        // The hub refuses some commands, such as a second revert.
        if (!(error instanceof AppError) || error.code !== "usage") throw error;
      }
      voyage.play();
    }
    return voyage.breach;
  },
};
