/** A stopped change reaches no site again unless a person has accepted it. */
import { expect, onTestFinished, test } from "vitest";
import { rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import type { CourseView } from "../../../shared/contract/api/promotion.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { checkedStopInputs } from "../../../shared/promotion/stopped-changes.ts";
import { formatWaitingFile } from "../../../shared/promotion/waiting-file.ts";
import { filesOfBundle, signedBundle } from "../../support/fleet.ts";
import { BY_ADA, ShopLab, SOAKING } from "../views/shop-lab.ts";

const DAY = 86_400_000;
const LAB = { sites: { ring: "lab" } };
const SHOPS = { sites: { ring: "shop" } };

/** Publishes 1.`minor`.0. `checked` names the stops that its release knew. */
function publish(lab: ShopLab, minor: number, data: Record<string, string>, checked: string[] = []): void {
  const source = { repo: "fleet", commit: "a".repeat(40), path: "bundles/pos", inputs: checkedStopInputs(checked) };
  const till = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "till", namespace: "shop" }, data };
  const bundle = signedBundle({ seq: minor + 1, floor: [1, 1], source }, [till]);
  lab.repository.commit("bundles/pos", filesOfBundle(bundle), `1.${minor}.0`);
}

/** 1.0.0 is good, 1.1.0 has a wrong rate, and 1.2.0 has that rate and a new image. */
async function shops(): Promise<ShopLab> {
  const lab = new ShopLab();
  onTestFinished(() => lab.end());
  lab.addSite("s-1", { ring: "lab" });
  lab.addSite("s-2", { ring: "shop" });
  publish(lab, 0, { vat: "19", image: "1" });
  publish(lab, 1, { vat: "91", image: "1" });
  publish(lab, 2, { vat: "91", image: "2" });
  await lab.start();
  return lab;
}

async function afterRevert(verb: "revert" | "abort" = "revert"): Promise<ShopLab> {
  const lab = await shops();
  await lab.release("1.0.0");
  await lab.release("1.1.0", SOAKING);
  await lab.ask(verb, "pos-2");
  return lab;
}

/** Both rollouts have completed 1.0.0, and `lab` has then reverted 1.1.0. */
async function afterRevertInLab(): Promise<ShopLab> {
  const lab = await shops();
  await lab.push({ lab: { ...LAB, version: "1.0.0" }, shops: { ...SHOPS, version: "1.0.0" } });
  await lab.push({ lab: { ...LAB, version: "1.1.0" }, shops: { ...SHOPS, version: "1.0.0" } });
  await lab.ask("revert", "lab-2");
  return lab;
}

const versionAt = (lab: ShopLab, site: string): string | undefined => lab.site(site).set?.items[0]?.version;
const holds = (lab: ShopLab, run: string): string[] => lab.run(run).heldBy.map(({ kind }) => kind);
const courseOf = (lab: ShopLab, name = "pos"): CourseView | undefined =>
  rolloutList(lab.hub.read()).rollouts.find((each) => each.name === name)?.course;

test.each(["revert", "abort"] as const)("after `%s`, a version with the same change starts paused", async (verb) => {
  const lab = await afterRevert(verb);
  await lab.release("1.2.0");
  expect(versionAt(lab, "s-2")).toBe("1.0.0");
  expect(versionAt(lab, "s-1")).not.toBe("1.2.0");
  expect(lab.view("pos-3")).toMatchObject({
    phase: "paused",
    words: expect.stringMatching(/1\.2\.0 still has a change of 1\.1\.0.*ConfigMap shop\/till \/data\/vat/),
    next: expect.stringMatching(/out of main.*skerry rollout resume pos/),
  });
});

test("the pause outlasts a restart and an edit of the file", async () => {
  const lab = await afterRevert();
  await lab.release("1.2.0");
  await lab.kill();
  await lab.start();
  await lab.release("1.2.0", { quorum: "60%" });
  expect([holds(lab, "pos-4"), versionAt(lab, "s-2")]).toEqual([["stopped-change"], "1.0.0"]);
});

test("a version without the change needs nobody, and a later one that brings it back is paused", async () => {
  const lab = await afterRevert();
  publish(lab, 3, { vat: "19", image: "2" });
  await lab.release("1.3.0");
  expect(versionAt(lab, "s-2")).toBe("1.3.0");
  publish(lab, 4, { vat: "91", image: "3" });
  await lab.release("1.4.0");
  expect([holds(lab, "pos-4"), versionAt(lab, "s-2")]).toEqual([["stopped-change"], "1.3.0"]);
});

