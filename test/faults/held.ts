import { holdFiles, releaseHold, writeHoldRequest } from "../../agent/features/hold/hold-files.ts";
import type { SoloSite } from "../bench/solo-site.ts";
import { ask } from "../lab/demo/cluster.ts";
import { installed, isReported, untilSettled, V1, V2 } from "./agent.ts";
import { agentStory } from "./agent-story.ts";
import { untilTrue } from "./scenario.ts";
import { eventsOf, notExactlyOnce } from "./site-events.ts";
import { clusterLosses } from "./site-state.ts";

const LEASES = "/apis/coordination.k8s.io/v1/namespaces/skerry-system/leases";
const LEASE = {
  apiVersion: "coordination.k8s.io/v1",
  kind: "Lease",
  metadata: { name: "skerry-hold", namespace: "skerry-system" },
  spec: { holderIdentity: "stocktaking" },
};

/**
 * A command and a Lease hold the site. Nothing new starts before both are released, and each is
 * reported once.
 */
export const heldBack = agentStory({
  name: "held",
  before: (stage) => installed(stage, V1),
  now: async (stage, { lastEvent }) => {
    const { site, cluster, lives } = stage;
    const files = holdFiles({ dataDir: site.dataDir });
    const second = site.publish({ seq: 2, objects: V2 });
    writeHoldRequest(files, { by: "command", reason: "busy", forMs: null });
    lives.begin();
    await untilTrue("held", lives, () => site.reports.at(-1)?.held !== undefined);
    await ask(cluster, "POST", LEASES, LEASE, "application/json");
    await site.assign(second, 2);
    await untilTrue("v2 taken", lives, () => site.reports.at(-1)?.assignment?.[1] === 2);
    await untilTrue("both are seen", lives, () => says(site, "busy") && says(site, "stocktaking"));
    releaseHold(files);
    await untilTrue("one is left", lives, () => !says(site, "busy") && says(site, "stocktaking"));
    const lost = site.events.some(({ kind, number }) => kind === "applying" && number > lastEvent)
      ? ["it started a version while it was held"]
      : [];
    await ask(cluster, "DELETE", `${LEASES}/skerry-hold`);
    await untilTrue("v2 committed", lives, () => isReported(site, second, "committed"));
    await untilSettled(stage, 2, V2);
    const events = eventsOf(site, lastEvent);
    for (const kind of ["held", "released"] as const)
      if (events.times(kind) !== 1) lost.push(`${kind} was reported ${events.times(kind)} times`);
    const once = notExactlyOnce(events, [
      ["applying", second],
      ["committed", second],
    ]);
    return [...lost, ...(await clusterLosses(cluster, site, { pos: V2 })), ...events.lost, ...once];
  },
});

function says(site: SoloSite, words: string): boolean {
  return site.reports.at(-1)?.held?.includes(words) === true;
}
