import type { RunView } from "../../../shared/api/fleet.ts";
import { awaitsApproval, type SiteOutcome } from "../../../shared/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { detailOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { worstFirst } from "../../../shared/findings/site-state.ts";
import { resultText, UNAPPROVED_TEXT } from "../../../shared/texts/code-text.ts";
import { FAILED_OUTCOMES, formatCount, outcomeLabel } from "../../../shared/texts/labels.ts";
import { hubNow, TimeAgo } from "../parts/clock.tsx";
import { Badge } from "../parts/icon.tsx";
import { siteHref } from "../parts/links.ts";
import { ListTable } from "../parts/list-table.tsx";
import { WithCode } from "../parts/summary.tsx";
import { siteById } from "../state/hub-stream.ts";
import { hrefWith, queryValue } from "../state/router.ts";

/** The list shows sites with these outcomes, in this order of urgency. */
const WAITING: readonly SiteOutcome[] = [
  "failed",
  "reverted",
  "timedOut",
  "verifying",
  "applying",
  "notified",
  "held",
  "deferred",
  "offline",
  "ahead",
  "skipped",
];
const MAX_ROWS = 20;
const ALL_ROWS = 200;

/** Lists the sites that the run has reached or passed over, but that have not succeeded. */
export function RunSites({ run }: { run: RunView }) {
  // In a rollback, a site that is back on its previous version is done.
  const isRollback = run.phase === "reverting" || run.phase === "reverted";
  const waiting = run.waves
    .flatMap(({ name, sites }) => sites.map((site) => ({ ...site, wave: name, rank: WAITING.indexOf(site.outcome) })))
    .filter(({ rank, outcome }) => rank >= 0 && !(isRollback && outcome === "reverted"))
    .toSorted((a, b) => a.rank - b.rank || (a.site < b.site ? -1 : 1));
  if (waiting.length === 0) return null;
  const maxRows = queryValue("waiting") === "all" ? ALL_ROWS : MAX_ROWS;
  return (
    <section aria-labelledby="waiting-sites">
      <h2 id="waiting-sites">Sites that are not done</h2>
      <ListTable columns={["Site", "Wave", "State", "Since", "Why"]}>
        {waiting.slice(0, maxRows).map(({ site, wave, outcome, since, code, note }) => (
          <tr key={site}>
            <th scope="row">
              <a href={siteHref(site)}>{site}</a>
            </th>
            <td>{wave}</td>
            <td>
              <Badge sign={outcomeLabel({ outcome, code, note })} />
            </td>
            <td>
              <TimeAgo at={since} />
            </td>
            <td class="reason">
              <WithCode text={whyOf(run, site, { outcome, code })} />{" "}
              {FAILED_OUTCOMES.includes(outcome) && (
                <a href={`${siteHref(site)}#bundle-${run.bundle}`} aria-label={`Logs of ${site}`}>
                  Logs
                </a>
              )}
            </td>
          </tr>
        ))}
      </ListTable>
      {waiting.length > maxRows && (
        <p class="pager">
          {maxRows} of {formatCount(waiting.length, "site")}
          {maxRows === MAX_ROWS && <a href={hrefWith({ waiting: "all" })}>Show {Math.min(ALL_ROWS, waiting.length)}</a>}
        </p>
      )}
    </section>
  );
}

/** A missing approval comes first, so that an unrelated warning of the site cannot hide it. */
function whyOf(run: RunView, id: string, progress: { outcome: SiteOutcome; code: ErrorCode | null }): string {
  if (awaitsApproval(progress)) return UNAPPROVED_TEXT;
  return reasonOfSite(run, id) ?? resultText(progress) ?? "";
}

/** Trouble with another bundle is left out, because it does not keep the site from this run. */
function reasonOfSite({ bundle }: RunView, id: string): string | null {
  const findings = worstFirst(siteById.value.get(id)?.findings);
  const finding =
    findings.find((each) => each.bundle === bundle) ??
    findings.find((each) => each.bundle === undefined && (siteRowOf(each).state ?? siteRowOf(each).delaysBundles));
  return finding === undefined ? null : detailOf(finding, hubNow());
}
