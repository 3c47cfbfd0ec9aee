import { expect, test } from "vitest";
import { zoneWarnings } from "../../../shared/waves/time-zone.ts";

const windowIn = (zone: string) => ({ cron: "0 2 * * *", for: "3h", zone });
const site = (id: string, zone: string, ring = "shop") => ({ id, labels: { zone, ring } });

test.each([
  ["BST", "Asia/Dhaka"],
  ["bst", "Asia/Dhaka"],
  ["CST", "America/Chicago"],
  ["EST", "America/Panama"],
  ["GMT", "UTC"],
])("the abbreviation %s gets one warning that names %s", (zone, meaning) => {
  expect(zoneWarnings({ windows: [windowIn(zone), windowIn(zone)] })).toEqual([
    expect.stringContaining(`${zone} in a window is an abbreviation, which stands for ${meaning}.`),
  ]);
});

test.each(["UTC", "site", "Europe/London", "Cuba", "EST5EDT", "Etc/GMT+1"])("the zone %s gets no warning", (zone) => {
  expect(zoneWarnings({ windows: [windowIn(zone)] }, [site("s-1", "Europe.London")])).toEqual([]);
});

test("an abbreviation in a label counts only for the selected sites, and only if a window uses the label", () => {
  const fleet = [site("s-1", "BST"), site("s-2", "Europe.London"), site("s-3", "BST"), site("s-4", "IST", "lab")];
  expect(zoneWarnings({ windows: [windowIn("site")], sites: { ring: "shop" } }, fleet)).toEqual([
    expect.stringContaining("BST in the labels of s-1, s-3 is an abbreviation, which stands for Asia/Dhaka."),
  ]);
  expect(zoneWarnings({ windows: [windowIn("UTC")] }, fleet)).toEqual([]);
});
