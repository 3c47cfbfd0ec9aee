import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import type { HubConfig } from "../../../hub/config.ts";
import { Alerts } from "../../../hub/features/alerts/alerts.ts";
import { NO_ALERTS, type Problems } from "../../../hub/features/alerts/next-alerts.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import type { Receiver } from "../../../hub/features/alerts/receivers/receiver.ts";
import { hubHealth } from "../../../hub/process/hub-health.ts";
import { allOf } from "../../../hub/rollout/model/reason.ts";
import { ServerRefusal } from "../../../hub/sending/server-refusal.ts";
import type { AlertState } from "../../../hub/store/alert-state.ts";
import { certificateState } from "../../../hub/views/dependencies/trust-states.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import { AppError } from "../../../shared/errors.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { byPerson, held } from "../rollout/outlook.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";
import { byKind } from "./by-kind.ts";

const HOUR = 3_600_000;
const TIMES = { offline: HOUR, stuck: 2 * HOUR, backup: 7 * 24 * HOUR };
const HEALTHY = new Map();
const WHY = byPerson("ada", "stock-taking");
const paused = runOf({}, { phase: { kind: "paused", because: WHY, since: NOW } });
const PAUSED = problemsOf(snapshotOf({ runs: [seen(paused, held(WHY))] }), HEALTHY, TIMES);
const NOTHING = problemsOf(snapshotOf(), HEALTHY, TIMES);

const current = () => ({ health: { sites: 3, unhealthy: 0, silent: 0, updating: 0 }, nameOf: String });

/** A hub that can be killed and replaced. Each receiver is a list of what it accepted. */
function world(names: readonly string[]) {
  const clock = new FakeClock(NOW);
  const sent: string[] = [];
  const failing = new Map<string, Error>();
  let stored: AlertState = NO_ALERTS;
  let problems: Problems = PAUSED;
  let life = { alive: true };
  let write = async (): Promise<void> => {};
  const start = () => {
    const mine = { alive: true };
    life = mine;
    const receivers = names.map((name): Receiver => {
      const send = async ({ title }: { title: string }) => {
        const error = failing.get(name);
        if (error !== undefined) throw error;
        sent.push(`${name}: ${title}`);
        return "ok";
      };
      return { name, send, close: () => {}, ...(name === "alertmanager" && { repeatMs: 60_000 }) };
    });
    const writer = {
      commit: async (_effect: string, { alerts = NO_ALERTS }: { alerts?: AlertState }) => {
        if (!mine.alive) throw new Error("killed");
        await write();
        stored = JSON.parse(JSON.stringify(alerts)) as AlertState;
      },
    };
    const ownClock = {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      after: (ms: number, run: () => void) => clock.after(ms, () => mine.alive && run()),
    };
    const common = { current, fleet: "shops", page: null, random: () => 1, journal: noJournal, log: quiet };
    const alerts = new Alerts({
      ...common,
      clock: ownClock,
      stored,
      receivers,
      writer,
      problems: async () => problems,
    });
    alerts.start();
    return alerts;
  };
  const first = start();
  return {
    open: () => first.open(),
    sent,
    failing,
    stored: () => stored,
    find: (found: Problems) => (problems = found),
    onWrite: (next: () => Promise<void>) => (write = next),
    takeOver: () => {
      life.alive = false;
      start();
    },
    pass: async (seconds: number) => {
      for (let left = seconds; left > 0; left -= 1) {
        clock.advance(1_000);
        for (let turn = 0; turn < 3; turn += 1) await setImmediate();
      }
    },
  };
}

test("a receiver that never answers does not keep the hub from stopping", async () => {
  const clock = new FakeClock(NOW);
  const steps: string[] = [];
  const send = () => new Promise<string>(() => steps.push("sending"));
  const alerts = new Alerts({
    fleet: "shops",
    page: null,
    stored: NO_ALERTS,
    receivers: [{ name: "slack", send, close: () => void steps.push("closed") }],
    problems: async () => PAUSED,
    current,
    writer: { commit: async () => {} },
    clock,
    random: () => 1,
    journal: noJournal,
    log: quiet,
  });
  alerts.start();
  for (let second = 0; second < 90; second += 1) {
    clock.advance(1_000);
    await setImmediate();
  }
  const stopped = alerts.stop();
  clock.advance(1_000);
  await stopped;
  expect(steps).toEqual(["sending", "closed"]);
});

