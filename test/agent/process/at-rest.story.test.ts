import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { readConfig } from "../../../agent/config.ts";
import { openFailover } from "../../../agent/features/failover/open-failover.ts";
import { stateOf } from "../../../agent/features/failover/state-secret.ts";
import { writeLocalRequest } from "../../../agent/features/operations/operation-files.ts";
import { connect } from "../../../agent/kube/connect.ts";
import { runAgent } from "../../../agent/main.ts";
import { socketPath } from "../../../agent/status/client.ts";
import { STATE_SECRET } from "../../../shared/kubernetes/agent-failover.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { type Clock, noJournal } from "../../../shared/ports.ts";
import { soloSite } from "../../bench/solo-site.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { labClusters } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { JumpingClock } from "../../support/clock.ts";
import { configMap } from "../../support/fleet.ts";
import { GIT_CHILD } from "../../support/git-child.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";

const SHOP = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };

/** A whole agent that has installed one bundle, and polls each minute. */
async function restingAgent({ hasFailover = false } = {}) {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const [cluster] = (await labClusters(1, undo)) as [Cluster];
  const site = await soloSite(cluster, { poll: "1m", from: "folder" });
  undo.add(() => site.stop());
  await site.assign(site.publish({ seq: 1, objects: [SHOP, configMap("till")] }), 1, { reportEvery: "6h" });
  const time = new JumpingClock();
  const timers = { fired: 0, longestMs: Number.POSITIVE_INFINITY };
  const clock: Clock = {
    now: () => time.now(),
    monotonic: () => time.monotonic(),
    after: (ms, run) =>
      time.after(ms, () => {
        if (ms > timers.longestMs) return;
        timers.fired += 1;
        run();
      }),
  };
  const deps = { clock, journal: noJournal, log: quiet, random: () => 0.5, gitChild: GIT_CHILD };
  const config = readConfig(site.config);
  await ask(
    cluster,
    "POST",
    "/api/v1/namespaces",
    { ...SHOP, metadata: { name: STATE_SECRET.namespace } },
    "application/json",
  );
  // The agent takes a new Lease only after it has seen no other holder for a while.
  const onWait = async () => time.jump(60_000);
  const onLost = (reason: string) => expect.unreachable(reason);
  const failover = hasFailover ? await openFailover(config, { ...deps, node: "box1", onWait, onLost }) : null;
  undo.add(() => failover?.release());
  const agent = await runAgent(config, { ...deps, failover, kernelSaysSynced: async () => true });
  undo.add(() => agent.stop());
  await waitFor(() => expect(site.item()?.state).toBe("committed"));
  const cycles = () => cyclesOf(site.dataDir);
  /** Each second passes separately, so that a short timer fires as often as it would at a site. */
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) {
      time.jump(1_000);
      await setTimeout(3);
      // On a busy machine, this keeps the clock from outrunning the renewal of the Lease.
      if (hasFailover) await ask(cluster, "GET", "/version");
    }
  };
  return { site, config, agent, timers, cycles, pass };
}

async function cyclesOf(dataDir: string): Promise<number> {
  const [response] = await once(get({ socketPath: socketPath(dataDir), path: "/metrics" }), "response");
  return Number(/^skerry_agent_cycles_total (\d+)$/m.exec(await text(response))?.[1]);
}

test.each([
  ["one node", false],
  ["failover", true],
])(
  "at rest with %s, timers fire at most once in five seconds, and a poll without news runs no cycle",
  async (_title, hasFailover) => {
    const { agent, timers, cycles, pass } = await restingAgent({ hasFailover });
    // The first attempts can still see the end of the install, such as an acknowledgement of the hub.
    await waitFor(async () => {
      const before = { fired: timers.fired, cycles: await cycles(), polledAt: agent.status().sourcedAt };
      await pass(70);
      expect(agent.status().sourcedAt).not.toBe(before.polledAt);
      expect((await cycles()) - before.cycles).toBe(0);
      expect(timers.fired - before.fired).toBeLessThanOrEqual(70 / 5);
    });
  },
);

test("holds and suspensions are reported without a timer of more than a second", async () => {
  const { site, timers } = await restingAgent();
  const reported = () => site.reports.at(-1);
  timers.longestMs = 1_000;
  writeFileSync(join(site.dataDir, "hold"), "stock-taking\n");
  await waitFor(() => expect(reported()?.held).toBe("stock-taking (file)"));
  rmSync(join(site.dataDir, "hold"));
  await waitFor(() => expect(reported()).not.toHaveProperty("held"));
  writeLocalRequest(site.dataDir, { bundle: "pos", forMs: 3_600_000, note: "repair" }, 1);
  await waitFor(() => expect(site.events.at(-1)).toMatchObject({ kind: "held", bundle: "pos" }));
  writeLocalRequest(site.dataDir, { bundle: "pos", forMs: 0, note: "" }, 2);
  await waitFor(() => expect(site.events.at(-1)).toMatchObject({ kind: "released", bundle: "pos" }));
});

test("a new hold reaches the state in the cluster although the agent is at rest", async () => {
  const { site, config, timers, pass } = await restingAgent({ hasFailover: true });
  const kube = await connect(config.kube);
  onTestFinished(() => kube.close());
  await pass(30);
  // The comparison at rest has a longer timer than this, and the renewal of the Lease has not.
  timers.longestMs = 10_000;
  writeFileSync(join(site.dataDir, "hold"), "stock-taking\n");
  await waitFor(async () => {
    const { files } = stateOf((await kube.get(STATE_SECRET)) as KubeObject);
    expect(files["hold"]).toBe("stock-taking\n");
  });
});
