/** In an incident several people work at once, and each of them acts on what they saw before. */
import { describe, expect, test } from "vitest";
import { VersionAccounts } from "../../../hub/views/bundles/version-accounts.ts";
import { revertResult } from "../../../shared/texts/revert-text.ts";
import { ShopLab, SOAKING } from "../views/shop-lab.ts";

const ADA = { who: "ada", reason: "fixed" };
const GRACE = { who: "grace", reason: "do not resume" };
const OUTDATED = { code: "usage", message: expect.stringContaining("since you looked") };

async function soaking(): Promise<ShopLab> {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  return lab;
}

async function lastAudited(lab: ShopLab) {
  return (await lab.store.audit({ limit: 1 }))[0];
}

describe("a command for a run", () => {
  test.each(["resume", "promote"] as const)("%s leaves a pause that began after the person looked", async (verb) => {
    const lab = await soaking();
    await lab.hub.act({ run: "pos-2", verb: "pause", who: "ada", reason: "odd" });
    const command = { run: "pos-2", verb, wave: "lab", ...ADA, seen: lab.view("pos-2")?.stateId };
    await lab.hub.act({ run: "pos-2", verb: "pause", ...GRACE });
    await expect(lab.hub.act(command)).rejects.toMatchObject(OUTDATED);
    expect(lab.view("pos-2")?.words).toContain("do not resume");

    const { ended } = await lab.hub.act({ ...command, seen: lab.view("pos-2")?.stateId });
    expect(ended).toEqual(["the pause by ada: odd", "the pause by grace: do not resume"]);
    expect(await lastAudited(lab)).toMatchObject({ action: verb, after: { ended } });
    expect(lab.view("pos-2")?.phase).not.toBe("paused");
  });

  test("a limited role learns which pause it has ended, but not what the pause says about others", async () => {
    const lab = await ShopLab.running();
    lab.site("s-1").sick.add("1.1.0");
    await lab.release("1.1.0", SOAKING);
    await lab.pass(90);
    const { ended } = await lab.hub.act({ run: "pos-2", verb: "resume", ...ADA, isLimited: true });
    expect(ended).toEqual([expect.stringMatching(/^the pause because [a-z]/)]);
    expect(ended?.join()).not.toMatch(/s-1|"lab"/);
  });

  test("progress is no change, and a pause or an abort is never outdated", async () => {
    const lab = await soaking();
    const seen = lab.view("pos-2")?.stateId;
    await lab.pass(30);
    expect(lab.view("pos-2")?.stateId).toBe(seen);
    await lab.hub.act({ run: "pos-2", verb: "pause", ...GRACE });
    await lab.hub.act({ run: "pos-2", verb: "pause", ...ADA, seen });
    await lab.hub.act({ run: "pos-2", verb: "abort", ...ADA, seen });
    expect(lab.view("pos-2")?.phase).toBe("aborted");
  });

  test("a request whose answer was lost is a repetition, and not outdated", async () => {
    const lab = await soaking();
    await lab.hub.act({ run: "pos-2", verb: "pause", ...GRACE });
    const command = { run: "pos-2", verb: "resume", ...ADA, id: "a", seen: lab.view("pos-2")?.stateId } as const;
    await lab.hub.act(command);
    const again = await lab.hub.act(command);
    expect([again.isRepeated, again.ended]).toEqual([true, undefined]);
  });
});

describe("a resume of the fleet", () => {
  const FIRST = { who: "ada", reason: "odd" };

  test("leaves a pause that began after the person looked, and names it", async () => {
    const lab = await soaking();
    await lab.hub.actOnFleet({ verb: "pause", ...FIRST });
    await lab.hub.actOnFleet({ verb: "pause", ...GRACE });
    await expect(lab.hub.actOnFleet({ verb: "resume", ...ADA, pauses: [FIRST] })).rejects.toThrow(
      "a pause by grace: do not resume",
    );
    expect(lab.fleet().paused?.by).toEqual([FIRST, GRACE]);
    const { ended } = await lab.hub.actOnFleet({ verb: "resume", ...ADA, pauses: [FIRST, GRACE] });
    expect(ended).toEqual(["the pause by ada: odd", "the pause by grace: do not resume"]);
    expect(await lastAudited(lab)).toMatchObject({ target: "fleet", after: { ended } });
  });

  test("does not end a freeze in place of a pause that somebody else has ended", async () => {
    const lab = await soaking();
    await lab.hub.actOnFleet({ verb: "pause", who: "kim", reason: "sale", until: lab.clock.now() + 3_600_000 });
    await lab.hub.actOnFleet({ verb: "pause", ...FIRST });
    const pauses = lab.fleet().paused?.by;
    await lab.hub.actOnFleet({ verb: "resume", who: "grace", reason: "fine" });
    await expect(lab.hub.actOnFleet({ verb: "resume", ...ADA, pauses })).rejects.toMatchObject(OUTDATED);
    expect(lab.fleet().freezes).toHaveLength(1);
  });

  test("cancels only the freezes that the person saw", async () => {
    const lab = await soaking();
    const from = lab.clock.now() + 3_600_000;
    const dates = { from, until: from + 3_600_000 };
    await lab.hub.actOnFleet({ verb: "pause", ...FIRST, ...dates });
    await lab.hub.actOnFleet({ verb: "pause", ...GRACE, ...dates });
    const cancel = { verb: "resume", ...ADA, freeze: from } as const;
    await expect(lab.hub.actOnFleet({ ...cancel, pauses: [FIRST] })).rejects.toThrow(
      /since you looked.*by grace: do not resume/,
    );
    expect(lab.fleet().freezes).toMatchObject([FIRST, GRACE]);

    const { cancelled } = await lab.hub.actOnFleet({ ...cancel, pauses: [FIRST, GRACE] });
    expect(cancelled).toMatchObject([FIRST, GRACE]);
    expect(lab.fleet().freezes).toEqual([]);
  });

  test("does not cancel a freeze in place of one that somebody else has cancelled", async () => {
    const lab = await soaking();
    const from = lab.clock.now() + 3_600_000;
    await lab.hub.actOnFleet({ verb: "pause", ...FIRST, from, until: from + 3_600_000 });
    await lab.hub.actOnFleet({ verb: "resume", who: "kim", reason: "moved", freeze: from });
    await lab.hub.actOnFleet({ verb: "pause", ...GRACE, from: from - 60_000, until: from + 60_000 });
    const cancel = { verb: "resume", ...ADA, freeze: from, pauses: [FIRST] } as const;
    await expect(lab.hub.actOnFleet(cancel)).rejects.toMatchObject(OUTDATED);
    expect(lab.fleet().freezes).toMatchObject([GRACE]);
  });

  test("with another id is a new request, although it has the same reason", async () => {
    const lab = await soaking();
    for (const id of ["a", "b"]) {
      await lab.hub.actOnFleet({ verb: "pause", ...GRACE });
      expect(await lab.hub.actOnFleet({ verb: "resume", ...ADA, id })).toMatchObject({ runs: ["pos-2"] });
    }
  });

  test("names all that still holds a run", async () => {
    const lab = await soaking();
    await lab.hub.act({ run: "pos-2", verb: "pause", ...FIRST });
    await lab.hub.act({ run: "pos-2", verb: "pause", ...GRACE });
    await lab.hub.actOnFleet({ verb: "pause", who: "kim", reason: "audit" });
    const { left } = await lab.hub.actOnFleet({ verb: "resume", ...ADA });
    expect(left).toEqual([{ run: "pos-2", why: "by ada: odd, and by grace: do not resume" }]);
  });
});

