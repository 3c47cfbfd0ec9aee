import { Duplex } from "node:stream";
import { constants, createGzip } from "node:zlib";
import type { Context } from "hono";
import { accepts } from "hono/accepts";

/**
 * Compresses the event stream for clients that accept gzip. The first event of a large fleet then
 * shrinks to a tenth of its size or less. Each event is flushed at once.
 */
export function compressEvents(context: Context, events: Response): Response {
  const encoding = accepts(context, { header: "Accept-Encoding", supports: ["gzip"], default: "identity" });
  if (encoding !== "gzip" || events.body === null) return events;
  const gzip = createGzip({ level: constants.Z_BEST_SPEED, flush: constants.Z_SYNC_FLUSH });
  // The cast is needed because the stream types of Node and of the browser differ.
  const compressed = events.body.pipeThrough(Duplex.toWeb(gzip) as ReadableWritablePair<Uint8Array<ArrayBuffer>>);
  const response = new Response(compressed, events);
  response.headers.set("content-encoding", "gzip");
  return response;
}