test("after a resume, neither the next run nor the next release asks again", async () => {
  const lab = await afterRevert();
  await lab.release("1.2.0", SOAKING);
  await lab.ask("resume", "pos-3");
  expect([versionAt(lab, "s-1"), courseOf(lab)?.stops]).toEqual(["1.2.0", undefined]);
  publish(lab, 3, { vat: "91", image: "3" });
  await lab.release("1.3.0");
  expect(versionAt(lab, "s-2")).toBe("1.3.0");
});

test("a change that a release has accepted passes, also in the next version, which did not know the stop", async () => {
  const lab = await afterRevert();
  publish(lab, 3, { vat: "91", image: "3" }, ["1.1.0"]);
  publish(lab, 4, { vat: "91", image: "4" });
  await lab.release("1.3.0", SOAKING);
  expect(versionAt(lab, "s-1")).toBe("1.3.0");
  await lab.release("1.4.0");
  expect(versionAt(lab, "s-2")).toBe("1.4.0");
});

test("a release that knew the stop and lacked the change excuses no later version", async () => {
  const lab = await afterRevert();
  publish(lab, 3, { vat: "19", image: "3" }, ["1.1.0"]);
  publish(lab, 4, { vat: "91", image: "4" });
  await lab.release("1.3.0", SOAKING);
  await lab.release("1.4.0");
  expect(holds(lab, "pos-4")).toEqual(["stopped-change"]);
});

test("an emergency waits only for its approvals", async () => {
  const lab = await afterRevert();
  await lab.release("1.2.0", { lane: "emergency" });
  expect(holds(lab, "pos-3")).toEqual(["approval"]);
});

test("a rollback is not paused, although its version has a stopped change", async () => {
  const lab = await shops();
  publish(lab, 3, { vat: "91", image: "3" }, ["1.1.0"]);
  await lab.release("1.0.0");
  await lab.release("1.1.0", SOAKING);
  await lab.ask("revert", "pos-2");
  await lab.release("1.3.0", SOAKING);
  await lab.release("1.2.0", SOAKING);
  await lab.pass(15);
  expect(versionAt(lab, "s-1")).toBe("1.2.0");
});

test("a person who starts the stopped version again is not asked", async () => {
  const lab = await afterRevert();
  await lab.ask("start", "pos-2");
  expect([versionAt(lab, "s-1"), courseOf(lab)?.stops]).toEqual(["1.1.0", undefined]);
});

test("a stop in one rollout guards the others, and one resume answers for all", async () => {
  const lab = await afterRevertInLab();
  expect(courseOf(lab, "shops")?.stops).toEqual([{ version: "1.1.0", good: "1.0.0" }]);
  await lab.push({ lab: { ...LAB, version: "1.2.0" }, shops: { ...SHOPS, version: "1.2.0" } });
  expect([holds(lab, "lab-3"), holds(lab, "shops-2")]).toEqual([["stopped-change"], ["stopped-change"]]);
  await lab.ask("resume", "lab-3");
  expect([versionAt(lab, "s-1"), versionAt(lab, "s-2")]).toEqual(["1.2.0", "1.2.0"]);
});

test("a person with a limited role accepts the change only for their own rollout", async () => {
  const lab = await afterRevertInLab();
  await lab.push({ lab: { ...LAB, version: "1.2.0" }, shops: { ...SHOPS, version: "1.2.0" } });
  await lab.hub.act({ run: "lab-3", verb: "resume", lacksSites: true, ...BY_ADA });
  await lab.pass(8);
  expect([versionAt(lab, "s-1"), versionAt(lab, "s-2")]).toEqual(["1.2.0", "1.0.0"]);
});

test("a run that is under way pauses when another rollout stops a change that it has", async () => {
  const lab = await shops();
  const soaking = { ...SHOPS, version: "1.2.0", waves: [{ name: "all", soak: "1h" }] };
  await lab.push({ lab: { ...LAB, version: "1.0.0" }, shops: { ...SHOPS, version: "1.0.0" } });
  await lab.push({ lab: { ...LAB, version: "1.1.0" }, shops: soaking });
  expect(holds(lab, "shops-2")).toEqual(["soaking"]);
  await lab.ask("revert", "lab-2");
  expect(holds(lab, "shops-2")[0]).toBe("stopped-change");
});

test("a run that an earlier release has started is not paused", async () => {
  const lab = await shops();
  const soaking = { ...SHOPS, version: "1.2.0", waves: [{ name: "all", soak: "1h" }] };
  await lab.push({ lab: { ...LAB, version: "1.0.0" }, shops: { ...SHOPS, version: "1.0.0" } });
  await lab.push({ lab: { ...LAB, version: "1.1.0" }, shops: soaking });
  await lab.kill();
  lab.changeStore("UPDATE runs SET body = json_remove(body, '$.stopChecks')");
  await lab.start();
  await lab.pass(15);
  await lab.ask("revert", "lab-2");
  expect(holds(lab, "shops-2")).toEqual(["soaking"]);
});

