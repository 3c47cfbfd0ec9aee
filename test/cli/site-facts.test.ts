import { parse } from "csv-parse/sync";
import { afterAll, beforeAll, expect, test } from "vitest";
import { problemsOf } from "../../hub/features/alerts/problems.ts";
import { fleetMetrics } from "../../hub/features/metrics/fleet-metrics.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { SiteFacts } from "../../shared/contract/messages/facts.ts";
import { byKind } from "../hub/alerts/by-kind.ts";
import { nodeOf } from "../support/facts.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const DEAD = "node box-2 is not ready since 08:55";
const FULL = "the disk of node box-1 is nearly full: 5 to 10 % free";

let fleet: DailyFleet;
let oldCsv: string[][];
beforeAll(async () => {
  fleet = await dailyFleet();
  oldCsv = parse(await answer("site ls -o csv"));
  await report("s-1", { nodes: [nodeOf("box-2", { notReadySince: "2026-11-02T08:55:00Z" }), nodeOf("box-1")] });
  await report("s-3", { nodes: [nodeOf("box-1", { diskFree: 5 })], certificateEnds: "2026-11-20T00:00:00Z" }, -600_000);
});
afterAll(() => fleet.end());

async function answer(command: string): Promise<string> {
  const { code, out, err } = await fleet.skerry(...command.split(" "));
  expect([code, err]).toEqual([0, []]);
  return out.join("\n");
}

const stored = (id: string) => fleet.lab.hub.read().members.find((member) => member.id === id)?.site.report?.body;

/** The last report of the site again, with these facts. */
async function report(id: string, facts: SiteFacts, clockErrorMs = 0): Promise<void> {
  const site = fleet.lab.site(id);
  site.number += 1;
  const at = formatTimestamp(fleet.lab.clock.now() + clockErrorMs);
  await site.say("up/report", { ...stored(id), number: site.number, at, facts });
  await fleet.lab.settle();
}

test("a dead node, a full disk, a wrong clock and a certificate that ends are named everywhere", async () => {
  const list = await answer("site ls");
  expect(list).toMatch(new RegExp(`^s-1 +unhealthy +pos 1.1.0 +${DEAD}$`, "m"));
  expect(list).toContain(
    `${FULL}; its clock is 10 min behind the hub's; a certificate of its API server or kubelets ends on 20 Nov`,
  );
  const status = await answer("fleet status");
  expect(status).toContain(`s-1: ${DEAD}`);
  expect(status).toContain("The disk of 1 site is nearly full (5 to 10 % free): s-3");
  expect(status).toMatch(/s-3: its clock is 10 min behind.*s-3: a certificate /s);
  expect(status).not.toContain("unhealthy objects");
  const details = await answer("site show s-3");
  expect(details).toMatch(/node +box-1, ready, disk 5 to 10 % free\n +Kubernetes v1.33.4\+k3s1, Ubuntu 24.04.3 LTS/);
  expect(details).toMatch(/clock +10 min behind the hub's\nroot +1/);
  const snapshot = fleet.lab.hub.read();
  for (const of of ["node", "disk", "clock", "kubeCertificate"])
    expect(fleetMetrics(snapshot)).toContain(`skerry_hub_sites_with_warning{of="${of}"} 1`);
  const { node, disk, stuck } = byKind(problemsOf(snapshot, new Map(), { offline: 0, stuck: 0, backup: 0 }));
  expect([node.get("s-1")?.words, disk.get("s-3")?.words]).toEqual([
    expect.stringContaining("s-1: node box-2 is not ready since 2026-11-02"),
    expect.stringContaining("The disk of s-3 is nearly full (5 to 10 % free)"),
  ]);
  expect(stuck.has("s-1")).toBe(false);
});

test("the CSV keeps its columns at their places, and has the facts after them", async () => {
  const csv = await answer("site ls -o csv");
  const [titles = []] = oldCsv;
  expect(parse(csv)[0]?.slice(0, titles.length - 2)).toEqual(titles.slice(0, -2));
  expect([parse(csv)[0]?.[1], parse(csv)[0]?.at(-1)]).toEqual(["site state", "offline since"]);
  expect(parse(csv, { columns: true })).toMatchObject([
    { site: "s-1", "node count": "2", "nodes not ready": "box-2", "node kernel": "6.8.0-79-generic" },
    { site: "s-2", "node count": "" },
    { site: "s-3", "disk free percent": "5", "clock error seconds": "600" },
    {},
    {},
  ]);
});

test("facts stay until the site sends others, and a report with too many is refused", async () => {
  await fleet.lab.site("s-1").report();
  await fleet.lab.settle();
  const long = "x".repeat(63);
  const large = nodeOf(long, { os: long, kernel: long, kubernetes: long });
  for (const nodes of [Array(7).fill(nodeOf("a")), Array(4).fill(large), [nodeOf("a\u001b[2J")]])
    await report("s-1", { nodes });
  expect(await answer("site ls")).toContain(DEAD);
  await report("s-1", { nodes: [nodeOf("box-1"), nodeOf("box-2")] });
  expect(await answer("site ls")).toMatch(/^s-1 +healthy +pos 1.1.0 +-$/m);
});

test("a nearly full memory is a warning, and a busy processor is shown only with its site", async () => {
  await report("s-5", { nodes: [nodeOf("box-1", { memoryUsed: 90, cpuUsed: 90 })] });
  const [status, details] = [await answer("fleet status"), await answer("site show s-5")];
  expect(status).toContain("! The memory is nearly full at 1 site: s-5");
  expect(status).not.toContain("processor");
  expect(details).toContain("memory 90 to 100 % used, processor 90 to 100 % used");
  expect(details).toContain("the processor of node box-1 is very busy");
});
