import type { FleetMember } from "../../hub/fleet/site.ts";
import { ProgressMap } from "../../hub/rollout/model/progress-map.ts";
import { type Reason, WHOLE_RUN } from "../../hub/rollout/model/reason.ts";
import { type Run, UNTOUCHED } from "../../hub/rollout/model/run.ts";
import type { SiteProgress } from "../../hub/rollout/model/site-progress.ts";
import type { StoredEvent } from "../../hub/store/store.ts";
import type { RunSnapshot, Snapshot } from "../../hub/views/snapshot.ts";
import type { SiteOutcome } from "../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Diff } from "../../shared/contract/messages/diff.ts";
import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import { completed, failures, held, updating } from "../hub/rollout/outlook.ts";
import { ALL_COUNTED, digestOf, memberOf, sampleOf, specOf, targetOf } from "../hub/rollout/samples.ts";
import { inPhase, seen, siteOf } from "../hub/views/sample.ts";
import { rootDocument } from "../support/fleet.ts";

/** Snapshots of a fleet of shops in different states. */

const ROOT = rootDocument({ number: 3 });
const REGIONS = ["north", "south", "west"];

export interface Shop {
  id: string;
  labels: Record<string, string>;
}

export const SHOPS: readonly Shop[] = Array.from({ length: 26 }, (_, index) => ({
  id: `s-${String(index + 1).padStart(4, "0")}`,
  labels: { region: REGIONS[index % 3] ?? "", ring: index < 2 ? "lab" : index < 8 ? "canary" : "shop" },
}));

/** The state of a site. All others are healthy with pos 1.1.0. */
export type Doing =
  "runs2" | "applying" | "verifying" | "failed" | "refused" | "unhealthy" | "broken2" | "offline" | "never";

export const short = (number: number) => digestOf(number).slice(0, 32);

export function memberFor({ id, labels }: Shop, doing: Doing | undefined, now: number): FleetMember {
  const more = { labels, now, run: "pos-2f81c0" };
  switch (doing) {
    case undefined:
      return siteOf(id, { digest: short(1) }, more);
    case "runs2":
      return siteOf(
        id,
        { digest: short(2), previous: short(1), since: formatTimestamp(now - 400_000), healthyFor: 380 },
        { ...more, assigned: 2 },
      );
    case "applying":
    case "verifying": {
      const waitingOn =
        doing === "applying" ? "Job shop/migrate-4 has not completed" : "Deployment shop/till: 1 of 2 ready";
      const objects = { total: 12, healthy: doing === "applying" ? 4 : 11, drifted: 0 };
      const item = {
        digest: short(2),
        state: doing,
        since: formatTimestamp(now - 42_000),
        healthyFor: 0,
        objects,
        waitingOn,
      };
      return siteOf(id, item, { ...more, assigned: 2 });
    }
    case "failed": {
      const failed = { digest: short(2), code: "unhealthy" } as const;
      const item = { digest: short(1), state: "reverted", failed, waitingOn: "failed-before" } as const;
      const member = siteOf(id, item, { ...more, assigned: 2 });
      const words = "CrashLoopBackOff: container till exited with code 3, in apps/v1 Deployment shop/till";
      return { ...member, site: { ...member.site, refusals: [{ bundle: "pos", digest: short(2), words }] } };
    }
    case "refused": {
      const member = siteOf(id, { digest: short(1) }, more);
      const body = member.site.report?.body;
      if (body !== undefined) body.refused = [{ bundle: "kiosk", digest: short(9), code: "threshold" }];
      const kiosk = {
        run: "kiosk-1",
        digest: digestOf(9),
        values: "",
        record: 1,
        introduced: [1, 1],
        at: now,
      } as const;
      return { ...member, assigned: { kiosk } };
    }
    case "unhealthy":
      return siteOf(id, { digest: short(1), objects: { total: 12, healthy: 10, drifted: 1 } }, more);
    case "broken2": {
      const waitingOn = "apps/v1 Deployment shop/till keeps crashing: CrashLoopBackOff: container till was OOMKilled";
      const item = { digest: short(2), healthyFor: 0, objects: { total: 12, healthy: 11, drifted: 0 }, waitingOn };
      return siteOf(id, item, { ...more, assigned: 2 });
    }
    case "offline":
      return siteOf(id, { digest: short(1) }, { ...more, site: { presence: "offline", heardAt: now - 7_800_000 } });
    case "never":
      return memberOf(id, labels);
  }
}

