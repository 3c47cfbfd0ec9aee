import { expect, test } from "vitest";
import { statusLines } from "../../cli/commands/fleet/status-text.ts";
import type { FleetView, RunView } from "../../shared/contract/api/fleet.ts";
import { statusOf } from "../../shared/findings/status/fleet-status.ts";
import { runHeadline } from "../../shared/texts/run-headline.ts";
import { BY_ADA, ShopLab, SOAKING } from "../hub/views/shop-lab.ts";
import { show } from "../promises/terminal.ts";

async function status(lab: ShopLab): Promise<string> {
  return (await show(lab.hub)).fleet;
}

function textOf(fleet: FleetView, columns?: number): string {
  return statusLines(statusOf(fleet), [], columns === undefined ? undefined : { columns, hasColour: false }).join("\n");
}

/** An entry is a line with a mark, together with the lines that are indented under it. */
function entriesOf(text: string): string[] {
  return text.match(/^[✗!·] .*(\n {4}.*)*/gm) ?? [];
}

async function pausedByFailure(): Promise<ShopLab> {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0", SOAKING);
  return lab;
}

test("a fleet without trouble needs two lines and a row for its bundle", async () => {
  expect((await status(await ShopLab.running())).split("\n")).toEqual([
    "shops: Nothing needs you.",
    "4 sites: 4 healthy",
    "",
    "pos  1.0.0  done",
  ]);
});

test("the headline does not call a fleet well whose sites cannot roll back", async () => {
  const lab = await ShopLab.running();
  await lab.ask("revert", "pos-1");
  const text = await status(lab);
  expect(text).toMatch(/^shops: 4 sites cannot roll back from pos 1.0.0, .*\n4 sites: 4 cannot roll back\n/);
  expect(entriesOf(text)).toEqual([expect.stringMatching(/: s-1, s-2, s-3, s-4\n.*release a fix$/)]);
});

test("a cause is named once, and a site that is behind because of it gets no second entry", async () => {
  const lab = await ShopLab.running();
  for (const site of ["s-2", "s-3"]) await lab.hub.actOnSite({ site, verb: "hold", ...BY_ADA });
  await lab.disconnect("s-4");
  await lab.release("1.1.0", { quorum: "10%" });
  expect(entriesOf(await status(lab))).toEqual([
    expect.stringMatching(/^! 2 sites are held from the hub \(for 15 s\): s-2, s-3\n {4}wrong prices/),
    "· 1 site is behind in rollout pos\n    s-4: runs pos 1.0.0 instead of 1.1.0, because it is offline",
  ]);
});

