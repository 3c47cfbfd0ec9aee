import { Command } from "commander";
import {
  type BundleView,
  type FleetView,
  type FreezeView,
  type HealthCounts,
  type RolloutView,
  type RunView,
  type SiteView,
} from "../../../hub/common/contract/fleet.ts";
import type { JoinList } from "../../../hub/common/contract/joins.ts";
import type { SentenceView } from "../../../hub/common/contract/run-status.ts";
import type { BehindView } from "../../../hub/common/contract/standing.ts";
import { attentionItems, hasSeveralRollouts } from "../../../hub/common/texts/attention.ts";
import { withoutRepeats } from "../../../hub/common/texts/attention-item.ts";
import { type BehindGroup, behindGroups } from "../../../hub/common/texts/behind-groups.ts";
import { crashCaveat } from "../../../hub/common/texts/crash-items.ts";
import { needsPerson, stateText, usedDependencies } from "../../../hub/common/texts/dependency-text.ts";
import { describeConditions, fleetHealth } from "../../../hub/common/texts/fleet-health.ts";
import { freezeText, pauseText } from "../../../hub/common/texts/freeze-text.ts";
import { type KeptGroup, keptGroups, keptGroupText } from "../../../hub/common/texts/kept-objects.ts";
import { CONDITION, failedFirst, formatCount, phaseLabel, runVersion } from "../../../hub/common/texts/labels.ts";
import { describeHealth, isOrAre } from "../../../hub/common/texts/site-health.ts";
import { waitingMachines } from "../../../hub/common/texts/waiting-machines.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { endingSoon } from "../../inspect/ends-soon.ts";
import type { Cell } from "../../output/table.ts";
import { toned } from "../../output/tone.ts";
import { withHubOptions } from "../options.ts";
import { STANDING_TITLES, standingCells } from "../rollout/output.ts";

export function fleetStatusCommand(context: CliContext): Command {
  const command = new Command("status").description(
    "count sites by condition and version, show all rollouts, and list what needs a person or ends soon",
  );
  return withHubOptions(command).action(async (options: HubOptions & OutputOption) => {
    const hub = new HubClient(context, options);
    const fleet = await hub.sites();
    const [joins, metrics] = await Promise.all([hub.joins().catch(withoutJoins), hub.metrics()]);
    const machines = waitingMachines(joins);
    const status = fleetStatus(fleet);
    const items = attentionItems(fleet, machines);
    const attention = items.map(({ key, title, reason, more = [], next = listCommand(key) }) => ({
      title,
      reason: [reason, ...more].join("\n"),
      ...(next && { next }),
    }));
    const ending = endingSoon(Date.parse(status.now), joins.batches, metrics, hub.certificateEndsAt);
    const { dependencies, crashes = [] } = fleet;
    const images = fleet.images && [...new Set(Object.values(fleet.images).flat())].toSorted();
    if (wantsData(options.output))
      return context.printData({
        ...status,
        attention,
        crashes,
        ending,
        ...(images && { images }),
        ...(dependencies && { dependencies }),
      });
    const headline = [describeHealth(status.health), crashCaveat(status.health, crashes) ?? []].flat().join(" ");
    context.print(headline, "", attention.length === 0 ? "nothing needs you" : "needs you:");
    // The items are not printed as a table, because a table would cut off the advice.
    for (const { title, reason, next } of attention)
      context.print(
        `  ${title}`,
        [...reason.split("\n"), ...(next ? [next] : [])].map((line) => `    ${line}`),
      );
    const named = new Set(items.flatMap(({ sites = [] }) => sites));
    const delayed = fleet.sites.filter((site) => !named.has(site.id) && site.behind?.length);
    context.print(behindLines(delayed, fleet), "");
    context.printDetails(headRows(status, fleet));
    if (status.rollouts.length > 0) {
      const [keys, sites] = [new Set(items.map(({ key }) => key)), new Set([...named, ...delayed.map(({ id }) => id)])];
      context.print("");
      context.printTable(rolloutRows(status, fleet, { keys, sites }));
    }
    context.print(keptLines(status.kept ?? []));
    context.print("", ending.length === 0 ? "nothing ends soon" : "ends soon:");
    context.printDetails(
      ending.map(({ what, until, fix }) => [`  ${what}`, until === status.now ? fix : `${until}: ${fix}`]),
    );
  });
}

/** Each failed site can have a message of its own, so the list has a limit. */
const MAX_BEHIND_LINES = 20;

