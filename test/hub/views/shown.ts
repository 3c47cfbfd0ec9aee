/** These functions read a fleet's view as `skerry` shows it. */

import { attentionItem } from "../../../cli/commands/fleet/status-data.ts";
import { currentStatus } from "../../../hub/views/fleet/status-view.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { FleetView, SiteView } from "../../../shared/contract/api/fleet.ts";
import type { StatusView } from "../../../shared/contract/api/status.ts";
import { allFindings, type Card, cardsOf } from "../../../shared/findings/cards.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { detailOf } from "../../../shared/findings/causes.ts";
import { worstFirst } from "../../../shared/findings/site-state.ts";
import { groupOf } from "../../../shared/findings/state-groups.ts";

export type Attention = ReturnType<typeof attentionItem> & Pick<Card, "key" | "severity" | "steps">;

/** Returns `attention` of the JSON of `fleet status`, with some fields of each entry's card. */
export function attentionOf(fleet: FleetView): Attention[] {
  return cardsOf(allFindings(fleet), fleet, null)
    .filter(needsPerson)
    .map((card) => ({ key: card.key, severity: card.severity, steps: card.steps, ...attentionItem(card, fleet) }));
}

/** Says what is wrong at the site, with the worst first. */
export function detailsOf({ findings }: SiteView): string[] {
  return worstFirst(findings).map((finding) => detailOf(finding, null));
}

/** Says what first keeps the site from counting as healthy. */
export function firstCauseOf(site: SiteView | undefined): string | undefined {
  const finding = site?.findings.find((each) => groupOf(each) !== null);
  return finding && detailOf(finding, null);
}

/** Returns the answer of `GET /api/v1/status`. */
export function statusAtHub(snapshot: Snapshot): StatusView {
  return currentStatus({ hub: { read: () => snapshot }, joins: { summary: () => null }, connections: () => new Map() })
    .status;
}
