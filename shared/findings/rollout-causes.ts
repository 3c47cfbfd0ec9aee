/** These causes are about a run, a rollout or a version. */

import type { RunView } from "../contract/api/fleet.ts";
import type { RolloutWarningCode } from "../contract/api/standing.ts";
import { listFirst } from "../list-first.ts";
import type { Verb } from "../run-verbs.ts";
import { crashDetails } from "../texts/crash-text.ts";
import { FAILED_OUTCOMES } from "../texts/labels.ts";
import { revertCommand } from "../texts/revert-advice.ts";
import { sitesOf } from "../texts/site-health.ts";
import { blockersOf, decisiveReason } from "../texts/verdict.ts";
import { type FleetRow, type FleetText, fleetRow, type Overview, type Step } from "./cause.ts";

const MAX_NAMES = 3;

/** `verbs` are in the order of their buttons, with the safe one first. */
function stepsOf(run: RunView | undefined, ...verbs: Verb[]): Step[] {
  return verbs.flatMap((verb) => (run?.verbs.includes(verb) ? { kind: "run", verb, run: run.id } : []));
}

function runRow(
  row: Omit<FleetRow<undefined>, "text">,
  state: string,
  more: (run: RunView) => Partial<FleetText>,
): FleetRow<undefined> {
  return {
    ...row,
    text: ({ run: id }, { runs }) => {
      const run = runs.find((each) => each.id === id);
      if (run === undefined) return { title: `Run ${id} ${state}` };
      const hasSeveral = runs.some(({ bundle, rollout }) => bundle === run.bundle && rollout !== run.rollout);
      // The headline names no rollout, and must not just call a version paused that still spreads.
      const goesOn =
        run.phase === "paused" &&
        runs.some(
          (each) => each.digest === run.digest && !each.recordsOnly && ["preparing", "rolling"].includes(each.phase),
        );
      const start = `${subjectOf(run)} ${state}`;
      const end = goesOn ? " but goes on in another rollout" : "";
      const titles = hasSeveral
        ? { title: `${start} in rollout ${run.rollout}${end}`, shortTitle: `${start}${end}` }
        : { title: `${start}${end}` };
      return { ...titles, lines: [run.words], next: run.next, ...more(run) };
    },
  };
}

function subjectOf({ bundle, version, recordsOnly, removes }: RunView): string {
  if (removes) return `The removal of ${bundle}`;
  return recordsOnly ? `The run with new site records for ${bundle}` : `${bundle} ${version}`;
}

function failureText(run: RunView): Partial<FleetText> {
  const [reason] = run.reasons;
  const lines = [run.words, ...(reason ? [`${reason.first[0]} reports: ${reason.words}`] : [])];
  const steps = stepsOf(run, "revert", "retry", "resume");
  // The brief text has only the failure, and a pause of the fleet has a card of its own.
  const isOnlyCause = blockersOf(run).every(({ kind }) => ["gate", "fleet", "freeze"].includes(kind));
  const why = decisiveReason(run, "failures", "cannot-pass", "stayed-broken");
  if (why === undefined || !isOnlyCause) return { lines, steps };
  // The reason has the counts from the moment of the pause, and more sites may have failed since.
  const results = run.waves.find(({ name }) => name === why.wave)?.sites ?? [];
  const failed = results.filter(({ outcome }) => FAILED_OUTCOMES.includes(outcome));
  if (failed.length === 0) return { lines, steps };
  const ended = failed.length + results.filter(({ outcome }) => outcome === "succeeded").length;
  // A wave that cannot pass counts all its sites. A limited role may not see that number.
  const of = why.partial ? ended : Math.max(Number(why.figures["counted"] ?? 0), ended);
  const mayRevert = run.verbs.includes("revert") && run.allowsNoRollback !== true;
  const isVersionBad = mayRevert && failed.every(({ code }) => code === "unhealthy");
  const next = isVersionBad ? `Release a fix, or run ${revertCommand(run)}.` : run.next;
  return {
    because: `because it failed at ${sitesOf(failed.length, of)} in wave ${why.wave}`,
    lines,
    brief: { sites: failed.map(({ site }) => site), next },
    steps,
  };
}

function keepingText(run: RunView): Partial<FleetText> {
  const { count = 0, first = [] } = run.keeping ?? {};
  const names = listFirst(
    first.map(({ site }) => site),
    MAX_NAMES,
    count,
  );
  const steps = stepsOf(run, "revert");
  return {
    title: `${subjectOf(run)} was reverted, but still runs at ${names}`,
    lines: [],
    next: steps.length === 0 ? undefined : `To revert it there too, run ${revertCommand(run)}.`,
    steps,
  };
}

