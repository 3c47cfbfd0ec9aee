/** TanStack Query loads, shares and refreshes everything that the pages read outside the stream. */
import { signal } from "@preact/signals";
import { QueryClient, skipToken, useQuery } from "@tanstack/preact-query";
import { useEffect, useRef, useState } from "preact/hooks";
import { hubNow } from "../parts/clock.tsx";
import { type Answer, askHub, isPassing } from "./ask-hub.ts";
import { isDue, type Pace, type Timing } from "./pace.ts";

const TYPING_MS = 150;

export const queries = new QueryClient({
  defaultOptions: {
    // An answer is forgotten when no page shows it, so that no dialog opens with an old preview.
    // The stream tells better than the browser when the hub can be reached, and when to ask again.
    queries: { gcTime: 0, retry: false, networkMode: "always", refetchOnWindowFocus: false },
    mutations: { networkMode: "always" },
  },
});

/** Counts the person's actions. The stream and the lists show the present state after each one. */
export const actionsDone = signal(0);

interface Following {
  /** The default is `closely`. With another pace, show `AsOf` beside an answer that can change. */
  follows?: Pace;
  /** Loads the answer again at once whenever this has a new value. */
  changed?: unknown;
}

export interface HubAnswer<T> extends Answer<T> {
  /** This is the hub's time in ms at which `data` was asked for. */
  at: number | null;
  refresh(): void;
}

type Loaded<T> = Answer<T> & Timing & { at: number | null };

/**
 * Loads `path` from the hub, and again when the fleet has changed. If the hub is away, `data` is
 * its last answer, and the caller must show `refusal` beside it.
 */
export function useHub<T>(path: string | null, { follows = "closely", changed }: Following = {}): HubAnswer<T> {
  const { data: loaded, refetch } = useQuery<Loaded<T>>({
    queryKey: [path],
    queryFn: path === null ? skipToken : ({ signal: abort }) => load<T>(path, abort),
    meta: { follows },
  });
  const seen = useRef({ path, changed });
  useEffect(() => {
    const isNews = path !== null && seen.current.path === path && seen.current.changed !== changed;
    seen.current = { path, changed };
    if (isNews) void refetch();
  }, [path, changed]);
  const { data = null, refusal = null, at = null } = loaded ?? {};
  return { data, refusal, at, refresh: () => void refetch() };
}

async function load<T>(path: string, abort: AbortSignal): Promise<Loaded<T>> {
  const last = queries.getQueryData<Loaded<T>>([path]);
  const at = hubNow();
  const askedAt = performance.now();
  const answer = await askHub<T>(path, { signal: abort, headers: last?.tag ? { "if-none-match": last.tag } : {} });
  const timing = { askedAt, answeredAt: performance.now() };
  const { refusal } = answer;
  if (last === undefined || refusal === null) return { ...answer, ...timing, at };
  if (refusal.status === 304) return { ...last, ...timing, refusal: null, at };
  return isPassing(refusal) ? { ...last, ...timing, refusal } : { ...answer, ...timing, at };
}

/**
 * Call this for each message of the hub, with the `performance.now()` of its last update. It also
 * repeats the requests that the hub has missed.
 */
export function refreshAnswers(updatedAt: number): void {
  void queries.refetchQueries(
    {
      type: "active",
      predicate: ({ meta, state }) => {
        const loaded = state.data as Loaded<unknown> | undefined;
        if (loaded === undefined) return false;
        const isMissed = loaded.refusal !== null && isPassing(loaded.refusal);
        const pace = isMissed ? "closely" : (meta?.["follows"] as Pace);
        return isDue(pace, loaded, { updatedAt, now: performance.now() });
      },
    },
    { cancelRefetch: false },
  );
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
