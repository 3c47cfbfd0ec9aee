import { printFleetStatus } from "../../cli/commands/fleet/status.ts";
import { runDetails, runLine } from "../../cli/commands/rollout/output.ts";
import type { CliContext } from "../../cli/context.ts";
import { HubClient } from "../../cli/hub-client.ts";
import { printSites } from "../../cli/inspect/site-table.ts";
import { formatDetails, formatTable } from "../../cli/output/table.ts";
import { findingMetrics } from "../../hub/features/metrics/finding-metrics.ts";
import { fleetView, rolloutList, rolloutViews } from "../../hub/views/fleet/fleet-view.ts";
import { siteList } from "../../hub/views/sites/site-list.ts";
import type { HubPort, Snapshot } from "../../hub/views/snapshot.ts";
import type { RunView } from "../../shared/contract/api/fleet.ts";
import type { StatusView } from "../../shared/contract/api/status.ts";
import { STATE_LABELS, shownState } from "../../shared/findings/site-state.ts";
import { statusAtHub } from "../hub/views/shown.ts";
import type { Shown } from "./oracle/facts.ts";

let lines: string[] = [];
const output: Pick<CliContext, "now" | "print" | "printAsIs" | "printTable" | "printDetails"> = {
  now: 0,
  printAsIs: (text) => lines.push(text),
  print: (...texts) => lines.push(...texts.flat()),
  printTable: (rows) => lines.push(...formatTable(rows)),
  printDetails: (rows) => lines.push(...formatDetails(rows)),
};

/** What the commands print. They get the hub's answers without HTTP. */
export async function show(hub: Pick<HubPort, "read">): Promise<Shown> {
  const snapshot = hub.read();
  const { sites } = siteList(snapshot, new Map(), { selector: {}, waiting: false, limit: 100 });
  const status = statusAtHub(snapshot);
  return {
    entries: status.entries,
    findings: sites.flatMap(({ findings = [] }) => findings),
    rollouts: Object.fromEntries(
      lastRuns(snapshot).map((run) => [run.rollout, runDetails(run, null, snapshot.now).join("\n")]),
    ),
    fleet: await printed(() => runFleetStatus(status)),
    sites: await printed(() => printSites({ ...output, now: snapshot.now } as CliContext, sites, undefined)),
    ...otherScreens(snapshot),
  };
}

/** Reads the state of each site from the view of the page, from `--state`, and from the metrics. */
function otherScreens(snapshot: Snapshot): Pick<Shown, "states" | "stateMetrics"> {
  const { sites } = fleetView(snapshot);
  const selected = [...new Set(sites.map(shownState))].map((state) => {
    const list = siteList(snapshot, new Map(), { selector: {}, states: [state], waiting: false, limit: 100 });
    return { word: STATE_LABELS[state].text, ids: list.sites.map(({ id }) => id) };
  });
  const samples = findingMetrics(snapshot)
    .join("")
    .matchAll(/^skerry_hub_sites_by_state\{state="(.*)"\} ([1-9]\d*)$/gm);
  return {
    states: sites.map((site) => ({
      site: site.id,
      page: STATE_LABELS[shownState(site)].text,
      selectedBy: selected.flatMap(({ word, ids }) => (ids.includes(site.id) ? word : [])),
    })),
    stateMetrics: Array.from(samples, ([, state = "", count]) => `${count} ${state.replaceAll("-", " ")}`),
  };
}

/** By rollout: the line of `skerry rollout watch`. */
export function watch(snapshot: Snapshot): [rollout: string, line: string][] {
  return lastRuns(snapshot).map((run) => [run.rollout, runLine(run, snapshot.now)]);
}

/** What `skerry rollout ls` says of a file that starts no run. */
export function refusalOf(snapshot: Snapshot, rollout: string): string | null {
  return rolloutViews(snapshot).find(({ name }) => name === rollout)?.refused ?? null;
}

export function lastRuns(snapshot: Snapshot): RunView[] {
  return rolloutList(snapshot, { last: 1 }).runs;
}

/** Other tests of this process use the real client, so it gets its methods back afterwards. */
async function runFleetStatus(status: StatusView): Promise<void> {
  const [{ get, joins }, { now }] = [HubClient.prototype, status];
  HubClient.prototype.get = async (schema, path) =>
    schema.parse(path.endsWith("/timeline") ? { now, since: now, until: now, entries: [] } : status);
  HubClient.prototype.joins = async () => ({ batches: [], requests: [] });
  try {
    await printFleetStatus(output as CliContext, new HubClient(output as CliContext, {}));
  } finally {
    Object.assign(HubClient.prototype, { get, joins });
  }
}

async function printed(command: () => unknown): Promise<string> {
  lines = [];
  await command();
  return lines.join("\n");
}
