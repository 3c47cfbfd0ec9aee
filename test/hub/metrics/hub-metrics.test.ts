import { expect, test } from "vitest";
import { HubCounters } from "../../../hub/features/metrics/counters.ts";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import { hubMetrics } from "../../../hub/features/metrics/hub-metrics.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import { AppError } from "../../../shared/errors.ts";
import { groupOfSite } from "../../../shared/findings/state-groups.ts";
import { event, notice } from "../../contract/store/samples.ts";
import { FakeClock } from "../../support/clock.ts";
import { byPerson, held, updating } from "../rollout/outlook.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { samplesOf } from "./samples.ts";

const MOVING = held(updating());

test("counts sites by state and version, without their names", () => {
  const offline = { site: { presence: "offline" } } as const;
  const members = [
    siteOf("s-1", {}, { assigned: 2 }),
    siteOf("s-2"),
    siteOf("s-3", {}, offline),
    siteOf("s-4", { state: "stuck" }),
  ];
  const text = fleetMetrics(
    snapshotOf({ members, runs: [seen(runOf({ "s-1": [0, "applying"], "s-2": [1, "pending"] }), MOVING)] }),
  );
  const samples = samplesOf(text);
  expect(samples.get('skerry_hub_sites{state="healthy"}')).toBe(1);
  expect(samples.get('skerry_hub_sites{state="offline"}')).toBe(1);
  expect(samples.get('skerry_hub_sites{state="failed"}')).toBe(1);
  expect(samples.get('skerry_hub_sites{state="moving"}')).toBe(1);
  expect(samples.get('skerry_hub_sites{state="retired"}')).toBe(0);
  expect(samples.get('skerry_hub_rollout_sites{rollout="pos",outcome="applying"}')).toBe(1);
  expect(samples.get('skerry_hub_rollout_phase{rollout="pos",bundle="pos",version="1.2.0",phase="rolling"}')).toBe(1);
  const since = (NOW - 90_000) / 1000;
  expect(samples.get('skerry_hub_rollout_waiting_since_timestamp_seconds{rollout="pos",reason="moving"}')).toBe(since);
  expect(text).not.toMatch(/s-\d/);
});

test("counts are those of the API", () => {
  const members = [siteOf("s-1", {}, { assigned: 2 }), siteOf("s-2"), siteOf("s-3", { state: "failed" })];
  const snapshot = snapshotOf({ members, runs: [seen(runOf({ "s-1": [0, "applying"] }), MOVING)] });
  const counted = samplesOf(fleetMetrics(snapshot));
  for (const [state, sites] of Map.groupBy(fleetView(snapshot).sites, groupOfSite))
    expect(counted.get(`skerry_hub_sites{state="${state}"}`)).toBe(sites.length);
});

test("a site cannot invent time series", () => {
  const members = Array.from({ length: 50 }, (_, index) =>
    siteOf(`s-${index}`, { bundle: `b-${index}`, digest: String(index).padStart(32, "0") }),
  );
  const others = Array.from({ length: 50 }, (_, index) =>
    siteOf(`t-${index}`, { digest: String(index).padStart(32, "0") }),
  );
  const runs = [seen(runOf({}), MOVING)];
  const lines = fleetMetrics(snapshotOf({ members: [...members, ...others], runs })).split("\n");
  const versions = lines.filter((line) => line.startsWith("skerry_hub_bundle_sites{"));
  expect(versions).toEqual(['skerry_hub_bundle_sites{bundle="pos",version="unknown"} 50']);
});

test("says what a paused run waits for, and nothing for one that has ended", () => {
  const because = byPerson("ada", "stock-taking");
  const paused = runOf({}, { phase: { kind: "paused", because, since: NOW } });
  const text = fleetMetrics(snapshotOf({ runs: [seen(paused, held(because))] }));
  expect(text).toContain(`_waiting_since_timestamp_seconds{rollout="pos",reason="paused-person"} ${NOW / 1000}\n`);
  const completed = seen(runOf({}, { phase: { kind: "completed", at: NOW } }));
  expect(fleetMetrics(snapshotOf({ runs: [completed] }))).not.toContain("reason=");
});

test("counts messages, transactions and refusals at the edges of the engine", async () => {
  const clock = new FakeClock(NOW);
  const counters = new HubCounters(clock);
  const events = counters.countMessages({
    onMessage: async ({ client }) => {
      clock.advance(20);
      if (client === "s-2") throw new AppError("storage", "the disk is full");
    },
    onViolation: () => {},
    isKnownSite: () => true,
  });
  const send = (client: string) =>
    events.onMessage({ topic: `skerry/1/shops/${client}/up/report`, client, frame: new Uint8Array() });
  await send("s-1");
  await expect(send("s-2")).rejects.toThrow("the disk is full");
  const refused = { site: "s-1", at: NOW, event: { ...event(1), kind: "refused", code: "signature" } } as const;
  await counters.countCommits({ commit: async () => clock.advance(3) }).commit("ingest", {
    notices: [notice("from a client")],
    events: [refused, refused],
  });
  await expect(
    counters.countCommits({ commit: () => Promise.reject(new Error("full")) }).commit("ingest", {}),
  ).rejects.toThrow("full");
  await counters.countPolls({ poll: async () => null }).poll(async () => {});
  const samples = samplesOf(
    await hubMetrics({
      read: (): Snapshot => snapshotOf(),
      connections: () => new Map([["s-1", null]]),
      counters,
      databaseSize: async () => 4096,
      backupAt: async () => NOW,
      certificateEndsAt: () => NOW + 86_400_000,
    }),
  );
  expect(samples.get('skerry_hub_messages_total{kind="report"}')).toBe(1);
  expect(samples.get("skerry_hub_messages_unstored_total")).toBe(1);
  expect(samples.get('skerry_hub_ingest_duration_seconds_bucket{le="0.01"}')).toBe(0);
  expect(samples.get('skerry_hub_ingest_duration_seconds_bucket{le="0.025"}')).toBe(1);
  expect(samples.get('skerry_hub_commit_duration_seconds_bucket{le="+Inf"}')).toBe(1);
  expect(samples.get("skerry_hub_commit_duration_seconds_sum")).toBe(0.003);
  expect(samples.get("skerry_hub_commits_failed_total")).toBe(1);
  expect(samples.get('skerry_hub_refusals_total{by="hub",code="sender"}')).toBe(1);
  expect(samples.get('skerry_hub_refusals_total{by="site",code="signature"}')).toBe(2);
  expect(samples.get('skerry_hub_last_success_timestamp_seconds{of="repository"}')).toBe(clock.now() / 1000);
  expect(samples.get("skerry_hub_connected_sites")).toBe(1);
  expect(samples.get("skerry_hub_database_size_bytes")).toBe(4096);
  expect(samples.get('skerry_hub_last_success_timestamp_seconds{of="backup"}')).toBe(NOW / 1000);
  expect(samples.get("skerry_hub_certificate_expiry_timestamp_seconds")).toBe(NOW / 1000 + 86_400);
  expect(samples.get("skerry_hub_process_resident_memory_bytes")).toBeGreaterThan(1e6);
});
