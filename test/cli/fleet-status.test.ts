import { expect, test } from "vitest";
import { BY_ADA, ShopLab, SOAKING } from "../hub/views/shop-lab.ts";
import { show } from "../promises/terminal.ts";

async function status(lab: ShopLab): Promise<string> {
  return (await show(lab.hub)).fleet;
}

function linesWith(site: string, text: string): string[] {
  return text.split("\n").filter((line) => line.includes(site));
}

/** An entry is a line together with the lines that are indented under it. */
function entriesWith(site: string, text: string): string[] {
  return text.split(/\n(?! {4})/).filter((entry) => entry.includes(site));
}

test("the headline does not call a fleet well whose sites cannot roll back", async () => {
  const lab = await ShopLab.running();
  await lab.ask("revert", "pos-1");
  const text = await status(lab);
  expect(text).toMatch(/^4 of 4 sites have failed, and none is offline\.\n/);
  expect(text).toMatch(/^sites +4: 4 failed$/m);
  expect(linesWith("s-2", text)).toHaveLength(1);
});

test("a site is named once, with all that is wrong there", async () => {
  const lab = await ShopLab.running();
  for (const site of ["s-2", "s-3"]) await lab.hub.actOnSite({ site, verb: "hold", ...BY_ADA });
  await lab.disconnect("s-4");
  await lab.release("1.1.0", { quorum: "10%" });
  const text = await status(lab);
  expect(linesWith("s-2", text)).toEqual([expect.stringMatching(/s-2, s-3: updates are held: wrong prices/)]);
  expect(linesWith("s-4", text)).toEqual(["  s-4: runs pos 1.0.0 instead of 1.1.0, because it is offline"]);
  expect(text).toContain("1 more site is behind:");
});

test("a site whose failure has paused the run is named only in the item of the run", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0", SOAKING);
  expect(linesWith("s-1", await status(lab))).toEqual([
    expect.stringMatching(/^ {4}Paused/),
    expect.stringContaining("To see the logs"),
  ]);
});

test("the other problems of such a site are in that item, too", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0", SOAKING);
  await lab.hub.actOnSite({ site: "s-1", verb: "hold", ...BY_ADA });
  const [, items = ""] = (await status(lab)).split("\n\n");
  expect(items.split("\n")).toEqual([
    "needs you:",
    "  pos 1.1.0 is paused",
    expect.stringMatching(/^ {4}Paused .* s-1 has rolled back/),
    expect.stringMatching(/^ {4}Also at s-1: updates are held: wrong prices/),
    expect.stringMatching(/^ {4}Release a fix/),
  ]);
});

test("all sites with a conflict are in the item of their run", async () => {
  const lab = await ShopLab.running();
  for (const site of lab.sites.values()) site.conflict = { message: "it belongs to bundle till", isTemporary: false };
  await lab.release("1.1.0");
  const text = await status(lab);
  expect(text.match(/^ {2}\S.*/gm)).toEqual(["  pos 1.1.0 conflicts with another bundle"]);
  expect(text).toMatch(/^ {4}Also at s-1, s-2, s-3, s-4: .*belongs to another bundle$/m);
});

test("the table leaves out what it has said about a site, and keeps what a person wrote about it", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.disconnect("s-4");
  await lab.hub.act({ run: "pos-2", verb: "revert", who: "ada", reason: "Wrong prices. Seen at s-4" });
  await lab.pass(8);
  expect(lab.view("pos-2")?.words).toContain("The run waits for s-4");
  expect(linesWith("s-4", await status(lab))).toEqual([
    expect.stringMatching(/^ {2}s-4: .* offline$/),
    expect.stringMatching(/^pos .* by ada: Wrong prices\. Seen at s-4\. 3 of 4 sites have confirmed the rollback\.$/),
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
  await lab.push(files("1.1.0"));
  expect(linesWith("is paused", await status(lab))).toEqual([
    "  pos 1.1.0 is paused in rollout lab",
    "  pos 1.1.0 is paused in rollout shops",
  ]);
});

test("the warning about a deleted file does not name the site that has paused its run again", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0", SOAKING);
  await lab.push({});
  const text = await status(lab);
  expect(text).toContain("Rollout pos has no file, but still serves 4 sites");
  expect(entriesWith("s-1", text)).toEqual([expect.stringMatching(/^ {2}pos 1.1.0 is paused/)]);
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
  expect(linesWith("may have been lost", text)).toHaveLength(1);
  expect(linesWith("Paused after the restore of the hub.", text)).toHaveLength(2);
});

test("a site that has paused the runs of two bundles is in one item, with both failures", async () => {
  const lab = await ShopLab.open();
  for (const seq of [1, 2])
    lab.repository.commit("bundles/pos-menu", lab.bundleFiles(seq, { name: "pos-menu" }), `menu ${seq}`);
  const files = (version: string) => ({ pos: { version }, menu: { bundle: "pos-menu", version } });
  await lab.push(files("1.0.0"));
  lab.site("s-1").sick.add("1.1.0");
  await lab.push(files("1.1.0"));
  const text = await status(lab);
  expect(linesWith("is paused", text)).toHaveLength(2);
  expect(entriesWith("s-1", text.replaceAll(/To see the logs.*/g, ""))).toEqual([
    expect.stringMatching(/^ {2}pos-menu 1.1.0 is paused\n.*At s-1.*\n {4}Also at s-1: pos failed with 1.1.0/),
  ]);
});
