import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { runViews } from "../../../hub/views/fleet/fleet-view.ts";
import type { HubPort } from "../../../hub/views/snapshot.ts";
import type { Forecast } from "../../../shared/contract/api/forecast.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import { planForecast, plannedTarget } from "../../../shared/waves/plan-forecast.ts";
import type { SimContext } from "../sim-context.ts";
import { MINUTE } from "../story-context.ts";

const LOOK_EVERY_MS = 20_000;
/** No wave can have this name. */
const END = "the end";

/** Keeps each time that people were told, and compares it with when the wave opens or the run ends. */
export class ForecastChecker {
  private readonly context: SimContext;
  private readonly hub: HubPort;
  private readonly isExact: boolean;
  private told: { step: string; at: number; by: string }[] = [];

  constructor(context: SimContext, hub: HubPort, isExact: boolean) {
    this.context = context;
    this.hub = hub;
    this.isExact = isExact;
  }

  /** Call this before the file is pushed. */
  follow(id: string, text: string, onEnd: () => void): void {
    const { hub, context } = this;
    const bytes = Buffer.from(text);
    const { spec } = openRolloutFile(bytes, "pos.yaml");
    const fleet = exportFleet(hub.read());
    const target = plannedTarget(spec, fleet);
    const plan = createPlan(spec, target, hub.read().members, sha256Hex(bytes));
    this.keep(planForecast(spec, target, plan, fleet, context.queue.now), "the plan", id);

    const unsubscribe = hub.subscribe(() => {
      const { stage } = hub.read().runs.find(({ run }) => run.id === id)?.run ?? {};
      if (stage?.kind === "rolling")
        this.compare(
          plan.waves.slice(0, stage.wave + 1).map(({ name }) => name),
          id,
        );
      if (stage?.kind !== "completed") return;
      this.compare([...plan.waves.map(({ name }) => name), END], id);
      unsubscribe();
      onEnd();
    });
    const look = (): void => {
      const snapshot = hub.read();
      const [view] = runViews(
        snapshot.runs.flatMap(({ run }) => (run.id === id ? run : [])),
        snapshot,
      );
      if (view?.phase === "completed") return;
      if (view !== undefined) this.keep(view.forecast, `the run at ${formatTimestamp(snapshot.now)}`, id);
      context.queue.after(LOOK_EVERY_MS, look);
    };
    look();
  }

  private keep(forecast: Forecast | undefined, by: string, id: string): void {
    if (forecast?.end == null) return this.context.checker.fail("forecast", `${by} gives no time`, [id]);
    this.told.push({ step: END, at: Date.parse(forecast.end), by });
    if (forecast.nextWave?.at)
      this.told.push({ step: forecast.nextWave.name, at: Date.parse(forecast.nextWave.at), by });
  }

  /** The steps in `reached` have happened by now. */
  private compare(reached: readonly string[], id: string): void {
    const { now } = this.context.queue;
    for (const { step, at, by } of this.told.filter((each) => reached.includes(each.step))) {
      if (at <= now && (!this.isExact || Math.floor(now / MINUTE) - at / MINUTE <= 1)) continue;
      const words = `${by} gave ${formatTimestamp(at)} for ${step}, which came at ${formatTimestamp(now)}`;
      this.context.checker.fail("forecast", words, [id]);
    }
    this.told = this.told.filter(({ step }) => !reached.includes(step));
  }
}
