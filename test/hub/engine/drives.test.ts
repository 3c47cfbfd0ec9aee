import { expect, test, vi } from "vitest";
import { NO_REPORT } from "../../../hub/rollout/desired/offered-version.ts";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { Visit } from "../../../shared/contract/messages/drive.ts";
import type { TopicKind } from "../../../shared/contract/messages/protocol.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { packSignedDocument } from "../../../shared/source/mirror-layout.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { verifyDriveAssignment } from "../../../shared/verify/drive-assignment.ts";
import { line, rootDocument, signedFiles, signedSite, trustedRoot } from "../../support/fleet.ts";
import { thrownCode } from "../../support/thrown.ts";
import { fleetAfter } from "../rollout/tables/events.ts";
import { ShopLab, SOAKING } from "../views/shop-lab.ts";
import { siteKey } from "./hub-lab.ts";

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
  return await lab.hub.importReport({ visit: await visitOf(lab, id, item), who: "ada" });
}

async function visitOf(
  lab: ShopLab,
  id: string,
  item: Partial<ReportItem> = {},
): Promise<Extract<Visit, { kind: "Report/v1" }>> {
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
  return { kind: "Report/v1", site: id, hello, report, events: [] };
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
  expect(lab.view("pos-2")).toMatchObject({ phase: "completed", byDrive: { updated: 0, of: 1 } });
  await importReportOf(lab, "s-1", { digest: lab.run("pos-2").run.target.digest.slice(0, 32) });
  expect(lab.view("pos-2")).toMatchObject({ byDrive: { updated: 1, of: 1 } });
});

test("the preview of a revert counts a ship that had the version at its last visit", () => {
  const { hub } = fleetAfter("c opens, north completes v1, c is visited, north names v2, c adopts its drive");
  expect(rollbackPreview(hub.run("north"), hub.facts(), hub.fleet.values()).to).toEqual([
    { version: "1.1.0", sites: 1 },
  ]);
});

test("only its own site accepts a drive's assignment, and only while the root names the hub's key", async () => {
  const lab = await ShopLab.running();
  const frame = Buffer.from((await lab.hub.driveContent("s-4")).assignment, "base64");
  const root = trustedRoot();
  const rotated = trustedRoot({ roles: { ...rootDocument().roles, assign: { keys: ["root2"], threshold: 1 } } });
  expect(verifyDriveAssignment(frame, "s-4", root).items).toMatchObject([
    { bundle: "pos", versions: [{ version: "1.0.0" }] },
  ]);
  const forged = Buffer.from(frame.toString("latin1").replace("1.0.0", "1.3.0"), "latin1");
  expect(thrownCode(() => verifyDriveAssignment(forged, "s-4", root))).toBe("signature");
  expect(thrownCode(() => verifyDriveAssignment(frame, "s-3", root))).toBe("signature");
  expect(thrownCode(() => verifyDriveAssignment(frame, "s-4", rotated))).toBe("signature");
});

test("a site that is unknown or retired gets no drive, and its report is not imported", async () => {
  const lab = await ShopLab.open();
  lab.addBox("s-9", siteKey("s-9")).dark = true;
  await signRecord(lab, { number: 2, retired: true });
  for (const [id, message] of Object.entries({ "s-9": "there is no site s-9", "s-4": "the site s-4 is retired" })) {
    await expect(lab.hub.driveContent(id)).rejects.toMatchObject({ code: "not-found", message });
    await expect(importReportOf(lab, id)).rejects.toMatchObject({ code: "not-found", message });
  }
});

test("the events of a visit are stored once, and only with the site's signature", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  const [site, visit] = [lab.site("s-4"), await visitOf(lab, "s-4")];
  const event = { number: 1, at: formatTimestamp(lab.clock.now()), kind: "started" };
  const importSignedBy = (id: string) => {
    const frame = site.frame("up/event", { boot: site.boot, events: [event] }, siteKey(id));
    return lab.hub.importReport({ visit: { ...visit, events: [Buffer.from(frame).toString("base64")] }, who: "ada" });
  };
  await expect(importSignedBy("s-3")).rejects.toMatchObject({ code: "signature" });
  expect([await importSignedBy("s-4"), await importSignedBy("s-4")]).toEqual([true, false]);
  expect(await lab.hub.events({ site: "s-4", limit: 10 })).toMatchObject([{ event }]);
});

test("an import that is stored does not fail with the decision after it", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0");
  lab.faults.store = "decide";
  expect(await importReportOf(lab, "s-4", { digest: lab.run("pos-2").run.target.digest.slice(0, 32) })).toBe(true);
  expect(lab.logged).toContainEqual(expect.stringContaining("the disk is full"));
});

test("a drive names each platform of the site's nodes once", async () => {
  const lab = await ShopLab.open();
  const site = lab.site("s-4");
  const node = { kubernetes: "v1.36.3", os: "Debian", kernel: "6.12" };
  const nodes = ["amd64", "arm64", "amd64"].map((architecture, index) => ({
    ...node,
    name: `n${index}`,
    architecture,
  }));
  await site.say("up/report", {
    ...NO_REPORT,
    boot: site.boot,
    at: formatTimestamp(lab.clock.now()),
    facts: { nodes },
  });
  expect((await lab.hub.driveContent("s-4")).platforms).toEqual(["linux/amd64", "linux/arm64"]);
});

test("a drive brings the site record that has passed the waves, although a newer one has replaced it", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await signRecord(lab, { number: 2 });
  await lab.release("1.1.0");
  const file = await signRecord(lab, { number: 3, values: { pos: { TILLS: 3 } } });
  await lab.release("1.2.0");
  await signRecord(lab, { number: 4, values: { pos: { TILLS: 4 } } });
  expect(await lab.hub.driveContent("s-4")).toMatchObject({ record: 4, earlierRecords: [{ number: 3, file }] });
});

/** Publishes another record of s-4, and returns it as a drive has it. */
async function signRecord(lab: ShopLab, changes: Partial<SiteRecord>): Promise<string> {
  const document = signedSite({
    id: "s-4",
    labels: { ring: "shop" },
    bundles: ["pos*"],
    reportKeys: [line(siteKey("s-4"))],
    ...changes,
  });
  lab.repository.add(recordBranch(sha256Hex("s-4")), signedFiles("sites/s-4.json", document), "record of s-4");
  await lab.pass(7);
  return packSignedDocument(document).toString("base64");
}
