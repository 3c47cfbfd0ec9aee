/**
 * People repeat a request when its answer was lost. The repetition must not end another pause or
 * retry a version once more, so the hub keeps each person's last request.
 */

export interface PastRequest {
  who: string;
  /**
   * Contains the verb, the reason and everything else that distinguishes one request from another.
   */
  what: string;
  at: number;
}

/** After this time, an identical request may be a response to what somebody else has done since. */
const REPEAT_MS = 3_600_000;
const MAX_PEOPLE = 10;

export function isRepeated(past: readonly PastRequest[] | undefined, { who, what, at }: PastRequest): boolean {
  const last = past?.find((request) => request.who === who);
  return last?.what === what && (last === past?.at(-1) || Math.abs(at - last.at) < REPEAT_MS);
}

export function withRequest(past: readonly PastRequest[] | undefined, request: PastRequest): PastRequest[] {
  return [...(past ?? []).filter(({ who }) => who !== request.who), request].slice(-MAX_PEOPLE);
}
