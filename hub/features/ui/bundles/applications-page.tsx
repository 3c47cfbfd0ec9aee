import type { Application } from "../../../../shared/contract/api/pages.ts";
import type { BundleStages, StatusEntry, StatusView } from "../../../../shared/contract/api/status.ts";
import { needsPerson } from "../../../../shared/findings/cause.ts";
import { STATE_LABELS, shownState } from "../../../../shared/findings/site-state.ts";
import { isOldAtSites } from "../../../../shared/findings/status/arrange.ts";
import { bundleHref, sitesHref } from "../../../../shared/findings/status/links.ts";
import { leadingStage, splitUpToDate } from "../../../../shared/findings/status/stage-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { Cards } from "../parts/cards.tsx";
import { hubNow } from "../parts/clock.tsx";
import { FleetButtons, PlannedFreezes } from "../parts/fleet-pause.tsx";
import { ListTable } from "../parts/list-table.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Stages } from "../parts/stages.tsx";
import { cards, withExplained } from "../state/cards.ts";

const MAX_VERSIONS = 2;

/** Shows one row for each bundle, with those first that have a version under way. */
export function ApplicationsPage({
  applications,
  status,
}: {
  applications: readonly Application[];
  status: StatusView;
}) {
  const { rows } = splitUpToDate(status.bundles);
  const places = new Map(rows.map(({ bundle }, index) => [bundle, index]));
  const placeOf = ({ bundle }: Application): number => places.get(bundle) ?? rows.length;
  return (
    <>
      <PageTitle title="Applications" actions={<FleetButtons status={status} />}>
        <span class="quiet">{formatCount(applications.length, "bundle")}</span>
      </PageTitle>
      <Cards cards={cards.value.filter(holdsAllRollouts)} />
      <PlannedFreezes status={status} />
      {applications.length === 0 ? (
        <p class="empty-state">
          No bundle is published yet. Publish one with <code>skerry release</code>.
        </p>
      ) : (
        <ListTable class="applications" columns={["Bundle", "Stages", "Healthy", "Faulty", "Offline", "Running"]}>
          {applications
            .toSorted((a, b) => placeOf(a) - placeOf(b))
            .map((each) => (
              <Row key={each.bundle} {...each} stages={status.bundles.find(({ bundle }) => bundle === each.bundle)} />
            ))}
        </ListTable>
      )}
    </>
  );
}

function holdsAllRollouts({ sites, severity, cause }: StatusEntry): boolean {
  return sites.count === 0 && (severity === "critical" || cause === "fleet-paused");
}

function Row({ bundle, newest, subject, states, running, stages }: Application & { stages: BundleStages | undefined }) {
  const counts = states.map((each) => ({ ...each, ...STATE_LABELS[shownState(each)] }));
  const faults = counts.filter(({ tone }) => tone === "bad" || tone === "warn");
  const sum = (some: typeof counts): string => some.reduce((all, { count }) => all + count, 0).toLocaleString("en");
  // One broken shop must not make every row red for months.
  const isNews = withExplained(cards.value.filter((card) => needsPerson(card) && !isOldAtSites(card, hubNow()))).some(
    (card) => card.bundle === bundle && card.sites.count > 0,
  );
  const shown = running.slice(0, running.length > MAX_VERSIONS ? MAX_VERSIONS - 1 : MAX_VERSIONS);
  return (
    <tr>
      <th scope="row">
        <a href={bundleHref(bundle)}>
          {bundle} <span class="version">{stages ? leadingStage(stages).version : newest}</span>
        </a>
        <span class="detail">{subject}</span>
      </th>

      <td>{stages ? <Stages row={stages} /> : <span class="quiet">no rollout</span>}</td>
      <td class="number">{sum(counts.filter(({ state }) => state === "healthy"))}</td>
      <td class="number" title={faults.map(({ count, text }) => `${count} ${text}`).join(", ")}>
        <span class={isNews && faults.length > 0 ? "badge tone-bad" : "quiet"}>{sum(faults)}</span>
      </td>
      <td class="number quiet">{sum(counts.filter(({ state }) => state === "offline"))}</td>
      <td class="running">
        {shown.map(({ version, digest, removes, sites }) => {
          const name = version ?? digest.slice(0, 8);
          return (
            <a key={digest} href={sitesHref({ find: `${bundle}@${name}` })}>
              {removes ? "removed" : name} <span class="quiet">{formatCount(sites, "site")}</span>
            </a>
          );
        })}
        {running.length > shown.length && (
          <a href={`${bundleHref(bundle)}#versions`}>
            others{" "}
            <span class="quiet">
              {formatCount(
                running.slice(shown.length).reduce((sum, { sites }) => sum + sites, 0),
                "site",
              )}
            </span>
          </a>
        )}
      </td>
    </tr>
  );
}
