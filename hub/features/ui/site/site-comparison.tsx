import type { SiteDetails } from "../../../../shared/contract/api/site.ts";
import { compareSites, uncomparedText } from "../../../../shared/findings/compare-sites.ts";
import { FilterField, SiteChoices, useFoundSites } from "../parts/filters.tsx";
import { ListTable } from "../parts/list-table.tsx";
import { Refused } from "../parts/states.tsx";
import { Prose } from "../parts/summary.tsx";
import { useHub } from "../state/hub-answer.ts";
import { queryValue } from "../state/router.ts";

/** Lists what differs between this site and another one. */
export function SiteComparison({ site }: { site: SiteDetails }) {
  const typed = queryValue("with")?.trim() ?? "";
  // People mostly compare a broken site with one that works, so those are offered first.
  const { choices, chosen, refusal: ofSearch } = useFoundSites(typed || "healthy", site.id);
  const { data: other, refusal } = useHub<SiteDetails>(chosen ? `/api/v1/sites/${chosen.id}` : null, { changed: site });
  const problem = ofSearch ?? refusal;
  return (
    <section aria-label="Comparison">
      <div class="tools">
        <FilterField label="Compare with" name="with" placeholder="name or id of a site" />
        {chosen === undefined && <SiteChoices name="with" choices={choices ?? []} />}
      </div>
      {problem !== null && <Refused refusal={problem} />}
      {typed !== "" && choices?.length === 0 && <p class="empty-state">No other site matches.</p>}
      {other !== null && <Differences sites={[site, other]} />}
    </section>
  );
}

function Differences({ sites }: { sites: [SiteDetails, SiteDetails] }) {
  const differences = compareSites(...sites);
  const names = sites.map(({ id, displayName }) => displayName ?? id);
  const none = <span class="quiet">–</span>;
  return (
    <>
      {differences.length === 0 ? (
        <p class="empty-state">The hub knows no difference between {names.join(" and ")}.</p>
      ) : (
        <ListTable columns={["Difference", ...names]}>
          {differences.map(({ what, first, second }) => (
            <tr key={what}>
              <th scope="row">{what}</th>
              <td>{first ?? none}</td>
              <td>{second ?? none}</td>
            </tr>
          ))}
        </ListTable>
      )}
      <p class="in-common quiet">
        <Prose text={uncomparedText(...sites)} />
      </p>
    </>
  );
}