const WAVES = ["lab", "canary", "rest"];
const FILE = { commit: "2f81c04", sha256: "00".repeat(32), refused: null };
const ROLLOUTS = [
  { name: "base", version: "1.1.0", ...FILE },
  { name: "pos", version: "1.2.0", ...FILE },
];

/** A run of pos 1.2.0 over all shops. Shops without an outcome are pending. */
export function runFor(outcomes: Readonly<Record<string, SiteOutcome>>, phase: Run["phase"], now: number): Run {
  const waveOf = ({ labels }: Shop) => (labels["ring"] === "lab" ? 0 : labels["ring"] === "canary" ? 1 : 2);
  const since = now - 42_000;
  return {
    id: "pos-2f81c0",
    rollout: "pos",
    commit: "2f81c04be7f0ab2f6d6c9b0e7a5dc1f3a2b4c6d8",
    spec: specOf({ site: { reportEvery: "60s" } }),
    target: targetOf(2),
    plan: {
      seed: "seed",
      waves: WAVES.map((name, wave) => ({
        name,
        sites: SHOPS.flatMap((shop) => (waveOf(shop) === wave ? [shop.id] : [])),
        soakSeconds: wave === 2 ? 0 : 600,
        success: wave === 0 ? "100%" : "98%",
      })),
      left: [{ site: "s-0099", code: "record", why: "its signed record does not list pos" }],
      doubly: [],
    },
    startedAt: now - 1_260_000,
    startedBy: "ada",
    ...UNTOUCHED,
    ...inPhase(phase, 1),
    sites: ProgressMap.of(
      SHOPS.map((shop): [string, SiteProgress] => {
        const outcome = outcomes[shop.id] ?? "pending";
        const code = outcome === "reverted" ? "unhealthy" : null;
        return [shop.id, { wave: waveOf(shop), outcome, since, assignedAt: since, dueAt: null, code }];
      }),
    ),
    purpose: { kind: "release" },
    place: since,
  };
}

function scene(doing: Readonly<Record<string, Doing>>, runs: readonly RunSnapshot[], now: number): Snapshot {
  const members = SHOPS.map((shop) => memberFor(shop, doing[shop.id], now));
  const read = { rollouts: ROLLOUTS, bundles: new Map(), archive: [], rolloutFiles: null, mainCommits: [] };
  return { fleet: "shops", now, root: ROOT, members, runs: [older(now), ...runs], standings: [], ...read };
}

function older(now: number): RunSnapshot {
  const run = {
    ...runFor({}, { kind: "completed", at: now - 90_000_000 }, now - 90_000_000),
    id: "base-1b22d0",
    rollout: "base",
    target: { ...targetOf(1), bundle: "base" },
  };
  const sites = ProgressMap.of([...run.sites].map(([id, site]) => [id, { ...site, outcome: "succeeded" as const }]));
  return seen({ ...run, sites }, completed({ healthy: 26, of: 26 }));
}

const DONE = { "s-0001": "succeeded", "s-0002": "succeeded" } as const;
const RUN2 = { "s-0001": "runs2", "s-0002": "runs2" } as const;

/** The canary wave is in progress, with one offline site. */
export function rolling(now: number): Snapshot {
  const phase = { kind: "rolling", wave: 1, step: "opening", since: now - 42_000 } as const;
  const run = runFor(
    {
      ...DONE,
      "s-0003": "succeeded",
      "s-0004": "succeeded",
      "s-0005": "applying",
      "s-0006": "verifying",
      "s-0007": "offline",
      "s-0008": "notified",
    },
    phase,
    now,
  );
  const because = updating({
    wave: "canary",
    healthy: 2,
    of: 5,
    needed: 5,
    sites: {
      count: 3,
      first: [
        { site: "s-0005", outcome: "applying", code: null },
        { site: "s-0006", outcome: "verifying", code: null },
        { site: "s-0008", outcome: "notified", code: null },
      ],
    },
    absent: { ...ALL_COUNTED, offline: sampleOf("offline", "s-0007") },
  });
  const doing = {
    ...RUN2,
    "s-0003": "runs2",
    "s-0004": "runs2",
    "s-0005": "applying",
    "s-0006": "verifying",
    "s-0007": "offline",
    "s-0019": "offline",
  } as const;
  return scene(doing, [seen(run, held(because))], now);
}

