import type { Clock, Log } from "../../../shared/ports.ts";
import type { AgentConfig } from "../../config.ts";
import { isJoining, type JoiningConfig } from "../../join/read-config.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import type { Site } from "../../process/site.ts";
import type { TrialAnswer } from "../../process/trial-host.ts";
import { askActingAgent } from "../../status/client.ts";
import { newTrialState, type TrialState } from "../../target/trial-state.ts";
import type { Failover, FailoverDeps } from "../failover/open-failover.ts";
import { readActingLease } from "./acting-lease.ts";
import { LeaderElection } from "./leader-election.ts";
import { Trial } from "./trial.ts";
import { TrialSite } from "./trial-checks.ts";
import { serveTrialPage } from "./trial-page.ts";

interface RunAsLeaderDeps {
  /** The Deployment in which this agent runs. */
  own: string;
  kube: Kube & { close(): void };
  clock: Clock;
  log: Log;
  openSite(config: AgentConfig): Promise<Site>;
  /**
   * Resolves when no agent acts on another node. The result is null if the agent cannot move
   * between nodes.
   */
  openFailover(onWait: FailoverDeps["onWait"]): Promise<Failover | null>;
  run(trial: TrialState, failover: Failover | null): Promise<{ stop(): Promise<void>; ended?: Promise<void> }>;
  /** Ends the process. The kubelet then restarts the agent, which comes up on standby. */
  exit(): void;
  /**
   * Calls `run` when the kubelet terminates the Pod, unless the returned function has cancelled
   * that.
   */
  onTerminate(run: () => void): () => void;
}

/** Runs the agent as soon as it is the leader. Until then, the agent is on trial or on standby. */
export async function runAsLeader(
  config: AgentConfig | JoiningConfig,
  deps: RunAsLeaderDeps,
): Promise<{ stop(): Promise<void>; ended: Promise<void> }> {
  const { own, clock, log, kube } = deps;
  const handOver = async (successor: string, deadlineMs: number): Promise<void> => {
    if (!(await election.handOver(successor, deadlineMs))) return;
    log.info({ successor }, "the new agent takes over");
    await agent.stop();
    deps.exit();
  };
  const trial = newTrialState(own, (successor, deadlineMs) => {
    if (trial.successor !== null) return;
    trial.successor = successor;
    void handOver(successor, deadlineMs).finally(() => {
      trial.successor = null;
    });
  });
  const election = new LeaderElection({ kube, clock, log, own, trial, dataDir: config.dataDir });
  const standby = standbyMode(config, deps);
  const cancel = deps.onTerminate(() => void standby.leave().finally(deps.exit));
  await election.wait((role) => standby.enter(role === "trial"));
  await standby.leave();
  const failover = await deps.openFailover(async (message) => {
    standby.enter(false);
    standby.explain(message);
    await requireLeadership(kube, own);
  });
  cancel();
  await standby.leave();
  const agent = await deps.run(trial, failover);
  const stop = async (): Promise<void> => {
    await agent.stop();
    await failover?.release();
    election.stop();
    kube.close();
  };
  return { stop, ended: Promise.all([election.settle(), agent.ended]).then(() => {}) };
}

/**
 * While this agent waits for the failover Lease, another Deployment may become the leader. That
 * Deployment's agent needs the lock on the volume, so this agent must end.
 */
async function requireLeadership(kube: Kube, own: string): Promise<void> {
  const lease = await readActingLease(kube).catch((error: unknown) => {
    if (error instanceof KubeError) return null;
    throw error;
  });
  if (lease !== null && lease.holder !== own)
    throw new Error(`the Lease skerry-agent names ${lease.holder}: this agent ends`);
}

/** Serves the probes, and runs the trial, while this agent does not act. */
function standbyMode(config: AgentConfig | JoiningConfig, { clock, log, openSite }: RunAsLeaderDeps) {
  let stopPage: (() => void) | null = null;
  let current: { trial: Trial; site: TrialSite } | null = null;
  let reason = "another agent acts";
  const endTrial = async (): Promise<void> => {
    const ending = current;
    current = null;
    await ending?.trial.stop();
    await ending?.site.close();
  };
  return {
    enter(isOnTrial: boolean): void {
      stopPage ??= serveTrialPage(config, () => (current === null ? reason : current.trial.message));
      if (!isOnTrial || isJoining(config)) return void endTrial();
      const ask = (request: object) => askActingAgent(config.dataDir, request) as Promise<TrialAnswer | null>;
      const site = new TrialSite({ config, openSite, ask });
      const trial = new Trial(site.checks, { clock, log, say: (message) => ask({ ask: "say", message }) });
      current = { trial, site };
    },
    explain(message: string): void {
      if (message !== reason) log.info({}, message);
      reason = message;
    },
    async leave(): Promise<void> {
      await endTrial();
      stopPage?.();
      stopPage = null;
    },
  };
}
