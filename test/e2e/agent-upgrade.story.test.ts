import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { VERSION } from "../../shared/version.ts";
import { ask } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { lastRun, type Site, setStage, siteOf, until } from "../lab/demo/stage.ts";
import { everySiteRuns, expectGreeting, PATIENCE_MS, runIs } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { at } from "../lab/kube/client.ts";
import { releasedPrograms } from "../support/released-programs.ts";

const PRESENT = join(import.meta.dirname, "../../dist");
const TILL = "/apis/apps/v1/namespaces/shop/deployments/till";
const STRATEGIC = "application/strategic-merge-patch+json";
/** The run stays in its first wave, and watches its sites during the upgrade. */
const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: VERSION
sites: {}
crashes: pause
waves: [{ name: all, soak: 1h }]
site: { deadline: 5m, offlineAfter: 5m, reportEvery: 1s }
`;

async function patch({ cluster }: Site, manager: string, spec: object, subresource = ""): Promise<void> {
  const path = `${TILL}${subresource}?fieldManager=${manager}`;
  const type = subresource === "" ? STRATEGIC : undefined;
  expect((await ask(cluster, "PATCH", path, { spec }, type)).status).toBe(200);
}

/** The generation also shows a change of the Pod template that was undone again. */
async function workloadAt({ cluster }: Site) {
  const { body } = await ask(cluster, "GET", TILL);
  return { uid: at(body, "metadata", "uid"), generation: at(body, "metadata", "generation"), spec: body["spec"] };
}

test("the upgrade from the agent 0.7.0 restarts no Pod, pauses no run and leaves sites healthy @long", {
  timeout: 600_000,
}, async () => {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const stage = await setStage({
    agentPrograms: releasedPrograms("0.7.0", undo),
    clusters: await labClusters(2, undo, { hasWatchList: true }),
    rollout: ROLLOUT,
    say: () => {},
    undo,
  });
  const { hub, fleet, sites } = stage;
  const [edited, stopped] = sites as [Site, Site];
  await fleet.release({ version: "1.0.0", greeting: "welcome" });
  await fleet.deploy("1.0.0");
  await everySiteRuns(stage, "1.0.0", sites);
  await runIs(stage, "1.0.0", "rolling");

  const containers = [{ name: "till", env: [{ name: "FROM_FLEET", value: "yes" }] }];
  const annotations = { "kubectl.kubernetes.io/restartedAt": "2026-11-02T08:00:00Z" };
  for (const site of sites) {
    await patch(site, "fleetagent", { template: { spec: { containers } } });
    await patch(site, "kubectl-rollout", { template: { metadata: { annotations } } });
  }
  await patch(stopped, "kubectl", { replicas: 0 }, "/scale");

  const states = new Set<string>();
  const look = async () => {
    const view = await hub.view();
    for (const { state } of view.sites) states.add(state);
    return view;
  };
  /** An agent that has healed a ConfigMap has compared its whole bundle with the cluster. */
  const settle = async (site: Site, agent: string) => {
    const configMap = "/api/v1/namespaces/shop/configmaps/till";
    await ask(site.cluster, "PATCH", configMap, { data: { greeting: "edited" } });
    await expectGreeting(site, "welcome");
    await until(`${site.id} is healthy with the agent ${agent}`, PATIENCE_MS, async () => {
      const seen = siteOf(await look(), site.id);
      return seen?.agent === agent && seen.state === "healthy" && (seen.bundles[0]?.healthyFor ?? 0) >= 2;
    });
  };
  for (const site of sites) await settle(site, "0.7.0");
  const before = await Promise.all(sites.map(workloadAt));
  const template = { metadata: { annotations }, spec: { containers } };
  expect(before).toMatchObject([{ spec: { replicas: 2, template } }, { spec: { replicas: 0, template } }]);

  states.clear();
  for (const site of sites) {
    await site.kill();
    site.programs = PRESENT;
    await site.start();
  }
  // Only the new agent reports the stopped workload.
  await until("the new agents have reported", PATIENCE_MS, async () => {
    const view = await look();
    return siteOf(view, edited.id)?.agent === VERSION && siteOf(view, stopped.id)?.bundles[0]?.scaled;
  });
  for (const site of sites) await settle(site, VERSION);

  expect(await Promise.all(sites.map(workloadAt))).toEqual(before);
  expect([...states]).not.toContain("unhealthy");
  // The run goes on, but a workload without Pods does not count for its version.
  const run = lastRun(await hub.view());
  expect([run?.phase, run?.waves[0]?.counts]).toEqual(["rolling", { succeeded: 1, deferred: 1 }]);
  expect((await hub.events()).filter(({ kind }) => kind === "failed" || kind === "reverting")).toEqual([]);
});
