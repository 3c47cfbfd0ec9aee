import { close, fstatSync, open, openSync, read, type Stats } from "node:fs";
import { finished } from "node:stream";
import type { HttpBindings } from "@hono/node-server";
import type { Context } from "hono";
import type { ApiOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";
import { SECURITY_HEADERS } from "../request-guard.ts";

export const MIRROR_PATH = "/mirror/";

/** Hundreds of sites may download at the same time, and each has one chunk in memory. */
const CHUNK_BYTES = 16 * 1024;

/**
 * More reads in one iteration of the event loop would make people and reports wait for all
 * downloads.
 */
const READS_PER_BATCH = 4;
const waitingReads: (() => void)[] = [];

function startReads(): void {
  for (const start of waitingReads.splice(0, READS_PER_BATCH)) start();
  if (waitingReads.length > 0) setImmediate(startReads);
}

function queueRead(...args: Parameters<typeof read>): void {
  if (waitingReads.push(() => read(...args)) === 1) setImmediate(startReads);
}

/**
 * `send` reads a file's size first and opens the file later, and the hub may replace the file in
 * between. This class opens the file before the headers are written, so that they have the size of
 * the file that is sent.
 */
class OpenedFile {
  /** The descriptor is kept here until the stream takes it. */
  private descriptor: number | null = null;

  pin(path: string, stats: Stats): void {
    try {
      this.descriptor = openSync(path, "r");
      Object.assign(stats, fstatSync(this.descriptor));
    } catch {
      // The stream tries to open the file again, and reports the error.
    }
  }

  open(path: string, flags: string, mode: number, done: Parameters<typeof open>[1]): void {
    const { descriptor } = this;
    this.descriptor = null;
    if (descriptor === null) open(path, flags, mode, done);
    else done(null, descriptor);
  }

  /** A response without a body has no stream that would close the file. */
  close(): void {
    if (this.descriptor !== null) close(this.descriptor, () => {});
    this.descriptor = null;
  }
}

/**
 * Sends a file of the mirror from disk, with ranges, `ETag` and conditional requests. The promise
 * resolves only if the file cannot be sent, because in HEAD requests Hono loses the mark that a
 * response was already sent.
 */
export async function mirrorFile(
  context: Context,
  { mirror: folder, onMirrorRequest }: Pick<ApiOptions, "mirror" | "onMirrorRequest">,
): Promise<Response> {
  // `send` brings a large table of media types, which a hub without downloads never needs.
  const { default: send } = await import("send");
  await onMirrorRequest?.(context.req.path.slice(MIRROR_PATH.length));
  const { incoming, outgoing } = context.env as HttpBindings;
  const { promise, resolve } = Promise.withResolvers<Response>();
  const path = context.req.path.slice(MIRROR_PATH.length - 1);
  const notFound = () => resolve(missingFile(context.req.path));
  const file = new OpenedFile();
  const fs = { open: file.open.bind(file), close, read: queueRead };
  const options = { root: folder, index: false, cacheControl: false, highWaterMark: CHUNK_BYTES, fs };
  send(incoming, path, options)
    .on("file", (found: string, stats: Stats) => {
      file.pin(found, stats);
      finished(outgoing, () => file.close());
    })
    .on("headers", (response: typeof outgoing) => {
      response.setHeader("cache-control", "private, no-cache");
      for (const [name, value] of Object.entries(SECURITY_HEADERS)) response.setHeader(name, value);
    })
    .on("directory", notFound)
    .on("error", ({ status }: { status: number }) => {
      // The client notices that bytes are missing, and resumes the download there.
      if (outgoing.headersSent) outgoing.destroy();
      else if (status === 403 || status === 404) notFound();
      else resolve(new Response(null, { status }));
    })
    .pipe(outgoing);
  return promise;
}

/** A file that a site may not read gets this answer too, so the site cannot tell that it exists. */
export function missingFile(requestPath: string): Response {
  return problemResponse("not-found", `the mirror has no file ${requestPath.slice(MIRROR_PATH.length - 1)}`);
}
