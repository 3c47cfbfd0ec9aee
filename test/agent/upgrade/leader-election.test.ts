import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import {
  ACTING_LEASE,
  readActingLease,
  roleOf,
  writeActingLease,
} from "../../../agent/features/upgrade/acting-lease.ts";
import { LeaderElection } from "../../../agent/features/upgrade/leader-election.ts";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import { newTrialState } from "../../../agent/target/trial-state.ts";
import { agentDeployment, agentDeploymentRef } from "../../../shared/kubernetes/agent-deployment.ts";
import type { Clock } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { type LabCluster, startLabCluster } from "../../lab/kube/cluster.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitUntil } from "../../support/wait.ts";

const [OLD, NEW] = ["skerry-agent", "skerry-agent-0-3-0"];
const DAY = 86_400_000;
const fastClock: Clock = { ...systemClock, after: (ms, run) => systemClock.after(ms / 200, run) };

it.each<[string, Parameters<typeof roleOf>, string]>([
  [
    "the first agent of a cluster begins",
    [OLD, null, { lastActing: null, holderExists: true, ownExists: true }],
    "acquire",
  ],
  [
    "a new agent does not begin where no Lease is",
    [NEW, null, { lastActing: null, holderExists: true, ownExists: true }],
    "wait",
  ],
  [
    "after the loss of the Lease, the last one goes on",
    [NEW, null, { lastActing: NEW, holderExists: true, ownExists: true }],
    "acquire",
  ],
  ["and no other one", [OLD, null, { lastActing: NEW, holderExists: true, ownExists: true }], "wait"],
  ["the one in the Lease acts", [OLD, lease(OLD), { lastActing: NEW, holderExists: true, ownExists: true }], "act"],
  ["another one is on trial", [NEW, lease(OLD), { lastActing: OLD, holderExists: true, ownExists: true }], "trial"],
  [
    "one that handed over waits for its end",
    [OLD, lease(NEW, OLD), { lastActing: OLD, holderExists: true, ownExists: true }],
    "replaced",
  ],
  [
    "unless the new one is gone",
    [OLD, lease(NEW, OLD), { lastActing: NEW, holderExists: false, ownExists: true }],
    "acquire",
  ],
  [
    "one whose Deployment is deleted waits, too",
    [OLD, lease(NEW), { lastActing: NEW, holderExists: true, ownExists: false }],
    "replaced",
  ],
  [
    "where the Deployment is gone, another takes over",
    [NEW, lease(OLD), { lastActing: OLD, holderExists: false, ownExists: true }],
    "acquire",
  ],
])("%s", (_title, args, role) => {
  expect(roleOf(...args)).toBe(role);
});

function lease(holder: string, predecessor: string | null = null) {
  return { holder, predecessor, version: "1" };
}

