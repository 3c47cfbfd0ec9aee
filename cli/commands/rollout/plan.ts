import { statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { Command } from "commander";
import { type FleetExport, fleetExport } from "../../../shared/contract/api/fleet-export.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isEmergency, laneOf, type Rollout, writtenWaves } from "../../../shared/contract/documents/rollout.ts";
import { dnsLabel } from "../../../shared/contract/documents/schema-types.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { formatExactDuration } from "../../../shared/format-duration.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type OutputOption, outputOption, wantsData } from "../../../shared/output/option.ts";
import { openRolloutFile, withLocation } from "../../../shared/repository/open-rollout-file.ts";
import { forecastSentence } from "../../../shared/texts/forecast-text.ts";
import { releaseName } from "../../../shared/texts/labels.ts";
import { LANE_EFFECTS } from "../../../shared/texts/lane-text.ts";
import { approvalsAfter, approvalWarnings } from "../../../shared/waves/approvals.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import { sitesToPlan } from "../../../shared/waves/exported-sites.ts";
import { jobsOfDowngrades, sitesWithHigherVersion } from "../../../shared/waves/finished-jobs.ts";
import { checkHubValues } from "../../../shared/waves/hub-values.ts";
import type { Plan, Target } from "../../../shared/waves/plan.ts";
import {
  aheadText,
  planForecast,
  plannedTarget,
  runsAhead,
  soonerSentences,
} from "../../../shared/waves/plan-forecast.ts";
import { remoteSiteNotes } from "../../../shared/waves/remote-sites.ts";
import { spreadWarnings } from "../../../shared/waves/stratify.ts";
import { strictWaveWarnings } from "../../../shared/waves/strict-waves.ts";
import { zoneWarnings } from "../../../shared/waves/time-zone.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { dryRunResults } from "../../inspect/dry-run-results.ts";
import { readRolloutsIn, withoutExclusiveSites } from "../../inspect/exclusive-sites.ts";
import { isRemovalInWorkTree, plannedChanges } from "../../inspect/planned-changes.ts";
import { sitePaths, stepLines } from "../../inspect/upgrade-steps.ts";
import { readBytes, readText } from "../../sign/signed-files.ts";

const MAX_SITES_SHOWN = 12;

export function rolloutPlanCommand(context: CliContext): Command {
  return new Command("plan")
    .description("show which sites each wave of a rollout file would have, and when the run could end")
    .argument("<file>", "rollouts/<name>.yaml, or only the name of the rollout")
    .option("--fleet <export.json>", "saved answer of `GET /api/v1/fleet/export` (default: the hub is asked)")
    .option("--hub <url>", "address of the hub (default: $SKERRY_HUB)")
    .option("--json", "the same as `-o json`")
    .addOption(outputOption())
    .action(async (fileOrName: string, options: OutputOption & { fleet?: string; hub?: string; json?: boolean }) => {
      const file = rolloutFileOf(fileOrName, context);
      const bytes = await readBytes(context.path(file));
      const { spec, where } = openRolloutFile(bytes, file);
      const hub = options.fleet === undefined ? new HubClient(context, options) : null;
      const fleet = hub === null ? await readExport(context.path(options.fleet ?? "")) : await hub.fleet();
      const published = fleet.versions.find(
        ({ bundle, version }) => bundle === spec.bundle && version === spec.version,
      );
      const removes = published?.removes ?? ((await isRemovalInWorkTree(context.repo(), spec)) || undefined);
      const members = sitesToPlan(fleet, basename(file, ".yaml"), spec.bundle);
      const target = plannedTarget(spec, fleet);
      let plan: Plan;
      try {
        if (published?.variables !== undefined) checkHubValues(spec, published.variables);
        const sites = withoutExclusiveSites(members, spec, await readRolloutsIn(dirname(context.path(file))));
        plan = createPlan(spec, target, sites, sha256Hex(bytes));
      } catch (error) {
        throw withLocation(error, where);
      }
      context.printNotes("warning", [
        ...approvalWarnings(spec, plan),
        ...spreadWarnings(spec, plan, members),
        ...strictWaveWarnings(plan),
        ...zoneWarnings(spec, members),
      ]);
      const ahead = sitesWithHigherVersion(plan, members, target, fleet.versions).map(({ id }) => id);
      if (ahead.length > 0) context.printNotes("warning", [downgradeWarning(ahead, spec, removes)]);
      const now = Math.max(context.now, Date.parse(fleet.at));
      const remote = remoteSiteNotes(spec, plan, fleet.sites, now);
      context.printNotes("warning", remote.warnings);
      const awaited = runsAhead(basename(file, ".yaml"), spec, plan, fleet);
      if (awaited.length > 0) context.printNotes("waiting", [`the run begins only ${aheadText(awaited)}`]);
      const forecast = planForecast(spec, target, plan, fleet, now, awaited);
      if (options.json === true || wantsData(options.output)) return context.printData({ ...plan, forecast });
      const planned = new Set(plan.waves.flatMap(({ sites }) => sites));
      const sites = fleet.sites.filter(({ id }) => planned.has(id));
      context.print(
        ...planLines(plan, spec, published !== undefined, removes),
        ...stepsOfPlan(target, basename(file, ".yaml"), sites, fleet),
        remote.lines,
        forecastSentence({ forecast }, now) ?? [],
        soonerSentences(basename(file, ".yaml"), spec, plan),
        ...(await plannedChanges(context.repo(), spec, { ...fleet, sites }, hub)),
        ...jobsOfDowngrades(plan, members, target, fleet.versions).map(
          ({ job, sites: count }) => `the rollback does not undo Job ${job} (sites: ${count})`,
        ),
        ...(hub === null ? [] : await dryRunLines(hub, target)),
      );
    });
}

