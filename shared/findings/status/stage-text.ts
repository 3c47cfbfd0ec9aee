/** The page and `skerry` describe the stages of a bundle with these words. */
import type { BundleStages, Stage, StageState } from "../../contract/api/status.ts";
import { formatCount, type Label, PHASE } from "../../texts/labels.ts";
import { isOrAre } from "../../texts/site-health.ts";
import { atTime } from "../../texts/time-text.ts";

/** With more bundles than this, those that are up to date are only counted. */
const MAX_ROWS = 5;

/** The most urgent state comes first. */
const LABELS: Readonly<Record<StageState, Label>> = {
  failed: { text: "paused", icon: "cross", tone: "bad" },
  refused: { text: "file refused", icon: "cross", tone: "bad" },
  reverting: PHASE.reverting,
  stopped: { text: "stopped", icon: "bang", tone: "warn" },
  approval: { text: "needs an approval", icon: "bang", tone: "warn" },
  paused: { ...PHASE.paused, tone: "away" },
  rolling: PHASE.rolling,
  waiting: { text: "waiting", icon: "clock", tone: "none" },
  reverted: PHASE.reverted,
  aborted: PHASE.aborted,
  done: { ...PHASE.completed, text: "done" },
};

export function stageLabel({ state }: Stage): Label {
  return LABELS[state as StageState] ?? { text: state, icon: "question", tone: "unknown" };
}

function urgency({ state }: Stage): number {
  return Object.keys(LABELS).indexOf(state);
}

/** A bundle's row shows the version and the colour of this stage. */
export function leadingStage({ stages }: BundleStages): Stage {
  return stages.flat().reduce((best, stage) => (urgency(stage) < urgency(best) ? stage : best));
}

/**
 * Returns the bundles that get a row, with the most urgent first, and those that are only counted.
 */
export function splitUpToDate(bundles: readonly BundleStages[]): {
  rows: BundleStages[];
  upToDate: BundleStages[];
  summary: string;
} {
  const upToDate = bundles.length > MAX_ROWS ? bundles.filter(isUpToDate) : [];
  const rows = bundles
    .filter((each) => !upToDate.includes(each))
    .toSorted((a, b) => urgency(leadingStage(a)) - urgency(leadingStage(b)));
  const { length } = upToDate;
  const subject = rows.length === 0 ? `All ${length} bundles` : formatCount(length, "other bundle");
  return { rows, upToDate, summary: `${subject} ${isOrAre(length)} up to date` };
}

/** A version that has completed in staging, and is in no later file yet, is still on its way. */
function isUpToDate({ stages }: BundleStages): boolean {
  return stages.every((level, index) =>
    level.every(
      ({ state, version, waiting }) =>
        state === "done" &&
        waiting === undefined &&
        (stages[index - 1]?.some((before) => before.version === version) ?? true),
    ),
  );
}

/** The rollout `pos-north` is the stage `north` of the bundle `pos`. */
export function stageName({ rollout }: Stage, bundle: string): string {
  return rollout.startsWith(`${bundle}-`) ? rollout.slice(bundle.length + 1) : rollout;
}

/** For example: `done`, `120 of 1,500` or `50 of 2,996 (needs an approval)`. */
export function progressText(stage: Stage): string {
  const sum = (key: "done" | "all"): string =>
    stage.waves.reduce((count, wave) => count + wave[key], 0).toLocaleString("en");
  const [counts, { text }] = [`${sum("done")} of ${sum("all")}`, stageLabel(stage)];
  if (stage.state === "rolling") return sum("all") === "0" ? text : counts;
  return ["failed", "approval", "paused"].includes(stage.state) ? `${counts} (${text})` : text;
}

/** Says what each newer version of the bundle waits for, and how to start it now. */
export function waitingTexts({ stages }: BundleStages): string[] {
  const all = stages.flat();
  return all.flatMap(({ rollout, waiting }) => {
    const place = all.length > 1 ? `In rollout ${rollout}, ` : "";
    return waiting === undefined ? [] : `${place}${waiting.message} ${waiting.next}`;
  });
}

/** For example: `next step tomorrow at 04:00`. It is null if no stage waits for a time. */
export function nextText(stages: readonly Stage[], now: number): string | null {
  const [at] = stages.flatMap(({ nextAt }) => nextAt ?? []).toSorted();
  return at === undefined ? null : `next step ${atTime(at, now)}`;
}
