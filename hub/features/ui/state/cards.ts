import { computed } from "@preact/signals";
import type { Statement, StatusEntry } from "../../../../shared/contract/api/status.ts";
import { joinFindings } from "../../../../shared/findings/fleet-findings.ts";
import { orderedEntries } from "../../../../shared/findings/status/arrange.ts";
import { fleetStatus } from "./hub-stream.ts";
import { joiningMachines } from "./joining.ts";

/** Holds the groups of findings, with the worst first. Each page picks its cards from it. */
export const cards = computed<readonly StatusEntry[]>(() =>
  fleetStatus.value === null ? [] : orderedEntries(fleetStatus.value, joinFindings(joiningMachines.value)),
);

/** Returns the cards, followed by the cards that they explain. */
export function withExplained(list: readonly StatusEntry[]): Statement[] {
  return list.flatMap((card) => [card, ...card.explains]);
}
