import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { diffLines } from "../../shared/contract/messages/diff.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import type { Log } from "../../shared/ports.ts";
import type { AgentConfig } from "../config.ts";
import { buildDiff } from "../features/dry-run/diff.ts";
import { connect } from "../kube/connect.ts";
import { printable } from "../status/status.ts";
import { readOnlySqliteStore } from "../store/sqlite.ts";
import { configOption } from "./options.ts";
import { type PlannedBundle, planSite } from "./plan-site.ts";

const QUIET: Log = { debug() {}, info() {}, warn() {}, error() {} };

interface View {
  name: string;
  description: string;
  data(planned: PlannedBundle): object;
  lines(planned: PlannedBundle): string[];
}

/** `skerry-agent plan` and `skerry-agent diff` need no running agent. */
export function planCommands(readConfig: (file: string) => AgentConfig): ((program: Command) => Command)[] {
  return [PLAN, DIFF].map((view) => (program) => planCommand(program, view, readConfig));
}

/**
 * The exit code is 0 if nothing would change, 1 if the cluster refuses a change or gives no answer,
 * and 3 if something would change.
 */
function planCommand(program: Command, view: View, readConfig: (file: string) => AgentConfig): Command {
  return program
    .command(`${view.name} [bundle]`)
    .description(view.description)
    .addOption(configOption())
    .addOption(outputOption())
    .action(async (bundle: string | undefined, options: OutputOption & { config: string }) => {
      const planned = await plan(readConfig(options.config), bundle ?? null);
      await printAnswer(options, planned.map(view.data), () => planned.flatMap(view.lines).map(printable));
      process.exitCode = exitCodeOf(planned);
    });
}

async function plan(config: AgentConfig, bundle: string | null): Promise<PlannedBundle[]> {
  const { site, dataDir, root, adopt } = config;
  const file = join(dataDir, "agent.db");
  if (!existsSync(file)) {
    const fix = "start one with `skerry-agent run`, or correct `dataDir` in the configuration";
    throw new AppError("config", "no agent has run on this data folder", { where: dataDir, fix });
  }
  const kube = await connect(config.kube);
  const store = readOnlySqliteStore(file);
  try {
    const deps = { store, kube, site, dataDir, rootDigest: root.digest, adopt: adopt === "always", log: QUIET };
    return await planSite(deps, bundle);
  } finally {
    store.close();
    kube.close();
  }
}

function exitCodeOf(planned: readonly PlannedBundle[]): number {
  if (planned.some(({ dryRun }) => dryRun.refused !== null || dryRun.retryReason !== null)) return 1;
  const isUnchanged = ({ plan: { steps }, dryRun: { changes } }: PlannedBundle) =>
    steps.length === 0 && changes.every(({ action }) => action === "unchanged");
  return planned.every(isUnchanged) ? 0 : 3;
}

const MAX_FIELDS = 8;

const PLAN: View = {
  name: "plan",
  description: "show the next steps in the cluster, and their reasons",
  /** The output leaves out the objects themselves, because they may contain decrypted Secrets. */
  data: ({ bundle, runningVersion, version, plan, dryRun }) => ({
    bundle,
    runs: runningVersion,
    version,
    digest: plan.digest,
    steps: plan.steps.map((step) => ({
      do: step.do,
      stage: step.stage,
      object: formatRef(step.ref),
      ...("because" in step && { because: step.because }),
      fields: changedPaths(dryRun, formatRef(step.ref)),
    })),
    // Scripts may read `on` and `words`, or `reason` and `message`.
    waitingOn: [...plan.waiting, ...plan.leftOver].map(({ object, reason, message }) => ({
      object,
      reason,
      message,
      on: reason,
      words: message,
    })),
    drifted: plan.drifted.map(({ object, message }) => ({ object, message, words: message })),
  }),
  lines: (planned) => {
    const { steps } = planned.plan;
    const waiting = [...planned.plan.waiting, ...planned.plan.leftOver];
    if (steps.length + waiting.length === 0) return [`${titleOf(planned)}: nothing to do`];
    return [
      titleOf(planned),
      ...steps.flatMap((step) => {
        const object = formatRef(step.ref);
        const paths = changedPaths(planned.dryRun, object);
        return [
          `  ${step.do.padEnd(8)} ${object}${"because" in step ? `  (${REASONS[step.because]})` : ""}`,
          ...paths.slice(0, MAX_FIELDS).map((path) => `             ${path}`),
          ...(paths.length > MAX_FIELDS ? [`             and ${paths.length - MAX_FIELDS} more`] : []),
        ];
      }),
      ...waiting.map(({ object, message }) => `  waiting  ${`${object} ${message}`.trim()}`),
      ...problemLines(planned),
    ];
  },
};

const REASONS = {
  absent: "missing in the cluster",
  changed: "changed in the bundle",
  drift: "changed in the cluster",
  unsettled: "not confirmed by the last apply",
  pruned: "no longer in the bundle",
  finished: "the Job has ended",
  blocking: "outdated and not ready",
  predecessor: "the Job of an older version",
} as const;

function changedPaths({ changes }: PlannedBundle["dryRun"], object: string): string[] {
  return changes.find((change) => change.object === object)?.fields.map(({ path }) => path) ?? [];
}

const DIFF: View = {
  name: "diff",
  description: "show the fields that would change in the cluster, by server-side dry runs",
  data: ({ bundle, runningVersion, version, dryRun }) => ({
    bundle,
    runs: runningVersion,
    version,
    ...buildDiff(dryRun.changes),
    again: dryRun.retryReason,
  }),
  lines: (planned) => {
    const diff = buildDiff(planned.dryRun.changes);
    const title = `${titleOf(planned)}${diff.objects.length === 0 ? ": no changes" : ""}`;
    return [title, ...diffLines(diff), ...problemLines(planned)];
  },
};

function problemLines({ dryRun: { refused, retryReason } }: PlannedBundle): string[] {
  return [
    ...(refused === null ? [] : [`  refused by the cluster: ${refused.message}`]),
    ...(retryReason === null ? [] : [`  incomplete, try again: ${retryReason}`]),
  ];
}

function titleOf({ bundle, runningVersion, version }: PlannedBundle): string {
  if (runningVersion === null) return `${bundle}: install ${version}`;
  return runningVersion === version ? `${bundle} ${version}` : `${bundle}: update from ${runningVersion} to ${version}`;
}
