import type { FleetView } from "../../common/contract/fleet.ts";
import { attentionItems } from "../../common/texts/attention.ts";
import { formatCount } from "../../common/texts/labels.ts";
import { fleetHealth } from "../../common/texts/site-health.ts";
import { AttentionRow } from "../parts/attention-row.tsx";
import { Icon } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { RunList } from "../parts/run-list.tsx";
import { HealthLine } from "../parts/summary.tsx";
import { joiningMachines } from "../state/joining.ts";
import { Sites } from "./sites.tsx";
import { StateBar } from "./state-bar.tsx";
import { WaitingList } from "./waiting-list.tsx";

/** The page shows what needs attention first, then the rollouts, and then the sites. */
export function FleetPage({ fleet }: { fleet: FleetView }) {
  return (
    <>
      <PageTitle title={fleet.fleet}>
        <StateBar sites={fleet.sites} find="" />
      </PageTitle>
      {fleet.sites.length > 0 && <HealthLine health={fleetHealth(fleet.sites)} />}
      <AttentionList fleet={fleet} />
      <RunList fleet={fleet} />
      <WaitingList />
      <Sites fleet={fleet} />
    </>
  );
}

function AttentionList({ fleet }: { fleet: FleetView }) {
  const items = attentionItems(fleet, joiningMachines.value);
  const offline = fleet.sites.filter(({ condition }) => condition === "offline").length;
  const remark = offline === 0 ? "" : ` ${formatCount(offline, "site")} offline, which does not block rollouts.`;
  return (
    <section aria-labelledby="needs-title" class="needs">
      <h2 id="needs-title">Needs attention</h2>
      {/* Screen readers announce this summary, because the list changes every second. */}
      <p class="hidden" role="status">
        {items.length === 0 ? "Nothing needs attention." : `${formatCount(items.length, "thing")} to look at.`}
      </p>
      {items.length === 0 ? (
        <p class="nothing">
          <span class="tone-good">
            <Icon name="check" />
          </span>
          Nothing.{remark}
        </p>
      ) : (
        <ul>
          {items.map(({ key, ...item }) => (
            <AttentionRow key={key} {...item} />
          ))}
        </ul>
      )}
    </section>
  );
}
