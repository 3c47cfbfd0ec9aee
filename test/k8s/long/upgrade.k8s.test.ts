import { afterEach, expect, it, type TestContext } from "vitest";
import { deploymentNameOf } from "../../../shared/kubernetes/agent-deployment.ts";
import { VERSION } from "../../../shared/version.ts";
import { clustersOf } from "../../lab/demo/clusters.ts";
import { lastRun, siteOf, until } from "../../lab/demo/stage.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { PREVIOUS_RELEASE } from "../../lab/released/stored-fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { type AgentFleet, type ClusterSite, startAgentFleet } from "../agent-fleet.ts";
import { sitesOfThisRun } from "../sites.ts";

const MINUTE = 60_000;
const undo = new Undo();

afterEach(() => undo.all(), 5 * MINUTE);

async function fleetOf(
  count: number,
  { skip }: TestContext,
  released?: string,
): Promise<AgentFleet & { site: ClusterSite }> {
  const found = await sitesOfThisRun();
  skip(found.length < count, `needs ${count} sites: leave out --sites`);
  skip(found[0]?.workloads !== true, "no controllers and nodes here");
  const fleet = await startAgentFleet(clustersOf(found.slice(0, count), undo), undo, released);
  const [site] = fleet.sites;
  if (site === undefined) throw new Error("a fleet has sites");
  return { ...fleet, site };
}

async function upgraded({ hub }: AgentFleet, site: ClusterSite, version: string, deployment: string): Promise<void> {
  await until(`only ${deployment} is left`, 3 * MINUTE, async () => (await site.deployments()).join() === deployment);
  expect(await site.acting()).toBe(deployment);
  // The trial used no number of the site's events, so the hub has them all.
  const events = await until("the hub has the last event", MINUTE, async () => {
    const ofSite = (await hub.events()).filter((event) => event.site === site.id);
    return ofSite.some((event) => event.kind === "committed" && event.version === version) && ofSite;
  });
  expect(events.map(({ number }) => number)).toEqual(events.map((_, index) => (events[0]?.number ?? 0) - index));
  await until("the hub knows the version", MINUTE, async () => {
    const bundle = await site.bundle();
    return bundle?.version === version && bundle.state === "committed";
  });
}

/** Returns what the site says about the failure. */
async function failed({ hub }: AgentFleet, site: ClusterSite, version: string): Promise<string> {
  const words = await until(`${version} failed`, 3 * MINUTE, async () => {
    const events = await hub.events();
    return events.find((event) => event.version === version && /^(?:failed|reverting)$/.test(event.kind))?.words;
  });
  await until("the new agent is gone", MINUTE, async () => (await site.deployments()).length === 1);
  return words;
}

const withoutImage = (yaml: string) => yaml.replace("/skerry-agent:", "/broken-agent:");

it("a new agent takes over after its trial, also if both are killed", { timeout: 10 * MINUTE }, async (context) => {
  const fleet = await fleetOf(1, context);
  const { site, rollOut } = fleet;
  await rollOut("0.3.0");
  await upgraded(fleet, site, "0.3.0", "skerry-agent-0-3-0");
  await rollOut("0.3.1");
  await until("both agents run", 2 * MINUTE, async () => site.pods.running().length === 2);
  await site.pods.kill("skerry-agent-0-3-0");
  await site.pods.kill("skerry-agent-0-3-1");
  await upgraded(fleet, site, "0.3.1", "skerry-agent-0-3-1");
});

/** Waits until only the Deployment of this version is left, and its program has said hello. */
async function runs({ hub, site }: AgentFleet & { site: ClusterSite }, version: string): Promise<void> {
  const deployment = deploymentNameOf(version);
  await until(`only ${deployment} is left`, 5 * MINUTE, async () => (await site.deployments()).join() === deployment);
  expect(await site.acting()).toBe(deployment);
  await until(`the hub knows that ${version} runs`, MINUTE, async () => {
    const bundle = await site.bundle();
    return (
      siteOf(await hub.view(), site.id)?.agent === version &&
      bundle?.version === version &&
      bundle.state === "committed"
    );
  });
}

it("a release of the installed version takes the first upgrade back", { timeout: 15 * MINUTE }, async (context) => {
  const fleet = await fleetOf(1, context, PREVIOUS_RELEASE);
  for (const version of [VERSION, PREVIOUS_RELEASE]) {
    await fleet.rollOut(version);
    await runs(fleet, version);
  }
});

it("`revert` works if the installed version was released first", { timeout: 15 * MINUTE }, async (context) => {
  const fleet = await fleetOf(1, context, PREVIOUS_RELEASE);
  for (const version of [PREVIOUS_RELEASE, VERSION]) {
    await fleet.rollOut(version);
    await runs(fleet, version);
  }
  await fleet.revert();
  await runs(fleet, PREVIOUS_RELEASE);
});

it("the old agent stays where the new one reaches no source", { timeout: 10 * MINUTE }, async (context) => {
  const fleet = await fleetOf(1, context);
  const { site, rollOut } = fleet;
  // Nothing listens there.
  const proxy = `http://127.0.0.1:${await freePort()}`;
  await rollOut("0.3.0", (yaml) => yaml.replace(/( *)env:\n/, `$&$1  - { name: HTTP_PROXY, value: "${proxy}" }\n`));
  expect(await failed(fleet, site, "0.3.0")).toContain("the new agent reaches no source, but the old one does");
  expect([await site.deployments(), await site.acting()]).toEqual([["skerry-agent"], "skerry-agent"]);
});

it("an image that does not start stops the run in its first wave", { timeout: 10 * MINUTE }, async (context) => {
  const fleet = await fleetOf(2, context);
  const { site, sites, rollOut, hub } = fleet;
  await rollOut("0.3.0", withoutImage);
  expect(await failed(fleet, site, "0.3.0")).toContain("not healthy before the deadline");
  await until("the run is paused", MINUTE, async () => lastRun(await hub.view())?.phase === "paused");
  for (const each of sites)
    expect([await each.deployments(), await each.acting()]).toEqual([["skerry-agent"], "skerry-agent"]);

  await rollOut("0.3.1");
  for (const each of sites) await upgraded(fleet, each, "0.3.1", "skerry-agent-0-3-1");
});
