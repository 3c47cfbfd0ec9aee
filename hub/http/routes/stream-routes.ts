import type { Context, Hono } from "hono";
import { stream } from "hono/streaming";
import { formatError } from "../../../shared/errors.ts";
import { pageEvents } from "../../views/pages/page-view.ts";
import { type ApiRoute, type RouteParts, readRoute } from "../api-route.ts";
import { seenBy } from "../auth/auth.ts";
import type { FleetAccess, SeenFleet } from "../fleet-access.ts";
import { callerAddress } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { compressEvents } from "../stream/compressed-events.ts";
import type { StreamListener } from "../stream/stream-listener.ts";

/** Each stream needs a socket and a copy of the view. One with several pages counts for each. */
const MAX_STREAMS = 200;
const MAX_STREAMS_PER_SENDER = 50;
const CLOSE_PAGES = "close pages that are not in use";

const FLEET = readRoute({
  name: "streamFleet",
  path: "/api/v1/stream",
  summary: "`fleet` events, each with the whole fleet, after changes",
  answer: "events",
  handle: ({ context, access }) => streamFleet(context, access, ({ fleet }) => fleet.listen("views")),
});

const CHANGES = readRoute({
  name: "streamChanges",
  path: "/api/v1/changes",
  summary: "The whole fleet once as an event `fleet`, then `change` events with what differs",
  answer: "events",
  handle: ({ context, access }) => streamFleet(context, access, ({ fleet }) => fleet.listen("changes")),
});

const STATUS = readRoute({
  name: "streamStatus",
  path: "/api/v1/status/changes",
  summary: "The same events with only the status, and the labels and state of each site",
  answer: "events",
  handle: async ({ context, access, options }) => {
    await options.refresh?.();
    return streamFleet(context, access, ({ status }) => status.listen("changes"));
  },
});

export const STREAM_ROUTES: readonly ApiRoute[] = [FLEET, CHANGES, STATUS];

/** One stream has all pages that a browser shows. Each parameter `page` holds the query of one. */
export function addPageStream(app: Hono, { options: { refresh, log }, access }: RouteParts): void {
  app.get("/api/ui/changes", async (context) => {
    const queries = (context.req.queries("page") ?? []).map((page) => Object.fromEntries(new URLSearchParams(page)));
    if (queries.length > MAX_STREAMS_PER_SENDER)
      return problemResponse("busy", `a stream has at most ${MAX_STREAMS_PER_SENDER} pages`, { fix: CLOSE_PAGES });
    await refresh?.();
    const events = pageEvents(queries, (error) =>
      log.error({ error: error instanceof Error ? error.stack : undefined }, formatError(error)),
    );
    const listen = ({ pages }: SeenFleet["streams"]) => {
      // A busy hub updates its pages only every few seconds, but people must see their own action.
      if (context.req.query("fresh") === "true") pages.refresh();
      return pages.listen(events);
    };
    return streamFleet(context, access, listen, Math.max(1, queries.length));
  });
}

function streamFleet<View>(
  context: Context,
  access: FleetAccess,
  listen: (streams: SeenFleet["streams"]) => StreamListener<View>,
  views = 1,
): Response {
  const slot = { sender: senderOf(context), views };
  const open = [...access.streams];
  const count = (slots: typeof open): number => slots.reduce((sum, each) => sum + each.views, 0);
  const fix = CLOSE_PAGES;
  if (count(open.filter(({ sender }) => sender === slot.sender)) >= MAX_STREAMS_PER_SENDER) {
    return problemResponse("busy", `${slot.sender} has ${MAX_STREAMS_PER_SENDER} streams open`, { fix });
  }
  if (count(open) >= MAX_STREAMS) return problemResponse("busy", `${MAX_STREAMS} streams are open`, { fix });
  context.header("content-type", "text/event-stream");
  context.header("cache-control", "no-store");
  // A HEAD response has no body, so nothing would ever end the stream.
  if (context.req.method === "HEAD") return context.body(null);
  const listener = listen(seenBy(context).streams);
  access.streams.add(slot);
  const close = () => {
    if (access.streams.delete(slot)) listener.close();
  };
  const events = stream(context, async (writer) => {
    writer.onAbort(close);
    await writer.write("retry: 1000\n");
    try {
      for (let event = await listener.next(); event !== null; event = await listener.next()) {
        if (!(await context.get("maySeeStill")())) return;
        for (const piece of event) await writer.write(piece);
      }
    } finally {
      close();
    }
  });
  return compressEvents(context, events);
}

function senderOf(context: Context): string {
  const caller = context.get("caller");
  if (caller.kind === "person") return caller.name;
  return caller.kind === "shared" ? "the hub's shared token" : `the address ${callerAddress(context)}`;
}
