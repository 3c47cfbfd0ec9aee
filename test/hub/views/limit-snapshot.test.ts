import { expect, it } from "vitest";
import type { RunOutlook } from "../../../hub/rollout/model/outlook.ts";
import { allOf, type Reason, WHOLE_RUN } from "../../../hub/rollout/model/reason.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { fleetView, rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { ScriptedHub } from "../http/hub.ts";
import { completed, failures, held, rollback, updating } from "../rollout/outlook.ts";
import { digestOf, sampleOf, targetOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";
import { attentionOf } from "./shown.ts";

const NORTH: Grant[] = [{ roles: ["operator"], bundles: ["pos*"], sites: { team: "north" } }];

/** Two teams: sites n-1 and n-2, and x-1 to x-3. The bundle `xray` belongs to the other team, too. */
function fleet(runs: Snapshot["runs"] = [seen(shared())]): Snapshot {
  const north = { labels: { team: "north" } };
  const south = { labels: { team: "south" } };
  const site = siteOf("n-1", {}, north);
  const { report } = site.site;
  const [item] = report?.body.items ?? [];
  if (report === null || item === undefined) throw new Error("no report");
  const xray = { ...item, bundle: "xray", digest: digestOf(9).slice(0, 32) };
  const refused = [{ bundle: "xray", digest: digestOf(8).slice(0, 32), code: "scope" as const }];
  const prepared = [{ bundle: "pos", digest: digestOf(2).slice(0, 32), values: "", record: 1, diff: "a".repeat(32) }];
  const images = [
    { bundle: "xray", digest: digestOf(9).slice(0, 32), state: "downloading" as const, message: "1 of 2" },
  ];
  const owner = {
    approve: true,
    offers: [item, xray].map(({ bundle, digest, values, record }) => {
      return { bundle, digest, values, record, waitsFor: "approval" as const };
    }),
    approvals: ["pos", "xray"].map((bundle) => ({ bundle, version: "1.0.0", who: "eve", at: item.since })),
  };
  const both = { ...report, body: { ...report.body, items: [item, xray], refused, images, prepared, owner } };
  const members = [
    {
      ...site,
      bundles: ["pos", "xray"],
      floors: { xray: [1, 1] as [number, number] },
      site: { ...site.site, report: both },
    },
    siteOf("n-2", {}, north),
    ...["x-1", "x-2", "x-3"].map((id) => siteOf(id, {}, south)),
  ];
  const rollout = { commit: "c1", sha256: "a", version: "1.2.0", refused: null };
  const rollouts = ["pos", "xray"].map((name) => ({ name, ...rollout }));
  const version = { kind: "refused", error: new Error("") } as never;
  const bundles = new Map([
    ["pos", new Map([["1.2.0", version]])],
    ["xray", new Map([["1.0.0", version]])],
  ]);
  return snapshotOf({ members, runs, rollouts, bundles });
}

/** Updates sites of both teams. */
function shared(more: Partial<Run> = {}): Run {
  const left = [{ site: "x-3", code: "record" as const, why: "x-3 may not" }];
  const run = runOf({ "n-1": [0, "applying"], "x-1": [0, "failed"], "n-2": [1, "pending"], "x-2": [1, "held"] }, more);
  return { ...run, plan: { ...run.plan, left, doubly: [{ site: "x-1", waves: ["lab"] }] } };
}

const failed = [{ site: "x-1", outcome: "failed", code: "unhealthy" }] as const;
const absent = { offline: sampleOf("offline", "x-1"), held: sampleOf("held", "x-2"), deferred: sampleOf("deferred") };
const some = sampleOf("applying", "n-1", "x-1");
const wave = updating({ healthy: 7, of: 77, needed: 77, sites: some, absent });
const shortfall = { wave: "lab", sites: allOf(failed), counted: 77, needed: 77 };
const pauses: Reason[] = [
  failures(failed, { ended: 77 }),
  { kind: "cannot-pass", ...shortfall },
  { kind: "not-ready", ...shortfall, wave: null },
  { kind: "no-sites", ...WHOLE_RUN, wave: "lab", leftOut: 77 },
  { kind: "unhealthy-before", wave: "lab", sites: allOf(failed), leftOut: 77 },
  { kind: "stayed-broken", ...shortfall },
  { kind: "too-many-offline", wave: null, sites: absent.offline, of: 77, atMost: "2%" },
];
const waits: Reason[] = [
  { kind: "preparing", wave: null, ready: 7, of: 77, needed: 77, sites: some, notReady: some, absent },
  wave,
  { ...wave, kind: "soaking", shortestSeconds: 1, soakSeconds: 2 },
  { kind: "quorum", wave: "lab", sites: absent.offline, counted: 7, of: 77, needed: 77, absent },
  { kind: "after", ...WHOLE_RUN, rollout: "xray", forSeconds: null, soakSeconds: 1 },
  { kind: "queued", ...WHOLE_RUN, first: { run: "xray-1", rollout: "xray", site: "x-1", sites: 77 } },
];
const back = { back: 7, of: 77, behind: some, left: ["x-3"], jobs: [{ job: "migrate", sites: 77 }] };
const done = { healthy: 7, of: 77, behind: some };
const outlooks: (readonly [string, RunOutlook])[] = [
  ...[...waits, ...pauses].map((reason) => [`held by ${reason.kind}`, held(reason)] as const),
  ...pauses.map((reason) => [`reverted for ${reason.kind}`, rollback(reason, back, { keeping: some })] as const),
  ["broken", { heldBy: [{ ...wave, kind: "broken" }], siteSummary: { excused: ["x-2"] } }],
  ["paused while sites finish", { heldBy: pauses.slice(0, 1), siteSummary: { finishing: some, keeping: some } }],
  ["completed", completed(done)],
  ["completed by drive", completed({ ...done, byDrive: { updated: 7, of: 77 } })],
  ["completed with excused sites", completed(done, { excused: ["x-1"] })],
];

it.each(outlooks)("no view of a run that is %s names or counts what belongs to the other team", (_title, outlook) => {
  const run = seen(shared(), outlook);
  const limited = limitSnapshot(fleet([{ ...run, preview: { rows: [], more: 0, sites: 77 } }]), NORTH);
  const text = JSON.stringify([fleetView(limited), rolloutList(limited), exportFleet(limited)]);
  expect(text).toContain('"n-1"');
  expect(text).not.toMatch(/x-\d|xray|77/);
});

it("a run shows the own sites with their counts, their diff, and the verbs that concern no others", () => {
  const [run] = fleetView(limitSnapshot(fleet(), NORTH)).runs;
  expect(run?.waves.map(({ counts }) => counts)).toEqual([{ applying: 1 }, { pending: 1 }]);
  expect(run?.preview).toEqual({
    rows: [{ code: null, diff: "a".repeat(32), sites: 1, first: ["n-1"] }],
    more: 0,
    sites: 1,
    of: 2,
  });
  expect(run?.verbs).toEqual(["skip"]);
  expect(run?.notNow).toContainEqual({ verb: "pause", why: "pause needs a role for all sites of the run" });
});

it("a site's owner is shown with the offers and approvals of the own bundles", () => {
  const [site] = fleetView(limitSnapshot(fleet(), NORTH)).sites;
  expect(site?.findings?.filter(({ cause }) => cause === "owner").map(({ bundle }) => bundle)).toEqual(["pos"]);
  expect(site?.owner?.approvals.map(({ bundle }) => bundle)).toEqual(["pos"]);
});

it("a wrong clock of the hub is shown without the numbers of sites", () => {
  const wrongClock = { aheadMs: 8 * 3_600_000, sites: 77, of: 77 };
  const view = fleetView(limitSnapshot({ ...fleet(), wrongClock }, NORTH));
  expect(attentionOf(view)[0]?.reason).toMatch(/^It is 8 h ahead of the online sites, /);
  expect(JSON.stringify(view.findings)).not.toContain("77");
});

it("a run of the other team does not exist, and one with only own sites is whole", () => {
  const others = seen(runOf({ "x-1": [0, "applying"] }, { id: "pos-3" }));
  const other = seen(runOf({ "n-1": [0, "applying"] }, { id: "xray-1", target: { ...targetOf(1), bundle: "xray" } }));
  const own = seen(runOf({ "n-1": [0, "applying"] }));
  const limited = limitSnapshot(fleet([others, other, own]), NORTH);
  expect(limited.runs.map(({ run }) => run)).toEqual([own.run]);
  expect(limited.runs[0]?.verbs).toEqual(own.verbs);
});

it("several roles add up, and a role without limits shows everything", () => {
  const south: Grant = { roles: ["viewer"], sites: { team: "south" } };
  const ids = (grants: Grant[]) => limitSnapshot(fleet(), grants).members.map(({ id }) => id);
  expect(ids([...NORTH, south])).toEqual(["n-1", "n-2", "x-1", "x-2", "x-3"]);
  const [run] = limitSnapshot(fleet(), [...NORTH, { roles: ["viewer"] }]).runs;
  expect(run?.run).toEqual(shared());
  expect(run?.verbs.filter(({ blocker }) => blocker === null).map(({ verb }) => verb)).toEqual(["skip"]);
});

function hubFor(grants: Grant[], runs?: Snapshot["runs"]) {
  const hub = new ScriptedHub(fleet(runs));
  return { hub, limited: limitedHub(hub, grants) };
}

it("events of others, and those of the hub, are left out of every page", async () => {
  const { hub, limited } = hubFor(NORTH);
  const sites = ["n-1", "x-1", "", "gone"];
  for (let row = 1; row <= 4_000; row += 1) {
    const event: SiteEvent = { number: row, at: "2026-11-02T07:00:00Z", kind: "started" };
    const bundle = row % 8 < 4 ? "pos" : "xray";
    hub.stored.push({ row, site: sites[row % 4] ?? "", at: NOW, event: { ...event, bundle } });
  }
  const found = await limited.events({ limit: 400 });
  expect(found).toHaveLength(400);
  expect(new Set(found.map(({ site, event: { bundle } }) => `${site} ${bundle}`))).toEqual(new Set(["n-1 pos"]));
  const rest = await limited.events({ limit: 400, before: found.at(-1)?.row ?? 0 });
  expect(rest).toHaveLength(100);
  expect(await limited.events({ site: "x-1", limit: 9 })).toEqual([]);
});

it("commands reach only the own sites and bundles", async () => {
  const who = { who: "ada", reason: "a test" };
  const { hub, limited } = hubFor(NORTH);
  const act = (verb: "pause" | "skip", site?: string) => limited.act({ run: "pos-2", verb, site, ...who });
  await expect(act("pause")).rejects.toMatchObject({ code: "sender" });
  await expect(act("skip", "x-1")).rejects.toMatchObject({ code: "not-found", message: "pos-2 has no site x-1" });
  await act("skip", "n-1");
  await expect(limited.actOnSite({ site: "x-1", verb: "sync", ...who })).rejects.toThrow("there is no site x-1");
  await limited.actOnSite({ site: "n-1", verb: "redeploy", ...who });
  const hold = limited.actOnSite({ site: "n-1", verb: "hold", ...who });
  await expect(hold).rejects.toThrow("hold needs a role for all bundles of n-1");
  expect(hub.acts).toMatchObject([{ verb: "skip", site: "n-1" }]);
  expect(hub.siteActs).toMatchObject([{ site: "n-1", bundles: [] }]);
});
