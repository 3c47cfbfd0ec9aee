import { describe, expect, test } from "vitest";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { BundleVersion } from "../../../hub/repository/repository-state.ts";
import { ProgressMap } from "../../../hub/rollout/model/progress-map.ts";
import { lastFailure } from "../../../hub/views/sites/site-history.ts";
import { siteRows } from "../../../hub/views/sites/site-list.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import { asWaitingOn, type BlockedVersion } from "../../../shared/contract/messages/blocked.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { groupOfSite } from "../../../shared/findings/state-groups.ts";
import { byKind } from "../alerts/by-kind.ts";
import { digestOf, specOf, targetOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";
import { detailsOf, firstCauseOf } from "./shown.ts";

const short = (version: number) => digestOf(version).slice(0, 32);

function reporting(member: FleetMember, more: Partial<Report>): FleetMember {
  const { report } = member.site;
  return { ...member, site: { ...member.site, report: report && { ...report, body: { ...report.body, ...more } } } };
}

/** What people see of a site: in its row, on the page, and in alerts. */
function shown(member: FleetMember, more: Partial<Snapshot> = {}) {
  const snapshot = snapshotOf({ members: [member], ...more });
  const row = siteRows(snapshot, new Map())(member);
  const problems = byKind(problemsOf(snapshot, new Map(), { offline: 1, stuck: 1, backup: 1 }));
  return {
    group: groupOfSite(row),
    cause: firstCauseOf(row),
    bundles: row.bundles.map(({ bundle }) => bundle),
    why: row.bundles.flatMap(({ why }) => why ?? []),
    reasons: detailsOf(row),
    alerts: Object.entries(problems).flatMap(([kind, found]) => (found.size > 0 ? kind : [])),
  };
}

const WELL = { group: "healthy", cause: undefined, bundles: ["pos"], why: [], reasons: [], alerts: [] };

describe("a version that failed with an older site record", () => {
  const withRecord = (member: FleetMember): FleetMember => {
    const assigned = Object.entries(member.assigned).map(([bundle, each]) => [bundle, { ...each, record: 2 }]);
    return { ...member, record: 2, assigned: Object.fromEntries(assigned) };
  };
  const failed = { digest: short(2), code: "unhealthy" } as const;

  test.each([[{ ...failed, record: 1 }], [failed]])("is healthy once it is committed: %j", (last) => {
    const member = siteOf("s-1", { digest: short(2), record: 2, failed: last }, { assigned: 2 });
    expect(shown(withRecord(member))).toEqual(WELL);
  });

  test("is no failure while it is assigned with the new one", () => {
    const member = siteOf("s-1", { state: "reverted", failed: { ...failed, record: 1 } }, { assigned: 2 });
    expect(shown(member).group).toBe("failed");
    expect(shown(withRecord(member))).toMatchObject({
      group: "moving",
      reasons: ["has not started the update of pos"],
    });
  });
});

describe("a refused version", () => {
  const refusing = (code: "scope" | "threshold", bundle: string, assigned = 1) =>
    reporting(siteOf("s-1", {}, { assigned }), { refused: [{ bundle, digest: short(2), code }] });

  test.each(["trial", "pos"])("of %s for other sites changes nothing", (bundle) => {
    expect(shown(refusing("scope", bundle))).toEqual(WELL);
  });

  test("of a removed key changes neither state nor bundles, and is an alert", () => {
    expect(shown(refusing("threshold", "trial"))).toEqual({
      ...WELL,
      reasons: [expect.stringMatching(/^would refuse trial/)],
      alerts: ["refused"],
    });
  });

  test.each(["scope", "threshold"] as const)("that is assigned is a failure: %s", (code) => {
    expect(shown(refusing(code, "pos", 2)).group).toBe("failed");
  });
});

describe("a site that does not start its assignment", () => {
  const blocked = (block: Pick<BlockedVersion, "reason" | "message" | "until">, more = {}) =>
    siteOf("s-1", { waitingOn: asWaitingOn(block), ...more }, { assigned: 2, blocked: block });
  const until = "2026-11-09T08:00:00Z";
  const delay = `the signed pace lets this site start at ${until}`;

  test("is no problem while it waits for its signed delay, unless what it runs is not healthy", () => {
    const waiting = { group: "moving", cause: `starts the update of pos later: ${delay}`, alerts: [] };
    expect(shown(blocked({ reason: "rushed", message: delay, until }))).toMatchObject(waiting);
    const sick = blocked(
      { reason: "rushed", message: delay, until },
      { objects: { total: 2, healthy: 1, drifted: 0 } },
    );
    expect(shown(sick)).toMatchObject({ group: "unhealthy", cause: "pos is not healthy", alerts: ["stuck"] });
  });

  test("names the bundle that it waits for", () => {
    const cause = "has not started the update of pos: needs db 2.0.0 or newer";
    expect(shown(blocked({ reason: "requires", message: "needs db 2.0.0 or newer" }))).toMatchObject({
      group: "moving",
      cause,
    });
  });

  test("has failed if the version failed there before another one did", () => {
    const member = blocked(
      { reason: "failed-before" },
      { state: "reverted", failed: { digest: short(3), code: "kube" } },
    );
    expect(shown(member)).toMatchObject({ group: "failed", cause: expect.stringContaining("failed here before") });
  });
});

test("a site that has timed out is shown with its own reason", () => {
  const waitingOn = "v1 ConfigMap shop/till: field is immutable";
  const objects = { total: 1, healthy: 0, drifted: 1 };
  const member = siteOf("s-1", { digest: short(2), healthyFor: 0, objects, waitingOn }, { assigned: 2 });
  const run = runOf({ "s-1": [0, "timedOut"] });
  const sites = [...run.sites].map(([id, progress]) => [id, { ...progress, code: "unhealthy" as const }] as const);
  const runs = [seen({ ...run, sites: ProgressMap.of(sites) })];
  expect(shown(member, { runs }).why).toEqual([`was not healthy with 1.2.0 in time: ${waitingOn}`]);
});

describe("a site outside the scope of a version", () => {
  const published = (number: number): [string, BundleVersion] => {
    const { version, digest, pair } = targetOf(number);
    const scope = [{ sites: { region: "north" } }];
    const publication = { source: { commit: "", path: "bundles/pos" } };
    return [version, { kind: "accepted", digest, pair, scope, publication } as unknown as BundleVersion];
  };
  const bundles = new Map([["pos", new Map([published(1), published(2)])]]);
  const completed = { phase: { kind: "completed", at: NOW }, target: targetOf(1) } as const;
  const inRegion = (region: string) => siteOf("s-1", {}, { assigned: 1, labels: { region } });

  test("says that the bundle stays behind, and how to remove it", () => {
    const fleet = { bundles, runs: [seen(runOf({ "s-1": [0, "succeeded"] }, completed))] };
    expect(shown(inRegion("north"), fleet)).toEqual(WELL);
    const why = [
      expect.stringMatching(/^keeps pos without updates: the site has left its scope.*bundle remove pos --selector/),
    ];
    expect(shown(inRegion("south"), fleet)).toEqual({ ...WELL, why });
  });

  test("says so too where only the rollout no longer selects it", () => {
    const spec = { ...specOf(), sites: parseSelector("ring=lab") };
    const fleet = { bundles, runs: [seen(runOf({ "s-1": [0, "succeeded"] }, { ...completed, spec }))] };
    expect(shown(inRegion("north"), fleet).why).toEqual([expect.stringContaining("no rollout selects the site")]);
  });
});

test("the last failure of a site is no wait, and no version for other sites", () => {
  const failureAfter = (...oldestFirst: Partial<SiteEvent>[]) => {
    const base = { number: 1, at: "2026-11-02T08:00:00Z", kind: "refused", bundle: "pos", digest: short(2) } as const;
    const events = oldestFirst
      .toReversed()
      .map((event) => ({ row: 1, site: "s-1", at: NOW, event: { ...base, ...event } }));
    return lastFailure(events, "pos", { versions: new Map(), removals: new Set() }, siteOf("s-1"))?.code;
  };
  const noClock = { code: "assignment", words: "no-clock: the clock is not synced" } as const;
  const failed = { kind: "reverting", code: "kube", words: "denied" } as const;
  expect([failureAfter(noClock), failureAfter(noClock, { kind: "applying" })]).toEqual(["assignment", undefined]);
  expect(failureAfter(failed, { code: "rushed", words: "rushed: later" }, { code: "scope", words: "no" })).toBe("kube");
});