/** The canary wave is done, but a site of the wave before it has become unhealthy. */
export function brokenLab(now: number): Snapshot {
  const canary = SHOPS.filter(({ labels }) => labels["ring"] === "canary").map(({ id }) => id);
  const ofCanary = <T>(value: T) => Object.fromEntries(canary.map((id) => [id, value]));
  const phase = { kind: "rolling", wave: 1, step: "gating", since: now - 42_000 } as const;
  const run = runFor({ ...DONE, "s-0001": "verifying", ...ofCanary("succeeded" as const) }, phase, now);
  const figures = { wave: "lab", healthy: 1, of: 2, needed: 2, sites: sampleOf("verifying", "s-0001") };
  const because: Reason = { kind: "broken", ...figures, absent: ALL_COUNTED };
  return scene({ ...RUN2, "s-0001": "broken2", ...ofCanary("runs2" as const) }, [seen(run, held(because))], now);
}

/** The takeover would change the sites of the canary wave. */
export function unapproved(now: number): Snapshot {
  const run = runFor(DONE, { kind: "rolling", wave: 1, step: "gating", since: now - 42_000 }, now);
  const waiting = { outcome: "deferred", code: "policy", waitsFor: "takeover" } as const;
  const sites = ProgressMap.of(
    [...run.sites].map(([id, site]) => [id, site.wave === 1 ? { ...site, ...waiting } : site]),
  );
  const spec = { ...run.spec, prepare: { ready: "100%", approveTakeover: true } };
  const because: Reason = { kind: "takeovers", ...WHOLE_RUN, notBy: "ada" };
  return scene(RUN2, [seen({ ...run, spec, sites }, held(because))], now);
}

/** All online sites are healthy, and the gate waits for the soak time. */
export function soaking(now: number): Snapshot {
  const before = rolling(now);
  const ids = ["s-0003", "s-0004", "s-0005", "s-0006", "s-0008"];
  const outcomes = {
    ...DONE,
    ...Object.fromEntries(ids.map((id) => [id, "succeeded" as const])),
    "s-0007": "offline",
  } as const;
  const run = runFor(outcomes, { kind: "rolling", wave: 1, step: "soaking", since: now - 380_000 }, now);
  const because: Reason = {
    kind: "soaking",
    wave: "canary",
    healthy: 5,
    of: 5,
    needed: 5,
    shortestSeconds: 380,
    soakSeconds: 600,
    sites: sampleOf("pending"),
    absent: { ...ALL_COUNTED, offline: sampleOf("offline", "s-0007") },
  };
  const doing = {
    ...RUN2,
    ...Object.fromEntries(ids.map((id) => [id, "runs2" as const])),
    "s-0007": "offline",
    "s-0019": "offline",
  } as const;
  return { ...scene(doing, [seen(run, held(because))], now), rollouts: before.rollouts };
}

/** The same with dry-run results of 5,000 shops, one of them an error. */
export function prepared(now: number): Snapshot {
  const before = soaking(now);
  const row = (code: "kube" | null, char: string, sites: number, ...ids: string[]) => {
    return { code, diff: char.repeat(32), sites, first: ids };
  };
  const rows = [
    row("kube", "c", 12, "s-0007"),
    row(null, "a", 4_800, "s-0001", "s-0002"),
    row(null, "b", 188, "s-0003"),
  ];
  const preview = { rows, more: 0, sites: 5_000 };
  return {
    ...before,
    runs: before.runs.map((seen, index, { length }) => (index < length - 1 ? seen : { ...seen, preview })),
  };
}

