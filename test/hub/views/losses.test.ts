import { expect, test } from "vitest";
import { limitMember } from "../../../hub/people/limit-member.ts";
import { limitStatus } from "../../../hub/people/limit-status.ts";
import { allOf } from "../../../hub/rollout/model/reason.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { Loss } from "../../../shared/contract/messages/losses.ts";
import { detailOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { held, sentencesFor } from "../rollout/outlook.ts";
import { memberOf, reportOf, runOf, withReport } from "../rollout/samples.ts";
import { NOW, siteOf, snapshotOf } from "./sample.ts";

const OWN: Loss = { kind: "pods", object: "v1 Service shop/web", what: "" };
const OF_OFFICE: Loss = {
  kind: "needed",
  object: "apps/v1 Deployment hr/wages",
  what: "Secret hr/a",
  bundle: "office",
};

test("a site's page and `site show` name its losses, which need nobody", () => {
  const [site] = fleetView(snapshotOf({ members: [siteOf("a", { losses: [OF_OFFICE] })] })).sites;
  expect(site?.findings?.map((finding) => [siteRowOf(finding).severity, detailOf(finding, NOW)])).toEqual([
    [
      "notice",
      "has lost something in an update of pos: Deployment hr/wages of office cannot start a new Pod without Secret hr/a",
    ],
  ]);
});

test("a role for one bundle sees no loss of another bundle's workload at a site", () => {
  const member = withReport(memberOf("a"), reportOf({ losses: [OF_OFFICE, OWN] }, undefined), 0);
  const seen = limitMember(member, [{ roles: ["viewer"], bundles: ["pos"] }]);
  expect(seen?.site.report?.body.items[0]?.losses).toEqual([OWN]);
});

test("nor does it see such a loss in the pause of its run", () => {
  const run = runOf([memberOf("a")]);
  const sites = allOf([{ site: "a", outcome: "succeeded", code: null }]);
  const losses = [OF_OFFICE, OWN].map((loss) => ({ ...loss, site: "a" }));
  const sees = { seesSite: () => true, seesRollout: () => true, seesWholeBundle: true };
  const limits = { whole: run, run, runs: [], ...sees, seesBundle: (bundle: string) => bundle === "pos" };
  const seen = limitStatus(held({ kind: "losses", wave: "rest", sites, losses }), limits);
  expect(sentencesFor(seen)).toContain("Service shop/web no longer selects any Pod");
  expect(JSON.stringify(seen)).not.toContain("wages");
});
