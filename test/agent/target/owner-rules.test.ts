import { describe, expect, it } from "vitest";
import type { Approval } from "../../../agent/features/hold/approvals.ts";
import type { BundleState, Revision } from "../../../agent/store/store.ts";
import {
  type Candidate,
  isFirstInstallation,
  type OwnerState,
  ownerBlock,
  ownerWindow,
  whyNoOperation,
} from "../../../agent/target/owner-rules.ts";
import { agentConfig as config } from "../../../shared/config/agent-config.ts";

const SUNDAY = { cron: "0 2 * * sun", for: "4h", zone: "Europe/Berlin" };
const windowAt = (at: string, synced = true) => ownerWindow({ windows: [SUNDAY] }, { now: Date.parse(at), synced });
const [OPEN, CLOSED, NO_CLOCK] = [
  windowAt("2026-11-08T01:00:00Z"),
  windowAt("2026-11-02T10:00:00Z"),
  windowAt("2026-11-08T01:00:00Z", false),
];

const revision = (minor: number): Revision => ({
  digest: `d${minor}`,
  version: `1.${minor}.0`,
  pair: [1, minor],
  floor: [1, 0],
  values: "",
  given: {},
  record: 1,
});
const stateOf = (minor: number, previous: number | null): BundleState => ({
  bundle: "pos",
  running: revision(minor),
  state: "committed",
  since: "",
  committed: revision(minor),
  previous: previous === null ? null : revision(previous),
  failed: [],
});
const v = (minor: number, objects = `d${minor}`): Candidate => ({
  ...revision(minor),
  bundle: "pos",
  objects,
  isFirstInstallation: false,
});
const approved = (minor: number, from: Approval["from"] = null): Pick<OwnerState, "approvals"> => ({
  approvals: new Map([["pos", { ...v(minor), from, who: "Grace", at: "" }]]),
});

/** By default, the site runs 1.2.0 after 1.1.0, and its owner approves each update. */
function waitsFor(candidate: Candidate, owner: Partial<OwnerState>, state = stateOf(2, 1)): string | null {
  const all = { settings: { approve: true }, window: OPEN, hold: null, approvals: new Map(), ...owner };
  return ownerBlock(candidate, state, all, ({ digest }) => digest)?.waitsFor ?? null;
}

it.each<[string, Candidate, Partial<OwnerState>, string | null]>([
  ["a new version", v(3), {}, "approval"],
  ["an approved version", v(3), approved(3), null],
  ["the approved version with other values", v(3, "other"), approved(3), "approval"],
  ["another version than the approved one", v(3), approved(4), "approval"],
  ["a step to the approved version", v(3), approved(4, [1, 3]), null],
  ["a step with values that the owner has not seen", v(3, "other"), approved(4, [1, 3]), null],
  ["a step during a hold", v(3), { ...approved(4, [1, 3]), hold: "production" }, "hold"],
  ["a version in between that the site does not need", v(3), approved(4, [1, 2]), "approval"],
  ["other values for the running version, as a step", v(2, "other"), approved(4, [1, 3]), "approval"],
  ["other values for the version at the end of the steps", v(4, "other"), approved(4, [1, 3]), "approval"],
  ["a version after the approved one", v(5), approved(4, [1, 3]), "approval"],
  ["an approved version outside the window", v(3), { ...approved(3), window: CLOSED }, "window"],
  ["an approved version during a hold", v(3), { ...approved(3), hold: "production" }, "hold"],
  ["a new password for the running version", v(2, "other"), {}, "approval"],
  ["a new record that changes no object", v(2), { hold: "production", window: CLOSED }, null],
  ["a return to the previous version", v(1), { window: CLOSED }, null],
  ["a return during a hold", v(1), { hold: "production" }, "hold"],
  ["an older version than the previous one", v(0), {}, "approval"],
  ["a version that needs only a window", v(3), { settings: {} }, null],
  ["a version at a site without a clock", v(3), { settings: {}, window: NO_CLOCK }, "approval"],
  ["an approved version at a site without a clock", v(3), { ...approved(3), window: NO_CLOCK }, null],
  ["a first installation", { ...v(3), isFirstInstallation: true }, { hold: "production", window: CLOSED }, null],
])("%s", (_title, candidate, owner, expected) => {
  expect(waitsFor(candidate, owner)).toBe(expected);
});

