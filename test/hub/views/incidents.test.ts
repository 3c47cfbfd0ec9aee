import { expect, test } from "vitest";
import type { Fault } from "../../../hub/fleet/trouble-times.ts";
import { expectedSites, incidentsOf } from "../../../hub/views/findings/incidents.ts";
import { siteOf } from "./sample.ts";

const MINUTE = 60_000;
/** Each of 30 towns has 10 sites. */
const SITES = expectedSites(
  Array.from({ length: 300 }, (_, index) => ({ ...siteOf(`s-${index}`), labels: { town: `t${index % 30}` } })),
);

function faults(count: number, change: (index: number) => Partial<Fault> = () => ({})): Fault[] {
  return Array.from({ length: count }, (_, index) => ({
    site: `s-${index}`,
    cause: "offline",
    since: 0,
    until: null,
    ...change(index),
  }));
}

test.each<[string, Fault[], object[]]>([
  ["a tenth of the sites", faults(30), [{ sites: 30, until: null, label: undefined }]],
  ["one site less", faults(29), []],
  ["a tenth within an hour", faults(30, (index) => ({ since: 2 * index * MINUTE })), []],
  ["two causes", faults(30, (index) => ({ cause: index < 15 ? "offline" : "disk" })), []],
  ["half as many sites twice", faults(30, (index) => ({ site: `s-${index % 15}` })), []],
  ["shops that close each night", faults(100, () => ({ isUsual: true })), []],
  ["half of one town", faults(5, (index) => ({ site: `s-${30 * index}` })), [{ sites: 5, label: "town=t0" }]],
  ["nine tenths back", faults(100, (index) => ({ until: index < 90 ? index : null })), [{ until: 89 }]],
  ["one site less back", faults(100, (index) => ({ until: index < 89 ? index : null })), [{ until: null }]],
  [
    "a stray site before",
    faults(105, (index) => ({ since: index === 0 ? 0 : (9 + (index % 4)) * MINUTE })),
    [{ sites: 104, since: 9 * MINUTE }],
  ],
])("the incidents of %s", (_, played, expected) => {
  expect(incidentsOf(played, SITES).map((incident) => ({ ...incident, sites: incident.faults.length }))).toMatchObject(
    expected,
  );
});
