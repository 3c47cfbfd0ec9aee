import { expect, test } from "vitest";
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
