import { expect, test } from "vitest";
import { endingOf, endsSeenByClient } from "../../cli/inspect/ends-soon.ts";
import { fleetWithFindings } from "../../cli/old-releases/older-hub.ts";
import type { JoinBatchView } from "../../shared/api/joins.ts";

const NOW = Date.parse("2026-11-02T08:00:00Z");
const DAY = 86_400_000;
const metrics = (certificate: number, backup: number) => `# HELP x
skerry_hub_certificate_expiry_timestamp_seconds ${(NOW + certificate * DAY) / 1000}
skerry_hub_last_success_timestamp_seconds{of="repository"} ${NOW / 1000}
skerry_hub_last_success_timestamp_seconds{of="backup"} ${(NOW - backup * DAY) / 1000}
`;
const batch = (name: string, until: string, revoked: JoinBatchView["revoked"] = null): JoinBatchView => ({
  name,
  until,
  revoked,
  createdAt: "2026-10-01T00:00:00Z",
  createdBy: "ada",
  limit: 10,
  asked: 3,
  waiting: 0,
});

/** A hub before 0.8.0 has its backup and its certificate only in its metrics. */
function endingSoon(time: number, batches: JoinBatchView[], text: string, shown: number | null = null) {
  const now = "2026-11-02T08:00:00Z";
  const { findings = [] } = fleetWithFindings(
    { fleet: "shops", now, root: 1, sites: [], runs: [], rollouts: [] },
    text,
  );
  const all = [...findings, ...endsSeenByClient({ findings, batches, shown }, time)];
  return all.flatMap((finding) => endingOf(finding, now) ?? []);
}

test("nothing ends soon", () => {
  expect(endingSoon(NOW, [batch("spring", "2027-03-01T00:00:00Z")], metrics(90, 1))).toEqual([]);
  expect(endingSoon(NOW, [], "")).toEqual([]);
});

test("a certificate, a backup and join files that somebody has to renew", () => {
  const batches = [
    batch("autumn", "2026-11-05T00:00:00Z"),
    batch("summer", "2026-08-05T00:00:00Z"),
    batch("stolen", "2026-11-05T00:00:00Z", { at: "2026-10-05T00:00:00Z", by: "ada" }),
  ];
  expect(endingSoon(NOW, batches, metrics(5, 3)).map(({ what, until }) => `${what} ${until}`)).toEqual([
    "certificate of the hub 2026-11-07T08:00:00Z",
    "newest backup of the hub 2026-10-30T08:00:00Z",
    "join files of autumn 2026-11-05T00:00:00Z",
  ]);
});

test("a hub without any backup, behind a proxy whose certificate has ended", () => {
  const found = endingSoon(NOW, [], "# HELP x\nskerry_hub_backup_missing 1\n", NOW - 30 * DAY);
  expect(found.map(({ what }) => what)).toEqual(["the hub has no backup", "certificate of the hub's proxy"]);
  expect(endingSoon(NOW, [], metrics(5, 1), NOW + 5 * DAY)).toHaveLength(1);
});

test("join files that all sites of their batch have used need no renewal", () => {
  expect(endingSoon(NOW, [{ ...batch("autumn", "2026-11-05T00:00:00Z"), sites: 3 }], "")).toEqual([]);
});
