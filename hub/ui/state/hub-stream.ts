import { computed, signal } from "@preact/signals";
import type { FleetChange } from "../../common/contract/change.ts";
import type { FleetView, SiteView } from "../../common/contract/fleet.ts";
import { setHubTime } from "../parts/clock.tsx";
import { applyChange } from "./apply-change.ts";

export type ConnectionState =
  | { kind: "connecting" }
  | { kind: "live" }
  | { kind: "lost"; since: number }
  /** The hub has responded with this HTTP status instead of the stream. */
  | { kind: "refused"; status: number };

export const connection = signal<ConnectionState>({ kind: "connecting" });
export const fleetView = signal<FleetView | null>(null);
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

let source: EventSource | null = null;
let watchdog: ReturnType<typeof setTimeout> | undefined;
let retry: ReturnType<typeof setTimeout> | undefined;

/** Opens the stream, and reopens it whenever it fails. */
export function connect(): void {
  clearTimeout(retry);
  source?.close();
  source = new EventSource("/api/v1/changes");
  source.addEventListener("fleet", ({ data }: MessageEvent<string>) => show(JSON.parse(data) as FleetView));
  source.addEventListener("change", ({ data }: MessageEvent<string>) => {
    if (fleetView.value !== null) show(applyChange(fleetView.value, JSON.parse(data) as FleetChange));
  });
  source.addEventListener("beat", ({ data }: MessageEvent<string>) =>
    onHubTime((JSON.parse(data) as { now: string }).now),
  );
  // The browser reconnects by itself, except after a response that is not a stream.
  source.addEventListener("error", () => onLost(source?.readyState === EventSource.CLOSED));
  restartWatchdog();
}

function show(fleet: FleetView): void {
  fleetView.value = fleet;
  onHubTime(fleet.now);
}

function onHubTime(hubTime: string): void {
  setHubTime(hubTime);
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