/** Lists the sites that are behind and in no item. Sites with the same reasons share a line. */
function behindLines(delayed: readonly SiteView[], { sites, runs }: FleetView): string[] {
  if (delayed.length === 0) return [];
  const describe = ({ rollout, bundle, message }: BehindView): string =>
    hasSeveralRollouts(bundle, runs) ? `${message} (rollout ${rollout})` : message;
  const groups = [...Map.groupBy(delayed, ({ behind = [] }) => behind.map(describe).join("; also: "))];
  const lines = groups
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(
      ([reasons, group]) =>
        `  ${listFirst(
          group.map(({ id }) => id),
          5,
        )}: ${reasons}`,
    );
  const isAll = sites.filter(({ behind }) => behind?.length).length === delayed.length;
  return [
    "",
    `${formatCount(delayed.length, isAll ? "site" : "more site")} ${isOrAre(delayed.length)} behind:`,
    ...lines.slice(0, MAX_BEHIND_LINES),
    ...(lines.length > MAX_BEHIND_LINES ? ["  To see the other sites, run `skerry site ls`."] : []),
  ];
}

const MAX_KEPT_LINES = 10;

function keptLines(groups: readonly KeptGroup[]): string[] {
  if (groups.length === 0) return [];
  const lines = groups.slice(0, MAX_KEPT_LINES).map((group) => `  ${keptGroupText(group)}`);
  return ["", "kept after a removal:", ...lines, "  To see all objects and their sites, add `-o json`."];
}

/** Returns the command that lists the sites of an item, if the item is about a condition. */
function listCommand(key: string): string | undefined {
  if (!Object.hasOwn(CONDITION, key)) return undefined;
  const state = key === "rolledBack" || key === "refused" ? "failed" : key;
  return `To see each site, run \`skerry site ls --state ${state}\`.`;
}

/** A hub of version 0.1.0 has no join files. */
function withoutJoins(error: unknown): JoinList {
  if (error instanceof AppError && error.code === "unsupported") return { batches: [], requests: [] };
  throw error;
}

/** The JSON of `fleet status`, without `attention`, `crashes`, `ending` and `dependencies`. */
export interface FleetStatus {
  fleet: string;
  now: string;
  root: number;
  sites: number;
  health: HealthCounts;
  /** Counts the sites by condition. Conditions without a site are left out. */
  conditions: Record<string, number>;
  /** Says who paused all rollouts and why, or is null if the fleet is not paused. */
  paused: string | null;
  /** Lists the freezes that are in effect or planned. */
  freezes: FreezeView[];
  /** Counts the sites that run each version. Within a bundle, the most common version is first. */
  versions: { bundle: string; version: string | null; sites: number }[];
  /** Lists the sites that run neither the stable version nor the candidate of their rollout. */
  behind: BehindGroup[];
  /** Lists the objects that sites keep after a removal. It is left out if there are none. */
  kept?: KeptGroup[];
  rollouts: (Pick<RolloutView, "stable" | "candidate" | "behind"> & {
    name: string;
    run: string | null;
    version: string | null;
    phase: RunView["phase"] | null;
    /** `done` of the run's `of` sites have the version. Retired sites are not counted. */
    done: number;
    of: number;
    status: string;
  })[];
}

export function fleetStatus({ fleet, now, root, sites, runs, rollouts, paused, freezes = [] }: FleetView): FleetStatus {
  const byCondition = Map.groupBy(sites, ({ condition }) => condition);
  const retired = new Set(byCondition.get("retired")?.map(({ id }) => id));
  const kept = keptGroups(sites);
  const running = sites
    .filter(({ id }) => !retired.has(id))
    .flatMap(({ bundles }) => bundles.filter(({ digest }) => digest !== null));
  return {
    fleet,
    now,
    root,
    sites: sites.length,
    health: fleetHealth(sites),
    conditions: Object.fromEntries([...byCondition].map(([condition, group]) => [condition, group.length])),
    paused: paused == null ? null : pauseText(paused),
    freezes,
    versions: versionCounts(running),
    behind: behindGroups(sites),
    ...(kept.length > 0 && { kept }),
    rollouts: rollouts.map(({ name, version, refused, deleted, stable, candidate, behind }) => {
      const run = runs.findLast((each) => each.rollout === name);
      const ofRun = run?.waves.flatMap((wave) => wave.sites).filter(({ site }) => !retired.has(site)) ?? [];
      return {
        name,
        run: run?.id ?? null,
        version: run?.version ?? version,
        phase: run?.phase ?? null,
        done: ofRun.filter(({ outcome }) => outcome === "succeeded").length,
        of: ofRun.length,
        status: refused ?? (deleted ? "its file was deleted" : (run?.words ?? "no run yet")),
        ...(stable !== undefined && { stable, candidate, behind }),
      };
    }),
  };
}

