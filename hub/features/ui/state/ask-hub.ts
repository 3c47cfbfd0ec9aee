import type { Problem } from "../../../../shared/contract/api/verb.ts";

export type Refusal = Pick<Problem, "detail" | "fix"> & { status: number };

/** Holds the result of a request to the hub. */
export interface Answer<T> {
  data: T | null;
  refusal: Refusal | null;
  /** The hub sends no data to a request with this tag while the answer stays the same. */
  tag?: string | null;
}

/** The hub waits up to 20 s for a site. A request that hangs would keep one of few connections. */
const TIMEOUT_MS = 30_000;

export async function askHub<T>(path: string, request?: RequestInit): Promise<Answer<T>> {
  try {
    const signal = AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(request?.signal ? [request.signal] : [])]);
    const response = await fetch(path, { ...request, signal });
    if (response.ok) return { data: (await response.json()) as T, refusal: null, tag: response.headers.get("etag") };
    return { data: null, refusal: await refusalOf(response) };
  } catch {
    return { data: null, refusal: { status: 0, detail: "The hub does not answer." } };
  }
}

/** Returns true if the hub was away, so that the same request may work later. */
export function isPassing({ status }: Refusal): boolean {
  return status === 0 || status >= 500;
}

export async function refusalOf(response: Response): Promise<Refusal> {
  try {
    return (await response.json()) as Problem;
  } catch {
    return { status: response.status, detail: `The answer is not from the hub (HTTP status ${response.status}).` };
  }
}
