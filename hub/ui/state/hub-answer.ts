import { useEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../../shared/api/verb.ts";

export type Refusal = Pick<Problem, "detail" | "fix"> & { status: number };

/** Holds the result of a request to the hub. `useHub` keeps `data` if a later request fails. */
export interface Answer<T> {
  data: T | null;
  refusal: Refusal | null;
  /** The hub sends no data to a request with this tag while the answer stays the same. */
  tag?: string | null;
}

/** An open page repeats its request at most this often. */
const GAP_MS = 2_000;
const TYPING_MS = 150;

/** Loads `path` from the hub, and loads it again whenever `changed` gets a new value. */
export function useHub<T>(path: string | null, changed: unknown): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T> & { path: string | null }>({ path, data: null, refusal: null });
  const loading = useRef<Repeated | null>(null);
  useEffect(() => {
    if (path === null) return;
    let tag: Answer<T>["tag"];
    const current = new Repeated(async () => {
      const next = await askHub<T>(path, { headers: tag ? { "if-none-match": tag } : {} });
      if (loading.current !== current || next.refusal?.status === 304) return;
      tag = next.tag;
      setAnswer((last) => ({
        path,
        refusal: next.refusal,
        data: next.data ?? (last.path === path ? last.data : null),
      }));
    });
    loading.current = current;
    return () => (loading.current = null);
  }, [path]);
  useEffect(() => loading.current?.start(), [path, changed]);
  return answer.path === path ? answer : { data: null, refusal: null };
}

/** Returns the text once a person has stopped typing, so that not every key costs a request. */
export function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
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

/**
 * Runs one job at a time, with a gap after each. All calls in the meantime cause a single rerun.
 */
class Repeated {
  readonly #work: () => Promise<void>;
  #isBusy = false;
  #isWanted = false;

  constructor(work: () => Promise<void>) {
    this.#work = work;
  }

  start(): void {
    this.#isWanted = true;
    if (!this.#isBusy) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isBusy = true;
    this.#isWanted = false;
    await this.#work();
    setTimeout(() => {
      this.#isBusy = false;
      if (this.#isWanted) this.start();
    }, GAP_MS);
  }
}
