import { expect, test } from "vitest";
import { SITE_VERBS } from "../../../shared/run-verbs.ts";
import { revertEffect } from "../../../shared/texts/verb-effect.ts";
import { BY_ADA, ShopLab } from "./shop-lab.ts";

function effectOfRevert(lab: ShopLab, run: string): string | null {
  const preview = lab.hub.previewRollback(run);
  return preview && revertEffect({ ...preview, left: [...preview.left] });
}

test("a revert names the version to which the sites then return", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  expect(effectOfRevert(lab, "pos-2")).toBe(`${lab.sites.size} sites would roll back to 1.0.0.`);
  await lab.hub.act({ run: "pos-2", verb: "revert", ...BY_ADA });
  await lab.pass(8);
  expect(new Set([...lab.sites.values()].map((site) => site.version("pos")))).toEqual(new Set(["1.0.0"]));
});

test("a revert names each version if the sites return to different ones", () => {
  const to = [
    { version: "1.1.0", sites: 1200 },
    { version: "1.0.0", sites: 1 },
  ];
  expect(revertEffect({ sites: 1201, to, left: [] })).toBe("1,201 sites would roll back: 1,200 to 1.1.0, 1 to 1.0.0.");
});

test("a site is offered a revert only while the hub accepts it, and gets the version that was named", async () => {
  const lab = await ShopLab.running();
  const offered = () => lab.hub.previewSite("s-2", ["pos"]).revertsTo.get("pos");
  const revert = (reason: string) =>
    lab.hub.actOnSite({ verb: "revert", site: "s-2", bundles: ["pos"], who: "ada", reason });
  expect(offered()).toBeUndefined();
  await expect(revert("first version")).rejects.toThrow("cannot roll back");
  await lab.release("1.1.0");
  expect(offered()).toBe("1.0.0");
  await revert("the printer fails");
  await lab.pass(4);
  expect(lab.site("s-2").version("pos")).toBe("1.0.0");
  expect(offered()).toBeUndefined();
  await expect(revert("once more")).rejects.toThrow("cannot roll back");
});

test("a site whose floor forbids its earlier version is offered no revert", async () => {
  const lab = await ShopLab.running();
  lab.site("s-2").floor = [1, 2];
  await lab.release("1.1.0");
  expect(lab.hub.previewSite("s-2", ["pos"]).revertsTo.size).toBe(0);
  await expect(lab.hub.actOnSite({ verb: "revert", site: "s-2", bundles: ["pos"], ...BY_ADA })).rejects.toThrow(
    "floor",
  );
});

test("the hub refuses each verb that a site is not offered", async () => {
  const lab = await ShopLab.running();
  const offered = () => lab.hub.previewSite("s-2", ["pos"]).verbs;
  expect(offered()).toEqual(["sync", "hold"]);
  for (const verb of SITE_VERBS.filter((each) => !offered().includes(each)))
    await expect(lab.hub.actOnSite({ verb, site: "s-2", ...BY_ADA }), verb).rejects.toThrow();
  lab.site("s-2").sick.add("1.1.0");
  await lab.release("1.1.0", { waves: [{ name: "all", success: "50%" }], failure: { over: "50%" } });
  expect(offered()).toContain("retry");
  await lab.hub.actOnSite({ verb: "hold", site: "s-2", ...BY_ADA });
  expect(offered()).toContain("release");
  expect(offered()).not.toContain("hold");
});
