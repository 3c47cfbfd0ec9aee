import type { StatusView } from "../../../../shared/contract/api/status.ts";
import type { TimelineEntry, TimelineView } from "../../../../shared/contract/api/timeline.ts";
import { formatTimestamp } from "../../../../shared/contract/documents/schema-types.ts";
import { runHref } from "../../../../shared/findings/status/links.ts";
import { formatTime } from "../../../../shared/texts/time-text.ts";
import { lengthText } from "../../../../shared/texts/timeline-text.ts";
import { AsOf } from "../parts/as-of.tsx";
import { Section } from "../parts/section.tsx";
import { SiteChips } from "../parts/site-link.tsx";
import { Incomplete, Loading, Refused } from "../parts/states.tsx";
import { Prose } from "../parts/summary.tsx";
import { chosenTab, Tabs } from "../parts/tabs.tsx";
import { useHub } from "../state/hub-answer.ts";
import { hrefWith, queryValue } from "../state/router.ts";

const HOUR_MS = 3_600_000;
const RANGE = {
  label: "Range of the timeline",
  parameter: "range",
  choices: { day: "Day", week: "Week", month: "Month" },
};
/** Without a range, the hub answers with a day in each direction. */
const DAYS: Readonly<Record<string, number>> = { week: 7, month: 30 };
const MAX_ROWS = 5;

/** Shows what has happened and what is planned, with a row and a bar for each entry. */
export function Timeline({ status }: { status: StatusView }) {
  const range = chosenTab(RANGE);
  const hour = HOUR_MS * Math.round(Date.parse(status.now) / HOUR_MS);
  const reach = 24 * HOUR_MS * (DAYS[range] ?? 0);
  const period = reach === 0 ? "" : `?since=${formatTimestamp(hour - reach)}&until=${formatTimestamp(hour + reach)}`;
  // The hub reads its database for this, so the page asks at once only when plans change.
  const plans = [status.freezes, status.bundles.map(({ stages }) => stages.flat().map(({ state }) => state))];
  const answer = useHub<TimelineView>(`/api/v1/timeline${period}`, {
    follows: "sparingly",
    changed: JSON.stringify(plans),
  });
  const { data, refusal } = answer;
  return (
    <Section id="timeline" title="Timeline" tools={<Tabs look="switch" {...RANGE} />}>
      {refusal !== null && <Refused refusal={refusal} />}
      {data === null ? (
        refusal === null && <Loading what="the timeline" />
      ) : (
        <div class="timeline panel">
          <Half view={data} title={`The last ${range}`} isPast />
          <Half view={data} title={`The next ${range}`} isPast={false} />
        </div>
      )}
      <Incomplete what="faults" since={data?.completeSince} />
      {(data ?? refusal) !== null && <AsOf {...answer} what="the timeline" />}
    </Section>
  );
}

function Half({ view, title, isPast }: { view: TimelineView; title: string; isPast: boolean }) {
  const now = Date.parse(view.now);
  const [from, to] = isPast ? [Date.parse(view.since), now] : [now, Date.parse(view.until)];
  // A freeze that has begun also decides what happens next.
  const entries = view.entries.filter(({ kind, at, until }) =>
    isPast ? at <= view.now : at > view.now || (kind === "freeze" && (until ?? view.until) > view.now),
  );
  const rank = ({ kind, severity }: TimelineEntry): number =>
    kind === "incident" || kind === "freeze" ? 0 : severity === "normal" ? 2 : 1;
  const chosen = new Set(
    (isPast ? entries.toReversed() : entries)
      .toSorted((a, b) => rank(a) - rank(b))
      .slice(0, queryValue("timeline") === "all" ? entries.length : MAX_ROWS),
  );
  const share = (time: number): number => Math.max(0, Math.min(100, (100 * (time - from)) / (to - from)));
  const tick = (time: number): string =>
    time === now
      ? "now"
      : new Date(time).toLocaleString(
          "en-GB",
          to - from > 48 * HOUR_MS
            ? { day: "numeric", month: "short" }
            : { weekday: "short", hour: "2-digit", minute: "2-digit" },
        );
  return (
    <>
      <div class="timeline-head">
        <h3>{title}</h3>
        <span aria-hidden="true">
          {[from, (from + to) / 2, to].map((time) => (
            <span key={time}>{tick(time)}</span>
          ))}
        </span>
      </div>
      <ol class="rows">
        {entries
          .filter((entry) => chosen.has(entry))
          .map((entry) => {
            const [start, end] = [
              share(Date.parse(entry.at)),
              entry.until === null ? 100 : share(Date.parse(entry.until ?? entry.at)),
            ];
            return (
              <li key={`${entry.at} ${entry.title} ${entry.run}`} class={`tone-${toneOf(entry)}`}>
                <time dateTime={entry.at} title={entry.at}>
                  {formatTime(entry.at, now)}
                </time>
                <Entry entry={entry} now={now} />
                <span class="timeline-track" aria-hidden="true">
                  <i style={{ left: `min(${start}%, 100% - 8px)`, width: `${end - start}%` }} />
                </span>
              </li>
            );
          })}
      </ol>
      {entries.length === 0 && (
        <p class="quiet">{isPast ? "There was no incident and no release." : "No wave and no freeze is planned."}</p>
      )}
      {entries.length > chosen.size && (
        <p>
          <a href={hrefWith({ timeline: "all" })}>Show {entries.length - chosen.size} more</a>
        </p>
      )}
    </>
  );
}

function toneOf({ severity, kind }: TimelineEntry): string {
  if (severity === "error" || severity === "warning") return severity === "error" ? "bad" : "warn";
  return kind === "freeze" || kind === "faults" ? "away" : "moving";
}

function Entry({ entry, now }: { entry: TimelineEntry; now: number }) {
  const { title, detail, rollout, run, sites } = entry;
  const more = [detail, lengthText(entry, now)].filter(Boolean).join(", ");
  return (
    <div>
      {rollout && run ? (
        <a class="plain" href={runHref({ rollout, id: run })}>
          {title}
        </a>
      ) : (
        <b>{title}</b>
      )}
      <span class="detail">
        <Prose text={more} />
      </span>
      {sites !== undefined && run === undefined && <SiteChips {...sites} />}
    </div>
  );
}