function warningRow(
  code: RolloutWarningCode,
  row: Omit<FleetRow<undefined>, "text">,
  ...verbs: Verb[]
): FleetRow<undefined> {
  return {
    ...row,
    text: ({ rollout }, { rollouts, runs }) => {
      const warning = rollouts.find(({ name }) => name === rollout)?.warnings?.find((each) => each.code === code);
      const { title = `Rollout ${rollout}: ${row.label}`, message, next } = warning ?? {};
      return { title, lines: message ? [message] : [], next, steps: stepsOf(lastRun(runs, rollout), ...verbs) };
    },
  };
}

function lastRun(runs: Overview["runs"], name: string | undefined): RunView | undefined {
  return runs.findLast(({ rollout }) => rollout === name);
}

function crashRow(row: Omit<FleetRow<unknown>, "text">): FleetRow<{ version: string; digest: string; values: string }> {
  return {
    ...row,
    text: ({ bundle, facts }, { crashes = [], runs }) => {
      const view = crashes.find(({ digest, values }) => digest === facts.digest && values === facts.values);
      if (view === undefined) return { title: `${bundle} ${facts.version}: ${row.label}` };
      const risen = crashes.filter((each) => each.bundle === bundle && each.verdict === "risen");
      const ofVersion = view.rollouts
        .map((name) => lastRun(runs, name))
        .filter((run) => run?.digest.startsWith(view.digest));
      const stepsOfAll = (verb: Verb) => ofVersion.flatMap((run) => stepsOf(run, verb));
      return {
        title: view.title,
        lines: (risen.includes(view) ? risen : [view]).map(crashDetails),
        next: view.next,
        steps: [...(view.revertsTo === null ? [] : stepsOfAll("revert").slice(0, 1)), ...stepsOfAll("resume")],
      };
    },
  };
}

export const ROLLOUT_CAUSES = {
  "run-failed": runRow({ severity: "error", label: "failed run", alert: "paused" }, "is paused", failureText),
  "run-conflict": runRow(
    { severity: "error", label: "conflict between bundles", alert: "paused" },
    "conflicts with another bundle",
    (run) => ({ steps: stepsOf(run, "revert") }),
  ),
  "run-harms": runRow(
    { severity: "error", label: "harms another bundle", alert: "suspect" },
    "may harm another bundle",
    (run) => ({
      steps: stepsOf(run, "revert", "resume", "pause"),
    }),
  ),
  "run-silent": runRow(
    { severity: "warning", label: "updated wave is silent", alert: "paused" },
    "waits for sites that have fallen silent",
    (run) => ({ steps: stepsOf(run, "revert", "resume", "promote") }),
  ),
  "run-suspect": runRow({ severity: "warning", label: "suspect version", alert: "suspect" }, "is suspect", (run) => ({
    steps: stepsOf(run, "revert", "resume"),
  })),
  "run-broken": runRow(
    { severity: "notice", label: "wave lacks healthy sites" },
    "waits for unhealthy or silent sites",
    () => ({}),
  ),
  "run-quorum": runRow(
    { severity: "notice", label: "wave lacks its quorum" },
    "waits for offline or held sites",
    () => ({}),
  ),
  "run-late": runRow(
    { severity: "warning", label: "late run", alert: { afterMinutes: 0 } },
    "is more than a day late",
    () => ({}),
  ),
  "run-paused": runRow({ severity: "warning", label: "paused run", alert: "paused" }, "is paused", (run) => ({
    steps: stepsOf(run, "revert", "resume"),
  })),
  approval: runRow({ severity: "warning", label: "approval", alert: "approval" }, "needs an approval", (run) => ({
    steps: stepsOf(run, "approve"),
  })),
  "reverted-in-use": runRow({ severity: "notice", label: "reverted version is in use" }, "was reverted", keepingText),
  "version-crashes": crashRow({ severity: "error", label: "crashes more than before", alert: "crashes" }),
  /** A version that only waits for its first quiet day is no reason to call somebody. */
  "fix-unproven": crashRow({ severity: "warning", label: "fix is not proven yet" }),
  "file-refused": fleetRow({
    severity: "error",
    label: "rollout file is refused",
    text: ({ rollout, words = "" }) => ({ title: `rollouts/${rollout}.yaml starts no run`, lines: [words] }),
  }),
  "catch-up-paused": warningRow(
    "catch-up-paused",
    { severity: "error", label: "catching up is paused", alert: "paused" },
    "resume",
  ),
  "stable-stopped": warningRow("stable-stopped", { severity: "warning", label: "stable version is stopped" }, "start"),
  "after-stopped": warningRow("after-stopped", { severity: "warning", label: "waits for a stopped version" }),
  "stopped-elsewhere": warningRow(
    "stopped-elsewhere",
    { severity: "warning", label: "stopped in another rollout" },
    "revert",
  ),
  outrun: warningRow("outrun", { severity: "warning", label: "releases outrun the soak" }),
  "not-promoted": warningRow("not-promoted", { severity: "warning", label: "no job starts the next version" }),
  "file-deleted": warningRow("file-deleted", { severity: "warning", label: "rollout file was deleted" }, "abort"),
};