/** A file that exists wins over a rollout of the same name. */
function rolloutFileOf(text: string, context: CliContext): string {
  if (!dnsLabel.safeParse(text).success || statSync(context.path(text), { throwIfNoEntry: false })?.isFile())
    return text;
  return relative(context.path("."), join(context.repo(), "rollouts", `${text}.yaml`));
}

/** The export does not say from which rollout a site got its version. */
function downgradeWarning(sites: readonly string[], { version }: Rollout, removes: true | undefined): string {
  if (removes) return `these sites run a version that is newer than the removal: ${listFirst(sites, MAX_SITES_SHOWN)}`;
  return `these sites run a higher version than ${version}: ${listFirst(sites, MAX_SITES_SHOWN)}. They go down to ${version} if they got their version from this rollout, or from a deleted file that it replaces. To keep their version, name it in this file.`;
}

function stepsOfPlan(target: Target, rollout: string, sites: FleetExport["sites"], fleet: FleetExport): string[] {
  const from = fleet.upgrades?.from[target.digest];
  return from === undefined
    ? []
    : stepLines(target.version, sitePaths({ ...target, from }, rollout, sites, fleet), fleet);
}

/**
 * Shows the dry-run results of an earlier run with the same version and values, which also hold for
 * this plan.
 */
async function dryRunLines(hub: HubClient, { bundle, version, given }: Target): Promise<string[]> {
  const { runs } = await hub.rollouts({ last: 2 });
  const same = runs.filter((run) => {
    return run.bundle === bundle && run.version === version && equalJson(run.values, given) && run.preview !== null;
  });
  const last = same.at(-1);
  return last === undefined ? [] : await dryRunResults(hub, last);
}

async function readExport(path: string): Promise<FleetExport> {
  const text = await readText(path);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new AppError("malformed", "the export is not JSON", {
      where: basename(path),
      cause,
      fix: "save it again: `curl -o export.json http://HUB/api/v1/fleet/export`",
    });
  }
  return validate(fleetExport, value, basename(path));
}

function planLines(
  { waves, left, doubly, passedOver = [], own = [] }: Plan,
  spec: Rollout,
  isPublished: boolean,
  removes: true | undefined,
): string[] {
  const count = waves.reduce((sum, { sites }) => sum + sites.length, 0);
  const namedWaves = new Set(writtenWaves(spec).map(({ name }) => name));
  return [
    `${releaseName({ ...spec, removes })}: sites: ${count}, waves: ${waves.length}, left out: ${left.length}`,
    ...(isPublished
      ? []
      : [`the hub has not read this ${removes ? "removal" : "version"} yet: the plan takes it as the newest`]),
    ...(isPublished || Object.keys(spec.values).length === 0 ? [] : ["its values are not checked yet"]),
    ...(isEmergency(spec) ? ["first 2 people must approve: this is an emergency"] : []),
    ...(laneOf(spec) === "fast" ? [`in the fast lane: it ${LANE_EFFECTS.fast}`] : []),
    ...(spec.prepare?.approveTakeover ? ["a person must approve each takeover that would change a site"] : []),
    ...waves.flatMap(({ name, sites, soakSeconds }) => {
      const soak = soakSeconds === 0 ? "" : `, soak: ${formatExactDuration(soakSeconds)}`;
      const unnamed = namedWaves.has(name) ? "" : ", in no wave of the file";
      const remark = spec.waves === "auto" ? soak : unnamed;
      const approvals = approvalsAfter(spec, name);
      return [
        `wave ${name} (sites: ${sites.length}${remark}): ${listFirst(sites, MAX_SITES_SHOWN, sites.length, " ")}`,
        ...(approvals === 0
          ? []
          : [`  then ${approvals} ${approvals === 1 ? "person" : "people"} must approve wave ${name}`]),
      ];
    }),
    ...passedOver.map(
      (site) => `${site} is left to a later wave, because it is silent, or ${spec.bundle} is unhealthy there`,
    ),
    ...own.map(({ site, names }) => `${site} keeps ${names.join(", ")} from its site record`),
    ...left.map(({ site, why }) => `left out ${site}: ${why}`),
    ...doubly.map(({ site, waves: matching }) => `${site} matches ${matching.join(" and ")}: the first wave has it`),
  ];
}
