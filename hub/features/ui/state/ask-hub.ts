import type { Problem } from "../../../../shared/contract/api/verb.ts";

export type Refusal = Pick<Problem, "detail" | "fix"> & { status: number };

/** Holds the result of a request to the hub. */
export interface Answer<T> {
  data: T | null;
  refusal: Refusal | null;
  /** The hub sends no data to a request with this tag while the answer stays the same. */
  tag?: string | null;
}

export async function askHub<T>(path: string, request?: RequestInit): Promise<Answer<T>> {
  try {
    const response = await fetch(path, request);
    if (response.ok) return { data: (await response.json()) as T, refusal: null, tag: response.headers.get("etag") };
    return { data: null, refusal: await refusalOf(response) };
  } catch {
    return { data: null, refusal: { status: 0, detail: "The hub does not answer." } };
  }
}

export async function refusalOf(response: Response): Promise<Refusal> {
  try {
    return (await response.json()) as Problem;
  } catch {
    return { status: response.status, detail: `The answer is not from the hub (HTTP status ${response.status}).` };
  }
}
