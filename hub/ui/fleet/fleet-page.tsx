import type { FleetView } from "../../common/contract/fleet.ts";
import { needsPerson } from "../../common/findings/cause.ts";
import { headline } from "../../common/findings/headline.ts";
import { formatCount } from "../../common/texts/labels.ts";
import { Cards, SEVERITY } from "../parts/cards.tsx";
import { Fold } from "../parts/fold.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { RunList } from "../parts/run-list.tsx";
import { Headline } from "../parts/summary.tsx";
import { cards } from "../state/cards.ts";
import { DependencyList } from "./dependency-list.tsx";
import { SiteOverview } from "./site-overview.tsx";
import { StateBar } from "./state-bar.tsx";
import { WaitingList } from "./waiting-list.tsx";

/** The page shows what needs attention first, then the rollouts, the sites and the hub. */
export function FleetPage({ fleet }: { fleet: FleetView }) {
  const urgent = cards.value.filter(needsPerson);
  // The list of rollouts shows a planned freeze, with the button that cancels it.
  const notices = cards.value.filter((card) => !needsPerson(card) && card.cause !== "freeze-planned");
  const { text, severity } = headline(cards.value, fleet.sites);
  const sign = needsPerson({ severity }) ? SEVERITY[severity] : ({ tone: "good", icon: "check" } as const);
  return (
    <>
      <PageTitle title={fleet.fleet}>
        <StateBar sites={fleet.sites} />
      </PageTitle>
      {/* Screen readers announce only this line, because the cards change every second. */}
      <div role="status">
        <Headline sign={{ ...sign, text }} />
      </div>
      <div class="overview">
        <div>
          {urgent.length > 0 && (
            <section aria-labelledby="needs-title">
              <h2 id="needs-title">Needs attention</h2>
              <Cards cards={urgent} />
            </section>
          )}
          {notices.length > 0 && (
            <Fold
              name="notices"
              class="notices"
              summary={formatCount(notices.length, "notice")}
              isOpenAtFirst={urgent.length === 0}
            >
              <Cards cards={notices} />
            </Fold>
          )}
          <RunList fleet={fleet} />
          <WaitingList />
        </div>
        <div>
          <SiteOverview sites={fleet.sites} />
          <DependencyList fleet={fleet} />
        </div>
      </div>
    </>
  );
}
