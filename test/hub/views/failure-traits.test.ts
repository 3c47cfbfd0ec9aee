import { expect, test } from "vitest";
import { runDetails } from "../../../cli/commands/rollout/output.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { failureTraits } from "../../../hub/views/failures/failure-traits.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import type { NodeFacts } from "../../../shared/contract/messages/facts.ts";
import type { Random } from "../../../shared/ports.ts";
import { seeded } from "../../support/clock.ts";
import { nodeOf } from "../../support/facts.ts";
import { runOf, seen, siteOf, snapshotOf } from "./sample.ts";

const OLD_KERNEL = "5.15.0-91-generic";

function shop(index: number, labels: Record<string, string>, node: Partial<NodeFacts> | null): FleetMember {
  const member = siteOf(`s-${index}`, {}, { labels });
  if (member.site.report !== null && node !== null) member.site.report.body.facts = { nodes: [nodeOf("box", node)] };
  return member;
}

function runWith(members: readonly FleetMember[], fails: (member: FleetMember, index: number) => boolean) {
  return runOf(
    Object.fromEntries(members.map((member, index) => [member.id, [0, fails(member, index) ? "failed" : "succeeded"]])),
  );
}

function found(members: readonly FleetMember[], fails: (member: FleetMember, index: number) => boolean) {
  return failureTraits(runWith(members, fails), new Map(members.map((member) => [member.id, member])));
}

function randomFleet(random: Random, size: number): FleetMember[] {
  const pick = (count: number) => Math.floor(random() * count);
  return Array.from({ length: size }, (_, index) =>
    shop(
      index,
      { region: `r${pick(6)}`, format: `f${pick(3)}`, till: `t${pick(2)}`, owner: `o${pick(20)}`, lat: `${index}` },
      {
        kernel: `${["5.15", "6.1", "6.8", "6.12"][pick(4)]}.${pick(3)}`,
        kubernetes: `v1.${31 + pick(3)}.${pick(4)}+k3s1`,
        architecture: pick(5) === 0 ? "arm64" : "amd64",
        diskFree: pick(6) === 0 ? 5 : 50,
      },
    ),
  );
}

const nodeAt = ({ site }: FleetMember) => site.report?.body.facts?.nodes[0];

test.each<[string, (member: FleetMember) => boolean]>([
  ["kernel 5.15", (member) => nodeAt(member)?.kernel.startsWith("5.15.") === true],
  ["Kubernetes v1.32.1+k3s1", (member) => nodeAt(member)?.kubernetes === "v1.32.1+k3s1"],
  ["the label region=r2", ({ labels }) => labels["region"] === "r2"],
  ["a nearly full disk", (member) => nodeAt(member)?.diskFree === 5],
])("finds %s, which fails 4 of 5 sites, among failures by chance", (trait, has) => {
  const random = seeded(1);
  const members = randomFleet(random, 300);
  for (let round = 0; round < 20; round += 1)
    expect(found(members, (member) => random() < (has(member) ? 0.8 : 0.01))).toMatchObject([{ trait }]);
});

test.each([
  [12, 0.4],
  [60, 0.1],
  [200, 0.03],
  [200, 0.5],
])("with %i sites, of which %d fail by chance, fewer than 1 of 20 fleets gets a cause", (size, share) => {
  const random = seeded(2);
  let named = 0;
  for (let fleet = 0; fleet < 10; fleet += 1) {
    const members = randomFleet(random, size);
    for (let round = 0; round < 20; round += 1) if (found(members, () => random() < share).length > 0) named += 1;
  }
  expect(named / 200).toBeLessThan(0.05);
});

test("`rollout status` says it, and counts only the sites that the person may see", () => {
  const members = Array.from({ length: 326 }, (_, index) =>
    shop(index, { region: index % 2 === 0 ? "north" : "south" }, index < 14 ? { kernel: OLD_KERNEL } : {}),
  );
  const snapshot = snapshotOf({ members, runs: [seen(runWith(members, (_, index) => index < 14))] });
  const lines = (visible: typeof snapshot) =>
    fleetView(visible).runs.flatMap((run) => runDetails(run, null, visible.now));
  expect(lines(snapshot)).toContain("in common: all 14 failed sites have kernel 5.15; none of the 312 others has");
  expect(lines(limitSnapshot(snapshot, [{ roles: ["viewer"], sites: { region: "south" } }]))).toContain(
    "in common: all 7 failed sites have kernel 5.15; none of the 156 others has",
  );
});

test("claims nothing about the kernel of a site that does not report it", () => {
  const fleet = (silent: number) =>
    Array.from({ length: 100 }, (_, index) =>
      shop(index, {}, index >= 100 - silent ? null : index < 10 ? { kernel: OLD_KERNEL } : {}),
    );
  expect(found(fleet(90), (_, index) => index < 10)).toEqual([]);
  expect(found(fleet(5), (_, index) => index < 10).map(({ words }) => words)).toEqual([
    "among the sites that report their nodes, all 10 failed sites have kernel 5.15; none of the 85 others has",
  ]);
});