test("each receiver gets the beginning and the end once, also if another hub takes over at any time", async () => {
  const { sent, find, takeOver, pass, stored } = world(["slack", "email"]);
  for (let step = 0; step < 10; step += 1) {
    await pass(7);
    takeOver();
  }
  await pass(20);
  find(NOTHING);
  await pass(40);
  takeOver();
  await pass(60);
  const [began, ended] = ["pos 1.2.0 is paused", "Resolved: pos 1.2.0 is paused"];
  expect(sent).toEqual([`slack: ${began}`, `email: ${began}`, `slack: ${ended}`, `email: ${ended}`]);
  expect(stored()).toMatchObject(NO_ALERTS);
});

test("a receiver that fails delays no other, and gets the last state when it is back", async () => {
  const { sent, failing, find, pass, stored, open } = world(["slack", "email"]);
  failing.set("slack", new ServerRefusal(429, "rate_limited", { retryAfterMs: 600_000 }));
  await pass(60);
  expect(sent).toEqual(["email: pos 1.2.0 is paused"]);
  expect(open()).toMatchObject([{ deliveredTo: ["email"], waitsFor: ["slack"] }]);
  find(NOTHING);
  await pass(60);
  failing.clear();
  expect(stored().alerts).toHaveLength(1);
  await pass(600);
  expect(sent).toEqual([
    "email: pos 1.2.0 is paused",
    "email: Resolved: pos 1.2.0 is paused",
    "slack: Resolved: pos 1.2.0 is paused",
  ]);
  expect(stored()).toMatchObject(NO_ALERTS);
});

test.each([
  ["refuses", () => Promise.reject(new AppError("storage", "the disk is full"))],
  ["does not answer", () => new Promise<void>(() => {})],
])("tells once of a database that %s, and of its return", async (_how, write) => {
  const { sent, find, onWrite, pass, stored } = world(["slack"]);
  onWrite(write);
  find(
    problemsOf(
      snapshotOf({ dependencies: [{ name: "database", state: "failed", message: "the disk is full" }] }),
      HEALTHY,
      TIMES,
    ),
  );
  await pass(200);
  expect(sent).toEqual(["slack: The hub cannot write to its database"]);
  onWrite(async () => {});
  find(NOTHING);
  await pass(60);
  expect(sent.slice(1)).toEqual(["slack: Resolved: The hub cannot write to its database"]);
  expect(stored()).toMatchObject(NO_ALERTS);
});

test("a hub that has lost its lease to another one sends nothing", async () => {
  const { sent, onWrite, pass } = world(["slack"]);
  onWrite(() => Promise.reject(new AppError("fenced", "another hub took over the store")));
  await pass(100);
  expect(sent).toEqual([]);
});

test("Alertmanager gets an open alert again every minute", async () => {
  const { sent, find, pass } = world(["alertmanager"]);
  await pass(200);
  expect(sent.length).toBeGreaterThanOrEqual(3);
  find(NOTHING);
  await pass(300);
  expect(sent.filter((line) => line.includes("Resolved"))).toHaveLength(1);
});

