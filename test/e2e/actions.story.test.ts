import { execFile } from "node:child_process";
import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, expect, test } from "vitest";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { startProgram } from "../lab/demo/program.ts";
import { type Site, setStage, siteOf, until } from "../lab/demo/stage.ts";
import { ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitFor } from "../support/wait.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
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

test("the hold of a site's owner refuses a restart and an action until it is released @long", async () => {
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, "a-long-random-word");
  const clusters = await labClusters(1, undo, { hasWatchList: true });
  const stage = await setStage({ clusters, rollout: ROLLOUT, hubTokenFile: tokenFile, say: () => {}, undo });
  const { hub, fleet, dir } = stage;
  const [site, config] = [stage.sites[0] as Site, join(dir, "s-1.yaml")];
  const execute = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: dir });
  const person = ["--hub", hub.url, "--token-file", tokenFile, "--who", "bob", "--reason", "why"];
  const skerry = (line: string) => execute(SKERRY, ...line.split(" "), ...person);
  const podNames = async () =>
    ((await ask(site.cluster, "GET", "/api/v1/namespaces/shop/pods")).body["items"] as KubeObject[]).map(
      ({ metadata }) => metadata.name,
    );
  const untilSite = (expected: object) =>
    waitFor(async () => expect(siteOf(await hub.view(), "s-1")).toMatchObject(expected));
  await site.kill();
  appendFileSync(config, "\nowner: { approve: true }\n");
  // `site.start` would write the configuration again.
  const agent = startProgram("the agent", AGENT, ["run", "--config", config], site.logFile);
  undo.add(() => agent.stop());
  fleet.put("bundles/pos/test.yaml", JOB);
  const policy = "actions: { test: { job: test.yaml, sites: {} } }\nrepair: { sites: {}, restart: true }\n";
  await fleet.release({ version: "1.0.0", greeting: "hello", policy });
  await fleet.deploy("1.0.0");
  await untilSite({ bundles: [{ state: "committed" }] });
  const before = await podNames();

  await execute(AGENT, "hold", "--reason", "production", "--config", config);
  await waitFor(async () => expect(JSON.stringify(await hub.events())).toContain("production"));
  for (const line of ["site restart s-1 till", "site run s-1 pos test"]) {
    const refusal = await skerry(line).catch(({ stdout, stderr }: Record<string, string>) => `${stdout}${stderr}`);
    expect(refusal).toMatch(/the site on hold: production/);
  }
  expect(await podNames()).toEqual(before);

  await execute(AGENT, "release", "--config", config);
  await waitFor(async () => expect((await hub.events()).map(({ kind }) => kind)).toContain("released"));
  await skerry("site restart s-1 till");
  expect((await podNames()).filter((name) => before.includes(name))).toEqual([]);
});
