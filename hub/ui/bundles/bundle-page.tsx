import type { BundleDetails, BundleVersionView } from "../../../shared/api/bundle.ts";
import { BROKEN_SITES, failuresOfBrokenSite } from "../../../shared/findings/status/entries.ts";
import { leadingStage } from "../../../shared/findings/status/stage-text.ts";
import { formatCount, phaseLabel, resultLabel } from "../../../shared/texts/labels.ts";
import { Cards } from "../parts/cards.tsx";
import { TimeAgo } from "../parts/clock.tsx";
import { Commit } from "../parts/commit.tsx";
import { Badge } from "../parts/icon.tsx";
import { runHref, sitesHref } from "../parts/links.ts";
import { PageTitle } from "../parts/page-title.tsx";
import { colourOf } from "../parts/plot-colour.ts";
import { Stages } from "../parts/stages.tsx";
import { Incomplete, Loading, Refused } from "../parts/states.tsx";
import { VersionPlot } from "../parts/version-plot.tsx";
import { cards } from "../state/cards.ts";
import { useHub } from "../state/hub-answer.ts";
import { fleetStatus, fleetView, hubMessages } from "../state/hub-stream.ts";
import { CrashBars } from "./crash-bars.tsx";

/** Lists a bundle's versions, who signed them, what they were built from, and where they run. */
export function BundlePage({ name }: { name: string }) {
  const { data, refusal } = useHub<BundleDetails>(`/api/v1/bundles/${name}`, hubMessages.value);
  const fleet = fleetView.value;
  const row = fleetStatus.value?.bundles.find(({ bundle }) => bundle === name);
  const leading = row && leadingStage(row).version;
  const isAtBrokenSite = fleet?.sites.flatMap(failuresOfBrokenSite).some(({ bundle }) => bundle === name);
  const crashes = fleet?.crashes?.filter(({ bundle }) => bundle === name) ?? [];
  return (
    <>
      <PageTitle title={name} above={<a href="/bundles">Bundles</a>} />
      {refusal !== null && <Refused refusal={refusal} />}
      {row !== undefined && (
        <section aria-labelledby="stages">
          <h2 id="stages">Stages of {leading}</h2>
          <Commit published={data?.versions.find(({ version }) => version === leading)?.published} />
          <Stages row={row} isLarge />
        </section>
      )}
      <Cards
        cards={cards.value.filter(({ key, bundle }) => bundle === name || (key === BROKEN_SITES && isAtBrokenSite))}
      />
      {data === null && refusal === null && <Loading what="the versions" />}
      {data !== null && (
        <>
          <CrashBars versions={data.versions} listed={crashes} />
          {data.history.times.length > 0 && (
            <section aria-labelledby="history">
              <h2 id="history">Sites on each version</h2>
              <VersionPlot bundle={data} />
              <Incomplete what="events behind this chart" since={data.history.completeSince} />
            </section>
          )}
          <section aria-labelledby="versions">
            <h2 id="versions">Versions</h2>
            <ul class="version-list">
              {data.versions.map((version) => (
                <Version key={`${version.version} ${version.digest}`} details={data} version={version} />
              ))}
            </ul>
          </section>
        </>
      )}
    </>
  );
}

function Version({ details, version: entry }: { details: BundleDetails; version: BundleVersionView }) {
  const { version, digest, removes, published, refused, runs, sites, waiting } = entry;
  const name = version ?? digest?.slice(0, 8) ?? "unknown";
  // A version that has completed in staging may still be under way, or have failed, elsewhere.
  const latest = runs.filter((each) => each === runs.find(({ rollout }) => rollout === each.rollout));
  const run =
    latest.find(({ phase }) => phase === "paused") ??
    latest.find(({ phase, result }) => (result ?? phase) !== "completed") ??
    latest[0];
  const current = fleetView.value?.runs.find(({ id }) => id === run?.id);
  return (
    <li>
      <div class="run-head">
        <h3 class={`plot-key plot-${colourOf(details, digest)}`}>
          <i aria-hidden="true" />
          {removes ? "removal" : name}
        </h3>
        {sites.count > 0 ? (
          <a href={sitesHref({ find: `${details.bundle}@${name}` })}>
            {removes ? "done" : "runs"} at {formatCount(sites.count, "site")}
          </a>
        ) : (
          <span class="quiet">{removes ? "done" : "runs"} nowhere</span>
        )}
        {waiting.count > 0 && <span>{formatCount(waiting.count, "site")} should run it, and do not yet</span>}
        {run !== undefined && (
          <a href={runHref(run)} aria-label={`Last run, ${run.result ?? run.phase}`}>
            <Badge sign={current?.phase === "paused" ? phaseLabel(current) : resultLabel(run)} />
          </a>
        )}
      </div>
      {refused !== null && <p class="problem">refused: {refused.message}</p>}
      <Commit published={published} />
      {published !== null && (
        <p class="facts">
          Signed by <b>{published.signedBy.join(", ")}</b>, built <TimeAgo at={published.createdAt} /> from{" "}
          {published.source.path} of {published.source.repo}
        </p>
      )}
    </li>
  );
}
