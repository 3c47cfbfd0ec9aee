/** The rows of these tables give the real planner a fleet in memory, with the hub's real decisions. */

import { STAGED } from "../../sim/merges/drawn-month.ts";
import { ModelStage } from "../../sim/merges/model-stage.ts";
import type { Conditions } from "../../sim/merges/pipeline.ts";
import type { Edit } from "../../sim/merges/repository.ts";
import {
  editOfSettings,
  FIRST_SETTINGS,
  rolloutPath,
  type Settings,
  type Shape,
  withLine,
} from "../../sim/merges/sources.ts";
import { type Command, namesToAccept, type SeenRollout } from "../../sim/merges/stage.ts";
import { DAY } from "../../sim/releases/world.ts";

export const REVERT = 'Revert "Update the till"\n\nThis reverts commit 0123456789abcdef0123456789abcdef01234567.';
export const SILENT = { isHubSilent: true };

export interface Merge extends Conditions {
  message?: string;
  /** The merge also writes these lines into `rollouts/pos.yaml`. */
  lines?: Record<string, string>;
}

/** Each step is a line of a row. */
export type Step = (team: ScriptedTeam) => Promise<unknown>;

/** The sites run 1.1.0. s-0 is for staging, and s-1, s-2 and s-3 are production. */
export class ScriptedTeam {
  readonly stage: ModelStage;
  /** This is what the last command has printed. */
  output = "";
  readonly #rollouts: readonly string[];
  #settings = FIRST_SETTINGS;

  constructor(shape: Shape) {
    this.stage = new ModelStage({ shape, sites: ["staging", "prod", "prod", "prod"] });
    this.#rollouts = Object.keys(shape);
  }

  editOf(change: Settings, { message = "Update the till", lines = {} }: Merge = {}): Edit {
    const files = editOfSettings(this.#settings, { ...this.#settings, ...change }, this.#rollouts, this.stage);
    const file = rolloutPath("pos");
    let text = this.stage.read(file) ?? "";
    for (const [key, value] of Object.entries(lines)) text = withLine(text, key, value);
    return { message, files: files.set(file, text) };
  }

  async merge(change: Settings, options?: Merge): Promise<void> {
    await this.stage.merge([this.editOf(change, options)]);
    this.#settings = { ...this.#settings, ...change };
  }

  async accept(): Promise<void> {
    await this.merge({ accept: [this.#settings["accept"] ?? [], ...namesToAccept(this.output)].flat().join(" ") });
  }

  /** Returns the kinds of the refusals in the last output. */
  refusals(): string[] {
    return [...new Set(namesToAccept(this.output).map((name) => name.split(":")[0] ?? ""))];
  }

  async production(): Promise<SeenRollout> {
    return (await this.stage.look()).rollouts.at(-1) as SeenRollout;
  }

  /** Counts the sites that have the change with this mark now. */
  async sitesWith(mark: string): Promise<number> {
    return (await this.stage.look()).sites.filter(({ ran }) => ran.at(-1)?.includes(mark)).length;
  }
}

export async function play(steps: readonly Step[], shape: Shape = { pos: {} }): Promise<ScriptedTeam> {
  const team = new ScriptedTeam(shape);
  for (const step of steps) {
    await step(team);
    await team.stage.settle();
  }
  return team;
}

/** Production follows staging, and so finishes each run before it takes the next version. */
export function playStaged(steps: readonly Step[]): Promise<ScriptedTeam> {
  return play(steps, STAGED);
}

export function merge(change: Settings, options?: Merge): Step {
  return (team) => team.merge(change, options);
}

export function job(conditions?: Conditions): Step {
  return async (team) => {
    team.output = await team.stage.apply(conditions);
  };
}

/** The job runs before the hub has read the merge. */
export function ship(change: Settings, options?: Merge): Step {
  return async (team) => {
    await team.merge(change, options);
    await job(options)(team);
  };
}

export function plan(change: Settings, options?: Merge): Step {
  return async (team) => {
    team.output = await team.stage.plan([team.editOf(change, options)], options);
  };
}

export function release(change: Settings, options?: Conditions & { version?: string }): Step {
  return async (team) => {
    team.output = await team.stage.release(team.editOf(change).files, options, options?.version);
  };
}

/** Merges the names in the last refusal, and runs the job. */
export const accept: Step = async (team) => {
  await team.accept();
  await job()(team);
};

export function writeVersion(rollout: string, version: string): Step {
  return async ({ stage }) => {
    const file = rolloutPath(rollout);
    const files = new Map([[file, withLine(stage.read(file) ?? "", "version", version)]]);
    await stage.merge([{ message: `Give ${rollout} ${version}`, files }]);
  };
}

export const dayPasses: Step = (team) => team.stage.pass(DAY);

export function command(verb: Command["verb"]): Step {
  return async ({ stage }) => {
    if (!(await stage.command({ verb, rollout: "pos" } as Command))) throw new Error(`the hub has refused to ${verb}`);
  };
}

export const approve: Step = async ({ stage }) => {
  if (!stage.approve("pos")) throw new Error("the run needs no approval");
};

export function setOnline(site: string, isOnline: boolean): Step {
  return async ({ stage }) => Object.assign(stage.fleet.sites.get(site) ?? {}, { isOnline });
}
