import type { ChangedSet } from "../../../hub/assignments/assignment-sets.ts";
import type { Plan } from "../../../hub/common/waves/plan.ts";
import type { Effect, Run } from "../../../hub/rollout/run.ts";
import { describeStatus } from "../../../hub/rollout/run-status.ts";
import type { RunTurn } from "./fake-hub.ts";

/** What the scripts in test/golden/rollout print. */

export function describePlan({ waves, left, doubly, own = [] }: Plan): string[] {
  return [
    ...waves.map(({ name, sites }) => `wave ${name}: ${sites.join(" ")}`),
    ...left.map(({ site, code, why }) => `excluded ${site}: ${code}, ${why}`),
    ...doubly.map(({ site, waves: names }) => `matches several waves ${site}: ${names.join(", ")}`),
    ...own.map(({ site, names }) => `own values ${site}: ${names.join(", ")}`),
  ];
}

export function describeTurn(
  { before, run, status, effects }: RunTurn,
  now: number,
  setNumbers: ReadonlyMap<string, number>,
): string[] {
  const { phase, plan } = run;
  const state = phase.kind === "rolling" ? `rolling ${plan.waves[phase.wave]?.name} ${phase.step}` : phase.kind;
  return [
    `+${now / 1000}s ${run.id} ${state} | ${describeStatus(status)}`,
    ...changedOutcomes(before, run).map((line) => `  ${line}`),
    ...effects.map((effect) => `  ${describeEffect(effect, run, setNumbers)}`),
  ];
}

function changedOutcomes(before: Run, after: Run): string[] {
  return [...after.sites].flatMap(([site, { outcome, code }]) => {
    const previous = before.sites.get(site)?.outcome ?? "joined";
    return previous === outcome ? [] : [`${site} ${previous} -> ${outcome}${code === null ? "" : ` (${code})`}`];
  });
}

export function describeEffect(effect: Effect, run: Run, setNumbers: ReadonlyMap<string, number>): string {
  if (effect.kind === "notice") return `notice ${effect.site === null ? "" : `${effect.site}: `}${effect.words}`;
  const words = [effect.kind, effect.site];
  if (effect.kind === "assign") {
    const { digest, given, version } = effect.target;
    if (digest !== run.target.digest) words.push(version);
    words.push(...Object.entries(given).map(([name, value]) => `${name}=${String(value)}`));
    if (effect.back) words.push("back");
  }
  if ((effect.kind === "assign" || effect.kind === "prepare") && effect.retry) words.push("again");
  return [...words, "as set", setNumbers.get(effect.site)].join(" ");
}

export function describeSites({ sites }: Run, sets: ReadonlyMap<string, ChangedSet>): string[] {
  return [...sites].map(([site, { outcome }]) => {
    const items = (sets.get(site)?.set.items ?? []).map(({ mode, version, run, wave, reportEvery, ended }) => {
      const every = reportEvery === undefined ? "" : ` every ${reportEvery}`;
      return `${mode === "run" ? "assigned" : "prepares"} ${version} by ${run}/${wave}${every}${ended ? ", ended" : ""}`;
    });
    return `${site} ${outcome} ${items.length === 0 ? "nothing assigned" : items.join(", ")}`;
  });
}
