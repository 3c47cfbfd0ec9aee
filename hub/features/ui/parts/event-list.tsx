import type { EventView } from "../../../../shared/contract/api/fleet.ts";
import type { EventKind } from "../../../../shared/contract/messages/event.ts";
import { bundleHref } from "../../../../shared/findings/status/links.ts";
import { codeText } from "../../../../shared/texts/code-text.ts";
import { eventKindText, eventText, type IconName, type Tone } from "../../../../shared/texts/labels.ts";
import { TimeAgo } from "./clock.tsx";
import { Icon } from "./icon.tsx";
import { SiteLink } from "./site-link.tsx";
import { Prose } from "./summary.tsx";

export const EVENT_STYLE: Readonly<Record<EventKind, readonly [Tone, IconName]>> = {
  started: ["none", "ring"],
  assigned: ["moving", "dot"],
  applying: ["moving", "arrow"],
  committed: ["good", "check"],
  failed: ["bad", "cross"],
  reverting: ["warn", "undo"],
  reverted: ["warn", "undo"],
  drift: ["warn", "bang"],
  prepared: ["moving", "dot"],
  pruned: ["none", "dash"],
  recreated: ["warn", "undo"],
  refused: ["bad", "cross"],
  held: ["away", "pause"],
  released: ["none", "ring"],
  source: ["away", "away"],
  run: ["moving", "dot"],
  crashed: ["bad", "bang"],
  disk: ["warn", "bang"],
};

/** The first event of a rollback names the failed version, and the last one names the good one. */
const DIRECTION: Readonly<Partial<Record<EventKind, string>>> = {
  committed: "to ",
  reverting: "from ",
  reverted: "to ",
};

/** Lists events in the given order. With `ofSite`, the rows leave out the name of the site. */
export function EventList({ events, ofSite = false }: { events: readonly EventView[]; ofSite?: boolean }) {
  return (
    <ol class={ofSite ? "events events-of-site panel rows" : "events panel rows"}>
      {events.map((event) => (
        <EventRow key={event.row} event={event} ofSite={ofSite} />
      ))}
    </ol>
  );
}

function EventRow({ event, ofSite }: { event: EventView; ofSite: boolean }) {
  const kind = event.kind;
  const [tone, icon] = EVENT_STYLE[kind];
  const version = event.removes ? "" : (event.version ?? event.digest?.slice(0, 8) ?? "");
  const text = eventText(event) ?? (event.code && codeText(event.code));
  return (
    <li>
      <span class="event-when">
        <TimeAgo at={event.storedAt} />
      </span>
      {!ofSite && <span class="event-site">{event.site === "" ? "hub" : <SiteLink id={event.site} />}</span>}
      <span class={`event-kind tone-${tone}`}>
        <Icon name={icon} />
        {eventKindText(kind)}
      </span>
      <span class="event-what">
        {event.bundle !== null && (
          <>
            {DIRECTION[kind]}
            {event.removes && "the removal of "}
            <a href={bundleHref(event.bundle)}>{event.bundle}</a>{" "}
            {version !== "" && <span class="version">{version}</span>}{" "}
          </>
        )}
        {event.object !== null && <code> {event.object}</code>}
        {text !== null && (
          <span class="event-words">
            {" "}
            <Prose text={text} />
          </span>
        )}
        {event.code !== null && <span class="event-words"> (code {event.code})</span>}
        {event.who != null && !event.words?.includes(event.who) && <span class="event-words"> by {event.who}</span>}
      </span>
    </li>
  );
}
