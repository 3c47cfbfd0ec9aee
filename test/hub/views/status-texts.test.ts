import { expect, onTestFinished, test, vi } from "vitest";
import type { CliContext } from "../../../cli/context.ts";
import { printSites } from "../../../cli/inspect/site-table.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import { versionAccounts } from "../../../hub/views/bundles/version-accounts.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { resultOf } from "../../../hub/views/runs/rollout-details.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { SiteRow } from "../../../shared/contract/api/site.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { ZONE_LABEL } from "../../../shared/waves/time-zone.ts";
import { ShopLab, SOAKING } from "./shop-lab.ts";
import { attentionOf, firstCauseOf } from "./shown.ts";

function withFirstSite(snapshot: Snapshot, change: (site: Site) => Partial<Site>): Snapshot {
  const members = snapshot.members.map((member) =>
    member.id === "s-1" ? { ...member, site: { ...member.site, ...change(member.site) } } : member,
  );
  return { ...snapshot, members };
}

function withFullDisk({ report }: Site): Partial<Site> {
  return { report: report && { ...report, body: { ...report.body, problem: { kind: "storage", message: "full" } } } };
}

test("a `git revert` does not call the file unusable", async () => {
  const lab = await ShopLab.running();
  for (const version of ["1.1.0", "1.0.0"]) await lab.release(version);
  expect(lab.view("pos-2")?.words).toMatch(/^Reverted because the file was reverted to 1.0.0. .* is pos-3.$/);
  expect((await lab.notices()).join()).not.toContain("cannot be used");
  expect(resultOf(lab.run("pos-2").run, versionAccounts(lab.hub.read()))).toEqual({ result: "reverted" });
});

test("sites that a floor keeps above the file's version are not counted as rolled back", async () => {
  const lab = await ShopLab.running();
  for (const site of lab.sites.values()) site.floor = [1, 2];
  for (const version of ["1.1.0", "1.2.0", "1.0.0"]) await lab.release(version);
  expect(lab.site("s-1").version("pos")).toBe("1.1.0");
  expect(lab.view("pos-3")?.words).toMatch(/ 0 of 4 sites have rolled back\. .* cannot roll back\.$/);
  expect(firstCauseOf(lab.row("s-1"))).toMatch(/^cannot roll back from pos 1\.1\.0: .*floor/);
  expect(lab.view("pos-3")?.next).toBe("Release a fix. `skerry rollout ls` says why rollouts/pos.yaml starts no run.");
  expect(lab.view("pos-3")?.waves.map(({ state }) => state)).not.toContain("waiting");
});

test("a rollback that does not end on the file's version says where it ends", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.ask("revert", "pos-2");
  for (const version of ["1.2.0", "1.1.0"]) await lab.release(version);
  expect(lab.view("pos-3")?.words).toContain("the file was reverted to 1.1.0. 4 of 4 sites have rolled back to 1.0.0.");
});

test("a run that waits for its window says that the file's step back has already moved sites", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.2.0");
  await lab.release("1.1.0", { windows: [{ cron: "0 3 1 1 *", zone: "UTC", for: "1h" }] });
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  expect(lab.view("pos-3")?.words).toMatch(
    /s-1, s-2.* have rolled back to 1.0.0, because the file was reverted to 1.1.0/,
  );
});

test("a site that keeps a version which another file has passed names that version", async () => {
  const lab = await ShopLab.open();
  const shops = { version: "1.1.0", sites: { ring: "shop" } };
  for (const version of ["1.0.0", "1.1.0", "1.2.0", "1.0.0"])
    await lab.push({ shops, staging: { version, sites: { ring: "lab" } } });
  expect(lab.row("s-2")?.bundles[0]?.why).toMatch(/^stays on 1\.1\.0, which was reverted/);
});

test("a site that a rollout no longer selects is not said to be unable to run its version", async () => {
  const lab = await ShopLab.open();
  await lab.release("1.0.0", { sites: { ring: "shop" } });
  lab.addSite("s-2", { ring: "office" }, [], 2);
  await lab.pass(10);
  expect(lab.row("s-2")?.bundles[0]?.why).toMatch(/^keeps pos without updates: no rollout selects the site/);
});

test("a run that waits for windows says when the first one opens, and each site names its own", async () => {
  const lab = await ShopLab.running();
  for (const id of lab.sites.keys())
    lab.addSite(id, { [ZONE_LABEL]: id === "s-3" ? "Asia.Tokyo" : "Europe.Berlin" }, [], 2);
  await lab.release("1.1.0", { windows: [{ cron: "0 3 1 1 *", zone: "site", for: "1h" }] });
  expect(lab.view("pos-2")?.words).toMatch(/sites wait for their window\./);
  expect(lab.view("pos-2")?.opensAt).toBe("2026-12-31T18:00:00Z");
  expect(lab.row("s-1")?.bundles[0]?.why).toContain("the window opens at 2027-01-01T02:00:00Z");
  vi.stubEnv("TZ", "Asia/Tokyo");
  onTestFinished(() => void vi.unstubAllEnvs());
  const printAsIs = vi.fn();
  const context = { now: Date.parse("2026-12-01T00:00:00Z"), printAsIs } as unknown as CliContext;
  printSites(context, [lab.row("s-1") as SiteRow], undefined);
  expect(printAsIs.mock.lastCall?.[0]).toMatch(/; the window opens on 1 Jan at 11:00$/);
});

test("a rollout file that is renamed during a run needs no person", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.push({ tills: { version: "1.1.0" } });
  expect([lab.site("s-4").version("pos"), lab.attention()]).toEqual(["1.1.0", []]);
});

test("a completed run does not call a site healthy that is unhealthy for another reason", async () => {
  const lab = await ShopLab.running();
  const words = "Completed: 4 of 4 sites are updated.";
  expect(fleetView(withFirstSite(lab.hub.read(), withFullDisk)).runs).toMatchObject([
    { health: { unhealthy: 1 }, unhealthy: [{ bundle: null, first: ["s-1"] }], words },
  ]);
});

test("a failure is one item with the site's own cause, and hides no other problem of the site", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0", SOAKING);
  const digest = shortenDigest(lab.run("pos-2").run.target.digest);
  const failed = withFirstSite(lab.hub.read(), () => ({
    refusals: [{ bundle: "pos", digest, words: "CrashLoopBackOff" }],
  }));
  const item = { key: "run-failed pos-2", reason: expect.stringContaining("s-1 reports: CrashLoopBackOff") };
  expect(attentionOf(fleetView(failed))).toMatchObject([item]);
  expect(attentionOf(fleetView(withFirstSite(failed, withFullDisk)))).toMatchObject([
    item,
    { reason: expect.stringContaining("s-1: cannot write to its disk") },
  ]);
});
