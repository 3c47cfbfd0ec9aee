import type { SiteTable } from "../../../shared/api/pages.ts";
import type { SiteDetails } from "../../../shared/api/site.ts";
import { compareSites, uncomparedText } from "../../../shared/findings/compare-sites.ts";
import { ListTable } from "../parts/list-table.tsx";
import { Refused } from "../parts/states.tsx";
import { Prose } from "../parts/summary.tsx";
import { useHub, useSettled } from "../state/hub-answer.ts";
import { hrefWith, queryValue, setQuery } from "../state/router.ts";

const MAX_CHOICES = 8;

/** Lists what differs between this site and another one. */
export function SiteComparison({ site }: { site: SiteDetails }) {
  const typed = queryValue("with") ?? "";
  const text = useSettled(typed.trim().toLowerCase());
  // People mostly compare a broken site with one that works, so those are offered first.
  const found = useHub<SiteTable>(`/api/ui/sites?sort=site&find=${encodeURIComponent(text || "healthy")}`, null);
  const choices = found.data?.rows.filter(({ id }) => id !== site.id) ?? [];
  const exact = choices.filter(({ id, name }) => id === text || name.toLowerCase() === text);
  const [chosen] = [exact, choices].find(({ length }) => length === 1) ?? [];
  const { data: other, refusal } = useHub<SiteDetails>(chosen ? `/api/v1/sites/${chosen.id}` : null, site);
  const problem = found.refusal ?? refusal;
  return (
    <section aria-label="Comparison">
      <div class="tools">
        <label>
          Compare with
          <input
            type="search"
            value={typed}
            placeholder="name or id of a site"
            onInput={({ currentTarget: { value } }) => setQuery({ with: value || null }, "replace")}
          />
        </label>
        {chosen === undefined && (
          <span class="tags">
            {choices.slice(0, MAX_CHOICES).map(({ id, name }) => (
              <a key={id} href={hrefWith({ with: id })} title={id}>
                {name}
              </a>
            ))}
          </span>
        )}
      </div>
      {problem !== null && <Refused refusal={problem} />}
      {found.data !== null && text !== "" && choices.length === 0 && <p class="empty-state">No other site matches.</p>}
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
