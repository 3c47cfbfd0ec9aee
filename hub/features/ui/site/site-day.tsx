import type { SitePast } from "../../../../shared/contract/api/site-past.ts";
import { causeName } from "../../../../shared/findings/compare-sites.ts";
import { bundleHref } from "../../../../shared/findings/status/links.ts";
import { versionName } from "../../../../shared/texts/labels.ts";
import { responsibleTexts, spanText } from "../../../../shared/texts/past-text.ts";
import { dayParameters, hubNow } from "../parts/clock.tsx";
import { ListTable } from "../parts/list-table.tsx";
import { Incomplete, Loading, Refused } from "../parts/states.tsx";
import { useHub } from "../state/hub-answer.ts";
import { queryValue, setQuery } from "../state/router.ts";

/** Shows what a site ran on one day, who was responsible for that, and what was wrong. */
export function SiteDay({ id }: { id: string }) {
  const day = queryValue("day") ?? "";
  const period = dayParameters(day);
  const { data, refusal } = useHub<SitePast>(period && `/api/v1/sites/${id}/past?${period}`);
  return (
    <section aria-label="One day">
      <div class="tools">
        <label>
          What ran here on
          <input
            type="date"
            value={day}
            onChange={({ currentTarget: { value } }) => setQuery({ day: value || null }, "replace")}
          />
        </label>
      </div>
      {refusal !== null && <Refused refusal={refusal} />}
      {data === null ? period !== null && refusal === null && <Loading what="the day" /> : <Day {...data} />}
    </section>
  );
}

function Day({ versions, faults, completeSince }: SitePast) {
  const now = hubNow();
  return (
    <>
      {versions.length === 0 ? (
        <p class="empty-state">The hub knows no version that ran here on this day.</p>
      ) : (
        <ListTable columns={["Version", "Ran", "Responsible"]}>
          {versions.map((ran) => {
            const [first, ...others] = responsibleTexts(ran, now);
            return (
              <tr key={`${ran.digest} ${ran.from}`}>
                <th scope="row">
                  <a href={bundleHref(ran.bundle)}>
                    {ran.bundle} <span class="version">{versionName(ran)}</span>
                  </a>{" "}
                  {ran.hasFailed && <span class="badge tone-bad">failed</span>}
                  <span class="detail">{ran.commit?.subject}</span>
                </th>
                <td>{spanText(ran, now)}</td>
                <td>
                  {first}
                  <span class="detail">{others.join("; ")}</span>
                </td>
              </tr>
            );
          })}
        </ListTable>
      )}
      {faults.length > 0 && (
        <ListTable columns={["Fault", "Lasted"]}>
          {faults.map((fault) => (
            <tr key={`${causeName(fault)} ${fault.from}`}>
              <th scope="row">{causeName(fault)}</th>
              <td>{spanText(fault, now)}</td>
            </tr>
          ))}
        </ListTable>
      )}
      <Incomplete what="site's events" since={completeSince} />
    </>
  );
}
