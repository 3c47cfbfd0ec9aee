import type { FleetView } from "../../common/contract/fleet.ts";
import { pausedFleet, refusedRollouts, rolloutWarnings } from "../../common/texts/attention.ts";
import { fleetHealth } from "../../common/texts/fleet-health.ts";
import { AttentionRows } from "../parts/attention-row.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { RunList } from "../parts/run-list.tsx";
import { HealthLine } from "../parts/summary.tsx";

/** Shows the last run of each rollout, below what keeps whole rollouts from going on. */
export function RolloutsPage({ fleet }: { fleet: FleetView }) {
  const items = [...rolloutWarnings(fleet), ...pausedFleet(fleet), ...refusedRollouts(fleet)];
  return (
    <>
      <PageTitle title="Rollouts" />
      {fleet.sites.length > 0 && <HealthLine health={fleetHealth(fleet.sites)} crashes={fleet.crashes} />}
      {items.length > 0 && <AttentionRows items={items} fleet={fleet} />}
      <RunList fleet={fleet} isHeading={false} />
    </>
  );
}
