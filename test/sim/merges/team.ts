/** A team whose merges are numbered changes. Each change is a ConfigMap of its own. */

import { chooseMoves, startPlanning } from "../../../cli/plan/choose-moves.ts";
import type { Promotion } from "../../../shared/promotion/decide.ts";
import { parseWaitingFile, waitingPath } from "../../../shared/promotion/waiting-file.ts";
import type { ModelFleet } from "../releases/model-fleet.ts";
import { type Conditions, Pipeline, type Planned } from "./pipeline.ts";
import {
  editOfSettings,
  FIRST_SETTINGS,
  rolloutPath,
  type Settings,
  type Shape,
  versionIn,
  withLine,
} from "./sources.ts";
import { namesToAccept } from "./stage.ts";

export interface Version {
  version: string;
  /** This is the place of the version on the bundle's branch. */
  number: number;
  content: readonly number[];
}

export class Team {
  /** Lists the changes that the folder has. */
  content: number[] = [];
  readonly rollouts: readonly string[];
  readonly #pipeline: Pipeline;
  readonly #versions = new Map<string | undefined, Version>();
  #settings = FIRST_SETTINGS;
  #merges = 0;
  #lastJob: Planned | undefined;
  #lastSituation = "";

  /** The fleet must have completed the first version of `pos` in these rollouts. */
  constructor(fleet: ModelFleet, shape: Shape) {
    this.rollouts = Object.keys(shape);
    this.#pipeline = new Pipeline(fleet, shape);
    this.#noteVersions();
  }

  /** Returns the number of the change. With `migrates`, sites need the newest version first. */
  merge({ migrates = false } = {}): number {
    this.#merges += 1;
    const change = this.#merges;
    const from = this.#pipeline.repository.versions[0]?.manifest.version;
    this.content.push(change);
    this.#change(`Change ${change}`, { [`note-${change}`]: `${change}`, ...(migrates && { job: `${change}`, from }) });
    return change;
  }

  revert(change: number): void {
    this.content = this.content.filter((each) => each !== change);
    this.#change(`Revert "Change ${change}"`, { [`note-${change}`]: undefined });
  }

  versionOf(name: string | undefined): Version | undefined {
    return this.#versions.get(name);
  }

  presentOf(rollout: string): Version {
    return this.versionOf(versionIn(this.#pipeline.read(rolloutPath(rollout)))) as Version;
  }

  waitingFor(rollout: string): Version[] {
    const { waiting = [] } = parseWaitingFile(this.#pipeline.read(waitingPath(rollout)) ?? "") ?? {};
    return waiting.flatMap(({ version }) => this.versionOf(version) ?? []);
  }

  /** A person writes the version into the files of these rollouts. */
  async write(rollouts: readonly string[], { version }: Version): Promise<void> {
    const pipeline = this.#pipeline;
    const files = rollouts
      .map(rolloutPath)
      .map((file) => [file, withLine(pipeline.read(file) ?? "", "version", version)] as const);
    pipeline.merge([{ message: `Start ${version}`, files: new Map(files) }]);
    await pipeline.link.poll();
  }

  /** Runs `skerry apply`. The team stands by its merges, so it accepts a change that was stopped. */
  async job(conditions: Conditions = {}): Promise<void> {
    const errorsOf = ({ notices }: Planned): string =>
      notices.flatMap(({ kind, text }) => (kind === "error" ? text : [])).join("\n");
    this.#lastJob = this.#pipeline.apply(conditions);
    const stopped = namesToAccept(errorsOf(this.#lastJob)).filter((name) => name.startsWith("reverted:"));
    if (stopped.length > 0) {
      this.#change("Keep the changes", { accept: [this.#settings["accept"] ?? [], ...stopped].flat().join(" ") });
      this.#lastJob = this.#pipeline.apply(conditions);
    }
    if (errorsOf(this.#lastJob) !== "") throw new Error(`a harmless change is refused: ${errorsOf(this.#lastJob)}`);
    this.#noteVersions();
    await this.#pipeline.link.poll();
  }

  /** Most hourly jobs find what the last one has found, and planning them all would take minutes. */
  async jobIfNeeded(): Promise<void> {
    const { repository, link } = this.#pipeline;
    const situation = JSON.stringify([repository.head.id, link.courses()]);
    if (situation !== this.#lastSituation) await this.job();
    this.#lastSituation = situation;
  }

  /** Returns what the last job has decided about the versions that wait. */
  promotions(): Promotion[] {
    const { state, request } = this.#lastJob as Planned;
    return chooseMoves(startPlanning(state, request)).ofFolders.flatMap(({ promotions }) => promotions);
  }

  #change(message: string, changes: Settings): void {
    const before = this.#settings;
    this.#settings = { ...before, ...changes };
    const files = editOfSettings(before, this.#settings, this.rollouts, this.#pipeline);
    this.#pipeline.merge([{ message, files }]);
  }

  #noteVersions(): void {
    for (const { manifest } of this.#pipeline.repository.versions) {
      const { version, seq: number, files } = manifest;
      if (this.#versions.has(version)) break;
      const notes = files.flatMap(({ path }) => /-note-(\d+)\.json$/.exec(path)?.[1] ?? []);
      this.#versions.set(version, { version, number, content: notes.map(Number).toSorted((a, b) => a - b) });
    }
  }
}
