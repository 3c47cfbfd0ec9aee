/** The six promises of docs/operate/rollout.md. Nothing in this folder imports anything from outside it. */
import { judgeRecovery, judgeRest } from "./ends.ts";
import { type Breach, type Facts, name } from "./facts.ts";
import { Past } from "./past.ts";
import { judgeRefusal, judgeStep, judgeStop } from "./steps.ts";
import { judgeTexts } from "./texts.ts";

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
  const breaches: Breach[] = [];
  const steps = [...facts.clusters].flatMap(([site, history]) =>
    history.map((held, index) => ({ at: held.at, site, held, from: history[index - 1] })),
  );
  for (const event of [...facts.deeds, ...steps].toSorted((a, b) => a.at - b.at)) {
    past.now = event.at;
    if ("held" in event) {
      const { site, from, held } = event;
      const kind = judgeStep(past, site, held);
      if (kind !== null) breaches.push({ kind, detail: `${site} goes from ${name(from)} to ${name(held)}` });
      continue;
    }
    if (event.did === "watch") {
      const kind = judgeStop(past, event.rollout, event.line);
      if (kind !== null) breaches.push({ kind, detail: event.line });
    }
    if (event.did === "commit") {
      const kind = judgeRefusal(past, event);
      if (kind !== null) breaches.push({ kind, detail: event.refusal ?? "" });
    }
    past.follow(event);
  }
  past.now = facts.now;
  breaches.push(...(facts.isAtRest ? judgeRest(past) : []), ...judgeTexts(past));
  const { wishes, returns, kept, asked, stopped, doubted, fleetPausedAt } = past;
  const all = [[...wishes], [...returns], [...kept], [...asked], [...stopped.keys()], [...doubted], { fleetPausedAt }];
  return { breaches, afterRecovery: [...judgeRecovery(past)], wanted: withoutTimes(all) };
}

export function withoutTimes(value: unknown): string {
  return JSON.stringify(value, (key, each: unknown) => (/^at$|At$/.test(key) ? each !== null : each));
}
