import { batch, computed, effect, signal } from "@preact/signals";
import type { Patch } from "../../../../shared/contract/api/page-patch.ts";
import { applyPatch } from "../../../../shared/contract/api/page-patch.ts";
import type { PageView } from "../../../../shared/contract/api/pages.ts";
import { setHubTime } from "../parts/clock.tsx";
import { refreshLiveAnswers } from "./hub-answer.ts";
import { loadMe } from "./person.ts";
import { path, queryValue } from "./router.ts";
import { learnNames } from "./site-names.ts";

export type ConnectionState =
  | { kind: "connecting" }
  | { kind: "live" }
  | { kind: "lost"; since: number }
  /** The hub has responded with this HTTP status instead of the stream. */
  | { kind: "refused"; status: number };

const STREAM = "/api/ui/changes";
/** The hub sends a heartbeat every 10 s. After two missed ones, the connection counts as lost. */
const SILENT_MS = 25_000;
const RETRY_MS = 2_000;

export const SITE_FILTERS = ["find", "is", "cause", "bundle", "offline", "area"] as const;

/** Names what the open page shows besides the status. */
const subject = computed(() => String(new URLSearchParams(partFor(path.value))));
/** Says which rows of its list the open page shows. */
export const selection = computed(() => {
  const names = path.value.join() === "sites" ? [...SITE_FILTERS, "sort", "from"] : ["from"];
  return String(new URLSearchParams(names.map((name) => [name, queryValue(name) ?? ""]).filter(([, value]) => value)));
});

const received = signal<{ subject: string; query: string; view: PageView } | null>(null);

export const connection = signal<ConnectionState>({ kind: "connecting" });
export const fleetStatus = computed(() => received.value?.view.status ?? null);
/** This is null while a page is loading. A list keeps its old rows until the new ones arrive. */
export const pageView = computed(() => (received.value?.subject === subject.value ? received.value.view : null));
/** Says what `pageView` is the answer to. */
export const pageQuery = computed(() => received.value?.query ?? "");

let source: EventSource | null = null;
/** The last page's stream stays open until the next one works, so that the hub keeps its view. */
let working: EventSource | null = null;
let watchdog: ReturnType<typeof setTimeout> | undefined;
let retry: ReturnType<typeof setTimeout> | undefined;

function partFor([page, name, run]: readonly string[]): Record<string, string> {
  if (page === undefined) return { part: "map" };
  if (page === "sites") return name === undefined ? { part: "sites" } : { part: "site", name };
  if (page === "applications") return { part: page };
  if (page === "bundles" && name !== undefined) return { part: "bundle", name };
  return page === "rollouts" && name !== undefined ? { part: "rollout", name, ...(run && { run }) } : {};
}

/** Opens a stream for each page and filter, and reopens it whenever it fails. */
export function followHub(): void {
  effect(connect);
}

function connect(): void {
  clearTimeout(retry);
  if (source !== working) source?.close();
  const asked = { subject: subject.value, query: `${subject.value}&${selection.value}` };
  const stream = new EventSource(`${STREAM}?${asked.query}`);
  source = stream;
  let view: PageView;
  const onEvent = ({ type, data }: MessageEvent<string>): void => {
    if (source !== stream) return;
    if (working !== stream) working?.close();
    working = stream;
    const message = JSON.parse(data) as { now: string; patch?: Patch };
    view = (type === "page" ? message : applyPatch(view, message.patch)) as PageView;
    show(asked, view, message.now);
  };
  for (const type of ["page", "change", "beat"]) stream.addEventListener(type, onEvent);
  // The browser reconnects by itself, except after a response that is not a stream.
  stream.addEventListener("error", () =>
    source === stream ? onLost(stream.readyState === EventSource.CLOSED) : stream.close(),
  );
  restartWatchdog();
}

function show(asked: { subject: string; query: string }, view: PageView, now: string): void {
  batch(() => {
    setHubTime(now);
    learnNames(view.names);
    received.value = { ...asked, view: { ...view, now, status: { ...view.status, now } } };
    // The hub ends a stream if the login has ended, and may then let a visitor see less.
    if (connection.value.kind === "lost" || connection.value.kind === "refused") void loadMe();
    if (connection.value.kind !== "live") connection.value = { kind: "live" };
  });
  refreshLiveAnswers();
  restartWatchdog();
}

function onLost(reopen: boolean): void {
  if (connection.value.kind !== "lost" && connection.value.kind !== "refused")
    connection.value = { kind: "lost", since: Date.now() };
  clearTimeout(retry);
  if (!reopen) return;
  working?.close();
  retry = setTimeout(connect, RETRY_MS * (0.5 + Math.random()));
  void findRefusal();
}

/** An `EventSource` does not say why it failed, so a separate request finds out the HTTP status. */
async function findRefusal(): Promise<void> {
  try {
    const { ok, status } = await fetch(STREAM, { method: "HEAD" });
    // A 5xx status usually comes from a proxy in front of a hub that is down.
    if (ok || status >= 500 || connection.value.kind === "live") return;
    batch(() => {
      connection.value = { kind: "refused", status };
      received.value = null;
    });
    await loadMe();
  } catch {
    // The page already shows that the connection is lost.
  }
}

function restartWatchdog(): void {
  clearTimeout(watchdog);
  watchdog = setTimeout(() => {
    onLost(true);
    restartWatchdog();
  }, SILENT_MS);
}
