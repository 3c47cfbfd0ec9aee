import { describe, expect, it } from "vitest";
import type { Completion, Rollback, RunOutlook, SiteSummary } from "../../../hub/rollout/model/outlook.ts";
import {
  allOf,
  type DeferredSite,
  type NotCounted,
  type Reason,
  WHOLE_RUN,
} from "../../../hub/rollout/model/reason.ts";
import type { Details } from "../../../hub/rollout/status/reason-row.ts";
import type { Failure } from "../../../shared/contract/api/run-status.ts";
import { adviceFor, byFile, byPerson, completed, failures, rollback, sentencesFor, updating } from "./outlook.ts";
import { ALL_COUNTED, sampleOf } from "./samples.ts";

const NONE = sampleOf("pending");
const GATE = { wave: "lab", of: 4, needed: 3, sites: NONE, absent: ALL_COUNTED };
const MOVING = updating({ healthy: 1, ...GATE });
const QUORUM: Reason<"quorum"> = { kind: "quorum", counted: 1, ...GATE };
const BROKEN: Reason<"broken"> = { ...MOVING, kind: "broken", sites: sampleOf("verifying", "a", "b") };
const BY_ADA = byPerson("ada", "lunch!");
const FAILURES = failures([], { ended: 8 });
const FOR_CRASHES: Reason = { kind: "crashes", ...WHOLE_RUN, message: "pos 1.2.0 crashes too often" };
const UNSTARTED: Failure = { site: "a", outcome: "timedOut", code: "assignment" };
const UNHEALTHY: Failure = { site: "b", outcome: "reverted", code: "unhealthy" };

const SICK: Failure = { site: "a", outcome: "verifying", code: null, note: "unhealthy" };
const AWAY = sampleOf("offline", "a", "b");
const V2: Partial<Details> = { version: "1.2.0" };

const one = (site: Partial<DeferredSite>) => ({
  count: 1,
  first: [{ site: "a", outcome: "applying", code: null, ...site } as const],
});

const absent = (sites: Partial<NotCounted>): NotCounted => ({ ...ALL_COUNTED, ...sites });
const done = (figures?: Partial<Completion>, more?: SiteSummary) => completed({ healthy: 2, of: 5, ...figures }, more);
const reverted = (figures?: Partial<Rollback>, more?: SiteSummary) =>
  rollback(BY_ADA, { back: 2, of: 2, ...figures }, more);
const queuedBehind = (run: string): Reason => ({
  kind: "queued",
  ...WHOLE_RUN,
  first: { run, rollout: "kiosk", site: "a", sites: 1 },
});

describe("a person with a limited role", () => {
  it.each<[string, Reason, RegExp]>([
    [
      "sees no numbers of the first gate",
      { kind: "preparing", ready: 1, notReady: NONE, ...GATE },
      /^Too few .* In your part of the fleet, 1 of 4 sites is ready\.$/,
    ],
    ["sees no numbers of a wave's gate", MOVING, /too few .* In your part of the fleet, 1 of 4 .* healthy\.$/],
    ["sees no count for a wave without their sites", { ...MOVING, healthy: 0, of: 0 }, /^In wave [^.]*\.$/],
    ["sees no numbers of the quorum", QUORUM, /too few sites are available\.$/],
    ["does not see who is missing after a restart", { ...QUORUM, kind: "reconnecting", sites: one({}) }, /before\.$/],
    [
      "sees the run that goes first, but not its sites",
      queuedBehind("kiosk-1"),
      /kiosk-1, which updates some of the same sites\.$/,
    ],
    ["does not see a run that is hidden", queuedBehind("kiosk"), /waits for another run/],
    ["learns that the failures are elsewhere", FAILURES, /too many .* None of your sites/],
    ["sees the failures of their own sites", { ...FAILURES, sites: one({}) }, /At a,/],
    [
      "learns that the offline sites are elsewhere",
      { kind: "too-many-offline", ...WHOLE_RUN, of: 4, atMost: "5%" },
      /None of your sites/,
    ],
    ["sees no numbers of an earlier wave", BROKEN, /too many sites have .* enough healthy sites again/],
  ])("%s", (_, reason, text) => {
    expect(sentencesFor({ ...reason, partial: true })).toMatch(text);
  });

  it("is told that a completed or reverted run counts only their sites", () => {
    expect(sentencesFor(done({ partial: true }))).toContain("Only your sites are counted");
    expect(sentencesFor(reverted({ partial: true }))).toContain("Only your sites are counted");
  });
});

