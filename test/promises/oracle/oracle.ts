/**
 * The promises of docs/reference/rollout-rules.md. This folder imports nothing from outside it.
 */
import type { Step } from "./admission.ts";
import { skipsFrom } from "./climbing.ts";
import { judgeRecovery, judgeRest } from "./ends.ts";
import { type Breach, type Facts, IN_FLIGHT_MS, name } from "./facts.ts";
import { eventsOf, follow, replay } from "./follow.ts";
import { judgeOpenings } from "./gates.ts";
import { Past } from "./past.ts";
import { isDetour, judgeTwins } from "./properties.ts";
import { judgeDeed } from "./requests.ts";
import { judgePace, judgeStep, type Start } from "./steps.ts";
import { judgeTexts } from "./truth.ts";

export interface Verdict {
  breaches: Breach[];
  /** More of them, if people have done all that they can to finish the rollout. */
  afterRecovery: Breach[];
  /** What people want now, without times. */
  wanted: string;
}

/** Follows what people did and what clusters took, in the order of time. */
export function judge(facts: Facts): Verdict {
  const past = new Past(facts);
  const breaches: Breach[] = [...judgeOpenings(facts)];
  const starts: Start[] = [];
  for (const event of eventsOf(facts)) {
    past.now = event.at;
    breaches.push(...("did" in event ? judgeDeed(past, event) : judgeMove(past, event, starts)));
    follow(past, event);
  }
  past.now = facts.now;
  breaches.push(...(facts.isAtRest ? [...judgeRest(past), ...judgeTwins(past)] : []), ...judgeTexts(past));
  return { breaches, afterRecovery: [...judgeRecovery(past)], wanted: withoutTimes(past.intent) };
}

function* judgeMove(past: Past, step: Step, starts: Start[]): Generator<Breach> {
  const detail = `${step.site} goes from ${name(step.earlier.at(-1))} to ${name(step.held)}`;
  const kind = judgeInTime(past, step, starts);
  if (kind !== null) yield { kind, detail };
  if (skipsFrom(past, step)) yield { kind: "11: a site gets a version whose `from` it does not meet", detail };
  if (isDetour(past, step) && isDetour(replay(past.facts, past.now - IN_FLIGHT_MS), step))
    yield { kind: "no detours: a site starts content that is neither candidate, stable nor its way back", detail };
}

/** A step is also right if it was right a moment ago, when its assignment left the hub. */
function judgeInTime(past: Past, step: Step, starts: Start[]): string | null {
  const ruling = judgeStep(past, step);
  if ("kind" in ruling)
    return "kind" in judgeStep(replay(past.facts, past.now - IN_FLIGHT_MS), step) ? ruling.kind : null;
  if (ruling.lane === null) return null;
  const start = { ...step, lane: ruling.lane };
  const kind = judgePace(past, start, starts);
  starts.push(start);
  return kind;
}

export function withoutTimes(value: unknown): string {
  return JSON.stringify(value, (key, each: unknown) => {
    if (/^(at|since|from|until)$|At$/.test(key)) return each !== null;
    if (key === "files" || key === "unpassed") return undefined;
    return each instanceof Map || each instanceof Set ? [...(key === "passes" ? each.keys() : each)] : each;
  });
}
