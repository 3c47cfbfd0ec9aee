import { expect, test } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { untouchedBundles } from "../../../hub/rollout/progress/settled-sites.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { digestOf, memberOf, reportOf, withReport } from "./samples.ts";

const SENT = { run: "pos-1", digest: digestOf(1), values: "", record: 1, introduced: [1, 2], at: 0 } as const;
const MEMBER = memberOf("s-1", {}, { assigned: { pos: SENT, menu: SENT } });

function reporting(pos: Partial<ReportItem> = {}, more: Partial<Report> = {}): FleetMember {
  const report = reportOf({ healthyFor: 5, ...pos }, [1, 2]);
  const items = [...report.items, ...reportOf({ bundle: "menu", healthyFor: 5 }, [1, 2]).items];
  return withReport(MEMBER, { ...report, items, ...more }, 1);
}

const BEFORE = reporting();
const HOUR = { crashes: 1, hours: 1, watched: 3600 };
const COUNTS = { age: 3600, total: 1, watched: 3600, day: HOUR, before: HOUR };
const IMPORTED = BEFORE.site.report && { ...BEFORE.site.report, imported: true as const };
const HOLD = { who: "ada", reason: "stocktaking", at: 1 };

test.each<[string, FleetMember | undefined, string[]]>([
  ["has been healthy for longer", reporting({ healthyFor: 9 }, { number: 7, assignment: [1, 3] }), ["pos", "menu"]],
  ["has counted crashes for longer", reporting({ crashes: COUNTS }), ["pos", "menu"]],
  ["disconnects", { ...BEFORE, site: { ...BEFORE.site, presence: "offline" } }, ["pos", "menu"]],
  ["updates one bundle", reporting({ state: "applying" }), ["menu"]],
  ["has an unhealthy bundle", reporting({ healthyFor: 0 }), ["menu"]],
  ["gets a new assignment", { ...BEFORE, assigned: { menu: SENT, pos: { ...SENT, run: "pos-2" } } }, ["menu"]],
  ["has lost its assignments", reporting({}, { assignment: [1, 1] }), []],
  ["has lost its bundles", reporting({}, { items: [] }), []],
  ["is held locally", reporting({}, { held: "stocktaking" }), []],
  ["is held at the hub", { ...BEFORE, site: { ...BEFORE.site, hold: HOLD } }, []],
  ["sends its report by USB drive", { ...BEFORE, site: { ...BEFORE.site, report: IMPORTED } }, []],
  ["gets other labels", { ...BEFORE, labels: { region: "south" } }, []],
  ["leaves the fleet", undefined, []],
])("a site that %s stays settled only for the other bundles", (_, after, bundles) => {
  expect(untouchedBundles(BEFORE, after)).toEqual(bundles);
});
