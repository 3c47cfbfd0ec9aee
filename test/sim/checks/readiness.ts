import type { Phase } from "../../../hub/rollout/model/run.ts";
import { compareVersionOrder, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import type { Facts, ObservedRun } from "./facts.ts";

/** A return and an emergency skip the preparation. */
function asksFirst({ spec, purpose }: ObservedRun): boolean {
  return spec.prepare !== undefined && purpose.kind !== "return" && spec.lane !== "emergency";
}

/** The site needs no preparation, or is ready. */
export function mayBeAssigned(report: Report | undefined, run: ObservedRun): boolean {
  return !asksFirst(run) || readiness(report, run) === "ready";
}

/** A site must be ready when it is assigned the target, except after a retry. */
export function checkReady(checker: Facts, run: ObservedRun, site: string): void {
  if (!asksFirst(run) || run.sites.get(site)?.retriedAt !== undefined) return;
  const said = readiness(checker.heard.get(site)?.report?.body, run);
  if (said !== "ready")
    checker.fail("ready", `${run.id} assigns ${site} its version, and the site is ${said}`, [site, run.id]);
}

/** The first wave needs a site that is ready, and with `ready: 100%` none that says it is not. */
export function checkReadyGate(checker: Facts, before: Phase | undefined, run: ObservedRun): void {
  if (!asksFirst(run) || run.phase.kind !== "rolling" || checker.asks.promoting.has(run.id)) return;
  if (before !== undefined && before.kind !== "planned" && before.kind !== "preparing") return;
  const said = [...run.sites.keys()]
    .filter((site) => !checker.barred.has(site) && !checker.asks.skipped.has(`${run.id} ${site}`))
    .filter((site) => !run.joined.has(site))
    .map((site) => readiness(checker.heard.get(site)?.report?.body, run));
  if (!said.includes("ready") || (run.spec.prepare?.ready === "100%" && said.includes("not ready")))
    checker.fail("ready", `the first wave of ${run.id} opens, and its sites are: ${said.join(", ")}`, [run.id]);
}

function readiness(report: Report | undefined, { target }: ObservedRun): "ready" | "not ready" | "silent" | "ahead" {
  const { bundle, values, pair } = target;
  const digest = shortenDigest(target.digest);
  const item = report?.items.find((reported) => reported.bundle === bundle);
  if (item?.digest === digest && item.values === values && item.state === "committed") return "ready";
  const entry = report?.prepared?.find((prepared) => prepared.bundle === bundle);
  if (entry?.digest === digest && entry.values === values) return entry.code === undefined ? "ready" : "not ready";
  // A site with a higher version is ahead unless it has prepared this one: a file can go down.
  if (item?.marks !== undefined && compareVersionOrder(item.marks[0], pair) > 0) return "ahead";
  return report?.refused?.some((refusal) => refusal.bundle === bundle && refusal.digest === digest) === true
    ? "not ready"
    : "silent";
}
