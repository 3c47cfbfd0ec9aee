/** TanStack Query loads, shares and refreshes everything that the pages read outside the stream. */
import { signal } from "@preact/signals";
import { QueryClient, skipToken, useQuery } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { type Answer, askHub, type Refusal } from "./ask-hub.ts";

/** An open page repeats its request at most this often. */
const GAP_MS = 2_000;
const TYPING_MS = 150;

export const queries = new QueryClient({
  defaultOptions: {
    // An answer is forgotten when no page shows it, so that no dialog opens with an old preview.
    // The stream tells better than the browser when the hub can be reached, and when to ask again.
    queries: { gcTime: 0, retry: false, networkMode: "always", refetchOnWindowFocus: false },
    mutations: { networkMode: "always" },
  },
});

/** Counts the person's actions. Lists show their present rows after each one. */
export const actionsDone = signal(0);

class RefusedError extends Error {
  readonly refusal: Refusal;

  constructor(refusal: Refusal) {
    super(refusal.detail);
    this.refusal = refusal;
  }
}

interface Refreshing {
  /** Loads the answer again whenever the fleet has changed. */
  isLive?: boolean;
  /** Loads the answer again whenever this has a new value. */
  changed?: unknown;
}

/**
 * Loads `path` from the hub, and again after each action of the person. If the hub is away, `data`
 * is its last answer, and the caller must show `refusal` beside it.
 */
export function useHub<T>(path: string | null, { isLive = false, changed }: Refreshing = {}): Answer<T> {
  const { data, error, refetch } = useQuery<Answer<T>, RefusedError>({
    queryKey: [path],
    queryFn: path === null ? skipToken : ({ signal: abort }) => load<T>(path, abort),
    meta: { isLive },
  });
  const seen = useRef({ path, changed });
  useEffect(() => {
    const isNews = path !== null && seen.current.path === path && seen.current.changed !== changed;
    seen.current = { path, changed };
    if (isNews) void refetch();
  }, [path, changed]);
  const refusal = error?.refusal ?? null;
  return { data: refusal === null || isPassing(refusal) ? (data?.data ?? null) : null, refusal };
}

async function load<T>(path: string, abort: AbortSignal): Promise<Answer<T>> {
  const last = queries.getQueryData<Answer<T>>([path]);
  const answer = await askHub<T>(path, { signal: abort, headers: last?.tag ? { "if-none-match": last.tag } : {} });
  if (answer.refusal?.status === 304 && last !== undefined) return last;
  if (answer.refusal !== null) throw new RefusedError(answer.refusal);
  return answer;
}

function isPassing({ status }: Refusal): boolean {
  return status === 0 || status >= 500;
}

let nextRefresh: ReturnType<typeof setTimeout> | undefined;

/** Call this for each message of the hub. It also repeats the requests that the hub has missed. */
export function refreshLiveAnswers(): void {
  nextRefresh ??= setTimeout(() => {
    nextRefresh = undefined;
    void queries.refetchQueries(
      {
        type: "active",
        predicate: ({ meta, state: { error } }) =>
          meta?.["isLive"] === true || (error instanceof RefusedError && isPassing(error.refusal)),
      },
      { cancelRefetch: false },
    );
  }, GAP_MS);
}

/** An action can change any answer, and a page shows only a few of them. */
export function refreshAfterAction(): void {
  actionsDone.value += 1;
  void queries.invalidateQueries();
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
