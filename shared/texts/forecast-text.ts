import type { RunView } from "../contract/api/fleet.ts";
import type { Forecast, ForecastWait } from "../contract/api/forecast.ts";
import { atTime } from "./time-text.ts";

/** Each text continues "The run". */
const WAITS: Readonly<Record<ForecastWait, (wave: string | undefined) => string>> = {
  approval: (wave) => (wave === undefined ? "needs an approval" : `needs an approval of wave "${wave}"`),
  person: () => "needs a person",
  rollout: () => "has to wait for another rollout",
  sites: () => "has to wait for its updated sites to recover",
  mirror: () => "has to wait for the hub's mirror",
  window: (wave) => `has too few sites in wave "${wave}" whose window ever opens`,
};

/**
 * Says when the run can go on, such as `Wave "early" opens at 23:30 at the earliest, and the run
 * ends tomorrow at 23:30 at the earliest.` Returns null if the run waits only for its sites.
 */
export function forecastSentence(
  { forecast, opensAt }: Pick<RunView, "forecast" | "opensAt">,
  now: number,
): string | null {
  const sentences = [
    ...(opensAt === undefined ? [] : [`The next window opens ${atTime(opensAt, now)}.`]),
    ...(forecast === undefined ? [] : describeForecast(forecast, now)),
  ];
  return sentences.length === 0 ? null : sentences.join(" ");
}

/** Says how a person can cut the soak of a wave short. The text has no full stop. */
export function soonerAdvice(rollout: string, wave: string): string {
  return `To go on without the soak, run \`skerry rollout promote ${rollout} --wave ${wave} --reason TEXT\``;
}

export function waitText(waitsFor: Forecast["waitsFor"]): string {
  return WAITS[waitsFor?.kind as ForecastWait]?.(waitsFor?.wave) ?? "has to wait";
}

function describeForecast({ nextWave, end, waitsFor }: Forecast, now: number): string[] {
  const opens = nextWave && isAhead(nextWave.at, now) && `Wave "${nextWave.name}" opens ${earliest(nextWave.at, now)}`;
  if (end === null) {
    const wait = waitText(waitsFor);
    return [...(opens ? [`${opens}.`] : []), `The run ${wait}, so the time of its end is not known.`];
  }
  if (!isAhead(end, now)) return [];
  return [`${opens ? `${opens}, and the` : "The"} run ends ${earliest(end, now)}.`];
}

/**
 * Returns the nearest time for a table, such as `next wave at 23:40 at the earliest`, or null if
 * the run waits for no time.
 */
export function forecastClause({ forecast }: Pick<RunView, "forecast">, now: number): string | null {
  const [next = null, end = null] = [forecast?.nextWave?.at, forecast?.end];
  if (isAhead(next, now)) return `next wave ${earliest(next, now)}`;
  return isAhead(end, now) ? `ends ${earliest(end, now)}` : null;
}

function isAhead(at: string | null, now: number): at is string {
  return at !== null && Date.parse(at) > now;
}

function earliest(at: string, now: number): string {
  return `${atTime(at, now)} at the earliest`;
}
