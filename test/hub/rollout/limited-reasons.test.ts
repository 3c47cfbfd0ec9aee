/** A person with a limited role learns why a run waits, but nothing about the sites of others. */

import { describe, expect, it } from "vitest";
import { limitStatus, type StatusLimits } from "../../../hub/people/limit-status.ts";
import type { RunOutlook } from "../../../hub/rollout/model/outlook.ts";
import type { Reason, ReasonKind } from "../../../hub/rollout/model/reason.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { pendingProgress, type SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { held } from "./outlook.ts";
import { ALL_COUNTED, memberOf, runOf, sampleOf } from "./samples.ts";

type Sites = Record<string, Partial<SiteProgress>>;

const OWN: Sites = {
  "own-1": { outcome: "succeeded" },
  "own-2": { outcome: "failed", notReady: true },
  "own-3": { outcome: "offline" },
  "own-4": { outcome: "skipped" },
  "own-5": { outcome: "ineligible" },
  "own-6": { outcome: "pending" },
};
const FOREIGN: Sites = { "foreign-1": { outcome: "failed" }, "foreign-2": { outcome: "succeeded" } };

function runWith(sites: Sites): Run {
  const run = runOf(Object.keys(sites).map((id) => memberOf(id)));
  const rows = Object.entries(sites).map(([id, progress]) => [id, { ...pendingProgress(0, 0), ...progress }] as const);
  return { ...run, sites: run.sites.with(rows) };
}

const whole = runWith({ ...OWN, ...FOREIGN });
const EVERYTHING: StatusLimits = {
  whole,
  run: whole,
  runs: [{ run: whole }],
  seesSite: () => true,
  seesBundle: () => true,
  seesRollout: () => true,
  seesWholeBundle: true,
};
const SOME_SITES: StatusLimits = {
  ...EVERYTHING,
  run: runWith(OWN),
  seesSite: (site) => site in OWN,
  seesBundle: (_, site) => site in OWN,
  seesRollout: (name) => name !== "foreign",
  seesWholeBundle: false,
};
const ONE_BUNDLE: StatusLimits = { ...EVERYTHING, seesBundle: (bundle) => bundle === "pos" };

function reasonWith(kind: ReasonKind, figures: object): Reason {
  const sites = sampleOf("failed", "own-2", "foreign-1");
  return { kind, wave: whole.plan.waves[0]?.name, sites, ...figures } as Reason;
}

function seenBy(limits: StatusLimits, reason: Reason): RunOutlook {
  return limitStatus(held(reason), limits);
}

const PROGRESS = { healthy: 2, of: 5, needed: 4, absent: ALL_COUNTED };
/** Three own sites count. Two of them are needed even if both foreign sites succeed. */
const OWN_PROGRESS = { healthy: 1, of: 3, needed: 2, absent: { offline: sampleOf("offline", "own-3") } };
const STILL_PENDING = { sites: sampleOf("pending", "own-6") };
const FAILED = { sites: sampleOf("failed", "own-2") };
const QUORUM = { counted: 5, of: 6, needed: 6 };
const SHORTFALL = { counted: 5, needed: 4 };
const OTHERS = { others: { unhealthy: 1, of: 900 } };
const LOSS = { kind: "pods", object: "v1 Service shop/web", what: "", site: "own-2" };
const QUEUED = { run: "foreign-1", rollout: "foreign", site: "foreign-2", sites: 2 };