export const DIFF: Diff = {
  objects: [
    { object: "apps/v1 Deployment shop/old-till", action: "delete" },
    { object: "v1 ConfigMap shop/rates", action: "create", fields: [{ path: "/data/region", to: "${REGION}" }] },
    {
      object: "apps/v1 Deployment shop/till",
      action: "change",
      fields: [
        { path: "/spec/template/spec/containers[name=till]/image", from: '"till:1.1.0"', to: '"till:1.2.0"' },
        { path: "/spec/replicas", from: "1", to: "2" },
      ],
      warnings: ['would violate PodSecurity "restricted:latest": runAsNonRoot != true'],
    },
  ],
  unchanged: 9,
};

/**
 * Two sites of the canary wave rolled back, so the run is paused. Other sites are unhealthy or
 * unknown.
 */
export function paused(now: number): Snapshot {
  const failed = ["s-0005", "s-0006"].map((site) => ({ site, outcome: "reverted", code: "unhealthy" }) as const);
  const because = failures(failed, { wave: "canary", ended: 4 });
  const run = runFor(
    {
      ...DONE,
      "s-0003": "succeeded",
      "s-0004": "succeeded",
      "s-0005": "reverted",
      "s-0006": "reverted",
      "s-0007": "offline",
    },
    { kind: "paused", because, since: now - 8_000 },
    now,
  );
  const doing = {
    ...RUN2,
    "s-0003": "runs2",
    "s-0004": "runs2",
    "s-0005": "failed",
    "s-0006": "failed",
    "s-0007": "offline",
    "s-0012": "refused",
    "s-0019": "offline",
    "s-0021": "unhealthy",
    "s-0026": "never",
  } as const;
  const refused = 'schema: unknown key "wavs" (rollouts/kiosk.yaml:4); did you mean waves?';
  return {
    ...scene(doing, [seen({ ...run, milestones: { failed: now - 8_000 } }, held(because))], now),
    rollouts: [...ROLLOUTS, { name: "kiosk", commit: "2f81c04", sha256: "00".repeat(32), version: null, refused }],
  };
}

/** No problems. */
export function calm(now: number): Snapshot {
  return scene({ "s-0019": "offline" }, [], now);
}

/** Many sites in several states. */
export function crowd(count: number, now: number): Snapshot {
  const members = Array.from({ length: count }, (_, index) => {
    const shop = {
      id: `s-${String(index + 1).padStart(5, "0")}`,
      labels: { region: REGIONS[index % 3] ?? "", ring: "shop" },
    };
    const doing =
      index % 97 === 0 ? "failed" : index % 31 === 0 ? "offline" : index % 11 === 0 ? "verifying" : undefined;
    return memberFor(shop, doing, now);
  });
  return { ...calm(now), members };
}

export function eventsFor(now: number): StoredEvent[] {
  const digest = short(2);
  const list: [site: string, secondsAgo: number, event: Partial<SiteEvent> & Pick<SiteEvent, "kind">][] = [
    ["s-0005", 9, { kind: "reverted", bundle: "pos", digest: short(1), words: "healthy again on what was committed" }],
    [
      "s-0005",
      31,
      {
        kind: "failed",
        bundle: "pos",
        digest,
        code: "unhealthy",
        object: "apps/v1 Deployment shop/till",
        words: "0 of 2 replicas ready at the deadline",
      },
    ],
    [
      "",
      64,
      { kind: "refused", code: "schema", words: 'rollouts/kiosk.yaml:4: unknown key "wavs"; did you mean waves?' },
    ],
    ["s-0012", 75, { kind: "refused", bundle: "kiosk", digest: short(9), code: "threshold" }],
    [
      "s-0021",
      118,
      { kind: "drift", bundle: "pos", object: "v1 ConfigMap shop/till", words: "edited by kubectl-edit, put right" },
    ],
    ["s-0003", 300, { kind: "committed", bundle: "pos", digest }],
    ["s-0003", 340, { kind: "applying", bundle: "pos", digest }],
    ["s-0009", 4000, { kind: "started", words: "<img src=x onerror=\"document.title='broken'\">" }],
  ];
  return list.map(([site, secondsAgo, event], index) => {
    const at = now - secondsAgo * 1000;
    return { row: list.length - index, site, at, event: { number: 1, at: formatTimestamp(at), ...event } };
  });
}
