import { expect, test } from "vitest";
import { statusLines } from "../../../cli/commands/fleet/status-text.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { RunSnapshot, Snapshot } from "../../../hub/views/snapshot.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { statusOf } from "../../../shared/findings/status/fleet-status.ts";
import { seen as fileOf } from "../../contract/store/samples.ts";
import { nodeOf } from "../../support/facts.ts";
import { failures, held, updating } from "../rollout/outlook.ts";
import { digestOf, sampleOf, targetOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

const IDS = Array.from({ length: 400 }, (_, index) => `s-${String(index).padStart(4, "0")}`);
const [ROLLED_BACK, UPDATED, UNHEALTHY] = [IDS.slice(0, 6), IDS.slice(6, 57), IDS.slice(100, 104)];
const [FULL, OFFLINE, BACKED_UP] = [IDS.slice(200, 203), IDS.slice(300, 318), IDS.slice(380)];
/** Each run has a version of its own, and the sites that lack it run version 1. */
const VERSIONS = { pos: 2, "pos-backup": 3, "pos-cameras": 4 };
const CRASH = "CrashLoopBackOff: container till exited with code 3";
const SICK = {
  objects: { total: 2, healthy: 1, drifted: 0 },
  healthyFor: 0,
  waitingOn: "apps/v1 Deployment shop/cameras keeps crashing: CrashLoopBackOff: container recorder was OOMKilled",
};

const short = (version: number): string => digestOf(version).slice(0, 32);

function shop(id: string): FleetMember {
  const digest = short(VERSIONS.pos);
  const member = ROLLED_BACK.includes(id)
    ? siteOf(id, { state: "reverted", failed: { digest, code: "unhealthy" } }, { assigned: VERSIONS.pos })
    : siteOf(id, UPDATED.includes(id) ? { digest } : {}, OFFLINE.includes(id) ? { site: { presence: "offline" } } : {});
  const { report } = member.site;
  if (report === null) throw new Error("the sample site has no report");
  const itemOf = (item: Partial<ReportItem>) => siteOf(id, item).site.report?.body.items ?? [];
  const items = [
    ...report.body.items,
    ...itemOf({ bundle: "pos-backup", digest: short(BACKED_UP.includes(id) ? VERSIONS["pos-backup"] : 1) }),
    ...itemOf({ bundle: "pos-cameras", digest: short(VERSIONS["pos-cameras"]), ...(UNHEALTHY.includes(id) && SICK) }),
  ];
  const facts = { nodes: [nodeOf(`${id}-node`, FULL.includes(id) ? { diskFree: 3 } : {})] };
  const refusals = ROLLED_BACK.includes(id) ? [{ bundle: "pos", digest, words: CRASH }] : [];
  return {
    ...member,
    site: {
      ...member.site,
      refusals,
      report: { ...report, body: { ...report.body, at: formatTimestamp(report.at), items, facts } },
    },
  };
}

function run(bundle: keyof typeof VERSIONS, outcomeOf: (id: string) => SiteOutcome, more: Partial<Run> = {}): Run {
  const outcomes = IDS.map((id) => [id, [outcomeOf(id) === "pending" ? 1 : 0, outcomeOf(id)] as const]);
  const target = { ...targetOf(VERSIONS[bundle]), bundle };
  return runOf(Object.fromEntries(outcomes), { id: `${bundle}-2`, rollout: bundle, target, ...more });
}

function runs(): RunSnapshot[] {
  const failed = ROLLED_BACK.map((site) => ({ site, outcome: "reverted", code: "unhealthy" }) as const);
  const because = failures(failed, { ended: 57 });
  const ofPos = (id: string) =>
    ROLLED_BACK.includes(id) ? "reverted" : UPDATED.includes(id) ? "succeeded" : "pending";
  const progress = updating({ healthy: 18, of: 20, needed: 20, sites: sampleOf("verifying") });
  return [
    seen(run("pos", ofPos, { phase: { kind: "paused", because, since: NOW } }), held(because)),
    seen(
      run("pos-backup", (id) => (BACKED_UP.includes(id) ? "succeeded" : "pending")),
      held(progress),
    ),
    seen(run("pos-cameras", () => "succeeded", { phase: { kind: "completed", at: NOW } })),
  ];
}

test("the status of 400 sites with four kinds of trouble takes at most 180 words", () => {
  const snapshot: Snapshot = snapshotOf({
    members: IDS.map(shop),
    runs: [seen(runOf({}, { id: "pos-1", target: targetOf(1), phase: { kind: "completed", at: 1 } })), ...runs()],
    rollouts: Object.keys(VERSIONS).map((name) => fileOf(name)),
    upkeep: { backupAt: null, certificateEndsAt: null },
    dependencies: (["database", "repository", "broker", "mirror", "root", "key"] as const).map((name) => ({
      name,
      state: "ok",
      message: "its last use has succeeded",
    })),
  });
  const fleet = fleetView(snapshot);
  const text = statusLines(statusOf(fleet), [], undefined).join("\n");
  expect(text).toContain("400 sites: 372 healthy, 18 offline, 6 rolled back, 4 unhealthy");
  for (const fact of [CRASH, "skerry revert pos", "OOMKilled", "3 sites are nearly full", "has no backup"])
    expect(text).toContain(fact);
  expect(text).toMatch(/^pos +1\.2\.0 +51 of 400 .*\npos-backup .* 20 of 400.*\npos-cameras .* done$/m);
  expect(text.split(/\s+/).length).toBeLessThanOrEqual(180);
});