test("a waiting version whose turn comes does not lift its own stop", async () => {
  const lab = await afterRevertInLab();
  const file = (settings: object): string => JSON.stringify({ kind: "Rollout/v1", bundle: "pos", ...settings });
  const job = { commit: "b".repeat(40), name: "job", email: "job@example.com", isOfApply: true } as const;
  lab.repository.changed.set("rollouts/shops.yaml", job);
  const files = {
    "rollouts/shops.yaml": file({ ...SHOPS, version: "1.1.0" }),
    "rollouts/shops.waiting.json": formatWaitingFile({ waiting: [], waited: ["1.1.0"] }) ?? "",
  };
  lab.repository.add("main", files, "start the version that waits");
  await lab.pass(15);
  expect([holds(lab, "shops-2"), versionAt(lab, "s-2")]).toEqual([["stopped"], "1.0.0"]);
});

test("a run waits while the stopped version cannot be fetched, and is judged afterwards", async () => {
  const lab = await afterRevert();
  const { source } = lab.repository;
  const { blobs } = source;
  source.blobs = (ref, wanted) => {
    if (ref.version === "1.1.0") throw new AppError("unreachable", "the connection was lost");
    return blobs(ref, wanted);
  };
  await lab.release("1.2.0");
  expect([holds(lab, "pos-3"), versionAt(lab, "s-2")]).toEqual([["comparing"], "1.0.0"]);
  source.blobs = blobs;
  await lab.pass(8);
  expect(holds(lab, "pos-3")).toEqual(["stopped-change"]);
});

test("a run pauses if the files of the stopped version are lost", async () => {
  const lab = await afterRevert();
  const { source } = lab.repository;
  const { blobs } = source;
  source.blobs = (ref, wanted) => {
    if (ref.version === "1.1.0") throw new AppError("not-found", "the version has no such file");
    return blobs(ref, wanted);
  };
  await lab.release("1.2.0");
  expect(lab.view("pos-3")?.words).toMatch(/^Paused because 1\.2\.0 may have a change of 1\.1\.0/);
  await lab.ask("resume", "pos-3");
  expect(versionAt(lab, "s-2")).toBe("1.2.0");
});

test("a stop counts for 90 days, and for longer only while no later version has completed", async () => {
  const lab = await afterRevert();
  const stops = [{ version: "1.1.0", good: "1.0.0" }];
  lab.clock.advance(91 * DAY);
  await lab.pass(8);
  expect(courseOf(lab)?.stops).toEqual(stops);
  publish(lab, 3, { vat: "19", image: "2" });
  await lab.release("1.3.0");
  await lab.pass(15);
  expect(courseOf(lab)).toMatchObject({ state: "completed" });
  expect(courseOf(lab)?.stops).toBeUndefined();
});

test("after a revert in Git, the changes count from the version that the file went back to", async () => {
  const lab = await shops();
  await lab.release("1.0.0");
  for (const version of ["1.1.0", "1.2.0", "1.1.0"]) await lab.release(version, SOAKING);
  expect(courseOf(lab)?.stops).toEqual([{ version: "1.2.0", good: "1.1.0" }]);
});

test("the revert of a run that only changed the file stops no content", async () => {
  const lab = await shops();
  await lab.release("1.0.0");
  await lab.release("1.1.0", LAB);
  await lab.release("1.1.0", { waves: [{ name: "all", soak: "1h" }] });
  await lab.ask("abort", "pos-3");
  expect(courseOf(lab)?.stops).toBeUndefined();
});

test("the trouble of a rollout begins with its pause, and ends with it", async () => {
  const lab = await shops();
  await lab.release("1.0.0");
  await lab.release("1.1.0", SOAKING);
  expect(courseOf(lab)?.troubleSince).toBeUndefined();
  const pausedAt = formatTimestamp(lab.clock.now());
  await lab.ask("pause", "pos-2");
  expect(courseOf(lab)).toMatchObject({ state: "paused", troubleSince: pausedAt });
  await lab.ask("resume", "pos-2");
  expect(courseOf(lab)?.troubleSince).toBeUndefined();
  const revertedAt = formatTimestamp(lab.clock.now());
  await lab.ask("revert", "pos-2");
  expect(courseOf(lab)).toMatchObject({ state: "stopped", troubleSince: revertedAt });
});