describe("a revert", () => {
  test("does not cover a version that was released after the person looked", async () => {
    const lab = await ShopLab.running();
    await lab.release("1.1.0");
    const { to, stateId: seen } = lab.hub.previewRevert({ bundle: "pos" });
    await lab.release("1.2.0");
    const command = { bundle: "pos", to: to ?? undefined, ...ADA, seen };
    await expect(lab.hub.revert(command)).rejects.toThrow("would now cover 1.1.0, 1.2.0");
    await lab.pass(15);
    expect(lab.site("s-1").version("pos")).toBe("1.2.0");
    await lab.hub.revert({ ...command, seen: lab.hub.previewRevert({ bundle: "pos", to: "1.0.0" }).stateId });
    await lab.pass(15);
    expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  });

  test("that goes further keeps who reverted the newer version, why and when", async () => {
    const lab = await ShopLab.running();
    await lab.release("1.1.0");
    await lab.release("1.2.0");
    const firstAt = lab.clock.now();
    await lab.hub.revert({ bundle: "pos", who: "ada", reason: "wrong VAT" });
    await lab.pass(15);
    const secondAt = lab.clock.now();
    await lab.hub.revert({ bundle: "pos", to: "1.0.0", who: "grace", reason: "slow" });
    await lab.pass(15);
    const fates = new VersionAccounts(lab.hub.read()).fatesIn("pos", "pos");
    expect(Object.fromEntries(fates.map(({ run, stop }) => [run.target.version, stop]))).toEqual({
      "1.2.0": { who: "ada", reason: "wrong VAT", at: firstAt },
      "1.1.0": { who: "grace", reason: "slow", at: secondAt },
    });
    expect(lab.view("pos-3")?.words).toMatch(/^Reverted by ada: wrong VAT/);
    expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  });

  test("says that it is incomplete if no site can roll back", async () => {
    const lab = await ShopLab.running();
    const result = revertResult({ ...(await lab.hub.revert({ bundle: "pos", ...ADA })), git: null });
    expect(result).toMatch(/^The revert is incomplete, because 4 sites/);
    expect(result).not.toContain("has begun");
  });

  test("of a site goes only to the version that the person saw", async () => {
    const lab = await ShopLab.running();
    await lab.release("1.1.0");
    await lab.release("1.2.0");
    const command = { site: "s-1", verb: "revert", bundles: ["pos"], ...ADA } as const;
    await expect(lab.hub.actOnSite({ ...command, to: "1.0.0" })).rejects.toThrow("would now roll back to 1.1.0");
    await expect(lab.hub.actOnSite({ ...command, to: "1.1.0" })).resolves.toContain("from 1.2.0 to 1.1.0");
  });
});

test("a site keeps the holds of all people, and a release ends only those that the person saw", async () => {
  const lab = await ShopLab.running();
  await lab.hub.actOnSite({ site: "s-1", verb: "hold", who: "ada", reason: "stock-taking" });
  const release = { site: "s-1", verb: "release", ...ADA, seenAt: lab.clock.now() } as const;
  await lab.pass(2);
  await lab.hub.actOnSite({ site: "s-1", verb: "hold", who: "grace", reason: "new disk" });
  await expect(lab.hub.actOnSite(release)).rejects.toThrow(/grace has held s-1 since you looked.*new disk/);
  expect(lab.row("s-1")?.held).toBe("stock-taking (ada, at the hub); new disk (grace, at the hub)");
  await expect(lab.hub.actOnSite({ ...release, seenAt: lab.clock.now() })).resolves.toMatch(/by ada.*by grace/);
  expect(lab.row("s-1")?.held).toBeNull();
});
