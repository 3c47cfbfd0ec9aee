import type { BundleStatus, Status } from "../../../agent/status/status.ts";

export function bundleAt(changes: Partial<BundleStatus> = {}): BundleStatus {
  return {
    bundle: "pos",
    version: "1.4.2",
    state: "committed",
    since: "2026-11-02T08:00:00Z",
    objects: { total: 12, healthy: 12, drifted: 0 },
    wanted: null,
    waitingOn: null,
    committed: "1.4.2",
    previous: "1.4.1",
    failed: [],
    marks: { pair: [1, 7], floor: [1, 6] },
    ...changes,
  };
}

export function siteAt(changes: Partial<Status> = {}): Status {
  return {
    fleet: "shops",
    site: "s-0017",
    agent: "0.1.0",
    at: "2026-11-02T10:00:00Z",
    running: { since: "2026-11-01T10:00:00Z", synced: true },
    hub: { url: "mqtt://hub.example.com:1883", connected: true, heardAt: "2026-11-02T09:59:30Z" },
    root: 2,
    record: 3,
    head: 5,
    retired: false,
    withheld: null,
    assignment: [1, 4],
    held: null,
    sources: [{ address: "https://git.example.com/fleet.git", state: "well" }],
    sourcedAt: "2026-11-02T09:58:00Z",
    outbox: 0,
    bundles: [bundleAt()],
    refusals: [],
    ...changes,
  };
}

const HOSTILE = `<img src=x onerror=alert(1)>"'&\u202e`;

/** Statuses that the site page must show well, by name. */
export const SCENES: Readonly<Record<string, Status>> = {
  well: siteAt(),
  held: siteAt({
    held: { words: "stock-taking (command)", heldForSeconds: 5_400, leftSeconds: 1_800 },
    bundles: [
      bundleAt({
        wanted: "1.5.0",
        waitingOn: "held: stock-taking (command)",
        blocked: { reason: "held", message: "stock-taking (command)" },
      }),
    ],
  }),
  approval: siteAt({
    name: "Müller Packaging, line 2",
    owner: { approve: true, windows: [{ cron: "0 2 * * sun", for: "4h", zone: "Europe/Berlin" }] },
    waiting: [
      {
        bundle: "pos",
        version: "1.5.0",
        changes: ["Programs that change, and may restart: till, scanner.", "Tasks that run once: migrate."],
        dryRun: { problem: null },
        waitsFor: "approval",
        message: "the site's owner has not approved it yet",
      },
    ],
  }),
  downloading: siteAt({
    bundles: [
      bundleAt({
        wanted: "1.5.0",
        images: { state: "downloading", message: "registry.example.com/till:1.5.0@sha256:1c2ef450 to node box" },
      }),
    ],
  }),
  crashing: siteAt({
    bundles: [
      bundleAt({
        version: "1.5.0",
        committed: "1.5.0",
        crashes: {
          age: 100_000,
          total: 7,
          watched: 100_000,
          day: { crashes: 5, hours: 4, watched: 86_400 },
          before: { crashes: 0, hours: 0, watched: 604_800 },
          last: {
            workload: "apps/v1 Deployment shop/till",
            container: "till",
            reason: "OOMKilled",
            exitCode: 137,
            ago: 250,
          },
        },
      }),
    ],
  }),
  sick: siteAt({
    hub: {
      url: "mqtt://hub.example.com:1883",
      connected: false,
      heardAt: null,
      problem: "the certificate is issued by CN=Proxy Inc, which is not pinned (hub.example.com)",
    },
    running: { since: "2026-11-01T10:00:00Z", synced: false },
    sources: [
      { address: "https://git.example.com/fleet.git", state: "unreachable" },
      { address: "/mnt/stick", state: "set-aside" },
    ],
    withheld: "2026-10-30T00:00:00Z",
    retired: true,
    outbox: 14,
    bundles: [
      bundleAt({
        state: "reverted",
        version: "1.4.1",
        wanted: "1.5.0",
        waitingOn: "failed-before",
        blocked: { reason: "failed-before" },
        objects: { total: 12, healthy: 11, drifted: 1 },
        failed: [{ version: "1.5.0", code: "unhealthy" }],
      }),
      bundleAt({
        bundle: "base",
        version: null,
        state: "absent",
        since: null,
        objects: null,
        wanted: "2.0.0",
        waitingOn: "not-on-disk",
        blocked: { reason: "not-on-disk" },
        committed: null,
        previous: null,
        marks: null,
      }),
    ],
    refusals: [
      {
        bundle: "pos",
        code: "threshold",
        words: "1 of 2 keys that the delegation pos* asks for signed it",
        at: "2026-11-02T07:00:00Z",
      },
    ],
  }),
  cutOff: siteAt({
    name: "Kiel 2",
    hub: {
      url: "mqtt://hub.example.com:1883",
      connected: false,
      heardAt: "2026-11-02T04:00:00Z",
      lostAt: "2026-11-02T09:10:00Z",
      problem: "connection refused",
    },
  }),
  down: siteAt({
    suspended: "pos is suspended for 1 h",
    bundles: [bundleAt({ objects: { total: 12, healthy: 11, drifted: 0 }, waitingOn: "Deployment till is not ready" })],
  }),
  rolledBack: siteAt({
    bundles: [
      bundleAt({
        state: "reverted",
        wanted: "1.5.0",
        waitingOn: "failed-before",
        blocked: { reason: "failed-before" },
        failed: [{ version: "1.5.0", code: "unhealthy" }],
      }),
    ],
  }),
  empty: siteAt({ root: null, record: null, head: null, assignment: null, hub: null, bundles: [], sources: [] }),
  hostile: siteAt({
    held: { words: `${HOSTILE} (file)`, heldForSeconds: 1, leftSeconds: 1 },
    bundles: [bundleAt({ waitingOn: HOSTILE })],
    refusals: [{ bundle: "pos", code: "schema", words: HOSTILE, at: "2026-11-02T07:00:00Z" }],
  }),
};
