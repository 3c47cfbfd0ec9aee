import { expect, test } from "vitest";
import { BY_ADA, ShopLab, SOAKING } from "../views/shop-lab.ts";

/**
 * `npm run promises -- --files` checks that names do not matter. These tests check what people see.
 */

const LAB = { sites: { ring: "lab" } };
const SHOPS = { sites: { ring: "shop" } };

const versions = (lab: ShopLab): string => [...lab.sites.values()].map((site) => site.version("pos") ?? "-").join(" ");
const listed = (lab: ShopLab): string[] => lab.fleet().rollouts.map(({ name }) => name);

async function open(lab: ShopLab, id: string, ring: string): Promise<string | undefined> {
  lab.addSite(id, { ring });
  await lab.pass(12);
  return lab.site(id).version("pos");
}

async function onSecondVersion(): Promise<ShopLab> {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  return lab;
}

test("a version is reverted under the new name, a new shop gets the one before, and nothing needs a person", async () => {
  const lab = await onSecondVersion();
  await lab.push({ till: { version: "1.1.0" } });
  expect(listed(lab)).toEqual(["till"]);
  await lab.ask("revert", "till-1");
  await open(lab, "s-5", "shop");
  expect(versions(lab)).toBe("1.0.0 1.0.0 1.0.0 1.0.0 1.0.0");
  expect([lab.attention(), lab.metric("sites_behind"), lab.alerts().paused.size]).toEqual([[], 0, 0]);
  const words = "Completed. The rollout has ended, because its file was deleted.";
  expect(lab.view("pos-2")).toMatchObject({ phase: "completed", words, verbs: ["revert"] });
});

test("a new shop gets the old file's stable version if the first version under the new name is reverted", async () => {
  const lab = await ShopLab.running();
  await lab.push({ till: { version: "1.1.0", ...SOAKING } });
  await lab.ask("revert", "till-1");
  await lab.kill();
  await lab.start();
  await open(lab, "s-5", "shop");
  expect([versions(lab), lab.attention()]).toEqual(["1.0.0 1.0.0 1.0.0 1.0.0 1.0.0", []]);
});

test("a file that was replaced installs nothing at a shop that no file selects", async () => {
  const lab = await ShopLab.running();
  await lab.push({ lab: { version: "1.1.0", ...LAB }, shops: { version: "1.1.0", ...SHOPS } });
  expect([await open(lab, "s-5", "kiosk"), listed(lab)]).toEqual([undefined, ["lab", "shops"]]);
});

test("a deleted file serves the sites that are left, is named with them, and ends as the advice says", async () => {
  const lab = await onSecondVersion();
  await lab.push({ lab: { version: "1.1.0", ...LAB } });
  expect(await open(lab, "s-5", "shop")).toBe("1.1.0");
  const title = "Rollout pos has no file, but still serves 4 sites";
  expect(lab.attention()).toMatchObject([{ title, reason: expect.stringContaining("s-2, s-3, s-4, s-5.") }]);
  expect(lab.view("pos-2")?.verbs).toContain("abort");
  await lab.follow(lab.attention()[0]?.next);
  expect([await open(lab, "s-6", "shop"), await open(lab, "s-7", "lab")]).toEqual([undefined, "1.1.0"]);
  expect([listed(lab), lab.attention(), lab.site("s-2").version("pos")]).toEqual([["lab"], [], "1.1.0"]);
});

test("a deleted file gives no version that its successor has reverted", async () => {
  const lab = await onSecondVersion();
  await lab.push({ lab: { version: "1.1.0", ...LAB } });
  await lab.ask("revert", "lab-1");
  await open(lab, "s-5", "shop");
  expect(versions(lab)).toBe("1.0.0 1.1.0 1.1.0 1.1.0 1.0.0");
});