function versionCounts(running: readonly BundleView[]): FleetStatus["versions"] {
  const groups = Map.groupBy(running, ({ bundle, digest }) => `${bundle} ${digest}`);
  return [...groups.values()]
    .map((group) => ({ bundle: group[0]?.bundle ?? "", version: group[0]?.version ?? null, sites: group.length }))
    .toSorted((a, b) => (a.bundle === b.bundle ? b.sites - a.sites : a.bundle < b.bundle ? -1 : 1));
}

function headRows({ fleet, now, root, sites, versions, paused, freezes }: FleetStatus, view: FleetView): Cell[][] {
  const byBundle = Map.groupBy(versions, ({ bundle }) => bundle);
  return [
    ["fleet", `${fleet}, root ${root}, ${now}`],
    ...hubRows(view),
    ...(paused === null ? [] : [["paused", { text: `all rollouts, ${paused}`, tone: "warn" as const }]]),
    ...freezes.filter(({ hasBegun }) => !hasBegun).map((freeze) => ["freeze", freezeText(freeze)]),
    ["sites", sites === 0 ? "none" : `${sites}: ${describeConditions(view.sites)}`],
    ...[...byBundle].map(([bundle, of]): Cell[] => [
      bundle,
      of.map(({ version, sites: count }) => `${version ?? "unknown version"} on ${count}`).join(", ") +
        stuckNote(bundle, view),
    ]),
  ];
}

/** The message of a fault is already under "needs you". */
function hubRows(view: FleetView): Cell[][] {
  return usedDependencies(view).map((each, index) => [
    index === 0 ? "hub" : "",
    `${each.name} ${stateText(each)}${needsPerson(each) ? "" : `: ${each.message}`}`,
  ]);
}

/** A stuck site reports a version, although some of its objects may be those of another version. */
function stuckNote(name: string, { sites }: FleetView): string {
  const stuck = sites
    .filter(({ condition }) => condition !== "retired")
    .filter(({ bundles }) => bundles.some(({ bundle, state }) => bundle === name && state === "stuck"));
  return stuck.length === 0 ? "" : `; stuck at ${formatCount(stuck.length, "site")}`;
}

/** Holds the keys of the items and the ids of the sites that stand above the table of rollouts. */
interface Above {
  keys: ReadonlySet<string>;
  sites: ReadonlySet<string>;
}

const SEE_ABOVE: SentenceView[] = [{ text: "See above." }];

function rolloutRows({ rollouts }: FleetStatus, { runs, rollouts: files }: FleetView, above: Above): Cell[][] {
  const runOf = ({ run }: FleetStatus["rollouts"][number]) => runs.find(({ id }) => id === run);
  const named = new Set(above.sites);
  const rows = failedFirst(rollouts, runOf).map((rollout): Cell[] => {
    const { name, version, done, of } = rollout;
    const run = runOf(rollout);
    const isRefused = files.some((file) => file.name === name && file.refused !== null);
    const sentences = isRefused ? SEE_ABOVE : statusSentences(rollout.status, run, above);
    const status = withoutRepeats(sentences, (site) => named.has(site));
    for (const site of status.flatMap(({ sites = [] }) => sites)) named.add(site);
    const phase = run ? toned(run.phase, phaseLabel(run).tone) : "-";
    return [
      name,
      run ? runVersion(run) : (version ?? "-"),
      phase,
      `${done} of ${of}`,
      ...standingCells(rollout),
      status.map(({ text }) => text).join(" "),
    ];
  });
  return [["ROLLOUT", "VERSION", "PHASE", "SITES", ...STANDING_TITLES, "STATUS"], ...rows];
}

/** A row repeats neither the item of its run, nor that of a restored hub. */
function statusSentences(status: string, run: RunView | undefined, above: Above): SentenceView[] {
  if (status !== run?.words) return [{ text: status }];
  if (above.keys.has(run.id)) return SEE_ABOVE;
  const sentences = run.sentences ?? [{ text: status }];
  const isRestored =
    above.keys.has("restored") && run.because.kind === "paused" && run.blockers?.[0]?.kind === "restore";
  return isRestored ? sentences.with(0, { text: "Paused after the restore of the hub." }) : sentences;
}
