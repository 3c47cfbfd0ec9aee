import { Command } from "commander";
import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { joinFindings } from "../../../shared/findings/fleet-findings.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { waitingMachines } from "../../../shared/texts/waiting-machines.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { endsSeenByClient } from "../../inspect/ends-soon.ts";
import { readStatus } from "../../inspect/read-status.ts";
import { waitForMain } from "../../inspect/wait-for-main.ts";
import { withHubOptions } from "../options.ts";
import { statusData } from "./status-data.ts";
import { statusLines } from "./status-text.ts";
import { incidentsIfAny } from "./timeline.ts";

export function fleetStatusCommand(context: CliContext): Command {
  const command = new Command("status").description(
    "show what needs a person, the worst first, and the stages of each bundle",
  );
  return withHubOptions(command).action(async (options: HubOptions & OutputOption) => {
    const hub = new HubClient(context, options);
    await waitForMain(context, hub);
    if (wantsData(options.output)) {
      const { findings, ...fleet } = await hub.sites();
      return context.printData(
        statusData({ ...fleet, findings: [...findings, ...(await ownFindings(hub, findings, fleet.now))] }),
      );
    }
    await printFleetStatus(context, hub);
  });
}

export async function printFleetStatus(context: CliContext, hub: HubClient): Promise<void> {
  const status = await readStatus(hub);
  const own = await ownFindings(hub, status.findings, status.now);
  const incidents = await incidentsIfAny(hub, { until: status.now });
  for (const line of statusLines(status, own, context.terminal, incidents)) context.printAsIs(line);
}

/** Returns the findings that only a client can make. `findings` are those of the hub. */
async function ownFindings(hub: HubClient, findings: readonly FindingView[], now: string): Promise<FindingView[]> {
  const joins = await hub.joins();
  const ends = endsSeenByClient({ findings, batches: joins.batches, shown: hub.certificateEndsAt }, Date.parse(now));
  return [...joinFindings(waitingMachines(joins)), ...ends];
}