test("finds problems of sites, of the hub, and refusals by code", () => {
  const refused = [{ bundle: "pos", digest: "a".repeat(32), code: "signature" as const }];
  const members = [
    siteOf("s-1"),
    siteOf("s-2", {}, { site: { presence: "offline" } }),
    siteOf("s-3", { state: "stuck" }),
    { ...siteOf("s-4", {}, { site: { presence: "offline" } }), retired: true as const },
    siteOf("s-5"),
    siteOf("s-6"),
  ];
  const report = members[0]?.site.report;
  if (report == null) throw new Error("the sample has no report");
  const refusing = siteOf("s-7", {}, { site: { report: { ...report, body: { ...report.body, refused } } } });
  const found = problemsOf(
    snapshotOf({
      members: [...members, refusing],
      connected: { has: (site) => site !== "s-5" },
      trouble: { at: NOW, causes: {}, silences: {}, offlineMs: 0, stuckMs: 0 },
      dependencies: [
        certificateState(
          { endsAt: NOW + 24 * HOUR, failure: null, refusal: null, alertMs: 14 * 24 * HOUR, pins: null },
          NOW,
        ),
      ],
      upkeep: { backupAt: NOW - 8 * 24 * HOUR, certificateEndsAt: null },
    }),
    new Map([["sender", { at: NOW - 60_000, message: "from a client" }]]),
    TIMES,
  );
  const subjects = Object.fromEntries(
    Object.entries(byKind(found)).flatMap(([kind, entries]) =>
      entries.size === 0 ? [] : [[kind, [...entries.keys()]]],
    ),
  );
  expect(subjects).toEqual({
    refused: ["signature", "sender"],
    offline: ["s-2", "s-5"],
    stuck: ["s-3"],
    backup: ["hub"],
    certificate: ["hub"],
  });
});

test("a token that is in use warns two weeks before it expires, and only a full role sees that", async () => {
  const day = (days: number): number => NOW + days * 24 * HOUR;
  const token = { hash: "", roles: [], emails: [], createdAt: day(-80), until: day(13), usedAt: day(-1) };
  const people = [
    { ...token, name: "pipeline" },
    { ...token, name: "later", until: day(15) },
    { ...token, name: "unused", usedAt: day(-20) },
    { ...token, name: "guest", createdAt: day(-1) },
  ];
  const store = { newestBackupAt: async () => NOW, listPeople: async () => people };
  const { upkeep } = hubHealth({ dataDir: "data" } as HubConfig, {
    store,
    certificate: undefined,
    clock: new FakeClock(NOW),
  });
  await setImmediate();
  const snapshot = snapshotOf({ upkeep: upkeep(), alerts: () => [] });
  const { sent, find, pass } = world(["slack"]);
  find(problemsOf(snapshot, HEALTHY, TIMES));
  await pass(20);
  expect(sent).toEqual([expect.stringMatching(/^slack: The token pipeline expires .*2026-11-15/)]);
  expect(limitSnapshot(snapshot, [{ roles: ["viewer"], bundles: ["pos"] }])).toMatchObject({
    upkeep: undefined,
    alerts: undefined,
  });
});

test("names the reason of the sites: for a version that was given up, and for one that crashes later", () => {
  const words = "CrashLoopBackOff: container till exited with code 1";
  const digest = paused.target.digest.slice(0, 32);
  const failed = [{ site: "s-1", outcome: "timedOut", code: "unhealthy" }] as const;
  const why = { kind: "cannot-pass", wave: "lab", counted: 1, needed: 1, sites: allOf(failed) } as const;
  const problemsAt = (outcome: "failed" | "timedOut", member = siteOf("s-1")) => {
    const runs = [seen(runOf({ "s-1": [0, outcome] }), held(why))];
    return byKind(problemsOf(snapshotOf({ members: [member], runs }), HEALTHY, TIMES));
  };
  expect(problemsAt("failed").paused.get("pos-2")?.afterMs).toBe(30_000);
  for (const found of [
    problemsAt(
      "failed",
      siteOf("s-1", { state: "failed" }, { site: { refusals: [{ bundle: "pos", digest, words }] } }),
    ),
    problemsAt("timedOut", siteOf("s-1", { digest, objects: { total: 1, healthy: 0, drifted: 0 }, waitingOn: words })),
  ]) {
    expect(found.paused.get("pos-2")).toMatchObject({
      afterMs: 0,
      words: expect.stringContaining(`${words}\nRelease a fix`),
    });
    expect(found.stuck.size).toBe(0);
  }
});
