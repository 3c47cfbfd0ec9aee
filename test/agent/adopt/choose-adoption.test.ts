import { describe, expect, it } from "vitest";
import {
  chooseAdoption,
  chooseRollback,
  type Offer,
  type OfferedVersion,
  type SiteBundle,
} from "../../../agent/features/adopt/choose-adoption.ts";
import { driveChoices } from "../../../agent/features/adopt/drive-choices.ts";
import type { BundleState, Revision } from "../../../agent/store/store.ts";
import { remainingSteps } from "../../../agent/target/active-adoption.ts";
import type { DriveAssignment } from "../../../shared/contract/messages/drive.ts";

const v = (minor: number, from?: number): OfferedVersion => ({
  version: `1.${minor}.0`,
  digest: `d${minor}`,
  pair: [1, minor],
  from: from === undefined ? undefined : [1, from],
});
const revision = (minor: number): Revision => ({ ...v(minor), floor: [1, 0], values: "", given: {}, record: 2 });
const ASSIGNED = { record: 2, back: false, writtenAt: "2026-11-02T10:00:00Z" };

/** The site has committed this version, and knows the records 2 and 5. */
function siteAt(minor: number, state: Partial<BundleState> = {}, more: Partial<SiteBundle> = {}): SiteBundle {
  const running = revision(minor);
  return {
    state: {
      bundle: "pos",
      running,
      state: "committed",
      since: "",
      committed: running,
      previous: null,
      failed: [],
      ...state,
    },
    marks: { pair: [1, minor], floor: [1, 0] },
    lastAdoption: undefined,
    known: [v(1), v(2), v(3), v(4)],
    hasRecord: (number) => number === 2 || number === 5,
    newestRecord: 5,
    ...more,
  };
}
const choose = (target: OfferedVersion, site: SiteBundle, more: Partial<Offer> = {}) =>
  chooseAdoption({ bundle: "pos", target, others: [], ...more }, site);

describe("a drive without an assignment", () => {
  it("brings a newer version with the newest record", () => {
    expect(choose(v(2), siteAt(1))).toMatchObject({ do: "adopt", adoption: { digest: "d2", record: 5 } });
  });

  it("brings no older version, even if it is a hotfix that was published later", () => {
    expect(choose(v(1), siteAt(2)).do).toBe("nothing");
    expect(choose({ ...v(1), version: "1.1.1", pair: [1, 9] }, siteAt(2)).do).toBe("nothing");
  });

  it("brings a version back only if a person has left it, or if the disk was lost", () => {
    const marks = siteAt(2).marks;
    const lastAdoption = { digest: "d1", id: "", against: null, back: true } as const;
    expect(choose(v(2), siteAt(1, {}, { marks })).do).toBe("nothing");
    expect(choose(v(2), siteAt(1, {}, { marks, lastAdoption: { ...lastAdoption, ...ASSIGNED, back: true } })).do).toBe(
      "nothing",
    );
    expect(choose(v(2), siteAt(1, {}, { marks, lastAdoption })).do).toBe("adopt");
    expect(choose(v(2), siteAt(2, {}, { state: null })).do).toBe("adopt");
  });

  it("takes the site through the steps, one commit after the other", () => {
    const choice = choose(v(4, 3), siteAt(1), { others: [v(3, 2), v(2)] });
    if (choice.do !== "adopt") throw new Error(choice.why);
    expect(choice.steps).toEqual(["1.2.0", "1.3.0"]);
    const left = (minor: number) =>
      remainingSteps({ ...choice.adoption, id: "", against: null }, siteAt(minor).state).map(({ digest }) => digest);
    expect([1, 2, 3, 4].map(left)).toEqual([["d2", "d3", "d4"], ["d3", "d4"], ["d4"], ["d4"]]);
  });

  it("takes a machine that has lost its disk through the steps for the data in its cluster", () => {
    const stepsAt = (minor: number) =>
      choose(v(4, 3), siteAt(minor, {}, { state: null, known: [v(3), v(4)] }), { others: [v(3)] });
    expect([1, 3, 4].map(stepsAt)).toMatchObject([{ steps: ["1.3.0"] }, { steps: [] }, { steps: [] }]);
  });

  it("names a missing step", () => {
    expect(choose(v(3, 2), siteAt(1))).toMatchObject({
      do: "refuse",
      why: "1.3.0 needs 1.2.0 first, which is not on the drive",
    });
  });
});

