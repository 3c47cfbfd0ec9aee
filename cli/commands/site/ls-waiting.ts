import type { JoinList } from "../../../shared/contract/api/joins.ts";
import { parseStatement } from "../../../shared/crypto/join-secret.ts";
import { joinWords } from "../../../shared/crypto/join-words.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { describeMachine } from "../../join/accept-plan.ts";

/** Prints the hub's unverified copy of what each machine said. Only `site accept` verifies it. */
export function printWaiting(context: CliContext, { requests }: JoinList, { output }: OutputOption): void {
  const waiting = requests.map(({ request, ...rest }) => ({ ...rest, machine: parseStatement(request) }));
  if (wantsData(output)) {
    context.printData(waiting);
    return;
  }
  const rows = waiting.map(({ batch, machine, firstSeen, lastSeen, address }) => {
    const { site = "-" } = machine;
    const words = batch === null && machine.site !== undefined ? joinWords({ ...machine, site }) : "-";
    return [describeMachine(machine), site, batch ?? "-", firstSeen, lastSeen, address, words];
  });
  context.printTable([["MACHINE", "SITE", "BATCH", "SINCE", "LAST ASKED", "FROM", "WORDS"], ...rows]);
}
