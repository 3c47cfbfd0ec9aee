import { dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { CrashCounter } from "../../../agent/crashes/crash-counter.ts";
import { crashFile } from "../../../agent/crashes/crash-file.ts";
import { CrashFinder } from "../../../agent/crashes/crash-finder.ts";
import { readLogs } from "../../../agent/logs/read-logs.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { ReconcileLoop, type ReconcileLoopDeps } from "../../../agent/reconcile/loop.ts";
import { newTrialState } from "../../../agent/reconcile/trial-state.ts";
import { newCounters } from "../../../agent/status/counters.ts";
import type { BundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Assignment } from "../../../shared/messages/assignment.ts";
import { report } from "../../../shared/messages/report.ts";
import { type LogQuery, siteLogs } from "../../../shared/messages/site-logs.ts";
import { noJournal } from "../../../shared/ports.ts";
import type { Crash } from "../../lab/kube/crashes.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { JumpingClock } from "../../support/clock.ts";
import { NOW } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { fingerprint, unsealing } from "../../support/secrets.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitFor } from "../../support/wait.ts";
import { deployment, labSite } from "../reconcile/lab-site.ts";

const LAST_WORDS = "cannot log in with hunter2";
const PATIENT = { health: { holdFor: "0", deadline: "999d" } };
const ALLOWED = { logs: { sites: {} } };

function app(name: string, version: string, fate = "ready"): KubeObject {
  const env = [{ name: "PREVIOUS_LOG", value: `${version}: ${LAST_WORDS}` }];
  const containers = [{ name, image: IMAGE, env, livenessProbe: { tcpSocket: { port: 80 } } }];
  const metadata = { labels: { app: name, "skerry.dev/test": fate } };
  return deployment(name, "ready", { template: { metadata, spec: { containers } } });
}

/** The parts of an agent that count crashes, on the lab's cluster. */
async function countingAgent(forbidden?: string) {
  const site = await labSite();
  if (forbidden !== undefined) site.lab.forbid.push({ user: "skerry", verb: "*", resource: forbidden });
  const clock = new JumpingClock();
  const onChange = () => loop.wake();
  const { kube, cache: store } = site;
  const shared = { kube, store, clock, log: quiet, random: () => 0, fingerprint, counters: newCounters(), onChange };
  const file = crashFile(dirname(temporaryFile("crashes.json")), quiet);
  const crashCounter = new CrashCounter({ ...shared, file, isClockSynced: () => true });
  const finder = new CrashFinder({
    ...shared,
    ownerOf: (pod) => loop.ownerOf(pod),
    onCrashes: (crashes) => crashCounter.add(crashes),
  });
  const live = new LiveState({ ...shared, onContainerExit: (pod, exit) => finder.onExit(pod, exit) });
  let items: Assignment[] = [];
  const loop: ReconcileLoop = new ReconcileLoop({
    ...shared,
    site: "s-1",
    unseal: unsealing,
    live,
    crashCounter,
    journal: noJournal,
    trial: newTrialState(null),
    freeBytes: () => null,
    hubSession: { sendReport: async () => {}, wakeIn: () => null },
    backupSync: { areVersionMarksKnown: () => true, sync: () => {} },
    holdTracker: { update: () => null, message: () => null },
    boot: "0".repeat(16),
    adopt: false,
    time: () => ({ now: NOW, synced: true }),
    trust: () => site.trust,
    assignments: () => ({ term: 1, number: 1, items, expires: "2999-01-01T00:00:00Z" }),
    onMissingVersions: () => {},
  } as unknown as ReconcileLoopDeps);
  onTestFinished(async () => {
    await loop.stop();
    finder.stop();
    crashCounter.stop();
    live.close();
  });
  const item = () => report.parse({ number: 1, ...loop.latestReport() }).items[0];
  /** Time passes quickly while the test waits, but slowly enough for requests and watches. */
  const until = (check: () => void) =>
    waitFor(() => {
      clock.jump(500);
      loop.wake();
      check();
    });
  const assign = async (assignment: Assignment, state = "committed") => {
    items = [assignment];
    await until(() => expect(site.state()).toBe(`${state} ${assignment.version}`));
    return assignment;
  };
  return {
    ...site,
    item,
    until,
    assign,
    release: (seq: number, objects: KubeObject[], more: Partial<BundleManifest> = {}, state?: string) =>
      assign(site.shelve(seq, objects, { ...PATIENT, floor: [1, 1], ...more }), state),
    /**
     * Waits until the agent has seen the crash, so that no later jump of the clock overtakes it.
     */
    crash: async (crash: Crash & { app: string }) => {
      const restarts = () =>
        Math.max(...(live.view().pods?.get(`apps/v1 Deployment shop/${crash.app}`) ?? []).map(totalOf));
      const before = restarts();
      clock.jump(60_000);
      expect(site.lab.containers.crash(crash)).toBe(1);
      await waitFor(() => expect(restarts()).toBe(before + 1));
    },
    counts: (total: number, last: object = {}) => until(() => expect(item()?.crashes).toMatchObject({ total, last })),
    logs: async (query: Partial<LogQuery> = {}) =>
      siteLogs.parse(await readLogs(loop.logSources(), { of: "crashed", lines: 100, ...query }, kube)),
  };
}

function totalOf({ crashes }: { crashes: { total: number } | null }): number {
  return crashes?.total ?? 0;
}

test("the report has each crash with its reason, and no other end of a container", async () => {
  const agent = await countingAgent();
  await agent.edit(app("foreign", "1"));
  await agent.release(1, [app("till", "1")]);
  await agent.until(() => expect(agent.item()?.crashes).toMatchObject({ total: 0 }));
  await agent.crash({ app: "foreign", how: "oom" });
  await agent.crash({ app: "till", how: "done" });
  await agent.crash({ app: "till", how: "error" });
  await agent.counts(1, { workload: "apps/v1 Deployment shop/till", container: "till", reason: "Error", exitCode: 1 });
  await agent.crash({ app: "till", how: "reboot" });
  await agent.crash({ app: "till", how: "oom" });
  await agent.counts(2, { reason: "OOMKilled", exitCode: 137 });
  const events = agent.cache.nextEventBatch(100);
  expect(events.filter(({ kind }) => kind === "crashed")).toHaveLength(1);
  expect(JSON.stringify([events, agent.item()])).not.toContain(LAST_WORDS);
});

test("a kill by the liveness probe is a crash, although the program exits with 0", async () => {
  const agent = await countingAgent();
  await agent.release(1, [app("till", "1")]);
  await agent.crash({ app: "till", how: "liveness" });
  await agent.counts(1, { reason: "ProbeFailed", exitCode: 0 });
});

test("a Pod of the old version that crashes during an update does not count for the new one", async () => {
  const agent = await countingAgent();
  await agent.release(1, [app("till", "1"), app("signs", "1")]);
  await agent.release(2, [app("till", "2", "stuck"), app("signs", "1")], {}, "verifying");
  await agent.crash({ app: "till", how: "oom" });
  await agent.crash({ app: "signs", how: "oom" });
  await agent.counts(1, { container: "signs" });
});

test("the log of a crash outlives a revert, and leaves only if both versions allow logs", async () => {
  const agent = await countingAgent();
  const refusal = (version: string) => ({ missing: expect.stringContaining(`pos ${version} does not allow logs`) });
  const good = await agent.release(1, [app("till", "1")], ALLOWED);
  expect(await agent.logs()).toEqual({ missing: "the site has kept no log of a crash" });
  for (const [seq, keys] of [[2, {}] as const, [3, ALLOWED] as const]) {
    const bad = await agent.release(seq, [app("till", String(seq))], keys);
    await agent.crash({ app: "till", how: "oom" });
    await agent.counts(1);
    await agent.assign({ ...good, back: true });
    await agent.counts(0, { digest: bad.digest.slice(0, 32) });
    if (seq === 2) expect(await agent.logs()).toEqual(refusal("1.1.0"));
  }
  const kept = { logs: [{ crashed: { version: "1.2.0" }, container: "till", lines: [`3: ${LAST_WORDS}`] }] };
  expect(await agent.logs()).toMatchObject(kept);
  expect(await agent.logs({ of: "failed" })).toEqual({ missing: expect.stringContaining("--crashed") });
  await agent.release(4, [app("till", "4")]);
  expect(await agent.logs()).toEqual(refusal("1.3.0"));
  await agent.release(5, [app("till", "5")], ALLOWED);
  expect(await agent.logs({ workload: "till" })).toMatchObject(kept);
});

test("a site that may not watch Pods reports no counts, rather than no crashes", async () => {
  const agent = await countingAgent("pods");
  await agent.release(1, [app("till", "1")]);
  await agent.until(() => expect(agent.item()).not.toHaveProperty("crashes"));
});
