import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { groupOfSite } from "../../../shared/findings/state-groups.ts";
import type { HubHost } from "../hub/hub-host.ts";
import type { SimSite } from "../site/sim-site.ts";
import type { Facts } from "./facts.ts";

/** Compares what the hub shows to people now with what is true. */
export function checkFreshProof(checker: Facts, host: HubHost | undefined, sites: readonly SimSite[]): void {
  const snapshot = host?.hub?.read();
  if (host === undefined || snapshot === undefined) return;
  const fleet = fleetView(snapshot);
  for (const [code, isFailing] of Object.entries(host.failing())) {
    if (isFailing && !fleet.problems.some((problem) => problem.code === code))
      checker.fail("proof", `the hub does not say that it cannot use its ${code}`, []);
  }
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const shown = new Map(fleet.sites.map((view) => [view.id, view]));
  for (const site of sites) {
    const [member, view] = [members.get(site.id), shown.get(site.id)];
    if (member === undefined || view === undefined || ["empty", "retired"].includes(view.state)) continue;
    const fail = (words: string) => checker.fail("proof", `${site.id} is ${view.state}, and ${words}`, [site.id]);
    if (view.state !== "healthy" && view.findings.length === 0) fail("no cause is named");
    if (groupOfSite(view) !== "healthy") continue;
    const report = member.site.report?.body;
    if (!site.connected) fail("has no connection");
    if (report === undefined || site.sentWhileFailing(report)) fail("its cycles fail");
    for (const [bundle, { digest }] of Object.entries(member.assigned)) {
      const item = report?.items.find((each) => each.bundle === bundle);
      if (item === undefined || !digest.startsWith(item.digest)) fail(`does not run the assigned ${bundle}`);
    }
  }
}
