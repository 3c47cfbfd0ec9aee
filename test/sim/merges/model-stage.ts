/** This stage has the real planner and the hub's real decisions, but no Git, and only model sites. */

import type { Plan } from "../../../cli/plan/plan.ts";
import { planLines, stepLines } from "../../../cli/plan/plan-text.ts";
import { AppError } from "../../../shared/errors.ts";
import { parseWaitingFile, waitingPath } from "../../../shared/promotion/waiting-file.ts";
import { ModelFleet } from "../releases/model-fleet.ts";
import type { ModelSite } from "../releases/model-site.ts";
import { HOUR, MIN } from "../releases/world.ts";
import { type Conditions, Pipeline } from "./pipeline.ts";
import type { Edit, Version } from "./repository.ts";
import { rolloutPath, type Shape, versionIn } from "./sources.ts";
import { type Command, marksIn, type Scene, type SeenRollout, type Stage } from "./stage.ts";

/** This is the deadline in the bundle's sources. */
const DEADLINE_MS = 20_000;

export interface Layout {
  shape: Shape;
  /** Has the label `env` of each site. The rollout `pos` has all sites that `staging` lacks. */
  sites: readonly string[];
}

export function rolloutOfSite({ shape }: Layout, env: string): string {
  return env in shape ? env : "pos";
}

export class ModelStage implements Stage {
  readonly fleet: ModelFleet;
  readonly pipeline: Pipeline;
  readonly #layout: Layout;
  readonly #ran = new Map<ModelSite, string[][]>();
  readonly #marks = new Map<string, string[]>();

  constructor(layout: Layout) {
    const { shape, sites } = layout;
    this.#layout = layout;
    this.fleet = new ModelFleet(
      sites.map((env) => ({ env })),
      { holdForMs: 0, deadlineMs: DEADLINE_MS },
    );
    const first = Object.entries(shape).map(([name, { sites: selector = {} }]) => [name, { sites: selector }]);
    this.fleet.release("pos", Object.fromEntries(first));
    for (let ticks = 0; ticks < 2; ticks += 1) this.fleet.tick(MIN);
    this.pipeline = new Pipeline(this.fleet, shape);
    for (const site of this.fleet.sites.values()) {
      site.works = (_bundle, version) => {
        this.#noteRun(site);
        return this.#find(version).manifest.images.every(({ ref }) => !ref.endsWith("crash"));
      };
    }
  }

  read(path: string): string | undefined {
    return this.pipeline.read(path);
  }

  async plan(edits: readonly Edit[], conditions: Conditions = {}): Promise<string> {
    return planLines(this.pipeline.plan(edits, conditions), { steps: [], notices: [] }).join("\n");
  }

  async merge(edits: readonly Edit[]): Promise<void> {
    this.pipeline.merge(edits);
  }

  async apply(conditions: Conditions = {}): Promise<string> {
    return outputOf(this.pipeline.apply(conditions));
  }

  async release(files: Edit["files"], conditions: Conditions = {}, version?: string): Promise<string> {
    return outputOf(this.pipeline.release(files, conditions, version));
  }

  async command(command: Command): Promise<boolean> {
    const { hub } = this.fleet;
    try {
      if (command.verb === "revert") hub.revertBundle(undefined, "ada");
      else {
        const { stage, plan } = hub.run(command.rollout);
        const wave = command.verb === "promote" && stage.kind === "rolling" ? plan.waves[stage.wave]?.name : undefined;
        hub.command(command.rollout, { verb: command.verb, wave, who: "ada", reason: "a test" });
      }
      return true;
    } catch (error) {
      if (error instanceof AppError) return false;
      throw error;
    }
  }

  /** Two people approve the run. Returns false if it needs no approval. */
  approve(rollout: string): boolean {
    try {
      for (const who of ["bob", "cleo"]) this.fleet.hub.command(rollout, { verb: "approve", who, reason: "a test" });
      return true;
    } catch (error) {
      if (error instanceof AppError) return false;
      throw error;
    }
  }

  /** A site needs two more cycles to give up a version, and to report that it is healthy again. */
  async settle(): Promise<void> {
    await this.#tick(5000);
    const isBusy = (site: ModelSite): boolean => site.dueAt === 0;
    for (let ticks = 0; ticks < 8 && this.fleet.sites.values().some(isBusy); ticks += 1) await this.#tick(DEADLINE_MS);
  }

  /** The steps grow, because the first hours of a run decide most. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms;) {
      const step = Math.min(ms - passed, Math.max(HOUR, 4 * passed));
      passed += step;
      await this.#tick(step);
    }
    await this.settle();
  }

  async look(): Promise<Scene> {
    const sites = [...this.fleet.sites].map(([id, site], index) => {
      this.#noteRun(site);
      const ran = this.#ran.get(site) ?? [];
      this.#ran.delete(site);
      return {
        id,
        rollout: rolloutOfSite(this.#layout, this.#layout.sites[index] ?? ""),
        isOnline: site.isOnline,
        ran,
      };
    });
    return {
      versions: this.pipeline.repository.versions.map(({ manifest }) => manifest.version),
      rollouts: Object.keys(this.#layout.shape).map((name) => {
        const { target, phase, spec } = this.fleet.hub.run(name);
        const run = { version: target.version, phase: phase.kind, isEmergency: spec.lane === "emergency" };
        return seenRollout(this, name, run);
      }),
      sites,
    };
  }

  async #tick(ms: number): Promise<void> {
    await this.pipeline.link.poll();
    this.fleet.tick(ms);
  }

  #find(version: string): Version {
    return this.pipeline.repository.find(version) as Version;
  }

  /** The objects of a site are those of its version, with the variables replaced. */
  #noteRun(site: ModelSite): void {
    const { version = "", values = {} } = site.bundles.get("pos")?.assignment ?? {};
    const marks = this.#marks.getOrInsertComputed(`${version} ${JSON.stringify(values)}`, () => {
      const { files, manifest } = this.#find(version);
      const text = files.map(({ bytes }) => String(bytes)).join();
      const valueOf = (name: string): string => String(values[name] ?? manifest.variables?.[name]?.default);
      return marksIn(text.replaceAll(/\$\{(\w+)\}/g, (_, name: string) => valueOf(name)));
    });
    const ran = this.#ran.getOrInsert(site, []);
    if (ran.at(-1) !== marks) ran.push(marks);
  }
}

export function seenRollout(main: Pick<Stage, "read">, name: string, run: SeenRollout["run"]): SeenRollout {
  const text = main.read(rolloutPath(name)) ?? "";
  const { waiting = [] } = parseWaitingFile(main.read(waitingPath(name)) ?? "") ?? {};
  return { name, text, version: versionIn(text), waiting: waiting.map(({ version }) => version), run };
}

function outputOf({ steps, notices }: Plan): string {
  return [...notices.map(({ kind, text }) => `${kind}: ${text}`), ...steps.flatMap((step) => stepLines(step))].join(
    "\n",
  );
}
