import type { BundleView, SiteView } from "../../../../shared/contract/api/fleet.ts";
import type { SiteDetails } from "../../../../shared/contract/api/site.ts";
import { describeImages } from "../../../../shared/contract/messages/report.ts";
import { siteRowOf } from "../../../../shared/findings/causes.ts";
import { bundleHref } from "../../../../shared/findings/status/links.ts";
import { recentCrash } from "../../../../shared/texts/crash-text.ts";
import { hasWantedFailed, isPresentFailure, STATE, versionName } from "../../../../shared/texts/labels.ts";
import { Elapsed, TimeAgo } from "../parts/clock.tsx";
import { DiffView } from "../parts/diff-view.tsx";
import { Fold } from "../parts/fold.tsx";
import { Prose } from "../parts/summary.tsx";
import { SiteAction } from "./site-actions.tsx";
import { CrashCounts, LastCrash } from "./site-crashes.tsx";
import { LastFailure, VersionHistory } from "./site-history.tsx";
import { SiteLogs } from "./site-logs.tsx";
import { SiteObjects } from "./site-objects.tsx";
import { RepairButtons } from "./site-repair.tsx";

/** These states last, while the others name something that has happened. */
const LASTING: ReadonlySet<BundleView["state"]> = new Set(["applying", "verifying", "committed", "reverting", "stuck"]);

interface Props {
  site: SiteView;
  bundle: BundleView;
  /** This is null until the hub has responded. */
  details: SiteDetails["bundles"][number] | null;
  now: string;
}

/** Shows the running version, the assigned version, why they differ, and the earlier versions. */
export function SiteBundle({ site: view, bundle, details, now }: Props) {
  const site = view.id;
  const { bundle: name, digest, values, record, state, since, objects, images, wanted, crashes } = bundle;
  const isSame = wanted !== null && wanted.digest === digest;
  const operations = details?.operations ?? [];
  const hasLogs = operations.includes("logs") && details?.withoutLogs?.includes(digest ?? "") !== true;
  const crash = recentCrash(crashes);
  const isUnwell = crash !== undefined || hasWantedFailed(bundle) || (objects?.healthy ?? 0) < (objects?.total ?? 0);
  const isExplained = view.findings?.some(
    (finding) => finding.bundle === name && siteRowOf(finding).state !== undefined,
  );
  const failure = details?.lastFailure;
  // A failure still matters while its version is tried again, and after its rollback.
  const isLatest = state === "reverted" ? crash === undefined : state !== "committed" && failure?.digest === digest;
  const isFailurePresent = failure != null && (isPresentFailure(bundle, failure.digest) || isLatest);
  return (
    <article class="site-bundle" aria-labelledby={`bundle-${name}`}>
      <h3 id={`bundle-${name}`} tabIndex={-1}>
        <a href={bundleHref(name)}>{name}</a>
      </h3>
      <dl>
        <div>
          <dt>Runs</dt>
          <dd>{digest === null ? "nothing" : <Version {...bundle} />}</dd>
        </div>
        {wanted !== null && (
          <div>
            <dt>Assigned</dt>
            <dd>
              <Version {...wanted} />
              {isSame && wanted.values !== values && " with other values"}
              {isSame && wanted.values === values && wanted.record !== record && ` with site record ${wanted.record}`}
            </dd>
          </div>
        )}
        <div>
          <dt>State</dt>
          <dd>
            {STATE[state]}{" "}
            {since !== null &&
              (LASTING.has(state) ? (
                <>
                  for <Elapsed since={since} />
                </>
              ) : (
                <TimeAgo at={since} />
              ))}
          </dd>
        </div>
        {objects !== null && (
          <div>
            <dt>Objects</dt>
            <dd>
              {objects.healthy} of {objects.total} healthy{objects.drifted > 0 && `, ${objects.drifted} drifted`}
            </dd>
          </div>
        )}
        {digest !== null && <CrashCounts crashes={crashes} />}
      </dl>
      {details !== null && (
        <>
          {details.why !== null && !isExplained && (
            <p class="site-why">
              This site <Prose text={`${details.why}.`} />
            </p>
          )}
          {images !== undefined && (images.state !== "downloading" || details.why === null) && (
            <p class="site-why">
              <b>Images</b> {describeImages(images)}
            </p>
          )}
          {isFailurePresent && <Failure site={view} bundle={bundle} details={details} />}
          {crashes?.last !== undefined && <LastCrash site={site} bundle={name} last={crashes.last} hasLogs={hasLogs} />}
          <VersionHistory history={details.history} now={now} />
          {details.lastFailure !== null && !isFailurePresent && (
            <Fold name={`failure-${name}`} summary="An earlier update that failed">
              <Failure site={view} bundle={bundle} details={details} />
            </Fold>
          )}
          {details.diff !== null && (
            <Fold name={`diff-${name}`} summary="What the prepared version would change here">
              <DiffView {...details.diff} />
            </Fold>
          )}
        </>
      )}
      {digest !== null && (
        <RepairButtons site={site} bundle={name} operations={operations} revertsTo={details?.revertsTo} />
      )}
      {details?.actionsRefused !== undefined && (
        <p class="site-why">
          <b>No action can start:</b> <Prose text={`${details.actionsRefused}.`} />
        </p>
      )}
      {details?.actions?.map((action) => (
        <SiteAction key={`${site} ${action.name}`} site={site} bundle={name} action={action} operations={operations} />
      ))}
      {objects !== null && (
        <SiteObjects
          site={site}
          bundle={name}
          changed={JSON.stringify([digest, state, objects, crashes?.last, view.connection, view.event])}
          isOpenAtFirst={view.connection === "online" && (isUnwell || objects.drifted > 0)}
          hasLogs={hasLogs}
          canRestart={operations.includes("restart")}
          crash={crash}
        />
      )}
    </article>
  );
}

/** Shows the last update that failed, and how to get its logs. */
function Failure({
  site,
  bundle,
  details,
}: Pick<Props, "site" | "bundle"> & { details: NonNullable<Props["details"]> }) {
  const { lastFailure: failure, withoutLogs, operations } = details;
  if (failure === null) return null;
  return (
    <>
      <LastFailure
        failure={failure}
        isPast={!isPresentFailure(bundle, failure.digest)}
        isQuoted={site.findings?.some(({ words }) => words === failure.message) === true}
      />
      {withoutLogs?.includes(bundle.failed?.digest ?? "") ? (
        <p class="site-why">
          <b>Logs:</b> This version does not let the site send its logs to the hub. To read them, run{" "}
          <code>skerry-agent status</code> at the site. To see the logs of later versions here, add{" "}
          <code>{"logs: { sites: {} }"}</code> to <code>bundle.yaml</code> before you release them.
        </p>
      ) : (
        operations?.includes("logs") && (
          <SiteLogs
            key={site.id}
            site={site.id}
            requests={{ "Logs of the failed version": { bundles: [bundle.bundle], of: "failed" } }}
          />
        )
      )}
    </>
  );
}

function Version(named: Pick<BundleView, "version" | "digest" | "removes">) {
  return (
    <span class="version" title={`digest ${named.digest}…`}>
      {versionName(named)}
    </span>
  );
}
