import type { ChangedSet } from "../../../hub/assignments/assignment-sets.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { noticesOf } from "../../../hub/rollout/status/notices.ts";
import { describeStatus } from "../../../hub/rollout/status/run-status.ts";
import type { RunState } from "../../../hub/rollout/step.ts";
import type { Plan } from "../../../shared/waves/plan.ts";
import type { SetChange } from "./tables/table-hub.ts";

/** What the scripts in test/golden/rollout print. */

export function describePlan({ waves, left, doubly, passedOver = [], own = [] }: Plan): string[] {
  return [
    ...waves.map(({ name, sites }) => `wave ${name}: ${sites.join(" ")}`),
    ...left.map(({ site, code, why }) => `excluded ${site}: ${code}, ${why}`),
    ...doubly.map(({ site, waves: names }) => `matches several waves ${site}: ${names.join(", ")}`),
    ...passedOver.map((site) => `passed over ${site}`),
    ...own.map(({ site, names }) => `own values ${site}: ${names.join(", ")}`),
  ];
}

/** `sets`: from `describeSet`. `commands`: the events of the commands since the last turn. */
export function describeTurn(
  before: Run,
  { run, heldBy, siteSummary }: RunState,
  now: number,
  sets: readonly string[],
  commands: readonly string[],
): string[] {
  const notices = noticesOf(before, run).map(({ site, message }) => (site === null ? message : `${site}: ${message}`));
  const order = new Map([...run.sites].map(([site], index) => [site, index]));
  const placeOf = (line: string) => order.get(line.split(" ")[1] ?? "") ?? 0;
  const { phase, plan } = run;
  const state = phase.kind === "rolling" ? `rolling ${plan.waves[phase.wave]?.name} ${phase.step}` : phase.kind;
  return [
    `+${now / 1000}s ${run.id} ${state} | ${describeStatus({ run, heldBy, siteSummary })}`,
    ...(siteSummary.excused ? [`  excused ${siteSummary.excused.join(" ")}`] : []),
    ...changedOutcomes(before, run).map((line) => `  ${line}`),
    ...sets.toSorted((a, b) => placeOf(a) - placeOf(b)).map((line) => `  ${line}`),
    ...[...commands, ...notices].map((words) => `  notice ${words}`),
  ];
}

function changedOutcomes(before: Run, after: Run): string[] {
  return [...after.sites].flatMap(([site, { outcome, code }]) => {
    const previous = before.sites.get(site)?.outcome ?? "joined";
    return previous === outcome ? [] : [`${site} ${previous} -> ${outcome}${code === null ? "" : ` (${code})`}`];
  });
}

/** How a new set differs from the one before it, in what it says in the name of this run. */
export function describeSet({ before, after }: SetChange, run: Run): string[] {
  const itemOf = (set: ChangedSet | undefined, wanted: string) => set?.set.items.find(({ mode }) => mode === wanted);
  const [was, is, item] = [before?.assigned["pos"], after.assigned["pos"], itemOf(after, "run")];
  const [prepared, prepares] = [itemOf(before, "prepare"), itemOf(after, "prepare")];
  const isIntroduced = is?.introduced[1] === after.set.number;
  const isAssigned = isIntroduced && is.run === run.id && is.kind !== "repeat" && is.ended === undefined;
  const isOfRun = (each: typeof prepares) =>
    each?.digest === run.target.digest && (each.run === run.id || each.retry === true);
  const line = (verb: string, ...more: string[]) => [[verb, after.site, ...more, "as set", after.set.number].join(" ")];
  if (isAssigned && item !== undefined) {
    const values = Object.entries(item.values).map(([name, value]) => `${name}=${String(value)}`);
    const version = item.digest === run.target.digest ? [] : [item.version];
    return line("assign", ...version, ...values, ...(item.back ? ["back"] : []), ...(item.retry ? ["again"] : []));
  }
  const isAsked = isOfRun(prepares) && JSON.stringify(prepares) !== JSON.stringify(prepared);
  const preparation = isAsked
    ? line("prepare", ...(prepares?.retry ? ["again"] : []))
    : isOfRun(prepared) && !prepares
      ? line("unprepare")
      : [];
  if (was?.run !== run.id) return preparation;
  if (is === undefined || (isIntroduced && (is.kind === "repeat" || is.ended !== undefined)))
    return [...preparation, ...line("withdraw")];
  if (isIntroduced) return preparation;
  if (is.record !== was.record) return [...preparation, ...line("again")];
  return [...preparation, ...(is.ended !== undefined && was.ended === undefined ? line("end") : [])];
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
