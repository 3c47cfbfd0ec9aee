import { batch, computed, type Signal, signal } from "@preact/signals";
import type { FleetView, SiteView } from "../../../shared/api/fleet.ts";
import type { MapSite, StatusChange, StatusView, StatusWithMap } from "../../../shared/api/status.ts";
import { statusOf } from "../../../shared/findings/status/fleet-status.ts";
import { setHubTime } from "../parts/clock.tsx";
import { applyChange, changedSites } from "./apply-change.ts";

export type ConnectionState =
  | { kind: "connecting" }
  | { kind: "live" }
  | { kind: "lost"; since: number }
  /** The hub has responded with this HTTP status instead of the stream. */
  | { kind: "refused"; status: number };

export const connection = signal<ConnectionState>({ kind: "connecting" });
/** This is null until a page has called `loadWholeFleet`, and the hub has sent it. */
export const fleetView = signal<FleetView | null>(null);
const statusWithMap = signal<StatusWithMap | null>(null);
const lastHubTime = signal("");

/** The status comes from the hub until the page has the whole fleet, which makes it redundant. */
export const fleetStatus = computed<StatusView | null>(() => {
  const [fleet, sent, now] = [fleetView.value, statusWithMap.value, lastHubTime.value];
  return fleet === null ? sent && { ...sent.status, now } : statusOf({ ...fleet, now });
});
export const mapSites = computed<readonly MapSite[]>(() => (fleetView.value ?? statusWithMap.value)?.sites ?? []);
/**
 * Counts the hub's messages. Pages reload their data after each one, because it may have changed.
 */
export const hubMessages = signal(0);

export const siteById = computed<ReadonlyMap<string, SiteView>>(
  () => new Map(fleetView.value?.sites.map((site) => [site.id, site])),
);

/**
 * The hub sends a heartbeat every 10 s. After two missed heartbeats, the connection counts as lost.
 */
const SILENT_MS = 25_000;
const RETRY_MS = 2_000;

let needsWholeFleet = false;
let source: EventSource | null = null;
let watchdog: ReturnType<typeof setTimeout> | undefined;
let retry: ReturnType<typeof setTimeout> | undefined;

/** The whole fleet can have many megabytes, so the first page does without it. */
export function loadWholeFleet(): void {
  if (needsWholeFleet) return;
  needsWholeFleet = true;
  if (source !== null) connect();
}

/** Opens the stream, and reopens it whenever it fails. */
export function connect(): void {
  clearTimeout(retry);
  source?.close();
  source = needsWholeFleet
    ? follow("/api/v1/changes", fleetView, applyChange)
    : follow("/api/v1/status/changes", statusWithMap, ({ sites }, { removed, ...change }: StatusChange) => ({
        ...change,
        sites: changedSites(sites, change.sites, removed),
      }));
  source.addEventListener("beat", ({ data }: MessageEvent<string>) =>
    onHubTime((JSON.parse(data) as { now: string }).now),
  );
  // The browser reconnects by itself, except after a response that is not a stream.
  source.addEventListener("error", () => onLost(source?.readyState === EventSource.CLOSED));
  restartWatchdog();
}

function follow<View extends { now: string }, Change>(
  path: string,
  view: Signal<View | null>,
  apply: (before: View, change: Change) => View,
): EventSource {
  const stream = new EventSource(path);
  const show = (next: View): void =>
    batch(() => {
      view.value = next;
      onHubTime(next.now);
    });
  stream.addEventListener("fleet", ({ data }: MessageEvent<string>) => show(JSON.parse(data) as View));
  stream.addEventListener("change", ({ data }: MessageEvent<string>) => {
    if (view.value !== null) show(apply(view.value, JSON.parse(data) as Change));
  });
  return stream;
}

function onHubTime(hubTime: string): void {
  setHubTime(hubTime);
  lastHubTime.value = hubTime;
  if (connection.value.kind !== "live") connection.value = { kind: "live" };
  restartWatchdog();
  hubMessages.value += 1;
}

function onLost(reopen: boolean): void {
  if (connection.value.kind !== "lost" && connection.value.kind !== "refused")
    connection.value = { kind: "lost", since: Date.now() };
  clearTimeout(retry);
  if (!reopen) return;
  retry = setTimeout(connect, RETRY_MS * (0.5 + Math.random()));
  void findRefusal();
}

/** An `EventSource` does not say why it failed, so a separate request finds out the HTTP status. */
async function findRefusal(): Promise<void> {
  try {
    const { ok, status } = await fetch("/api/v1/changes", { method: "HEAD" });
    // A 5xx status usually comes from a proxy in front of a hub that is down.
    if (!ok && status < 500 && connection.value.kind !== "live") connection.value = { kind: "refused", status };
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
