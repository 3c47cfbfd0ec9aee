import type { FleetView } from "../../common/contract/fleet.ts";
import { attentionItems } from "../../common/texts/attention.ts";
import type { AttentionItem } from "../../common/texts/attention-item.ts";
import { fleetHealth } from "../../common/texts/fleet-health.ts";
import { keptGroups, keptGroupText } from "../../common/texts/kept-objects.ts";
import { formatCount, hasFailed } from "../../common/texts/labels.ts";
import { sitesHref } from "../../common/texts/links.ts";
import { AttentionRows } from "../parts/attention-row.tsx";
import { Icon } from "../parts/icon.tsx";
import { KeptList } from "../parts/kept-list.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { RunList } from "../parts/run-list.tsx";
import { HealthLine } from "../parts/summary.tsx";
import { joiningMachines } from "../state/joining.ts";
import { DependencyList } from "./dependency-list.tsx";
import { currentFilter } from "./filter.ts";
import { SearchField, Sites } from "./sites.tsx";
import { StateBar } from "./state-bar.tsx";
import { WaitingList } from "./waiting-list.tsx";

/** The page shows what needs attention first, then the rollouts, the sites and the hub. */
export function FleetPage({ fleet }: { fleet: FleetView }) {
  const items = attentionItems(fleet, joiningMachines.value);
  const toldRuns = fleet.runs.filter(({ id }) => items.some(({ key }) => key === id));
  const toldCauses = toldRuns.filter(hasFailed).flatMap(({ reasons }) => reasons[0]?.words ?? []);
  const behind = fleet.sites.filter((site) => site.behind?.length).length;
  return (
    <>
      <PageTitle title={fleet.fleet}>
        <StateBar sites={fleet.sites} find="" />
        {behind > 0 && <a href={sitesHref({ is: "behind" })}>{formatCount(behind, "site")} behind</a>}
      </PageTitle>
      {fleet.sites.length > 0 && <HealthLine health={fleetHealth(fleet.sites)} crashes={fleet.crashes} />}
      {fleet.sites.length > 0 && <PhoneSearch />}
      <AttentionList fleet={fleet} items={items} />
      <RunList fleet={fleet} told={toldRuns} />
      <WaitingList />
      <Sites fleet={fleet} told={toldCauses} />
      <KeptList texts={keptGroups(fleet.sites).map(keptGroupText)} />
      <DependencyList fleet={fleet} />
    </>
  );
}

function PhoneSearch() {
  return (
    <label class={currentFilter().text === "" ? "phone-search" : "phone-search is-searching"}>
      Search sites
      <SearchField />
    </label>
  );
}

function AttentionList({ fleet, items }: { fleet: FleetView; items: readonly AttentionItem[] }) {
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
        <AttentionRows items={items} fleet={fleet} />
      )}
    </section>
  );
}
