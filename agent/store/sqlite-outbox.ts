import { MAX_EVENT_TEXT, type NewEvent, type SiteEvent } from "../../shared/contract/messages/event.ts";
import { bytesOf } from "../../shared/database/rows.ts";
import type { Database } from "../../shared/database/sqlite.ts";
import { shortenMessage } from "../../shared/shorten-message.ts";
import { limitOutbox, MAX_PENDING, type PendingEvent, type StoredEvent } from "./outbox-limit.ts";
import type { AgentStore, Counters } from "./store.ts";

const COUNTERS = "SELECT report, report_acked AS reportAcked, event, event_acked AS eventAcked FROM counters";
const OLDEST = "SELECT id, number, body FROM outbox ORDER BY id LIMIT ?";

const COUNT_UNNUMBERED = "SELECT count(*) AS count FROM outbox WHERE number IS NULL";
const COUNT_ALL = "SELECT count(*) AS count FROM outbox";
const UNNUMBERED = "SELECT id, body FROM outbox WHERE number IS NULL ORDER BY id";
/** Agents before 0.14.0 wrote the number of dropped events only at the start of this text. */
const MIGRATE_DROPPED = `UPDATE outbox SET body = json_set(body, '$.dropped', CAST(body ->> 'words' AS INTEGER))
  WHERE body LIKE '% older events were dropped: no hub had confirmed them%' AND body ->> 'dropped' IS NULL`;

/** Stores the numbers of reports, and the events that wait for a hub to confirm them. */
export function outboxStore(database: Database) {
  const { all, run, transaction } = database;
  const count = (sql: string) => all<{ count: number }>(sql)[0]?.count ?? 0;
  const counters = () => {
    const [row] = all<Counters>(COUNTERS);
    if (row === undefined) throw new Error("the schema creates this row");
    return row;
  };
  const raiseCounters = (confirmed: { report: number; event: number }) => {
    // If the hub has a higher event number, this site has lost its counters. The hub has since
    // ignored all events with lower numbers, so these events get new numbers.
    if (confirmed.event > counters().event) run("UPDATE outbox SET number = NULL WHERE number IS NOT NULL");
    run("UPDATE counters SET report = ? WHERE report < ?", confirmed.report, confirmed.report);
    run("UPDATE counters SET event = ? WHERE event < ?", confirmed.event, confirmed.event);
  };

  return {
    counters,
    nextReportNumber: () =>
      transaction("store.nextReportNumber", () => {
        run("UPDATE counters SET report = report + 1");
        return counters().report;
      }),
    lastAckAt: () => all<{ at: number | null }>("SELECT heard_at AS at FROM counters")[0]?.at ?? null,
    lastAckFrame: () => {
      const frame = all<{ acked: Buffer | null }>("SELECT acked FROM counters")[0]?.acked;
      return frame ? bytesOf(frame) : null;
    },
    acknowledge: (confirmed, at) => {
      transaction("store.acknowledge", () => {
        run("UPDATE counters SET heard_at = ?", at);
        raiseCounters(confirmed);
        const { reportAcked, eventAcked } = counters();
        if (confirmed.report > reportAcked || confirmed.event > eventAcked)
          run("UPDATE counters SET acked = ?", confirmed.frame);
        run("UPDATE counters SET report_acked = ? WHERE report_acked < ?", confirmed.report, confirmed.report);
        run("UPDATE counters SET event_acked = ? WHERE event_acked < ?", confirmed.event, confirmed.event);
        run("DELETE FROM outbox WHERE number <= ?", confirmed.event);
      });
    },
    confirmByDrive: (confirmed) => {
      transaction("store.acknowledge", () => {
        raiseCounters(confirmed);
        run("DELETE FROM outbox WHERE number <= ?", confirmed.event);
      });
    },

    addEvents: (events: readonly NewEvent[]) => {
      transaction("store.addEvents", () => {
        const add = (event: NewEvent) =>
          run("INSERT INTO outbox (body) VALUES (?)", JSON.stringify(withShortText(event)));
        events.forEach(add);
        if (count(COUNT_UNNUMBERED) <= MAX_PENDING) return;
        run(MIGRATE_DROPPED);
        const surplus = limitOutbox(all<{ id: number; body: string }>(UNNUMBERED).map(pendingEvent));
        if (surplus === null) return;
        for (const id of surplus.drop) run("DELETE FROM outbox WHERE id = ?", id);
        add(surplus.replacement);
      });
    },
    unconfirmedEvents: () => count(COUNT_ALL),
    nextEventBatch: (max) =>
      transaction("store.nextEventBatch", () => {
        const rows = all<{ id: number; number: number | null; body: string }>(OLDEST, max);
        let last = counters().event;
        const events = rows.map(({ id, number, body }): SiteEvent => {
          if (number === null) {
            last += 1;
            run("UPDATE outbox SET number = ? WHERE id = ?", last, id);
          }
          const { dropped: _, ...event }: StoredEvent = JSON.parse(body);
          return Object.assign(event, { number: number ?? last });
        });
        run("UPDATE counters SET event = ? WHERE event < ?", last, last);
        return events;
      }),
  } satisfies Partial<AgentStore>;
}

/** The hub refuses longer texts, and with them the whole batch of events. */
function withShortText(event: NewEvent): NewEvent {
  return event.words === undefined ? event : { ...event, words: shortenMessage(event.words, MAX_EVENT_TEXT) };
}

function pendingEvent({ id, body }: { id: number; body: string }): PendingEvent {
  return { id, event: JSON.parse(body) };
}