it("an approval covers the step from a hotfix that was published after the step", () => {
  const hotfix = { ...revision(5), version: "1.2.1" };
  const state = { ...stateOf(2, 1), running: hotfix, committed: hotfix };
  expect(waitsFor(v(3), approved(6, [1, 3]), state)).toBeNull();
  expect(waitsFor(v(4), approved(6, [1, 3]), state)).toBe("approval");
});

it("a return needs no approval after a change of only the record", () => {
  expect(waitsFor(v(1), {}, { ...stateOf(2, 2), earlier: revision(1) })).toBeNull();
});

it("going forward again after a rollback is no return", () => {
  expect(waitsFor(v(2), {}, stateOf(1, 2))).toBe("approval");
});

it("holds and closed windows keep restarts and actions back", () => {
  expect(whyNoOperation({ hold: null, window: OPEN })).toBeNull();
  expect(whyNoOperation({ hold: "production", window: OPEN })).toContain("production");
  expect(whyNoOperation({ hold: null, window: CLOSED })).toBe(
    "the owner's window opens on Sunday 8 November at 02:00 (Europe/Berlin)",
  );
  expect(OPEN.changesAt).toBe(Date.parse("2026-11-08T05:00:00Z"));
});

it("without a clock, restarts and actions wait only if the owner has set a window", () => {
  expect(whyNoOperation({ hold: null, window: NO_CLOCK })).toContain("the clock is not synchronised");
  expect(whyNoOperation({ hold: null, window: ownerWindow({}, { now: 0, synced: false }) })).toBeNull();
});

it("of several windows, the site names the one that opens first", () => {
  const windows = [SUNDAY, { ...SUNDAY, cron: "0 3 * * wed", zone: "UTC" }];
  const window = ownerWindow({ windows }, { now: Date.parse("2026-11-02T10:00:00Z"), synced: true });
  expect(whyNoOperation({ hold: null, window })).toContain("Wednesday 4 November at 03:00 (UTC)");
});

it("the site record cannot move a window through the zone `site`", () => {
  const common = {
    fleet: "a",
    site: "b",
    dataDir: "c",
    root: { digest: "a".repeat(64) },
    sources: [{ mirror: "hub" }],
  };
  const isValid = (zone: string) => config.safeParse({ ...common, owner: { windows: [{ ...SUNDAY, zone }] } }).success;
  expect([isValid("UTC"), isValid("site")]).toEqual([true, false]);
});

describe("a first installation", () => {
  const record = { number: 1, createdAt: "2026-11-02T10:00:00Z" };
  const isFirst = (states: BundleState[], createdAt: string, highest?: [number, number]) =>
    isFirstInstallation({ bundle: "tax", pair: [1, 3], createdAt }, { states, highest, record });
  const [before, after] = ["2026-11-01T10:00:00Z", "2026-11-03T10:00:00Z"];

  it("has the bundles that existed when the machine was accepted", () => {
    expect([isFirst([], after), isFirst([stateOf(1, null)], before)]).toEqual([true, true]);
  });

  it("has no bundle that comes later", () => {
    expect([isFirst([stateOf(1, null)], after), isFirst([stateOf(2, 1)], before)]).toEqual([false, false]);
  });

  it("has no second version of a bundle", () => {
    expect(isFirst([{ ...stateOf(1, null), bundle: "tax" }], before)).toBe(false);
  });

  it("is no way to an update after the loss of a disk", () => {
    expect([isFirst([], after, [1, 3]), isFirst([], after, [1, 2])]).toEqual([true, false]);
  });
});
