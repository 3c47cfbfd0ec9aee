import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, expect, test } from "vitest";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { type Site, setStage, siteOf, until } from "../lab/demo/stage.ts";
import { ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { temporaryFile } from "../support/temporary-file.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const PATIENCE_MS = 120_000;
/** The lab's kubelet leaves this Pod alone, so the test decides when it ends. */
const JOB = `apiVersion: batch/v1
kind: Job
metadata: { name: test, namespace: shop }
spec:
  template:
    metadata: { labels: { skerry.dev/test: stuck } }
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: test
          image: registry.example/test@sha256:${"1".repeat(64)}
          env: [{ name: LOG, value: printed }]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
`;

const undo = new Undo();
afterEach(() => undo.all());

test("a waiting command gets the result of an action that ended while hub and agent were down", async () => {
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, "a-long-random-word");
  const clusters = await labClusters(1, undo, { hasWatchList: true });
  const { hub, fleet, sites, dir } = await setStage({
    clusters,
    rollout: ROLLOUT,
    hubTokenFile: tokenFile,
    say: () => {},
    undo,
  });
  const site = sites[0] as Site;
  const wait = (title: string, check: () => Promise<boolean>) => until(title, PATIENCE_MS, check);
  const pods = async () =>
    (await ask(site.cluster, "GET", "/api/v1/namespaces/shop/pods?labelSelector=job-name")).body["items"] as {
      metadata: { name: string };
    }[];
  fleet.put("bundles/pos/test.yaml", JOB);
  await fleet.release({
    version: "1.0.0",
    greeting: "hello",
    policy: "actions: { test: { job: test.yaml, sites: {} } }\n",
  });
  await fleet.deploy("1.0.0");
  await wait("committed", async () => siteOf(await hub.view(), "s-1")?.bundles[0]?.state === "committed");

  const command = [
    SKERRY,
    ..."site run s-1 pos test --reason why --who bob --id a".split(" "),
    "--hub",
    hub.url,
    "--token-file",
    tokenFile,
  ];
  const run = () => promisify(execFile)(process.execPath, command, { cwd: dir }).then(({ stdout }) => stdout, String);
  const waiting = run();
  await wait("the Pod starts", async () => JSON.stringify(await pods()).includes("containerStatuses"));
  await wait("the hub has the event", async () => JSON.stringify(await hub.events()).includes("(id a) was started"));
  await Promise.all([hub.kill(), site.kill()]);
  const [pod] = await pods();
  const status = { phase: "Succeeded", containerStatuses: [{ name: "test", state: { terminated: { exitCode: 0 } } }] };
  await ask(site.cluster, "PATCH", `/api/v1/namespaces/shop/pods/${pod?.metadata.name}/status`, { status });
  await site.start();
  await wait("the site cleans up without the hub", async () => (await pods()).length === 0);
  await hub.start();
  expect(await waiting).toMatch(/^printed\ns-1: test succeeded with exit code 0/);
  expect([await run(), await pods()]).toEqual([await waiting, []]);
});
