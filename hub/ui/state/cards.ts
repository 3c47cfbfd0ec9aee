import { computed } from "@preact/signals";
import { allFindings, type Card, cardsOf } from "../../common/findings/cards.ts";
import { joinFindings } from "../../common/findings/fleet-findings.ts";
import { fleetView } from "./hub-stream.ts";
import { joiningMachines } from "./joining.ts";

/** Holds the groups of findings, with the worst first. Each page picks its cards from it. */
export const cards = computed<readonly Card[]>(() => {
  const fleet = fleetView.value;
  if (fleet === null) return [];
  return cardsOf([...allFindings(fleet), ...joinFindings(joiningMachines.value)], fleet, Date.parse(fleet.now));
});

/** Returns the cards, followed by the cards that they explain. */
export function withExplained(list: readonly Card[]): Card[] {
  return list.flatMap((card) => [card, ...withExplained(card.explains)]);
}
