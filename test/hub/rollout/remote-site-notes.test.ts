import { expect, test } from "vitest";
import type { Plan } from "../../../shared/waves/plan.ts";
import { remoteSiteNotes } from "../../../shared/waves/remote-sites.ts";

const NOW = Date.parse("2026-11-02T10:00:00Z");
const SUNDAY = { cron: "0 2 * * sun", for: "4h", zone: "Europe/Berlin" };
const SITES = [
  { id: "own", labels: {} },
  { id: "plant", labels: { zone: "Europe.Berlin" }, owner: { windows: [SUNDAY] } },
  { id: "ship", labels: {}, isVisited: true as const },
];
const notes = (waves: string[][], spec: object = {}) => {
  const plan = { waves: waves.map((sites, index) => ({ name: `w${index}`, sites })) } as unknown as Plan;
  return remoteSiteNotes({ version: "1.0.0", quorum: "50%", ...spec }, plan, SITES, NOW);
};

test("a plan names the sites at which people decide", () => {
  expect(notes([["own", "plant", "ship"]])).toEqual({
    lines: ["the owner decides when it starts at: plant", "updated by USB drive, and in no quorum: ship"],
    warnings: [],
  });
});

test("it warns of a wave that depends on them", () => {
  expect(notes([["ship"], ["own", "plant"]], { quorum: "80%" }).warnings).toEqual([
    expect.stringContaining("wave w0 has only sites that are updated by USB drive"),
    expect.stringContaining("wave w1 reaches its quorum only if the owners"),
  ]);
});

test("a last wave that has only sites with drives needs no warning, because the run completes", () => {
  expect(notes([["own"], ["ship"]]).warnings).toEqual([]);
});

test.each([
  ["0 5 * * *", "site", 0],
  ["0 7 * * *", "site", 1],
  ["0 2 * * mon-fri", "site", 1],
  // Only in winter is this 05:00 in Berlin.
  ["0 4 * * *", "UTC", 0],
])("the rollout's window %s in %s causes %i warnings", (cron, zone, count) => {
  expect(notes([["own", "plant"]], { windows: [{ cron, zone, for: "1h" }] }).warnings).toHaveLength(count);
});
