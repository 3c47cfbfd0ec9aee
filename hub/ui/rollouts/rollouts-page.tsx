import type { FleetView } from "../../common/contract/fleet.ts";
import { refusedRollouts } from "../../common/texts/attention.ts";
import { fleetHealth } from "../../common/texts/site-health.ts";
import { AttentionRow } from "../parts/attention-row.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { RunList } from "../parts/run-list.tsx";
import { HealthLine } from "../parts/summary.tsx";

/** Shows the last run of each rollout, and the rollout files that the hub has refused. */
export function RolloutsPage({ fleet }: { fleet: FleetView }) {
  const refused = refusedRollouts(fleet);
  return (
    <>
      <PageTitle title="Rollouts" />
      {fleet.sites.length > 0 && <HealthLine health={fleetHealth(fleet.sites)} />}
      {refused.length > 0 && (
        <ul class="refused">
          {refused.map(({ key, ...item }) => (
            <AttentionRow key={key} {...item} />
          ))}
        </ul>
      )}
      <RunList fleet={fleet} isHeading={false} />
    </>
  );
}
