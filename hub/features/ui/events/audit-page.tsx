import type { AuditList } from "../../../../shared/contract/api/people.ts";
import { auditChanges, auditProof } from "../../../../shared/texts/audit-text.ts";
import { formatLogTime } from "../../../../shared/texts/time-text.ts";
import { AsOf } from "../parts/as-of.tsx";
import { dayBounds } from "../parts/clock.tsx";
import { FilterField } from "../parts/filters.tsx";
import { ListTable, pageHref } from "../parts/list-table.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { SiteLink } from "../parts/site-link.tsx";
import { Loading, Refused } from "../parts/states.tsx";
import { useStillRows } from "../parts/still-list.tsx";
import { useHub, useSettled } from "../state/hub-answer.ts";
import { queryValue } from "../state/router.ts";
import { siteName } from "../state/site-names.ts";

type Entry = AuditList["entries"][number];

const PAGE_ROWS = 50;
const MAX_OPEN_CHANGES = 5;

/** Shows who changed what, from where and why, with the newest entry first. */
export function AuditPage() {
  const before = Number(queryValue("before")) || null;
  const filter = useSettled(filterQuery());
  const path = `/api/v1/audit?limit=${PAGE_ROWS}&${filter}${before === null ? "" : `&before=${before}`}`;
  // A search may read the whole log.
  const answer = useHub<AuditList>(path, { follows: filter === "" ? "closely" : "sparingly" });
  const { data, refusal } = answer;
  const [entries, update] = useStillRows(path, data?.entries ?? [], ({ number }) => number);
  const csv = (
    <a class="verb small" href={`/api/ui/audit.csv?${filter}`} download>
      Export as CSV
    </a>
  );
  return (
    <>
      <PageTitle title="Audit" actions={entries.length > 0 && csv}>
        <p class="facts">
          Who changed what, and why. The entries form a chain: <code>skerry audit verify</code> finds a changed one.
        </p>
      </PageTitle>
      <div class="tools">
        <FilterField label="Who" name="who" placeholder="name of a person" />
        <FilterField label="Find" name="find" placeholder="action, site, run or reason" />
        <FilterField label="From" name="first" type="date" />
        <FilterField label="To" name="last" type="date" />
        {filter !== "" && <AsOf {...answer} what="the audit log" />}
      </div>
      {refusal !== null && <Refused refusal={refusal} />}
      {data === null && refusal === null && <Loading what="the audit log" />}
      {data?.entries.length === 0 && (
        <p class="empty-state">{filter === "" ? "Nothing was changed yet." : "No entry matches the filter."}</p>
      )}
      {entries.length > 0 && (
        <ListTable class="audit" columns={["Who", "When", "What", "Change", "Why"]}>
          {entries.map((entry) => (
            <Row key={entry.number} entry={entry} />
          ))}
        </ListTable>
      )}
      {update}
      <p class="pager">
        {before !== null && <a href={pageHref({ before: null })}>Newest</a>}
        {data?.next != null && <a href={pageHref({ before: String(entries.at(-1)?.number) })}>Older</a>}
      </p>
    </>
  );
}

function filterQuery(): string {
  const filter = {
    who: queryValue("who"),
    find: queryValue("find"),
    since: dayBounds(queryValue("first"))?.since,
    until: dayBounds(queryValue("last"))?.until,
  };
  return String(new URLSearchParams(Object.entries(filter).flatMap(([name, value]) => (value ? [[name, value]] : []))));
}

function Row({ entry }: { entry: Entry }) {
  const { who, at, action, target, reason } = entry;
  const [, site] = /^site (.+)$/.exec(target ?? "") ?? [];
  const changes = auditChanges(entry).filter((line) => line.replace(": ", " ") !== target);
  const list = (
    <div class="audit-changes">
      {changes.map((line) => (
        <div key={line}>{line}</div>
      ))}
    </div>
  );
  return (
    <tr>
      <th scope="row">
        {who}
        <span class="detail">{auditProof(entry)}</span>
      </th>
      <td class="log-time">
        <time dateTime={at} title={at}>
          {formatLogTime(at)}
        </time>
      </td>
      <td>
        <b>{action}</b>{" "}
        {site === undefined ? (
          target
        ) : (
          <>
            site <SiteLink id={site} />
            {siteName(site) !== site && <span class="detail">{site}</span>}
          </>
        )}
      </td>
      <td class="reason">
        {changes.length > MAX_OPEN_CHANGES ? (
          <details>
            <summary>{changes.length} fields</summary>
            {list}
          </details>
        ) : (
          changes.length > 0 && list
        )}
      </td>
      <td class="reason">{reason}</td>
    </tr>
  );
}
