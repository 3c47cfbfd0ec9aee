import { batch, computed, effect, signal, untracked } from "@preact/signals";
import { applyPatch, type PageUpdate, patchBetween } from "../../../../shared/contract/api/page-patch.ts";
import type { PageView } from "../../../../shared/contract/api/pages.ts";
import { hubNow, setHubTime } from "../parts/clock.tsx";
import { actionsDone, refreshAnswers } from "./hub-answer.ts";
import { loadMe } from "./person.ts";
import { path, queryValue } from "./router.ts";
import type { StreamMessage } from "./shared-stream.ts";
import { learnNames } from "./site-names.ts";
import { subscribe, unsubscribe } from "./stream-port.ts";

export type ConnectionState =
  | { kind: "connecting" }
  | { kind: "live" }
  /** `since` is the hub's time of its last message, in ms. */
  | { kind: "lost"; since: number }
  /** The hub has responded with this HTTP status instead of the stream. */
  | { kind: "refused"; status: number };

/** The hub sends a pulse every 2 s. After two missed ones, the page no longer says "Live". */
const SILENT_MS = 6_000;
/** The stream is replaced only later, because a first event takes its time on a slow line. */
const RECONNECT_MS = 25_000;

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

/** This is the hub's time of its last message, in ms. */
let heardAt = hubNow();
/** This is the `performance.now()` of the last update. */
let updatedAt = 0;
let timers: ReturnType<typeof setTimeout>[] = [];

function partFor([page, name, run]: readonly string[]): Record<string, string> {
  if (page === undefined) return { part: "map" };
  if (page === "sites") return name === undefined ? { part: "sites" } : { part: "site", name };
  if (page === "applications") return { part: page };
  if (page === "bundles" && name !== undefined) return { part: "bundle", name };
  return page === "rollouts" && name !== undefined ? { part: "rollout", name, ...(run && { run }) } : {};
}

/** Follows the open page while it is visible. A hidden tab costs the hub nothing. */
export function followHub(): void {
  const isVisible = signal(!document.hidden);
  document.addEventListener("visibilitychange", () => (isVisible.value = !document.hidden));
  addEventListener("pagehide", () => (isVisible.value = false));
  addEventListener("pageshow", () => (isVisible.value = !document.hidden));
  let actionsShown = actionsDone.peek();
  effect(() => {
    if (!isVisible.value) return untracked(stopFollowing);
    const isFresh = actionsDone.value !== actionsShown;
    actionsShown = actionsDone.value;
    follow(isFresh);
  });
}

function follow(isFresh: boolean): void {
  const asked = { subject: subject.value, query: `${subject.value}&${selection.value}` };
  let view = received.peek()?.view;
  // A pulse confirms only a view that has arrived, and whose last update has not failed.
  let isUpToDate = false;
  subscribe({ query: asked.query, isFresh }, (message: StreamMessage) => {
    if (message.kind !== "pulse") isUpToDate = message.kind === "update";
    if (message.kind === "lost") onLost();
    if (message.kind === "refused") onRefused(message.status);
    if (message.kind === "update") {
      view = updated(view, message.update);
      show(asked, view, message.now);
    }
    if (isUpToDate) onHeard();
  });
  // Clicks during a silence must not put off the warning.
  if (timers.length === 0) restartTimers();
}

function stopFollowing(): void {
  unsubscribe();
  stopTimers();
  if (connection.value.kind === "live") connection.value = { kind: "connecting" };
}

/** The whole view comes again when another tab navigates. Equal parts keep their identity. */
function updated(before: PageView | undefined, update: PageUpdate): PageView {
  return applyPatch(before, "view" in update ? patchBetween(before, update.view) : update.patch) as PageView;
}

function show(asked: { subject: string; query: string }, view: PageView, now: string): void {
  updatedAt = performance.now();
  batch(() => {
    // A new stream begins with the last view again, whose time has passed.
    if (now !== received.value?.view.now) setHubTime(now);
    learnNames(view.names);
    received.value = { ...asked, view: { ...view, now, status: { ...view.status, now } } };
  });
}

function onHeard(): void {
  heardAt = hubNow();
  const { kind } = connection.value;
  // The hub ends a stream if the login has ended, and may then let a visitor see less.
  if (kind === "lost" || kind === "refused") void loadMe();
  if (kind !== "live") connection.value = { kind: "live" };
  refreshAnswers(updatedAt);
  restartTimers();
}

function onLost(): void {
  const { kind } = connection.value;
  if (kind !== "lost" && kind !== "refused") connection.value = { kind: "lost", since: heardAt };
}

function onRefused(status: number): void {
  batch(() => {
    connection.value = { kind: "refused", status };
    received.value = null;
  });
  void loadMe();
}

function restartTimers(): void {
  stopTimers();
  const reconnect = (): void => {
    stopFollowing();
    follow(false);
  };
  timers = [setTimeout(onLost, SILENT_MS), setTimeout(reconnect, RECONNECT_MS)];
}

function stopTimers(): void {
  for (const timer of timers) clearTimeout(timer);
  timers = [];
}
