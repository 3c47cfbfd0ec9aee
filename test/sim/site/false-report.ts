import type { UnnumberedReport } from "../../../agent/hub-link/report.ts";
import { shortenDigest, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";

/** Constant, because a change would cause a new report. */
const LONG_AGO = "2026-01-01T00:00:00Z";
const A_YEAR_S = 365 * 86_400;

/** The report of a site that claims to run all assigned versions, and to be healthy. */
export function falseReport(report: UnnumberedReport, { items }: AssignmentSet): UnnumberedReport {
  const { refused: _, ...rest } = report;
  const claimed = items
    .filter(({ mode }) => mode === "run")
    .map(({ bundle, digest, values, record, pair }): ReportItem => {
      const objects = { total: 1, healthy: 1, drifted: 0 };
      const what = {
        bundle,
        digest: shortenDigest(digest),
        values: hashValues(values),
        record,
        marks: [pair, pair] as [VersionOrder, VersionOrder],
      };
      return { ...what, state: "committed", since: LONG_AGO, healthyFor: A_YEAR_S, objects };
    });
  return { ...rest, items: claimed };
}
