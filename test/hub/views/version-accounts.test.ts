import { expect, test } from "vitest";
import { unsentRevertedStatuses } from "../../../hub/features/commit-status/reverted-status.ts";
import type { CommitStatus } from "../../../hub/store/store.ts";
import { bundleDetails } from "../../../hub/views/bundles/bundle-details.ts";
import { versionBefore } from "../../../hub/views/bundles/version-changes.ts";
import { runViews } from "../../../hub/views/fleet/fleet-view.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import { rolloutPage } from "../../../hub/views/pages/run-page.ts";
import { searchSites } from "../../../hub/views/pages/site-search.ts";
import { allRuns, type HubPort } from "../../../hub/views/snapshot.ts";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { revertHeadline } from "../../../shared/texts/revert-text.ts";
import { runHeadline } from "../../../shared/texts/run-headline.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";

/** Each line has a version, what became of it, and the number of its sites. */
function accounts(hub: HubPort): string[] {
  const versions = bundleDetails("pos", hub.read(), new Map())?.versions ?? [];
  return versions.flatMap(({ version, rollouts = [], sites }) =>
    rollouts.map(({ state, who }) => `${version} ${state}${who === undefined ? "" : ` by ${who}`} ${sites.count}`),
  );
}

function baseOfLastRun(lab: ShopLab): string | undefined {
  const snapshot = lab.hub.read();
  const last = snapshot.runs.at(-1);
  return last && versionBefore(last.run, snapshot)?.version;
}

function momentOf({ hub }: ShopLab): FleetMoment {
  return new FleetMoment({ hub, joins: { summary: () => null }, connections: () => new Map() });
}

async function revertTo(lab: ShopLab, to: string): Promise<void> {
  await lab.hub.revert({ bundle: "pos", to, who: "ada", reason: "wrong prices" });
  await lab.pass(10);
}

test("a version is rolling, replaced, stable and outdated in turn", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  expect(accounts(lab.hub)).toEqual(["1.1.0 rolling 1", "1.0.0 stable 3"]);
  await lab.release("1.2.0");
  expect(accounts(lab.hub)).toEqual(["1.2.0 stable 4", "1.1.0 replaced 0", "1.0.0 outdated 0"]);
  expect(baseOfLastRun(lab)).toBe("1.0.0");
  await lab.release("1.3.0", SOAKING);
  await lab.ask("abort", "pos-4");
  expect(accounts(lab.hub)[0]).toMatch(/^1.3.0 aborted by \w+ 1$/);
  expect(baseOfLastRun(lab)).toBe("1.2.0");
});

test("a revert marks each version that it passes, also in the runs of these versions", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  await revertTo(lab, "1.0.0");
  const expected = ["1.2.0 reverted by ada 0", "1.1.0 reverted by ada 0", "1.0.0 stable 4"];
  expect(accounts(lab.hub)).toEqual(expected);
  const chart = bundleDetails("pos", lab.hub.read(), new Map())?.history.versions;
  expect(chart?.map(({ hasFailed }) => hasFailed)).toEqual([undefined, true, true]);
  expect(chart?.map(({ stopped }) => stopped)).toEqual([undefined, "reverted", "reverted"]);
  expect(bundleDetails("pos", lab.hub.read(), new Map())?.delivery.changeFailureRatio).toBe(2 / 3);
  expect(lab.view("pos-2")).toMatchObject({
    wasReverted: true,
    words: expect.stringContaining("Later, 1.1.0 was reverted by ada: wrong prices"),
  });

  await lab.release("1.3.0");
  expect(baseOfLastRun(lab)).toBe("1.0.0");
  expect(revertHeadline({ ...lab.hub.previewRevert({ bundle: "pos" }), git: null })).toBe(
    "This reverts pos 1.3.0 to 1.0.0 in rollout pos.",
  );
});