test("a revert in one part of a split file leaves the other part alone", async () => {
  const lab = await onSecondVersion();
  await lab.push({ lab: { version: "1.1.0", ...LAB }, shops: { version: "1.1.0", ...SHOPS } });
  await lab.ask("revert", "shops-1");
  expect(versions(lab)).toBe("1.1.0 1.0.0 1.0.0 1.0.0");
});

test("a part of a split file that gets its first site later still inherits", async () => {
  const lab = await onSecondVersion();
  await lab.release("1.2.0");
  await lab.ask("revert", "pos-3");
  const kiosks = { version: "1.2.0", sites: { ring: "kiosk" } };
  await lab.push({ lab: { version: "1.2.0", ...LAB }, shops: { version: "1.2.0", ...SHOPS }, kiosks });
  expect(await open(lab, "s-5", "kiosk")).toBe("1.1.0");
});

test("merged files keep a stable version for each selector until the new run completes", async () => {
  const lab = await ShopLab.open();
  await lab.push({ lab: { version: "1.1.0", ...LAB }, shops: { version: "1.0.0", ...SHOPS } });
  await lab.push({ all: { version: "1.2.0", ...SOAKING } });
  await lab.ask("revert", "all-1");
  expect([await open(lab, "s-5", "lab"), await open(lab, "s-6", "shop")]).toEqual(["1.1.0", "1.0.0"]);
  expect([listed(lab), lab.attention()]).toEqual([["all"], []]);
});

test("undoing a commit that renamed the file and released a version rolls that version back", async () => {
  const lab = await ShopLab.running();
  await lab.push({ till: { version: "1.1.0" } });
  await lab.release("1.0.0");
  await open(lab, "s-5", "shop");
  expect([versions(lab), listed(lab)]).toEqual(["1.0.0 1.0.0 1.0.0 1.0.0 1.0.0", ["pos"]]);
});

test("a file that gets its old name back goes on from the runs of the other name", async () => {
  const lab = await ShopLab.running();
  await lab.push({ till: { version: "1.0.0" } });
  await lab.release("1.0.0");
  expect([listed(lab), lab.attention(), await open(lab, "s-5", "shop")]).toEqual([["pos"], [], "1.0.0"]);
});

test("a new name takes no site from a rollout that began later", async () => {
  const lab = await ShopLab.running();
  await lab.hub.actOnSite({ verb: "hold", site: "s-1", ...BY_ADA });
  await lab.release("1.1.0");
  const heldBack = { version: "1.0.0", ...LAB };
  await lab.push({ pos: { version: "1.1.0" }, lab: heldBack });
  await lab.hub.actOnSite({ verb: "release", site: "s-1", ...BY_ADA });
  await lab.push({ till: { version: "1.1.0" }, lab: heldBack });
  expect([versions(lab), lab.view("till-1")?.phase]).toEqual(["1.0.0 1.1.0 1.1.0 1.1.0", "completed"]);
});

test("a person's pause holds if the file is copied first, and deleted later", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.ask("pause", "pos-2");
  await lab.push({ pos: { version: "1.1.0", ...SOAKING }, till: { version: "1.1.0" } });
  await lab.push({ till: { version: "1.1.0" } });
  expect([versions(lab), listed(lab)]).toEqual(["1.1.0 1.0.0 1.0.0 1.0.0", ["till"]]);
  await lab.hub.act({ verb: "resume", run: "till-1", ...BY_ADA });
  await lab.pass(8);
  expect(versions(lab)).toBe("1.1.0 1.1.0 1.1.0 1.1.0");
});

test("a rollout that has ended comes back with its file, and starts no run", async () => {
  const lab = await ShopLab.running();
  await lab.push({ other: { bundle: "pos-b", version: "1.0.0" } });
  await lab.ask("abort", "pos-1");
  await lab.release("1.0.0");
  expect(lab.fleet().runs).toMatchObject([{ id: "pos-1", phase: "completed" }]);
  expect(await open(lab, "s-5", "shop")).toBe("1.0.0");
});
