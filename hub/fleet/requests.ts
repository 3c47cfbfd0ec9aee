/**
 * People send a request again when its answer was lost. The second one must not end another pause,
 * or try a version once more. So the hub keeps the last request of each person.
 */

export interface PastRequest {
  who: string;
  /** The verb, the reason, and all else that makes a request another one. */
  what: string;
  at: number;
}

/** After this time, the same words can answer what somebody else has done meanwhile. */
const REPEAT_MS = 3_600_000;
const MAX_PEOPLE = 10;

export function isRepeated(past: readonly PastRequest[] | undefined, { who, what, at }: PastRequest): boolean {
  const last = past?.find((request) => request.who === who);
  return last?.what === what && (last === past?.at(-1) || Math.abs(at - last.at) < REPEAT_MS);
}

export function withRequest(past: readonly PastRequest[] | undefined, request: PastRequest): PastRequest[] {
  return [...(past ?? []).filter(({ who }) => who !== request.who), request].slice(-MAX_PEOPLE);
}
