import type { FleetView } from "../../../shared/api/fleet.ts";
import type { StatusEntry } from "../../../shared/api/status.ts";
import { Cards } from "../parts/cards.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { RunList } from "../parts/run-list.tsx";
import { cards } from "../state/cards.ts";

/** Shows the last run of each rollout, below what keeps rollouts from going on. */
export function RolloutsPage({ fleet }: { fleet: FleetView }) {
  return (
    <>
      <PageTitle title="Rollouts" />
      <Cards cards={cards.value.filter(isAboutRollouts)} />
      <RunList fleet={fleet} />
    </>
  );
}

/** A critical fault of the hub, and a pause of the fleet, hold all rollouts back. */
function isAboutRollouts({ sites, rollout, bundle, severity, cause }: StatusEntry): boolean {
  return (
    sites.count === 0 && ((rollout ?? bundle) !== undefined || severity === "critical" || cause === "fleet-paused")
  );
}
