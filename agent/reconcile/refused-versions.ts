import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { AppError } from "../../shared/errors.ts";
import type { BundleReportInput } from "../hub-link/report.ts";
import { missingDigests } from "../sources/accept-version.ts";
import type { Trust } from "../sources/trust.ts";
import type { Refusal, StoredVersion } from "../store/store.ts";
import { TARGET_REFUSAL_ID } from "./target-refusal.ts";

const MAX_REPORTED = 16;

/**
 * Returns the refused versions for the report, which are those that no source has delivered since.
 * A version that is older than the committed version, or is meant for other sites, is included only
 * if it is `needed`.
 */
export function refusedVersions(
  {
    versions,
    refusals,
    needed,
  }: { versions: readonly StoredVersion[]; refusals: readonly Refusal[]; needed: readonly string[] },
  trust: Trust,
  running: readonly BundleReportInput[],
): { bundle: string; digest: string; code: AppError["code"] }[] {
  const runningBundles = new Map(running.map(({ bundleState }) => [bundleState.bundle, bundleState.committed]));
  const refusedDigests = refusals.flatMap(({ digest }) => digest ?? []);
  const missing = new Set(missingDigests(versions, refusedDigests));
  const found = new Map<string, { bundle: string; digest: string; code: AppError["code"] }>();
  for (const refusal of refusals) {
    const { bundle, id, digest, pair, code, root, record } = refusal;
    // The report takes the refusal of a desired state from the decision.
    if (digest === null || id === TARGET_REFUSAL_ID) continue;
    const committed = runningBundles.get(bundle);
    const isOlder = pair !== null && committed != null && compareVersionOrder(pair, committed.pair) < 0;
    if ((isOlder || code === "scope") && !needed.includes(digest)) continue;
    const isCurrent = root === trust.root?.document.number && record === trust.record?.number;
    if (missing.has(digest) && isCurrent) found.set(`${bundle} ${digest}`, { bundle, digest, code });
  }
  return [...found.values()].slice(-MAX_REPORTED);
}
