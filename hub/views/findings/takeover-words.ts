import { ownValue } from "../../../shared/own-value.ts";
import { describeTakeover } from "../../../shared/texts/site-reason.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { rolloutOf } from "../../rollout/model/run-id.ts";

/** Says which values a site guards, and how to end its wait. Returns null if it guards none. */
export function takeoverWords({ id, site, assigned }: FleetMember, bundle: string): string | null {
  const wanted = ownValue(assigned, bundle);
  const obstacle = wanted && obstacleOf(site, bundle, wanted);
  if (wanted === undefined || obstacle?.reason !== "takeover") return null;
  return describeTakeover(rolloutOf(wanted.run), id, obstacle.message);
}