describe("the hub's assignment", () => {
  it.each([
    ["the record that the hub names", 2, 2, false, 2],
    ["the newest record, if the site lacks the named one", 2, 3, false, 5],
    ["no record that is older than the running one", 5, 2, false, 5],
    ["an older record in a rollback", 5, 2, true, 2],
  ])("uses %s", (_title, running, record, back, expected) => {
    const site = siteAt(1, { running: { ...revision(1), record: running } });
    expect(choose(v(2), site, { assigned: { ...ASSIGNED, record, back } })).toMatchObject({
      adoption: { record: expected },
    });
  });

  it("takes the hub's step in place of a stopped version that the site has never seen", () => {
    const [site, others] = [siteAt(1, {}, { known: [v(1), v(3), v(4)] }), [v(3)]];
    expect(choose(v(4, 2), site, { others, assigned: ASSIGNED })).toMatchObject({ do: "adopt", steps: ["1.3.0"] });
    // Without the hub's word, that version could be a hotfix for 1.1.0.
    expect(choose(v(4, 2), site, { others }).do).toBe("refuse");
  });

  it("brings a hotfix with a lower number, as it does at a connected site", () => {
    const hotfix: OfferedVersion = { ...v(9), version: "1.1.1" };
    expect(choose(hotfix, siteAt(2), { assigned: ASSIGNED }).do).toBe("adopt");
    expect(choose(v(1), siteAt(2), { assigned: ASSIGNED }).do).toBe("nothing");
    // Without the last report, the hub still names the hotfix that the site has since left.
    const hasLeft = siteAt(2, {}, { marks: { pair: hotfix.pair, floor: [1, 0] } });
    expect(choose(hotfix, hasLeft, { assigned: ASSIGNED }).do).toBe("nothing");
  });

  it("takes a site from a hotfix through a step that was published before it", () => {
    const hotfix = { ...revision(3), version: "1.1.1" };
    const site = siteAt(3, { running: hotfix, committed: hotfix });
    const choice = choose(v(4, 2), site, { others: [v(2)], assigned: ASSIGNED });
    if (choice.do !== "adopt") throw new Error(choice.why);
    const left = remainingSteps({ ...choice.adoption, id: "", against: null }, site.state);
    expect(left.map(({ digest, back = false }) => [digest, back])).toEqual([
      ["d2", true],
      ["d4", false],
    ]);
  });

  it("rolls back, but not past an irreversible phase", () => {
    const assigned = { ...ASSIGNED, back: true };
    expect(choose(v(1), siteAt(2), { assigned })).toMatchObject({ do: "adopt", adoption: { back: true } });
    const stuck = siteAt(1, { running: revision(2), state: "stuck", passed: { ...v(2), phase: "migrate" } });
    expect(choose(v(1), stuck, { assigned })).toMatchObject({
      do: "refuse",
      why: expect.stringContaining("--back pos"),
    });
  });
});

it.each([
  [
    "the committed version",
    siteAt(2, { running: revision(3), state: "stuck", previous: revision(1) }),
    "1.2.0",
    "adopt",
  ],
  ["the previous version", siteAt(2, { previous: revision(1) }), "1.1.0", "adopt"],
  ["no version that the site has just left", siteAt(1, { previous: revision(2) }), "1.1.0", "refuse"],
  ["no older record of the same version", siteAt(2, { previous: { ...revision(2), record: 1 } }), "1.2.0", "refuse"],
  ["nowhere from the first version", siteAt(1), "1.1.0", "refuse"],
])("a person goes back to %s", (_title, site, version, what) => {
  expect(chooseRollback(site)).toMatchObject({ do: what, version });
});

describe("a drive from a hub that does not know what the site runs", () => {
  const item = (minor: number, more: object = {}) => ({
    bundle: "pos",
    versions: [{ ...v(minor), values: {} }],
    record: 2,
    back: false,
    ...more,
  });
  const read = (drive: Partial<DriveAssignment>, site: SiteBundle) => {
    const { choices, remembered } = driveChoices(
      { writtenAt: ASSIGNED.writtenAt, lastSet: [1, 0], stored: { report: 0, event: 0 }, items: [], ...drive },
      {
        adoptions: new Map(site.lastAdoption ? [["pos", site.lastAdoption]] : []),
        lastSet: null,
        siteBundle: () => site,
        verified: (_bundle, digest) => [v(Number(digest.slice(1)))],
      },
    );
    return { choice: choices.get("pos"), lastAdoption: remembered.get("pos") };
  };
  const bundles = [{ bundle: "pos", stopped: ["d2"] }];
  const rollback = { items: [item(1, { back: true, backFrom: [{ digest: "d2", record: 2 }] })], bundles };

  it("takes back the reverted version, but no hotfix and no password", () => {
    expect(read(rollback, siteAt(2)).choice).toMatchObject({ adoption: { digest: "d1", back: true } });
    expect(read(rollback, siteAt(3)).choice).toMatchObject({ do: "nothing" });
    expect(read(rollback, siteAt(1, { running: { ...revision(1), record: 5 } })).choice).toMatchObject({
      adoption: { record: 5 },
    });
  });

  it("brings a new password to a site that keeps a higher version", () => {
    const drive = { items: [item(1, { record: 5 })], bundles: [{ bundle: "pos", record: 5, stopped: [] }] };
    expect(read(drive, siteAt(3)).choice).toMatchObject({ adoption: { digest: "d3", record: 5 } });
  });

  it("keeps an older drive from installing a reverted version, but not a newer drive", () => {
    const site = siteAt(1, {}, { lastAdoption: read({ bundles }, siteAt(1)).lastAdoption });
    const older = "2026-11-01T10:00:00Z";
    expect(read({ items: [item(2)], writtenAt: older }, site)).toMatchObject({
      choice: { do: "refuse" },
      lastAdoption: undefined,
    });
    expect(read({ items: [item(3)], writtenAt: older }, site).choice?.do).toBe("adopt");
    expect(read({ items: [item(2)], writtenAt: "2026-11-03T10:00:00Z" }, site).choice?.do).toBe("adopt");
  });

  it("withdraws a reverted version that still waits for its owner", () => {
    const lastAdoption = { digest: "d2", id: "", against: null };
    expect(read({ bundles }, siteAt(1, {}, { lastAdoption })).lastAdoption).toMatchObject({ digest: "d1" });
  });

  it("says so if the site stays on a reverted version", () => {
    expect(read({ bundles }, siteAt(2)).choice).toMatchObject({ why: expect.stringContaining("was reverted") });
  });
});
