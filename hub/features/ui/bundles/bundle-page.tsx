import type { BundleDetails, BundleVersionView, FateView } from "../../../../shared/contract/api/bundle.ts";
import type { PageView } from "../../../../shared/contract/api/pages.ts";
import { isOldAtSites } from "../../../../shared/findings/status/arrange.ts";
import { BROKEN_SITES } from "../../../../shared/findings/status/entries.ts";
import { rolloutHref, runHref, sitesHref } from "../../../../shared/findings/status/links.ts";
import { leadingStage } from "../../../../shared/findings/status/stage-text.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import { fateLabel, stopText } from "../../../../shared/texts/fate-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { Cards, OlderCards } from "../parts/cards.tsx";
import { hubNow, Time, TimeAgo } from "../parts/clock.tsx";
import { Commit } from "../parts/commit.tsx";
import { Badge } from "../parts/icon.tsx";
import { ListTable } from "../parts/list-table.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { versionColours } from "../parts/plot-colour.ts";
import { Section } from "../parts/section.tsx";
import { Stages } from "../parts/stages.tsx";
import { Loading, Refused } from "../parts/states.tsx";
import { openRevert } from "../parts/verb-dialog.tsx";
import { VersionPlot } from "../parts/version-plot.tsx";
import { cards } from "../state/cards.ts";
import { useHub } from "../state/hub-answer.ts";
import { fleetStatus } from "../state/hub-stream.ts";
import { mayUse } from "../state/person.ts";
import { hrefWith, queryValue } from "../state/router.ts";
import { CrashBars } from "./crash-bars.tsx";
import { VersionComparison } from "./version-comparison.tsx";

const LAST_VERSIONS = 20;
const MAX_ROLLOUTS = 3;

/** Lists a bundle's versions, who signed them, what they were built from, and where they run. */
export function BundlePage({ name, crashes, isAtBrokenSite }: { name: string } & NonNullable<PageView["bundle"]>) {
  const showsAll = queryValue("versions") === "all";
  const { data, refusal } = useHub<BundleDetails>(`/api/v1/bundles/${name}${showsAll ? "" : `?last=${LAST_VERSIONS}`}`);
  const row = fleetStatus.value?.bundles.find(({ bundle }) => bundle === name);
  const leading = row && leadingStage(row).version;
  const { current = [], older = [] } = Object.groupBy(
    cards.value.filter(({ key, bundle }) => bundle === name || (key === BROKEN_SITES && isAtBrokenSite)),
    (card) => (card.known || isOldAtSites(card, hubNow()) ? "older" : "current"),
  );
  return (
    <>
      <PageTitle
        title={name}
        above={<a href="/applications">Applications</a>}
        actions={data !== null && <RevertButton {...data} />}
      />
      {refusal !== null && <Refused refusal={refusal} />}
      {row !== undefined && (
        <section aria-labelledby="stages">
          <h2 id="stages">Stages of {leading}</h2>
          <Commit published={data?.versions.find(({ version }) => version === leading)?.published} />
          <Stages row={row} isLarge />
        </section>
      )}
      <Cards cards={current} />
      {data === null && refusal === null && <Loading what="the versions" />}
      {data !== null && (
        <>
          <CrashBars versions={data.versions} listed={crashes} />

          <section aria-labelledby="versions">
            <h2 id="versions">Versions</h2>
            <ListTable class="versions" columns={["Version", "Change", "State", "Runs at", "Built"]}>
              {data.versions.map((version) => (
                <Version key={`${version.version} ${version.digest}`} details={data} version={version} />
              ))}
            </ListTable>
            {!showsAll && data.versions.length >= LAST_VERSIONS && (
              <p class="pager">
                <a href={hrefWith({ versions: "all" })}>Show all versions</a>
              </p>
            )}
            {data.isPartial && <p class="quiet">The numbers count only the sites of your role.</p>}
          </section>
          <VersionComparison details={data} />
          {data.history.times.length > 0 && (
            <section aria-labelledby="history">
              <h2 id="history">Sites on each version</h2>
              <VersionPlot bundle={data} />
              {data.history.completeSince !== undefined && (
                <p class="quiet">
                  Before <Time at={data.history.completeSince} />, the chart lacks some sites.
                </p>
              )}
            </section>
          )}
        </>
      )}
      {older.length > 0 && (
        <Section id="older" title="Older trouble">
          <OlderCards cards={older} />
        </Section>
      )}
    </>
  );
}

function RevertButton({ bundle, revertTargets = [] }: BundleDetails) {
  if (revertTargets.length === 0 || !mayUse("revert")) return null;
  return (
    <button type="button" class="verb small" onClick={() => openRevert({ bundle })}>
      Revert to an earlier version
    </button>
  );
}

/** Rollouts in which the version has had the same fate share one line. */
function Fates({ fates }: { fates: readonly FateView[] }) {
  const lines = [...Map.groupBy(fates, (fate) => `${fate.state} ${stopText(fate)}`)];
  return (
    <>
      {lines.map(([key, same]) => {
        const fate = same[0] as FateView;
        return (
          <div key={key}>
            <a
              href={
                fate.run === undefined ? rolloutHref(fate.rollout) : runHref({ rollout: fate.rollout, id: fate.run })
              }
            >
              <Badge sign={fateLabel(fate)} />
            </a>
            {lines.length > 1 && (
              <span class="detail">
                in{" "}
                {listFirst(
                  same.map(({ rollout }) => rollout),
                  MAX_ROLLOUTS,
                )}
              </span>
            )}
            {fate.reason !== undefined && <span class="detail">{stopText(fate)}</span>}
          </div>
        );
      })}
    </>
  );
}

function Version({ details, version: entry }: { details: BundleDetails; version: BundleVersionView }) {
  const { version, digest, removes, published, refused, rollouts = [], sites, waiting } = entry;
  const name = version ?? digest?.slice(0, 8) ?? "unknown";
  return (
    <tr>
      <th scope="row">
        <span class={`plot-key plot-${versionColours(details).get(digest ?? "") ?? "unknown"}`}>
          <i aria-hidden="true" />
          {removes ? "removal" : name}
        </span>
      </th>
      <td>
        <Commit published={published} />
        {refused !== null && <p class="state tone-bad">refused: {refused.message}</p>}
      </td>
      <td>
        <Fates fates={rollouts} />
      </td>
      <td class="number">
        {sites.count > 0 ? (
          <a href={sitesHref({ find: `${details.bundle}@${name}` })}>{formatCount(sites.count, "site")}</a>
        ) : (
          <span class="quiet">no site</span>
        )}
        {waiting.count > 0 && <span class="detail">{waiting.count.toLocaleString("en")} more assigned</span>}
      </td>
      <td>
        {published !== null && (
          <>
            <TimeAgo at={published.createdAt} />, signed by {published.signedBy.join(", ")}
            <span class="detail">
              from {published.source.path} of {published.source.repo}
            </span>
          </>
        )}
      </td>
    </tr>
  );
}
