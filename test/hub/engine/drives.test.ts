import { expect, test, vi } from "vitest";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import type { Visit } from "../../../shared/messages/drive.ts";
import type { TopicKind } from "../../../shared/messages/protocol.ts";
import type { Report, ReportItem } from "../../../shared/messages/report.ts";
import { fleetAfter } from "../rollout/tables/events.ts";
import { ShopLab, SOAKING } from "../views/shop-lab.ts";

async function onDrive(lab: ShopLab, site: string): Promise<string[]> {
  const { bundles } = await lab.hub.driveContent(site);
  return bundles.flatMap(({ versions, note }) => [...versions.map(({ version }) => version), note ?? []].flat());
}

test("a drive has a candidate only once its wave has reached the site", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0", SOAKING);
  expect(await onDrive(lab, "s-4")).toEqual(["1.0.0", "not 1.1.0: its wave has not begun"]);
  await lab.hub.act({ run: "pos-2", verb: "promote", wave: "lab", who: "ada", reason: "a test" });
  await lab.pass(8);
  expect(await onDrive(lab, "s-4")).toEqual(["1.1.0"]);
});

test.each(["pause", "abort", "revert"] as const)("after `%s`, a drive does not bring the version", async (verb) => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0", { waves: [{ name: "all", soak: "1h" }] });
  expect(await onDrive(lab, "s-4")).toEqual(["1.1.0"]);
  await lab.ask(verb, "pos-2");
  expect((await onDrive(lab, "s-4"))[0]).toBe("1.0.0");
});

test("a drive takes a site back from a reverted version", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.disconnect("s-4");
  await lab.ask("revert", "pos-2");
  expect(await onDrive(lab, "s-4")).toEqual(["1.0.0", "a rollback"]);
});

test("the hub remembers what it has written to a drive, also after a restart", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await importReportOf(lab, "s-4");
  await lab.release("1.1.0");
  expect(await onDrive(lab, "s-4")).toEqual(["1.1.0"]);
  await lab.kill();
  await lab.start();
  await lab.ask("revert", "pos-2");
  expect(await onDrive(lab, "s-4")).toEqual(["1.0.0", "a rollback, if the site still needs it"]);
});

/** Lets the site write its next report to a drive, and gives that to the hub. */
async function importReportOf(lab: ShopLab, id: string, item: Partial<ReportItem> = {}): Promise<boolean> {
  const site = lab.site(id);
  const frames = new Map<TopicKind, string>();
  const say = vi.spyOn(site, "say").mockImplementation(async (kind, body) => {
    const items = (body as Partial<Report>).items?.map((each) => ({ ...each, ...item }));
    frames.set(kind, Buffer.from(site.frame(kind, { ...body, ...(items && { items }) })).toString("base64"));
  });
  await site.hello();
  await site.report();
  say.mockRestore();
  const [hello = "", report = ""] = [frames.get("up/hello"), frames.get("up/report")];
  const visit: Visit = { kind: "Report/v1", site: id, hello, report, events: [] };
  return await lab.hub.importReport({ visit, who: "ada" });
}

test("imported reports pass no gate and leave the site offline, also after a restart of the hub", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").waits = true;
  await lab.release("1.1.0", { waves: [{ name: "lab", sites: { ring: "lab" }, soak: "2s" }, { name: "rest" }] });
  await lab.disconnect("s-1");
  lab.site("s-1").waits = false;
  for (let visits = 0; visits < 5; visits += 1) {
    expect(await importReportOf(lab, "s-1")).toBe(true);
    await lab.pass(2);
  }
  const ship = () => lab.fleet().sites.find(({ id }) => id === "s-1");
  const visited = { connection: "offline", visitedAt: expect.any(String), bundles: [{ version: "1.1.0" }] };
  expect(ship()).toMatchObject(visited);
  await lab.kill();
  await lab.start();
  await lab.pass(30);
  expect(ship()).toMatchObject({ visitedAt: visited.visitedAt, bundles: visited.bundles });
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  expect(await onDrive(lab, "s-1")).toEqual(["1.1.0"]);
});

test("the trouble of the last visit stays until the next one, without an alert or a pause", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await importReportOf(lab, "s-4");
  const ship = () => lab.fleet().sites.find(({ id }) => id === "s-4");
  const causes = () => ship()?.findings?.map(({ cause }) => cause);
  expect(causes()).toEqual(["visited"]);
  expect(JSON.stringify(ship())).not.toContain("cannot run");

  await lab.release("1.1.0");
  const failed = { digest: lab.run("pos-2").run.target.digest.slice(0, 32), code: "unhealthy" } as const;
  await importReportOf(lab, "s-4", {
    state: "reverted",
    failed,
    healthyFor: 0,
    objects: { total: 4, healthy: 3, drifted: 0 },
  });
  await lab.pass(30);
  expect(causes()).toEqual(expect.arrayContaining(["rolled-back", "unhealthy"]));
  expect(Object.values(lab.alerts()).filter((problems) => problems.has("s-4"))).toEqual([]);
  expect(lab.view("pos-2")?.phase).toBe("completed");
  await importReportOf(lab, "s-4");
  expect(causes()).toEqual(["visited", "behind-drive"]);
});

test("a rollout with only ships says how many had the version at their last visit", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-1");
  await importReportOf(lab, "s-1");
  await lab.release("1.1.0", { sites: { ring: "lab" } });
  expect(lab.view("pos-2")?.because).toMatchObject({ kind: "completed", byDrive: { updated: 0, of: 1 } });
  await importReportOf(lab, "s-1", { digest: lab.run("pos-2").run.target.digest.slice(0, 32) });
  expect(lab.view("pos-2")?.because).toMatchObject({ byDrive: { updated: 1, of: 1 } });
});

test("the preview of a revert counts a ship that had the version at its last visit", () => {
  const { hub } = fleetAfter("c opens, north completes v1, c is visited, north names v2, c adopts its drive");
  expect(rollbackPreview(hub.run("north"), hub.facts(), hub.fleet.values()).to).toEqual([
    { version: "1.1.0", sites: 1 },
  ]);
});
