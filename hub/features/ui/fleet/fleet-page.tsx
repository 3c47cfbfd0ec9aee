import type { StatusView } from "../../../../shared/contract/api/status.ts";
import { needsPerson } from "../../../../shared/findings/cause.ts";
import { isOldAtSites, splitOlder } from "../../../../shared/findings/status/arrange.ts";
import { headline } from "../../../../shared/findings/status/headline.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { StateBar, StateCounts } from "../parts/bar.tsx";
import { Cards, OlderCards, SEVERITY } from "../parts/cards.tsx";
import { FleetButtons } from "../parts/fleet-pause.tsx";
import { Fold } from "../parts/fold.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Section } from "../parts/section.tsx";
import { Headline } from "../parts/summary.tsx";
import { cards } from "../state/cards.ts";
import { AlertList } from "./alert-list.tsx";
import { BundleRows } from "./bundle-rows.tsx";
import { DependencyList } from "./dependency-list.tsx";
import { SiteOverview } from "./site-overview.tsx";
import { Timeline } from "./timeline.tsx";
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
  // Old trouble alone needs nobody today, so it gives the headline no colour.
  const sign =
    severity === "normal"
      ? ({ tone: "good", icon: "check" } as const)
      : SEVERITY[urgent.length === 0 ? "notice" : severity];
  return (
    <>
      <PageTitle title={status.fleet} actions={<FleetButtons status={status} />} />
      {/* Screen readers announce only this line, because the cards change every second. */}
      <div role="status">
        <Headline sign={{ ...sign, text }} age={age} />
      </div>
      <div class="fleet-counts">
        <StateCounts states={status.states} />
        <StateBar states={status.states} />
      </div>
      <div class="columns">
        <div>
          {urgent.length > 0 && (
            <Section id="needs" title="Needs attention">
              <Cards cards={urgent} />
            </Section>
          )}
          <BundleRows status={status} />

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
          <Timeline status={status} />
        </div>
        <div>
          <SiteOverview status={status} />
          {old.length + older.length > 0 && (
            <Section id="older" title="Older trouble">
              <OlderCards cards={[...old, ...older]} />
            </Section>
          )}
          <AlertList status={status} />
          <DependencyList fleet={status} />
        </div>
      </div>
    </>
  );
}