test("the sites whose failures have paused a run are listed under it, with the safe step first", async () => {
  const lab = await pausedByFailure();
  const text = await status(lab);
  expect(text).toMatch(/^shops: pos 1.1.0 is paused\.\n4 sites: 3 healthy, 1 rolled back\n/);
  expect(entriesOf(text).map((entry) => entry.split("\n"))).toEqual([
    [
      "✗ pos 1.1.0 is paused, because it failed at 1 of 1 sites in wave lab (for 10 s)",
      "    1 site has rolled back from pos 1.1.0 to 1.0.0: s-1",
      "      the objects did not become healthy",
      expect.stringMatching(/^ {4}Release a fix, or run `skerry revert pos/),
    ],
  ]);
  expect(lab.attention()[0]?.steps[0]).toEqual({ kind: "run", verb: "revert", run: "pos-2" });
});

test("the count of a paused run includes the sites that have failed since the pause", async () => {
  const lab = await pausedByFailure();
  const fleet = lab.fleet();
  const late = { site: "s-2", outcome: "timedOut", since: fleet.now, code: "unhealthy" } as const;
  const runs = fleet.runs.map((run) => ({
    ...run,
    waves: run.waves.map((wave) => ({ ...wave, sites: [...wave.sites, late] })),
  }));
  expect(textOf({ ...fleet, runs })).toContain("failed at 2 of 2 sites in wave lab");
});

test("a freeze leaves the entry of a failed run as it is, and both name the same failure", async () => {
  const lab = await pausedByFailure();
  const [before] = entriesOf(await status(lab));
  const { left } = await lab.hub.actOnFleet({ verb: "pause", ...BY_ADA, until: Date.parse("2027-01-04T00:00:00Z") });
  expect(entriesOf(await status(lab))).toContain(before);
  // The count from the moment of the pause may be out of date, so the answer has none.
  expect(left).toEqual([{ run: "pos-2", why: 'because too many sites failed in wave "lab"' }]);
});

test("the sentence and the headline of a run both count a site that has become unhealthy as updated", async () => {
  const lab = await ShopLab.running();
  lab.site("s-2").sick.add("1.0.0");
  await lab.pass(70);
  expect(lab.view("pos-1")?.words).toMatch(/^Completed: 4 of 4 sites are updated\./);
  expect(runHeadline(lab.view("pos-1") as RunView)?.text).toBe(
    "4 of 4 sites are updated, and pos is unhealthy at s-2.",
  );
});

test("another cause at such a site has an entry of its own", async () => {
  const lab = await pausedByFailure();
  await lab.hub.actOnSite({ site: "s-1", verb: "hold", ...BY_ADA });
  expect(entriesOf(await status(lab))).toEqual([
    expect.stringMatching(/^✗ pos 1.1.0 is paused/),
    expect.stringMatching(/^! 1 site is held from the hub .*: s-1\n/),
  ]);
});

test("all sites with a conflict are listed under their run", async () => {
  const lab = await ShopLab.running();
  for (const site of lab.sites.values()) site.conflict = { message: "it belongs to bundle till", isTemporary: false };
  await lab.release("1.1.0");
  expect(entriesOf(await status(lab))).toEqual([
    expect.stringMatching(/^✗ pos 1.1.0 conflicts with another bundle.*: s-1, s-2, s-3, s-4\n.*belongs to/s),
  ]);
});

test("two rollouts of one bundle can be told apart", async () => {
  const lab = await ShopLab.open();
  const files = (version: string) => ({
    lab: { version, sites: { ring: "lab" } },
    shops: { version, sites: { ring: "shop" } },
  });
  await lab.push(files("1.0.0"));
  for (const site of ["s-1", "s-2"]) lab.site(site).sick.add("1.1.0");
  // A run that was under way would pause for the failure of the other one.
  await lab.push({ ...files("1.1.0"), shops: files("1.0.0").shops });
  await lab.push(files("1.1.0"));
  expect(entriesOf(await status(lab))).toEqual([
    expect.stringMatching(/^✗ pos 1.1.0 is paused in rollout lab,.*: s-1\n.*paused in rollout shops,.*: s-2\n/s),
  ]);
});

test("a failure comes before the warning about a deleted file that names the same site", async () => {
  const lab = await pausedByFailure();
  await lab.push({});
  expect(entriesOf(await status(lab))).toEqual([
    expect.stringMatching(/^✗ pos 1.1.0 is paused/),
    expect.stringMatching(/^! Rollout pos has no file, but still serves 4 sites/),
  ]);
});

test("a restored hub gives its reason once, however many rollouts it has paused", async () => {
  const lab = await ShopLab.open();
  await lab.push({
    lab: { version: "1.0.0", sites: { ring: "lab" } },
    shops: { version: "1.0.0", sites: { ring: "shop" } },
  });
  await lab.kill();
  await lab.copyStore()(true);
  await lab.start();
  await lab.pass(8);
  const text = await status(lab);
  expect(text.match(/may have been lost/g)).toHaveLength(1);
  expect(entriesOf(text)).toEqual([expect.stringMatching(/is paused in rollout lab\n.*is paused in rollout shops\n/)]);
});

test("a site that has paused the runs of two bundles is listed under each of them", async () => {
  const lab = await ShopLab.open();
  for (const seq of [1, 2])
    lab.repository.commit("bundles/pos-menu", lab.bundleFiles(seq, { name: "pos-menu" }), `menu ${seq}`);
  const files = (version: string) => ({ pos: { version }, menu: { bundle: "pos-menu", version } });
  await lab.push(files("1.0.0"));
  lab.site("s-1").sick.add("1.1.0");
  await lab.push(files("1.1.0"));
  expect(entriesOf(await status(lab)).toSorted()).toEqual([
    expect.stringMatching(/^✗ pos 1.1.0 is paused.*\n.*rolled back from pos 1.1.0 to 1.0.0: s-1/),
    expect.stringMatching(/^✗ pos-menu 1.1.0 is paused.*\n.*rolled back from pos-menu 1.1.0 to 1.0.0: s-1/),
  ]);
});

test.each([60, 80])("the status fits a terminal of %i columns, and breaks no command", async (columns) => {
  const text = textOf((await pausedByFailure()).fleet(), columns);
  expect(text.split("\n").filter((line) => line.length > columns)).toEqual([]);
  expect(text).toContain("`skerry revert pos --reason TEXT`");
});

test("a cause and a state of a newer hub are shown, although this program does not know them", async () => {
  const fleet = (await ShopLab.running()).fleet();
  const findings = [{ cause: "flooded", site: "s-1", words: "water in the rack" }];
  const sites = fleet.sites.map((site) => (site.id === "s-1" ? { ...site, state: "wet", findings } : site));
  expect(textOf({ ...fleet, sites })).toMatch(
    /1 unknown\n\n! 1 site has the problem "flooded": s-1\n +water in the rack/,
  );
});