describe.each<[ReasonKind, figures: object, ownFigures: object]>([
  ["reconnecting", QUORUM, { counted: 0, of: 1, needed: 1, ...FAILED }],
  [
    "preparing",
    { ready: 2, of: 4, needed: 4, notReady: sampleOf("failed", "foreign-1"), absent: ALL_COUNTED },
    { ready: 0, of: 2, needed: 2, notReady: FAILED.sites, ...STILL_PENDING },
  ],
  ["updating", PROGRESS, { ...OWN_PROGRESS, ...STILL_PENDING }],
  ["conflict", PROGRESS, OWN_PROGRESS],
  ["soaking", { ...PROGRESS, shortestSeconds: 7, soakSeconds: 60 }, { ...OWN_PROGRESS, shortestSeconds: 7 }],
  ["quorum", { ...QUORUM, absent: ALL_COUNTED }, { counted: 3, of: 4, needed: 4 }],
  ["drives", { absent: ALL_COUNTED, visits: { updated: 900, of: 900 } }, { absent: OWN_PROGRESS.absent }],
  ["too-few-healthy", PROGRESS, { ...OWN_PROGRESS, ...FAILED }],
  ["broken", PROGRESS, { ...OWN_PROGRESS, ...FAILED }],
  ["rolling-back", {}, FAILED],
  ["suspect", { trouble: "silence", of: 5, since: 7, ...OTHERS }, { trouble: "silence", of: 1, since: 7, ...FAILED }],
  ["silent", QUORUM, { counted: 0, of: 1, needed: 1, ...FAILED }],
  ["failures", { ended: 4, over: "2%" }, { ended: 2, over: "2%", ...FAILED }],
  ["cannot-pass", SHORTFALL, { counted: 3, needed: 2 }],
  ["stayed-broken", SHORTFALL, { counted: 3, needed: 2 }],
  ["harmed", { ...SHORTFALL, bundle: "dns", ...OTHERS }, { bundle: "dns", counted: 1, ...FAILED }],
  ["restarted", { counted: 5, ...OTHERS }, { counted: 1, ...FAILED }],
  ["not-ready", SHORTFALL, FAILED],
  ["no-sites", { leftOut: 900 }, { leftOut: 2 }],
  ["unhealthy-before", { leftOut: 900 }, { leftOut: 2 }],
  ["lost-claims", {}, FAILED],
  ["no-pods", {}, FAILED],
  ["losses", { losses: [LOSS, { ...LOSS, site: "foreign-1" }] }, { losses: [LOSS] }],
  ["too-many-offline", { of: 7, atMost: "5%" }, { of: 5, atMost: "5%" }],
  ["stopped", { rollout: "foreign", message: "foreign-1 has failed" }, { rollout: null }],
  ["staging", { rollout: "foreign", message: "foreign-1 has failed" }, { rollout: null }],
  ["after", { rollout: "foreign", forSeconds: 7, soakSeconds: 60 }, { forSeconds: 7, soakSeconds: 60 }],
  ["queued", { first: QUEUED }, { first: { sites: 0 } }],
])("the reason %s", (kind, figures, ownFigures) => {
  const reason = reasonWith(kind, figures);

  it("is unchanged for a person who sees everything", () => {
    expect(seenBy(EVERYTHING, reason)).toEqual(held(reason));
  });

  it("names and counts only the sites of a limited role", () => {
    const seen = seenBy(SOME_SITES, reason);
    expect(seen.heldBy).toMatchObject([{ kind, partial: true, ...ownFigures }]);
    expect(JSON.stringify(seen)).not.toMatch(/foreign|900/);
  });
});

it.each<[ReasonKind, figures: object]>([
  ["suspect", { trouble: "harm", of: 5, since: 7, bundle: "dns", ...OTHERS }],
  ["harmed", { ...SHORTFALL, bundle: "dns", ...OTHERS }],
  ["losses", { losses: [{ ...LOSS, bundle: "dns" }] }],
])("the reason %s names another bundle only to those who may see it", (kind, figures) => {
  const reason = reasonWith(kind, figures);
  expect(JSON.stringify(seenBy(ONE_BUNDLE, reason))).not.toContain("dns");
  expect(JSON.stringify(seenBy(SOME_SITES, reason))).toContain("dns");
});

it("a loss of the run's own bundle is shown to a role that sees no other bundle", () => {
  const reason = reasonWith("losses", { losses: [LOSS] });
  expect(seenBy({ ...ONE_BUNDLE, seesBundle: () => false }, reason).heldBy).toEqual([reason]);
});

it("a loss is shown to a limited role whose site was not the first to report it", () => {
  const reason = reasonWith("losses", { losses: [{ ...LOSS, site: "foreign-1", others: ["foreign-2", LOSS.site] }] });
  expect(seenBy(SOME_SITES, reason).heldBy).toEqual([expect.objectContaining({ losses: [LOSS] })]);
});

it("a loss at an own site does not reveal the other sites that have it", () => {
  expect(JSON.stringify(seenBy(SOME_SITES, reasonWith("losses", { losses: [LOSS] })))).not.toContain("foreign");
});

it("the comparison with the rest of the fleet is hidden, even if the role sees the whole run", () => {
  const reason = reasonWith("restarted", { counted: 5, ...OTHERS });
  expect(seenBy({ ...SOME_SITES, run: whole }, reason).heldBy[0]).not.toHaveProperty("others");
});

it("a queued run names the run before it only to those who may see its rollout", () => {
  const behind = (rollout: string) => reasonWith("queued", { first: { ...QUEUED, run: `${rollout}-1`, rollout } });
  expect(seenBy(SOME_SITES, behind("pos")).heldBy).toMatchObject([
    { first: { run: "pos-1", site: "own-1", sites: 6 } },
  ]);
  const [seen] = seenBy({ ...SOME_SITES, run: whole }, behind("foreign")).heldBy;
  expect(seen).not.toMatchObject({ first: { rollout: "foreign" } });
});
