import { copyFileSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { ActionRunner } from "../../../agent/features/actions/action-runner.ts";
import { admitAction } from "../../../agent/features/actions/admit-action.ts";
import { neededImages } from "../../../agent/features/images/needed-images.ts";
import { operableBundleOf } from "../../../agent/features/operations/operable-bundles.ts";
import { operationFiles } from "../../../agent/features/operations/operation-files.ts";
import { NO_OPERATIONS } from "../../../agent/features/operations/operation-history.ts";
import { OperationTracker } from "../../../agent/features/operations/operation-tracker.ts";
import { type Kube, KubeError } from "../../../agent/kube/kube.ts";
import type { ActionDeclaration, ActionParameters } from "../../../shared/contract/documents/action.ts";
import type { ActionRun } from "../../../shared/contract/messages/action-run.ts";
import { operationResult } from "../../../shared/contract/messages/site-operation.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { signedBundle } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitUntil } from "../../support/wait.ts";
import { deployment, labSite, runningBundles } from "../reconcile/lab-site.ts";

const MINUTE = 60_000;
const TARGET = { bundle: "pos", action: "test" };
const SETTINGS = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings", namespace: "shop" } };

function job(fate: "ready" | "stuck" | "crash", log = "printed"): KubeObject {
  const containers = [{ name: "test", image: IMAGE, env: [{ name: "LOG", value: log }] }];
  const template = { metadata: { labels: { "skerry.dev/test": fate } }, spec: { restartPolicy: "Never", containers } };
  return { apiVersion: "batch/v1", kind: "Job", metadata: { name: "test", namespace: "shop" }, spec: { template } };
}

/** The Job must be the first object of its version. */
function declared(changes: Partial<ActionDeclaration> = {}): ActionDeclaration {
  const [path = ""] = signedBundle({}, [job("ready")]).files.keys();
  return { job: path, sites: {}, timeout: "10m", minInterval: "2m", maxPerDay: 2, ...changes };
}

/** Timers are 50 times as fast, and the running time moves only with `skip`. */
async function shop(template = job("ready"), changes: Partial<ActionDeclaration> = {}) {
  const site = await labSite();
  site.assign(1, [template, SETTINGS], { actions: { test: declared(changes) } });
  await site.until("committed", () => site.state() === "committed 1.0.0");
  let time = 0;
  const clock: Clock = { ...systemClock, monotonic: () => time, after: (ms, run) => systemClock.after(ms / 50, run) };
  const sent: KubeObject[] = [];
  const faults = { send: (apply: () => ReturnType<Kube["apply"]>) => apply() };
  const apply: Kube["apply"] = (object, options) => {
    sent.push(object);
    return faults.send(() => site.kube.apply(object, options));
  };
  const kube = Object.assign(Object.create(site.kube) as Kube, { apply });
  const owner: { ownerRefusal?: string } = {};
  const sources = () => runningBundles(site).map((bundle) => ({ ...operableBundleOf(bundle), ...owner }));
  /** Has the number of stored events at each time that the agent was told to send them. */
  const announced: number[] = [];
  const onChange = (): void => void announced.push(site.cache.unconfirmedEvents());
  const open = (dataDir: string) => {
    const common = { clock, log: quiet, store: site.cache, files: operationFiles(dataDir, quiet) };
    const tracker = new OperationTracker({ ...common, isClockSynced: () => false, onChange });
    const runner = new ActionRunner({ ...common, sources, tracker, kube, dataDir });
    return { runner, stop: () => [runner, tracker].forEach((part) => part.stop()) };
  };
  const dataDir = dirname(temporaryFile("repairs.json"));
  let agent = open(dataDir);
  onTestFinished(() => agent.stop());
  return {
    site,
    sent,
    announced,
    faults,
    owner,
    dataDir,
    skip: (ms: number) => (time += ms),
    restart: (folder = dataDir) => {
      agent.stop();
      agent = open(folder);
    },
    run: (id: string, parameters: ActionParameters = {}, action = "test") =>
      agent.runner.answer({ do: "run", ...TARGET, action, id, parameters }),
    jobs: async () => (await site.kube.list({ apiVersion: "batch/v1", kind: "Job" }, {})).objects,
    ended: async (): Promise<ActionRun | undefined> => {
      for (;;) {
        const answer = operationResult.parse(await agent.runner.answer({ do: "result", ...TARGET }));
        if ("words" in answer && answer.run?.state !== "running") return answer.run;
      }
    },
  };
}

const refusal = (text: string) => ({ refused: expect.stringContaining(text) });

test("an update does not run the Job, but keeps its image", async () => {
  const { site, jobs } = await shop(job("stuck"));
  expect(await jobs()).toEqual([]);
  const [content] = site.cache
    .bundleStates()
    .map(({ running }) => site.reconciler().resolver.content(running, site.trust));
  expect(content && "rendered" in content && neededImages(content.rendered)).toMatchObject([{ images: [IMAGE] }]);
});

test("a run gives its exit code and harmless output, and leaves no Job and no output in events", async () => {
  const { run, ended, jobs, site } = await shop(job("crash", "no \u001b[2Jpaper"));
  await run("a");
  expect(await ended()).toMatchObject({ state: "failed", exitCode: 1, lines: ["no  [2Jpaper"] });
  await waitUntil(async () => (await jobs()).length === 0, "the Job is deleted");
  expect(site.cache.nextEventBatch(100).flatMap(({ kind, words }) => (kind === "run" ? words : []))).toEqual([
    "the action test (id a) was started for the hub",
    "the action test (id a) failed with exit code 1",
  ]);
});

test("the start and the end of an action each make the agent send its event", async () => {
  const { run, ended, site, announced } = await shop(job("crash"));
  const before = site.cache.unconfirmedEvents();
  await run("a");
  await ended();
  expect(announced).toEqual([before + 1, before + 2]);
});

test.each([
  ["x\n".repeat(2000), "only the last 1000 lines"],
  ["x".repeat(100_000), "only the last 65536 bytes"],
])("long output is cut, case %#", async (log, note) => {
  const { run, ended } = await shop(job("ready", `${log}end`));
  await run("a");
  const { lines = [], notes } = (await ended()) ?? {};
  expect([notes, lines.join("").endsWith("end"), lines.join("").length <= 65_536]).toEqual([[note], true, true]);
});

test("the site checks each parameter, and passes it only in the environment", async () => {
  const parameters = {
    ANY: { pattern: "^.*$" },
    SIDE: { enum: ["front"], default: "front" },
    COUNT: { pattern: "^\\d$", default: "1" },
  };
  const { run, sent } = await shop(job("ready"), { parameters });
  for (const ANY of ["", "-v", "a b", "a;b", "$(LOG)", "a/b", "a\n", "ä", "a".repeat(254)])
    expect(await run("a", { ANY })).toEqual(refusal("the parameter ANY must have"));
  expect(await run("a")).toEqual(refusal("needs the parameter ANY"));
  expect(await run("a", { ANY: "x", PATH: "x" })).toEqual(refusal("has no parameter PATH"));
  expect(await run("a", { ANY: "x", SIDE: "back" })).toEqual(refusal("must be one of front"));
  expect(await run("a", { ANY: "x", COUNT: "11" })).toEqual(refusal("must match"));
  await run("chosen-id", { ANY: "chosen.b_c:1-2" });
  const text = JSON.stringify(sent);
  expect(text).toContain('{"name":"SKERRY_PARAM_ANY","value":"chosen.b_c:1-2"}');
  expect(text).toContain('{"name":"SKERRY_PARAM_SIDE","value":"front"}');
  expect(text.match(/chosen/g)).toHaveLength(1);
  expect(await run("chosen-id", { ANY: "x" })).toEqual(refusal("other parameters"));
});

test("a value of the hub cannot complete a reference to a parameter", async () => {
  const { site } = await shop();
  const manifest = {
    actions: { test: declared() },
    variables: { NAME: { pattern: "^\\w+$", settable: "hub" as const } },
  };
  site.assign(2, [job("ready", "$(${NAME})"), SETTINGS], manifest, { values: { NAME: "SKERRY_PARAM_X" } });
  await site.until("refused", () =>
    JSON.stringify([site.hold(), site.cache.nextEventBatch(100)]).includes("cannot contain $("),
  );
  expect(site.hold()?.committed?.version).toBe("1.0.0");
});

test("no action runs while the site's owner keeps it back", async () => {
  const { run, sent, owner } = await shop();
  owner.ownerRefusal = "the site's owner has put the site on hold";
  expect([await run("a"), sent]).toEqual([refusal("on hold"), []]);
});

test("only the committed version's actions for this site run, and none during an update", async () => {
  const { site, run, sent } = await shop(job("ready"), { sites: { region: "moon" } });
  expect(await run("a")).toEqual(refusal("no action test for this site"));
  site.assign(2, [job("ready"), SETTINGS, deployment("till", "stuck")], { actions: { next: declared() } });
  await site.until("the update", () => site.state() === "verifying 1.1.0");
  expect(await run("a", {}, "next")).toEqual(refusal("is under way"));
  expect(await run("a", {}, "next")).toEqual(refusal("the actions of other bundles still run"));
  site.skip(2 * MINUTE);
  await site.until("the rollback", () => site.state() === "reverted 1.0.0");
  expect([await run("a", {}, "next"), sent]).toEqual([refusal("no action next"), []]);
});

test("a first version that has failed runs no action", async () => {
  const site = await labSite();
  site.assign(1, [job("ready"), deployment("till", "stuck")], { actions: { test: declared() } });
  await site.until("the update", () => site.state() === "verifying 1.0.0");
  site.skip(2 * MINUTE);
  await site.until("the failure", () => site.state() === "failed 1.0.0");
  const sources = runningBundles(site).map((bundle) => operableBundleOf(bundle));
  const request = { do: "run", ...TARGET, id: "a", parameters: {} } as const;
  expect(admitAction(request, sources, NO_OPERATIONS, 0)).toEqual(refusal("has not committed pos 1.0.0"));
});

test("the actions of one bundle run while another bundle is updated", async () => {
  const { site } = await shop();
  const [checks] = runningBundles(site).map((bundle) => operableBundleOf(bundle));
  const updated = {
    bundle: "till",
    version: "2.0.0",
    workloads: [],
    allowed: undefined,
    actions: null,
    isMoving: true,
  };
  const request = { do: "run", ...TARGET, id: "a", parameters: {} } as const;
  expect(admitAction(request, [updated, checks ?? updated], NO_OPERATIONS, 0)).toHaveProperty("job");
});

test("a kubelet that is away for a moment does not cost the output", async () => {
  const { run, ended, site } = await shop();
  vi.spyOn(site.kube, "readLog").mockRejectedValueOnce(new KubeError("server", "away", { status: 500, reason: "" }));
  expect(await run("a").then(ended)).toMatchObject({ notes: [], lines: ["printed"] });
});

test("a request runs once, also at the same time, after a restart, days later and on another node", async () => {
  const { run, ended, restart, skip, sent, dataDir } = await shop();
  const answers = await Promise.all([run("a"), run("a"), run("b")]);
  expect(answers).toMatchObject([{ run: { id: "a" } }, { run: { id: "a" } }, refusal("is still running")]);
  await ended();
  restart();
  skip(3 * 24 * 60 * MINUTE);
  expect(await run("a")).toMatchObject({ run: { exitCode: 0, lines: ["printed"] } });
  const copy = temporaryFile("repairs.json");
  copyFileSync(join(dataDir, "repairs.json"), copy);
  restart(dirname(copy));
  expect(await run("a")).toMatchObject({ run: { exitCode: 0, notes: ["the site no longer has the output"] } });
  expect(sent).toHaveLength(1);
});

test("the signed rate holds across restarts", async () => {
  const { run, ended, restart, skip } = await shop();
  await run("a").then(ended);
  restart();
  expect(await run("b")).toEqual(refusal("less than 2 min ago"));
  skip(2 * MINUTE);
  await run("b").then(ended);
  restart();
  skip(23 * 60 * MINUTE);
  expect(await run("c")).toEqual(refusal("2 times within a day"));
  skip(60 * MINUTE);
  expect(await run("c")).toMatchObject({ run: { id: "c" } });
});

test.each([
  ["before", "unknown"],
  ["after", "succeeded"],
])("an agent that dies %s the Job arrives never sends it again", async (moment, state) => {
  const { run, ended, restart, faults, sent } = await shop();
  const killed = Promise.withResolvers<void>();
  faults.send = async (apply) => {
    if (moment === "after") await apply();
    killed.resolve();
    return await new Promise(() => {});
  };
  await Promise.all([run("a"), killed.promise]);
  restart();
  expect([await run("a").then(ended), sent.length]).toMatchObject([{ state }, 1]);
});

test("a lost answer of the API server does not lose the result", async () => {
  const { run, ended, faults } = await shop();
  faults.send = (apply) =>
    apply().then(() => Promise.reject(new KubeError("unreachable", "cut", { status: 0, reason: "" })));
  expect(await run("a").then(ended)).toMatchObject({ state: "succeeded" });
});

test("a refusal of the API server is the result", async () => {
  const { run, ended, site } = await shop();
  site.lab.forbid.push({ user: "skerry", verb: "*", resource: "jobs.batch" });
  expect(await run("a").then(ended)).toMatchObject({ state: "failed", notes: [expect.stringContaining("jobs")] });
});

test("a run that cannot be stored does not start", async () => {
  const { run, ended, sent, dataDir } = await shop();
  mkdirSync(join(dataDir, "repairs.json.new"));
  expect([await run("a"), sent, await ended()]).toEqual([refusal("cannot record the run"), [], undefined]);
});

test("an update leaves a running Job alone, and the timeout stops it", async () => {
  const { run, ended, site, skip, jobs } = await shop(job("stuck"));
  await waitUntil(async () => JSON.stringify(await run("a")).includes("has not started yet"), "the Job exists");
  site.assign(2, [SETTINGS]);
  await site.until("committed", () => site.state() === "committed 1.1.0");
  expect(await jobs()).toMatchObject([{ spec: { backoffLimit: 0, activeDeadlineSeconds: 630 } }]);
  expect(await site.names("Job", "batch/v1")).toEqual([]);
  skip(10 * MINUTE);
  expect(await ended()).toMatchObject({ state: "failed", message: "did not start within 10 min" });
  await waitUntil(async () => (await jobs()).length === 0, "the Job is deleted");
});