describe("of two agents on one volume, one acts", () => {
  let lab: LabCluster;
  let kube: Kube;
  let dataDir: string;
  let acting: string[];

  beforeEach(async () => {
    lab = await startLabCluster();
    const tokenFile = temporaryFile("token");
    writeFileSync(tokenFile, lab.token);
    dataDir = dirname(temporaryFile("x"));
    mkdirSync(dataDir, { recursive: true });
    const connected = await connect({ server: lab.server, tokenFile });
    kube = connected;
    acting = [];
    onTestFinished(async () => {
      connected.close();
      await lab.stop();
    });
    await apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } });
    for (const name of [OLD, NEW]) await apply(agentDeployment({ name, image: "agent:1" }));
  });

  const apply = (object: Parameters<Kube["apply"]>[0]) =>
    kube.apply(object, { manager: "test", force: true, dryRun: false });

  /** Starts the agent of a Deployment. `kill` ends it without a word, as a crash does. */
  function start(own: string) {
    const trial = newTrialState(own);
    const election = new LeaderElection({ kube, trial, clock: fastClock, log: quiet, own, dataDir });
    const roles: string[] = [];
    const waiting = election.wait((role) => roles.push(role));
    let isKilled = false;
    void waiting.then(() => {
      if (!isKilled) acting.push(own);
    });
    const kill = () => {
      isKilled = true;
      election.stop();
      acting = acting.filter((name) => name !== own);
    };
    onTestFinished(kill);
    return { election, trial, roles, kill, acts: () => waitUntil(() => acting.join() === own) };
  }

  it("after a restart of the node, in any order", async () => {
    const first = start(OLD);
    await first.acts();
    first.kill();
    const next = start(NEW);
    await waitUntil(() => next.roles.includes("trial"));
    await start(OLD).acts();
  });

  it("if the old one is killed after it handed over, before it ended", async () => {
    const old = start(OLD);
    await old.acts();
    const next = start(NEW);
    await waitUntil(() => next.roles.includes("trial"));
    expect(await old.election.handOver(NEW, DAY)).toBe(true);
    // The lock of the volume still stops the new one.
    expect(acting).toEqual([OLD]);
    old.kill();
    const again = start(OLD);
    await next.acts();
    await waitUntil(() => again.roles.includes("standby"));
    next.trial.isProven = true;
    await next.election.settle();
    expect(await kube.get(agentDeploymentRef(OLD))).toBeNull();
    expect(await readActingLease(kube)).toMatchObject({ holder: NEW, predecessor: null });
    const last = start(OLD);
    await waitUntil(() => last.roles.length > 0);
    expect(last.roles).toEqual(["replaced"]);
  });

  it("if the new one is killed before it deleted the old Deployment", async () => {
    const old = start(OLD);
    await old.acts();
    await old.election.handOver(NEW, DAY);
    old.kill();
    const next = start(NEW);
    await next.acts();
    next.kill();
    const again = start(NEW);
    await again.acts();
    again.trial.isProven = true;
    await again.election.settle();
    expect(await kube.get(agentDeploymentRef(OLD))).toBeNull();
  });

  /** Returns the new agent, on probation. */
  async function handedOver(deadlineMs: number) {
    const old = start(OLD);
    await old.acts();
    await old.election.handOver(NEW, deadlineMs);
    old.kill();
    const next = start(NEW);
    await next.acts();
    expect(next.trial.predecessor).toBe(OLD);
    return next;
  }

  it("if the new one crashes on probation: the old one, which knows why", async () => {
    await apply(agentDeployment({ name: NEW, image: "agent:crash" }));
    await waitUntil(async () =>
      JSON.stringify(await kube.list({ apiVersion: "v1", kind: "Pod" }, {})).includes("CrashLoop"),
    );
    (await handedOver(DAY)).kill();
    const old = start(OLD);
    await old.acts();
    expect(old.trial.rolledBack).toEqual({
      from: NEW,
      message: expect.stringMatching(/down for 60 s.*exit code 1/),
    });
    expect(await readActingLease(kube)).toEqual({ holder: OLD, predecessor: null, version: expect.any(String) });
  });

  it("if the new one runs and never commits: the old one, after the deadline", async () => {
    const next = await handedOver(5_000);
    const old = start(OLD);
    await expect(next.election.settle()).rejects.toThrow(`names ${OLD}`);
    expect(acting).toEqual([NEW]);
    next.kill();
    await old.acts();
    expect(old.trial.rolledBack?.message).toContain("not healthy before the deadline");
    expect(await kube.get(agentDeploymentRef(OLD))).not.toBeNull();
  });

  it("if the node starts without its API server during the probation: the old one", async () => {
    (await handedOver(DAY)).kill();
    lab.faults.set({ unavailable: "all" });
    const next = start(NEW);
    await waitUntil(() => next.roles.includes("wait"));
    await start(OLD).acts();
  });

  it("if an agent of 0.2.0 handed over: the new one, without probation", async () => {
    await writeActingLease(kube, null, { holder: OLD, predecessor: null });
    await writeActingLease(kube, await readActingLease(kube), { holder: NEW, predecessor: OLD });
    const next = start(NEW);
    await next.acts();
    await next.election.settle();
    expect(await kube.get(agentDeploymentRef(OLD))).toBeNull();
  });

  it("if the API server is away at the start: the one that acted last", async () => {
    const old = start(OLD);
    await old.acts();
    old.kill();
    lab.faults.set({ unavailable: "all" });
    const next = start(NEW);
    await start(OLD).acts();
    expect(next.roles).toEqual(["wait"]);
    lab.faults.set({ unavailable: 0 });
    await waitUntil(() => next.roles.includes("trial"));
    expect(acting).toEqual([OLD]);
  });

  it("if somebody deletes the Deployment of the old one: the new one, after the old one ended", async () => {
    const old = start(OLD);
    await old.acts();
    const next = start(NEW);
    await waitUntil(() => next.roles.includes("trial"));
    const { metadata } = (await kube.get(agentDeploymentRef(OLD))) ?? agentDeployment({ name: OLD, image: "" });
    await kube.remove(agentDeploymentRef(OLD), { uid: String(metadata["uid"]), propagation: "Background" });
    await waitUntil(async () => (await readActingLease(kube))?.holder === NEW);
    expect(acting).toEqual([OLD]);
    old.kill();
    await next.acts();
  });

  it("if the Lease names another one after all: the agent ends", async () => {
    const old = start(OLD);
    await old.acts();
    await apply({
      apiVersion: ACTING_LEASE.apiVersion,
      kind: "Lease",
      metadata: { name: ACTING_LEASE.name, namespace: ACTING_LEASE.namespace },
      spec: { holderIdentity: NEW },
    });
    await expect(old.election.settle()).rejects.toThrow(`the Lease skerry-agent names ${NEW}`);
  });
});
