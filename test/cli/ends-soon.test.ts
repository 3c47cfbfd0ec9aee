import { expect, test } from "vitest";
import { endingOf, endsSeenByClient } from "../../cli/inspect/ends-soon.ts";
import type { JoinBatchView } from "../../shared/contract/api/joins.ts";
import { type Upkeep, upkeepFindings } from "../../shared/findings/fleet-findings.ts";

const NOW = Date.parse("2026-11-02T08:00:00Z");
const DAY = 86_400_000;
const upkeep = (certificate: number, backup: number): Upkeep => ({
  certificateEndsAt: NOW + certificate * DAY,
  backupAt: NOW - backup * DAY,
});
const NONE: Upkeep = { certificateEndsAt: null, backupAt: undefined };
const batch = (name: string, until: string, revoked: JoinBatchView["revoked"] = null): JoinBatchView => ({
  name,
  until,
  revoked,
  createdAt: "2026-10-01T00:00:00Z",
  createdBy: "ada",
  limit: 10,
  asked: 3,
  waiting: 0,
  sites: 10,
});

function endingSoon(time: number, batches: JoinBatchView[], ofHub: Upkeep, shown: number | null = null) {
  const now = "2026-11-02T08:00:00Z";
  const findings = upkeepFindings(ofHub, time);
  const all = [...findings, ...endsSeenByClient({ findings, batches, shown }, time)];
  return all.flatMap((finding) => endingOf(finding, now) ?? []);
}

test("nothing ends soon", () => {
  expect(endingSoon(NOW, [batch("spring", "2027-03-01T00:00:00Z")], upkeep(90, 1))).toEqual([]);
  expect(endingSoon(NOW, [], NONE)).toEqual([]);
});

test("a certificate, a backup and join files that somebody has to renew", () => {
  const batches = [
    batch("autumn", "2026-11-05T00:00:00Z"),
    batch("summer", "2026-08-05T00:00:00Z"),
    batch("stolen", "2026-11-05T00:00:00Z", { at: "2026-10-05T00:00:00Z", by: "ada" }),
  ];
  expect(endingSoon(NOW, batches, upkeep(5, 3)).map(({ what, until }) => `${what} ${until}`)).toEqual([
    "certificate of the hub 2026-11-07T08:00:00Z",
    "newest backup of the hub 2026-10-30T08:00:00Z",
    "join files of autumn 2026-11-05T00:00:00Z",
  ]);
});

test("a hub without any backup, behind a proxy whose certificate has ended", () => {
  const found = endingSoon(NOW, [], { ...NONE, backupAt: null }, NOW - 30 * DAY);
  expect(found.map(({ what }) => what)).toEqual(["the hub has no backup", "certificate of the hub's proxy"]);
  expect(endingSoon(NOW, [], upkeep(5, 1), NOW + 5 * DAY)).toHaveLength(1);
});

test("join files that all sites of their batch have used need no renewal", () => {
  expect(endingSoon(NOW, [{ ...batch("autumn", "2026-11-05T00:00:00Z"), sites: 3 }], NONE)).toEqual([]);
});
