import { Command } from "commander";
import type { FleetView } from "../../../hub/common/contract/fleet.ts";
import type { JoinList } from "../../../hub/common/contract/joins.ts";
import { allFindings, cardsOf } from "../../../hub/common/findings/cards.ts";
import { joinFindings } from "../../../hub/common/findings/fleet-findings.ts";
import { waitingMachines } from "../../../hub/common/texts/waiting-machines.ts";
import { AppError } from "../../../shared/errors.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { endsSeenByClient } from "../../inspect/ends-soon.ts";
import { fleetWithFindings } from "../../inspect/older-hub.ts";
import { withHubOptions } from "../options.ts";
import { statusData } from "./status-data.ts";
import { statusLines } from "./status-text.ts";

export function fleetStatusCommand(context: CliContext): Command {
  const command = new Command("status").description("show what needs a person, the worst first, and all rollouts");
  return withHubOptions(command).action(async (options: HubOptions & OutputOption) => {
    const fleet = await readFleet(new HubClient(context, options));
    if (wantsData(options.output)) return context.printData(statusData(fleet));
    const now = Date.parse(fleet.now);
    const cards = cardsOf(allFindings(fleet), fleet, now);
    for (const line of statusLines(fleet, cards, context.terminal)) context.printAsIs(line);
  });
}

/** Returns the fleet with all findings, including those that only a client can make. */
async function readFleet(hub: HubClient): Promise<FleetView> {
  const answer = await hub.sites();
  const joins = await hub.joins().catch(withoutJoins);
  const { findings = [], ...fleet } = answer.findings ? answer : fleetWithFindings(answer, await hub.metrics());
  const ends = endsSeenByClient(
    { findings, batches: joins.batches, shown: hub.certificateEndsAt },
    Date.parse(fleet.now),
  );
  return { ...fleet, findings: [...findings, ...joinFindings(waitingMachines(joins)), ...ends] };
}

/** A hub of version 0.1.0 has no join files. */
function withoutJoins(error: unknown): JoinList {
  if (error instanceof AppError && error.code === "unsupported") return { batches: [], requests: [] };
  throw error;
}
