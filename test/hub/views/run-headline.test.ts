import { expect, test } from "vitest";
import { runDetails } from "../../../cli/commands/rollout/output.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { runVersion, standingText } from "../../../shared/texts/labels.ts";
import { otherTrouble, runCounts, runHeadline } from "../../../shared/texts/run-headline.ts";
import { ShopLab, SOAKING } from "./shop-lab.ts";

/** Returns the last run as it looks if this bundle is unhealthy at s-2. */
function withUnhealthy(lab: ShopLab, bundle: string): RunView {
  const snapshot = lab.hub.read();
  const members = snapshot.members.map((member) => {
    const { report } = member.site;
    const [item] = report?.body.items ?? [];
    if (member.id !== "s-2" || report === null || item === undefined) return member;
    const broken = { ...item, bundle, healthyFor: 0, objects: { total: 2, healthy: 1, drifted: 0 } };
    const items = bundle === item.bundle ? [broken] : [item, broken];
    return { ...member, site: { ...member.site, report: { ...report, body: { ...report.body, items } } } };
  });
  return fleetView({ ...snapshot, members }).runs.at(-1) as RunView;
}

test("a run's headline is about its own bundle, and other trouble is a remark that names its bundle", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.disconnect("s-4");
  const other = withUnhealthy(lab, "pos-cameras");
  expect(runHeadline(other)).toEqual({ text: "1 of 4 sites is updated.", tone: "good" });
  expect(otherTrouble(other)).toBe(
    "Apart from this rollout, pos-cameras is unhealthy at s-2; 1 of its sites is offline.",
  );
  expect(runHeadline(withUnhealthy(lab, "pos"))).toEqual({
    text: "1 of 4 sites is updated, and pos is unhealthy at s-2, which this run has not reached.",
    tone: "warn",
  });
  lab.site("s-1").sick.add("1.1.0");
  await lab.pass(2);
  expect(runHeadline(withUnhealthy(lab, "pos"))).toEqual({
    text: "1 of 4 sites is updated, and pos is unhealthy at s-1, s-2.",
    tone: "bad",
  });
});

test("a run does not take the silence of its sites for health", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  expect(lab.view("pos-2")?.words).toContain("is updated and healthy");
  for (const id of lab.sites.keys()) await lab.disconnect(id);
  expect(lab.view("pos-2")?.words).not.toContain("healthy");
  expect(runHeadline(lab.view("pos-2") as RunView)?.tone).toBe("none");
});

test("the headline of a run with a failure is not green, also if the site has rolled back", async () => {
  const lab = await ShopLab.running();
  lab.site("s-2").sick.add("1.1.0");
  await lab.release("1.1.0", { waves: [{ name: "rest", success: "50%" }], failure: { over: "50%" } });
  expect(runHeadline(lab.view("pos-2") as RunView)).toEqual({
    text: "3 of 4 sites are updated, and 1 has failed.",
    tone: "warn",
  });
});

test("a site that is unhealthy counts as updated, but not after it has rolled back", async () => {
  const lab = await ShopLab.running();
  const updatedIfUnhealthy = (): number => {
    const run = lab.view("pos-2") as RunView;
    const waves = run.waves.map((wave) => ({
      ...wave,
      sites: wave.sites.map((site) => ({ ...site, outcome: "verifying" as const, note: "unhealthy" })),
    }));
    return runCounts({ ...run, waves }).done;
  };
  await lab.release("1.1.0");
  expect(updatedIfUnhealthy()).toBe(4);
  await lab.ask("revert", "pos-2");
  expect(updatedIfUnhealthy()).toBe(0);
});

test("a soak is shown in the units that people use", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", {
    site: { reportEvery: "5m" },
    waves: [
      { name: "lab", take: 1, soak: "2h" },
      { name: "rest", soak: "1d" },
    ],
  });
  lab.clock.advance(8 * 60_000);
  await lab.pass(10);
  const text = runDetails(lab.view("pos-2") as RunView, null, lab.clock.now()).join("\n");
  expect(text).toContain('Wave "lab" has soaked for 8 min of 2 h.');
  expect(text).toMatch(/100% healthy for 2 h\n.*100% healthy for 24 h\n/);
});

test("a completed run waits for no site, and neither does a reverted one", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0");
  expect(lab.view("pos-2")?.words).toBe(
    "Completed: 3 of 4 sites are updated. s-4 is offline, and gets 1.1.0 when it connects.",
  );
  await lab.disconnect("s-3");
  await lab.ask("revert", "pos-2");
  expect(lab.view("pos-2")).toMatchObject({
    phase: "reverted",
    words: expect.stringContaining("s-3 (offline) has not rolled back yet."),
    next: expect.stringContaining("rollouts/pos.yaml can stay as it is"),
  });
});

test("a removal is called neither a version nor a fix", async () => {
  const lab = await ShopLab.running();
  lab.publish(5, undefined, { remove: true, files: [] });
  const shown = () => {
    const [run, rollout] = [lab.view("pos-2") as RunView, lab.fleet().rollouts[0]];
    return [runVersion(run), rollout && standingText(rollout), ...runDetails(run, null, lab.clock.now())].join("\n");
  };
  await lab.release("1.4.0", SOAKING);
  expect(shown()).toContain("pos is removed from 1 of 4 sites.");
  expect(shown()).not.toMatch(/1\.4\.0|\bfix\b|\bversion\b/);
  await lab.ask("abort", "pos-2");
  expect(shown()).not.toMatch(/1\.4\.0|\bfix\b|\bversion\b/);
  expect((await lab.notices()).join("\n")).not.toContain("1.4.0");
});