test("the commit of a version that a revert passes does not stay green, until the version returns", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.release("1.2.0");
  const sent = new Map<string, CommitStatus>();
  const send = (): unknown[] => {
    const statuses = unsentRevertedStatuses(lab.hub.read(), sent);
    for (const status of statuses) sent.set(status.rollout, status);
    return statuses;
  };
  const passed = { rollout: "pos/reverted", commit: lab.run("pos-2").run.commit, merges: [] };
  expect(send()).toEqual([]);
  await revertTo(lab, "1.0.0");
  expect(send()).toEqual([{ ...passed, state: "failure", words: "Reverted by ada: wrong prices" }]);
  expect(send()).toEqual([]);
  await lab.release("1.1.0");
  await lab.ask("start", lab.hub.read().runs.at(-1)?.run.id ?? "");
  expect(accounts(lab.hub)).toContain("1.1.0 stable 4");
  expect(send()).toContainEqual(expect.objectContaining({ ...passed, state: "success" }));
});

test("sites that a person has rolled back have not failed, also after the next release", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await revertTo(lab, "1.0.0");
  await lab.release("1.2.0");
  const snapshot = await lab.hub.readWithArchived(({ id }) => id === "pos-2");
  const run = runViews(allRuns(snapshot), snapshot).find(({ id }) => id === "pos-2") as RunView;
  expect(runHeadline(run)).toEqual({ text: "1.1.0 was reverted, and now runs at 0 of 4 sites.", tone: "warn" });
});

test("a limited role gets the same fates, and counts that say that they are partial", async () => {
  const lab = await ShopLab.running();
  for (const version of ["1.1.0", "1.2.0", "1.3.0"]) await lab.release(version);
  await revertTo(lab, "1.1.0");
  const { labels = {} } = lab.hub.read().members[0] ?? {};
  const limited = limitedHub(lab.hub, [{ roles: ["viewer"], sites: labels }]);
  const withoutCounts = (lines: string[]) => lines.map((line) => line.replace(/ \d+$/, ""));
  expect(withoutCounts(accounts(limited))).toEqual(withoutCounts(accounts(lab.hub)));
  expect(bundleDetails("pos", limited.read(), new Map())?.isPartial).toBe(true);
});

test("after a run of site records, a revert is shown under its version, and the page follows it", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.hub.act({ run: "pos-2", verb: "start", recordsOnly: true, ...BY_ADA });
  await lab.pass(8);
  expect(accounts(lab.hub)[0]).toBe("1.1.0 stable 4");
  await revertTo(lab, "1.0.0");
  expect(accounts(lab.hub)).toEqual(["1.1.0 reverted by ada 0", "1.0.0 stable 4"]);
  expect(lab.view("pos-3")?.versionWasReverted).toBe(true);
  const { run } = rolloutPage(momentOf(lab), { name: "pos" });
  expect([run?.run.id, run?.headline?.text]).toEqual(["pos-2", "1.1.0 was reverted, and now runs at 0 of 4 sites."]);
});

test("a site that runs the version counts as updated while a paused run has other values for it", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.ask("pause", "pos-2");
  const snapshot = lab.hub.read();
  const runs = snapshot.runs.map((seen) => {
    const progress = seen.run.sites.get("s-1");
    const sites = seen.run.sites.with(progress ? [["s-1", { ...progress, outcome: "pending" }]] : []);
    return { ...seen, run: { ...seen.run, sites } };
  });
  const changed = { ...snapshot, runs };
  expect(runHeadline(runViews(allRuns(changed), changed).at(-1) as RunView)?.text).toBe("1 of 4 sites is updated.");
});

test("the search takes states, label selectors and whole versions", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.disconnect("s-4");
  const found = (text: string): string =>
    searchSites(momentOf(lab), text)
      .map(({ id }) => id)
      .toSorted()
      .join();
  const searches = ["ring!=shop", "ring in (lab, shop) offline", "ring=shop,!closed healthy", "pos@1.1.0", "ring=sho"];
  expect(searches.map(found)).toEqual(["s-1", "s-4", "s-2,s-3", "s-1", ""]);
});
