import type { StatusView } from "../../../shared/api/status.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { isOldAtSites, splitOlder } from "../../../shared/findings/status/arrange.ts";
import { headline } from "../../../shared/findings/status/headline.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import { Cards, OlderCards, SEVERITY } from "../parts/cards.tsx";
import { Fold } from "../parts/fold.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Headline } from "../parts/summary.tsx";
import { cards } from "../state/cards.ts";
import { BundleRows } from "./bundle-rows.tsx";
import { DependencyList } from "./dependency-list.tsx";
import { SiteOverview } from "./site-overview.tsx";
import { StateBar } from "./state-bar.tsx";
import { WaitingList } from "./waiting-list.tsx";

/** The page shows what needs attention first, then what is under way, and then old trouble. */
export function FleetPage({ status }: { status: StatusView }) {
  const now = Date.parse(status.now);
  const { cards: current, older } = splitOlder(cards.value, now);
  // Even a few cards with old trouble would push the rollouts off the first screen.
  const { urgent = [], old = [] } = Object.groupBy(current.filter(needsPerson), (card) =>
    isOldAtSites(card, now) ? "old" : "urgent",
  );
  // The list of rollouts shows a planned freeze, with the button that cancels it.
  const notices = current.filter((card) => !needsPerson(card) && card.cause !== "freeze-planned");
  const { text, age, severity } = headline(cards.value, status);
  const sign = severity !== "normal" ? SEVERITY[severity] : ({ tone: "good", icon: "check" } as const);
  return (
    <>
      <PageTitle title={status.fleet}>
        <StateBar states={status.states} />
      </PageTitle>
      {/* Screen readers announce only this line, because the cards change every second. */}
      <div role="status">
        <Headline sign={{ ...sign, text: withLocalTimes(text, now) }} age={age} />
      </div>
      <div class="overview">
        <div>
          {urgent.length > 0 && (
            <section aria-labelledby="needs-title">
              <h2 id="needs-title">Needs attention</h2>
              <Cards cards={urgent} />
            </section>
          )}
          <BundleRows bundles={status.bundles} />
          {old.length + older.length > 0 && (
            <section aria-labelledby="older-title">
              <h2 id="older-title">Older trouble</h2>
              <Cards cards={old} />
              <OlderCards cards={older} />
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
          <WaitingList />
        </div>
        <div>
          <SiteOverview unproven={status.unproven} />
          <DependencyList fleet={status} />
        </div>
      </div>
    </>
  );
}
