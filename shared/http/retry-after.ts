import type { HttpResponse } from "./http-client.ts";

/** A server that asks for a wait of more than a day has made a mistake. */
const MAX_RETRY_AFTER_MS = 86_400_000;

/** Sources are not trusted, so a single answer must not delay updates for long. */
const MAX_SOURCE_WAIT_MS = 3_600_000;

/** Parses a `Retry-After` header (RFC 9110, 10.2.3), which holds either seconds or a date. */
export function retryAfterMs(header: string | undefined, now: number): number {
  if (header === undefined) return 0;
  const ms = /^\d+$/.test(header.trim()) ? Number(header) * 1000 : Date.parse(header) - now;
  return Number.isNaN(ms) ? 0 : Math.min(Math.max(ms, 0), MAX_RETRY_AFTER_MS);
}

/** Becomes the `cause` of an error when a source's server asks the client to wait. */
export class RetryAfter {
  readonly ms: number;

  constructor(ms: number) {
    this.ms = Math.min(ms, MAX_SOURCE_WAIT_MS);
  }
}

/** A date is compared with the server's own time, because the site's clock may be wrong. */
export function retryAfterOf({ headers }: HttpResponse): RetryAfter {
  return new RetryAfter(retryAfterMs(headers["retry-after"], Date.parse(headers.date ?? "")));
}

/** Returns how long the server that caused this error asked to wait, or 0 if it did not ask. */
export function requestedWaitMs(error: unknown): number {
  if (error instanceof RetryAfter) return error.ms;
  return error instanceof Error ? requestedWaitMs(error.cause) : 0;
}
