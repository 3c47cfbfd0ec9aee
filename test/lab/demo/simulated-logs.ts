import { type LogSource, selectLogs } from "../../../agent/features/logs/select-logs.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import type { LogQuery, SiteLogs } from "../../../shared/contract/messages/site-logs.ts";
import { formatRef } from "../../../shared/kubernetes/kube-object.ts";
import type { FakeSite } from "../../hub/engine/fake-site.ts";

/** Only this bundle of the retailer allows its logs to leave the sites. */
export const WITH_LOGS = "point-of-sale";
const CONTAINER = { pod: `${WITH_LOGS}-7d9c6b5f4-x2v7k`, container: "app" };
const STARTING = ["INFO connected to the store's database", "INFO loaded 18,402 prices"];
const WORKING = [...STARTING, "INFO till 1 is open", "INFO till 1 printed receipt 4711"];
const FAILING = [...STARTING, 'ERROR cannot load the receipt layout: unknown VAT rate "reduced-2"'];

/** The agent's own code selects the log, and the lines are made up. */
export function simulatedLogs(site: FakeSite, items: readonly ReportItem[], query: LogQuery): SiteLogs {
  const sources = items.map((item) => sourceOf(item, site.version(item.bundle)));
  const found = selectLogs(sources, query);
  if (!("ref" in found)) return found;
  const { bundle, ref } = found;
  return {
    logs: [{ bundle, workload: formatRef(ref), ...CONTAINER, notes: [], lines: WORKING.slice(-query.lines) }],
    more: 0,
  };
}

function sourceOf({ bundle, failed, since: at }: ReportItem, version = ""): LogSource {
  const ref = { apiVersion: "apps/v1", kind: "Deployment", namespace: "shop", name: bundle };
  const refusal = bundle === WITH_LOGS ? null : `${bundle} ${version} does not allow logs to leave this site`;
  const cause = { workload: formatRef(ref), at, ...CONTAINER, warnings: [], missing: [], log: FAILING };
  return { bundle, workloads: [ref], refusal, failed: failed ? { version, cause, refusal } : null, crashed: null };
}
