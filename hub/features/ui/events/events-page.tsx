import type { EventCounts, EventPage } from "../../../../shared/contract/api/pages.ts";
import { siteId } from "../../../../shared/contract/documents/schema-types.ts";
import type { EventKind } from "../../../../shared/contract/messages/event.ts";
import { eventKindText } from "../../../../shared/texts/labels.ts";
import { AsOf } from "../parts/as-of.tsx";
import { dayParameters, Time } from "../parts/clock.tsx";
import { EVENT_STYLE, EventList } from "../parts/event-list.tsx";
import { FilterField, SiteChoices, useFoundSites } from "../parts/filters.tsx";
import { Icon } from "../parts/icon.tsx";
import { pageHref } from "../parts/list-table.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Incomplete, Loading, Refused } from "../parts/states.tsx";
import { useStillRows } from "../parts/still-list.tsx";
import { useHub, useSettled } from "../state/hub-answer.ts";
import { queryValue, setQuery } from "../state/router.ts";
import { siteName } from "../state/site-names.ts";

const KINDS = Object.keys(EVENT_STYLE) as EventKind[];
/** The keys are the values of the query parameter `since`, in hours. */
const SINCE = { "1": "the last hour", "12": "the last 12 hours", "24": "the last day", "168": "the last 7 days" };
export function EventsPage() {
  const site = queryValue("site") ?? "";
  const text = useSettled(queryValue("find") ?? "");
  const kind = queryValue("kind");
  const hours = queryValue("since");
  const day = queryValue("day");
  const before = Number(queryValue("before")) || null;
  const period = day === null ? hoursText(hours) : `&${dayParameters(day) ?? ""}`;
  const { choices, chosen, refusal: ofSearch } = useFoundSites(site);
  // A site that has left the fleet still has events under its id.
  const id = chosen?.id ?? (choices?.length === 0 && siteId.safeParse(site).success ? site : undefined);
  const isAmbiguous = site.trim() !== "" && id === undefined;
  const filter = { site: id, find: text };
  const path = `/api/ui/events?${queryOf({ ...filter, kind, before })}${period}`;
  const countsPath = `/api/ui/event-counts?${queryOf(filter)}${period}`;
  // The hub may read many events to search and count them.
  const answer = useHub<EventPage>(isAmbiguous ? null : path, { follows: "sparingly" });
  const counted = useHub<EventCounts>(isAmbiguous ? null : countsPath, { follows: "sparingly" });
  const { counts = {}, countedSince, completeSince } = counted.data ?? {};
  const refresh = (): void => {
    answer.refresh();
    counted.refresh();
  };
  const at = answer.at && Math.min(answer.at, counted.at ?? answer.at);
  const { data, refusal: ofEvents } = answer;
  const refusal = ofSearch ?? ofEvents ?? counted.refusal;
  // A restored hub uses the rows of its lost events again.
  const [shown, update] = useStillRows(
    data === null ? "" : path,
    data?.events ?? [],
    ({ row, storedAt }) => `${row} ${storedAt}`,
  );
  const next = update && data?.next != null ? shown.at(-1)?.row : data?.next;
  return (
    <>
      <PageTitle title="Events" actions={!isAmbiguous && <AsOf {...{ at, refresh }} what="the events" />} />
      <div class="tools">
        <div class="conditions" role="group" aria-label="Filter by kind">
          {KINDS.map((name) => {
            const count = counted.data === null ? null : (counts[name] ?? 0);
            return !count && kind !== name ? null : <KindChip key={name} name={name} count={count} kind={kind} />;
          })}
        </div>
        <label>
          Show
          <select
            value={hours ?? ""}
            onChange={({ currentTarget: { value } }) =>
              setQuery({ before: null, day: null, since: value === "" ? null : value })
            }
          >
            <option value="">the newest</option>
            {Object.entries(SINCE).map(([value, title]) => (
              <option key={value} value={value}>
                {title}
              </option>
            ))}
          </select>
        </label>
        <label>
          Day
          <input
            type="date"
            value={day ?? ""}
            onChange={({ currentTarget: { value } }) => setQuery({ before: null, since: null, day: value || null })}
          />
        </label>
        <FilterField label="Site" name="site" placeholder="name or id" />
        <FilterField label="Find" name="find" placeholder="Deployment" />
      </div>
      {refusal !== null && <Refused refusal={refusal} />}
      {isAmbiguous && choices !== null ? (
        <p class="empty-state">
          {choices.length === 0 ? `No site matches "${site}".` : "Several sites match. Choose one: "}
          <SiteChoices name="site" choices={choices} />
        </p>
      ) : (
        data === null && refusal === null && <Loading what="the events" />
      )}
      {countedSince !== undefined && (
        <p class="quiet">
          The counts reach back only to <Time at={countedSince} />.
        </p>
      )}
      {data?.searchedSince !== undefined && (
        <p class="quiet">
          This page of the search reaches back only to <Time at={data.searchedSince} />.
        </p>
      )}
      <Incomplete what="events" since={completeSince} />
      {refusal === null && data !== null && shown.length === 0 && (
        <p class="empty-state">
          {text === "" && kind === null
            ? `No events${id ? ` of ${siteName(id)}` : ""} ${period === "" ? "yet" : "in this time"}.`
            : "No event matches."}
        </p>
      )}
      <EventList events={shown} />
      {update}
      <p class="pager">
        {before !== null && <a href={pageHref({ before: null })}>Newest</a>}
        {next != null && <a href={pageHref({ before: String(next) })}>Older</a>}
      </p>
    </>
  );
}

function queryOf(values: Readonly<Record<string, string | number | null | undefined>>): URLSearchParams {
  return new URLSearchParams(Object.entries(values).flatMap(([name, value]) => (value ? [[name, String(value)]] : [])));
}

/** Returns the parameter `hours` for the hub, or nothing if the page does not offer this value. */
function hoursText(hours: string | null): string {
  return hours !== null && Object.hasOwn(SINCE, hours) ? `&hours=${hours}` : "";
}

function KindChip({ name, count, kind }: { name: EventKind; count: number | null; kind: string | null }) {
  const [tone, icon] = EVENT_STYLE[name];
  return (
    <button
      type="button"
      class={`chip tone-${tone}`}
      aria-pressed={kind === name}
      onClick={() => setQuery({ before: null, kind: kind === name ? null : name })}
    >
      <Icon name={icon} />
      <b>{count?.toLocaleString("en")}</b> {eventKindText(name)}
    </button>
  );
}
