import { afterAll, beforeAll, expect, test } from "vitest";
import { fleetView } from "../../hub/views/fleet/fleet-view.ts";
import { limitSnapshot } from "../../hub/views/limited/limit-snapshot.ts";
import { type DailyFleet, dailyFleet, deploy } from "./daily-fleet.ts";

const TILL = { ref: "registry.example.com/till:1.2.0", digest: `sha256:${"ab".repeat(32)}` };

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
  fleet.lab.publish(3, undefined, { images: [TILL] });
  fleet.lab.site("s-2").sick.add("1.2.0");
  deploy(fleet.lab, "1.2.0", "9a8b7c6");
  await fleet.lab.pass(40);
});
afterAll(() => fleet.end());

async function sitesWith(...args: string[]): Promise<string[]> {
  const { code, out } = await fleet.skerry("site", "ls", "--image", ...args);
  expect(code).toBe(0);
  return out.slice(1).map((line) => line.split(" ")[0] ?? "");
}

test("lists the sites that run an image, and not those that wait for it or rolled it back", async () => {
  expect(await sitesWith(TILL.ref)).toEqual(["s-1", "s-3"]);
  expect(await sitesWith("till", "--selector", "ring=shop")).toEqual(["s-3"]);
  expect(await sitesWith("till:1.1.0")).toEqual([]);
  expect(await fleet.skerry("site", "ls", "--image", "till:")).toMatchObject({
    code: 2,
    err: [expect.stringContaining("--image till: is not an image")],
  });
});

test("the page gets the images only of bundles that the person may see", () => {
  const snapshot = fleet.lab.hub.read();
  expect(Object.values(fleetView(snapshot).images ?? {})).toEqual([[`${TILL.ref}@${TILL.digest}`]]);
  expect(fleetView(limitSnapshot(snapshot, [{ roles: ["viewer"], bundles: ["base"] }])).images).toBeUndefined();
});