it.each<[string, RunOutlook | Reason, RegExp, Partial<Details>?]>([
  ["a person's reason keeps its own punctuation", { heldBy: [BY_ADA], siteSummary: { finishing: NONE } }, /lunch!$/],
  ["a dead node is named", { ...MOVING, sites: one({ note: "node-down", node: "box" }) }, /node box is not ready/],
  ["a lost connection is named", { ...MOVING, sites: one({ note: "disconnected" }) }, /a \(not connected/],
  [
    "a wait for an owner is no hold",
    { ...MOVING, absent: absent({ held: one({ note: "owner" }) }) },
    /a is waiting for its owner/,
  ],
  [
    "unnamed sites may be held for other reasons",
    { ...MOVING, absent: absent({ held: { ...one({ note: "owner" }), count: 3 } }) },
    /2 more are held/,
  ],
  [
    "two sites have two owners",
    {
      ...MOVING,
      absent: absent({ held: { count: 2, first: AWAY.first.map((site) => ({ ...site, note: "owner" })) } }),
    },
    /are waiting for their owners/,
  ],
  ["a rollback can wait for an owner", reverted({ behind: one({ note: "owner" }) }), /a \(waiting for its owner\)/],
  [
    "a suspension is named",
    { ...MOVING, absent: absent({ held: one({ note: "suspended" }) }) },
    /a \(suspended\) is held/,
  ],
  [
    "a wait for another update is named",
    { ...MOVING, absent: absent({ deferred: one({ waitsFor: "step" }) }) },
    /another update/,
  ],
  [
    "a wait for a window is named",
    { ...QUORUM, absent: absent({ deferred: one({ waitsFor: "window" }) }) },
    /wait for their window/,
  ],
  [
    "a signed delay is no window",
    { ...QUORUM, absent: absent({ deferred: one({ waitsFor: "signed-delay" }) }) },
    /too few/,
  ],
  ["an unhealthy site is not called healthy", MOVING, /is updated, and the gate/, { hasOtherTrouble: true }],
  ["a completed run without sites has lost none", done({ healthy: 0, of: 0 }), /^Completed:/],
  ["an earlier wave counts its broken sites", BROKEN, /2 of 4 sites have become .* 3 healthy sites again/],
  ["a wave may need a single site", { ...BROKEN, needed: 1 }, /1 healthy site again/],
  [
    "a broken wave names the sites that stayed unhealthy",
    { kind: "stayed-broken", wave: "lab", sites: allOf([UNHEALTHY]), counted: 2, needed: 2 },
    /\. b stayed unhealthy\.$/,
  ],
  ["a pause for crashes names no person", FOR_CRASHES, /^Paused because pos 1\.2\.0 crashes/],
  [
    "an approval of takeovers has no count",
    { kind: "takeovers", ...WHOLE_RUN, notBy: null },
    /^The run waits for an approval\.$/,
  ],
  [
    "a completed run does not call an excused site behind",
    done({ behind: sampleOf("reverted", "a", "b") }, { excused: ["a"] }),
    /\. b \(reverted\) is behind\.$/,
  ],
  [
    "it names an excused site if it would otherwise name none",
    done({ behind: { ...sampleOf("reverted", "a"), count: 3 } }, { excused: ["a"] }),
    /a \(reverted\) and 2 more are behind\.$/,
  ],
  ["only a limited role reads whose sites are counted", done(), /^Completed: [^.]*\.$/],
  ["a removal counts the sites that have removed the bundle", done(), /2 of 5 sites have removed/, { removes: true }],
  ["a removal at one site", done({ healthy: 1 }), /1 of 5 sites has removed/, { removes: true }],
  [
    "offline sites get the version later",
    done({ behind: AWAY }),
    /a, b are offline, and get 1\.2\.0 when they connect/,
    V2,
  ],
  [
    "a site that has just lost its connection does too",
    done({ behind: one({ outcome: "notified", note: "disconnected" }) }),
    /a is offline, and gets 1\.2\.0 when it connects/,
    V2,
  ],
  [
    "that is not promised while the fleet is paused",
    done({ behind: AWAY, fleetPaused: true }),
    /are offline\. The fleet/,
    V2,
  ],
  [
    "that is not promised for a stopped version",
    done({ behind: AWAY, stopped: BY_ADA }),
    /are offline\. The version/,
    V2,
  ],
  [
    "a site that is applying has the version already",
    done({ behind: one({ note: "disconnected" }) }),
    /a is offline\.$/,
    V2,
  ],
  [
    "a site that is verifying has it too",
    done({ behind: one({ outcome: "verifying", note: "disconnected" }) }),
    /a is offline\.$/,
    V2,
  ],
  ["sites that are not named need not be offline", done({ behind: { ...AWAY, count: 9 } }), /7 more are behind\.$/, V2],
  ["a site that has become unhealthy is not behind", done({ behind: one(SICK) }), /^Completed: [^.]* updated\.$/],
  [
    "a completed run names only the sites that are behind",
    done({ behind: { count: 3, first: [SICK, { ...SICK, site: "b" }, { ...UNHEALTHY, site: "c" }] } }),
    / updated\. c \(reverted\) is behind\.$/,
  ],
  [
    "sites that are behind are counted, even if none is named",
    done({ behind: { ...one(SICK), count: 3 } }),
    / updated\. 2 sites are behind\.$/,
  ],
  [
    "a site that keeps a reverted version is named",
    reverted({}, { keeping: one({}) }),
    /\. a is still on the reverted version\.$/,
  ],
  [
    "a site that has begun does not turn offline",
    { ...MOVING, sites: one({ note: "disconnected" }) },
    /a \(not connected\)/,
  ],
  [
    "a site that has not begun soon does",
    { ...MOVING, sites: one({ outcome: "notified", note: "disconnected" }) },
    /a \(not connected, soon counted as offline\)/,
  ],
  ["a timeout is named in words", { ...MOVING, sites: one({ outcome: "timedOut" }) }, /a \(timed out\)/],
  ["a quorum has its numbers", QUORUM, /1 of 4 sites is available, and the gate needs 3\.$/],
  [
    "a hub that has just started names the missing sites",
    { ...QUORUM, kind: "reconnecting", sites: one({}) },
    /a is missing\.$/,
  ],
  [
    "a site that is offline waits for no window",
    { ...QUORUM, absent: absent({ deferred: sampleOf("offline", "a") }) },
    /too few/,
  ],
  ["a rollback without a known version names none", reverted(), /have rolled back\.$/],
  [
    "sites that never had the version have not rolled back",
    reverted(),
    /2 of 2 sites are on an earlier version\.$/,
    { hasUnchangedSites: true },
  ],
  [
    "the version of such sites is named",
    reverted(),
    /2 of 2 sites are on 1\.1\.0\.$/,
    { hasUnchangedSites: true, rolledBackTo: ["1.1.0"] },
  ],
  [
    "that is said only when all sites have answered",
    reverted({ of: 3, behind: sampleOf("notified", "c") }),
    /2 of 3 sites have confirmed the rollback/,
    { hasUnchangedSites: true },
  ],
  [
    "a revert in Git names the version of its rollback",
    reverted({ because: byFile("the file went back") }),
    /have rolled back to 1\.1\.0/,
    { rolledBackTo: ["1.1.0"] },
  ],
  ["a revert says if it has changed no site", reverted({ back: 0, of: 0 }), /No site has to roll back/],
  ["a revert names a Job that ran", reverted({ jobs: [{ job: "migrate", sites: 1 }] }), /undo Job migrate\.$/],
  [
    "a file that steps back is not called unusable",
    reverted({ because: byFile("the file went back") }),
    /^Reverted because the file went back/,
  ],
])("%s", (_, subject, text, details) => {
  expect(sentencesFor(subject, details)).toMatch(text);
});

it.each([
  [null, "skerry rollout promote pos --reason"],
  ["lab", "skerry rollout promote pos --wave lab --reason"],
])("the advice for the empty wave %s is `%s`", (wave, command) => {
  expect(adviceFor({ kind: "no-sites", wave, sites: NONE, leftOut: 1 }, "pos")).toContain(command);
});

it.each<[string, Reason, RegExp]>([
  ["sites that have not started need a retry", failures([UNSTARTED]), /^Remove what keeps .* retry/],
  ["one unhealthy site among them needs a fix", failures([UNSTARTED, UNHEALTHY]), /^Release a fix/],
  ["failures that a person may not see need a fix", FAILURES, /^Release a fix/],
  ["a resume accepts crashes", FOR_CRASHES, /^To accept the crashes so far and continue/],
  ["a resume after a person's pause only continues", BY_ADA, /^To continue/],
])("the advice says that %s", (_, why, advice) => {
  expect(adviceFor(why, "pos")).toMatch(advice);
});

it("the advice after a lost volume claim leads to the events of its site", () => {
  expect(adviceFor({ kind: "lost-claims", wave: "lab", sites: sampleOf("succeeded", "s-7") }, "pos")).toMatch(
    /`skerry fleet events --site s-7`, and restore its data.*`skerry rollout resume pos /,
  );
});
