import type { RunPage } from "../../../../shared/contract/api/pages.ts";
import { NOT_DONE_PER_PAGE } from "../../../../shared/contract/api/pages.ts";
import { siteHref } from "../../../../shared/findings/status/links.ts";
import { FAILED_OUTCOMES, outcomeLabel } from "../../../../shared/texts/labels.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { Badge } from "../parts/icon.tsx";
import { ListTable, SitePager } from "../parts/list-table.tsx";
import { SiteLink } from "../parts/site-link.tsx";
import { useStillRows } from "../parts/still-list.tsx";
import { Prose } from "../parts/summary.tsx";
import { pageQuery } from "../state/hub-stream.ts";
import { mayUse } from "../state/person.ts";
import { siteName } from "../state/site-names.ts";

/** Lists the sites that the run has reached or passed over, but that have not succeeded. */
export function RunSites({ run, notDone }: Pick<RunPage, "run" | "notDone">) {
  const [rows, update] = useStillRows(pageQuery.value, notDone.rows, ({ site }) => site);
  if (notDone.total === 0) return null;
  return (
    <section aria-labelledby="waiting-sites">
      <h2 id="waiting-sites" tabIndex={-1}>
        Sites that are not done
      </h2>
      <ListTable columns={["Site", "Wave", "State", "Since", "Why"]}>
        {rows.map(({ why, site, wave, outcome, since, code, note }) => (
          <tr key={site}>
            <th scope="row">
              <SiteLink id={site} />
            </th>
            <td>{wave}</td>
            <td>
              <Badge sign={outcomeLabel({ outcome, code, note })} />
            </td>
            <td>
              <TimeAgo at={since} />
            </td>
            <td class="reason">
              <Prose text={why} />{" "}
              {FAILED_OUTCOMES.includes(outcome) && mayUse("logs") && (
                <a href={`${siteHref(site)}#bundle-${run.bundle}`} aria-label={`Logs of ${siteName(site)}`}>
                  Logs
                </a>
              )}
            </td>
          </tr>
        ))}
      </ListTable>
      {update}
      <SitePager {...notDone} size={NOT_DONE_PER_PAGE} top="waiting-sites" />
    </section>
  );
}
