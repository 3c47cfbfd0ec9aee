import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import { groupKindOf } from "../../../shared/kubernetes/kube-object.ts";
import { hasPods } from "../../observe/observe-pod.ts";
import type { BundleContent } from "../../sources/rendered-bundles.ts";
import { isUpdating } from "../../target/bundle-state.ts";
import type { RunningBundle } from "../../target/running-bundle.ts";
import type { CrashLog } from "../crashes/crash-history.ts";
import type { LogSource } from "./select-logs.ts";

/**
 * Only signed documents decide whether logs may leave the site. These are the version and the site
 * record.
 */
export function logSourceOf(
  { state, trust, content: contentAt, owns }: RunningBundle,
  crashLog: CrashLog | null,
): LogSource {
  const { bundle, running, committed } = state;
  // The manifest of a version is the same for all site records and values.
  const contentOf = ({ digest }: { digest: string }): BundleContent | null => contentAt({ ...running, digest });
  const unverified = `the site cannot verify that ${bundle} allows logs: the version or a valid site record is missing`;
  const refusalOf = (revision: { digest: string }): string | null => {
    const manifest = contentOf(revision)?.manifest;
    return manifest === undefined ? unverified : refusalBy(manifest.version, manifest.logs?.sites ?? null);
  };
  const refusalBy = (version: string, allowedSites: LabelSelector | null): string | null => {
    if (trust.record === null) return unverified;
    if (allowedSites !== null && matchesLabels(allowedSites, trust.record.labels)) return null;
    return `${bundle} ${version} does not allow logs to leave this site: write \`logs: { sites: {} }\` in its bundle.yaml, and release it again`;
  };
  const failed = state.failed.at(-1);
  // During a rollback, Pods of the newer version still run, and that version may forbid logs.
  const left = state.state === "reverting" || state.state === "stuck" ? failed : committed;
  const isRollingBack = isUpdating(state) && state.up !== true && left != null;
  const content = contentOf(running);
  const objects = content === null || "renderError" in content ? [] : content.rendered.objects;
  return {
    bundle,
    workloads: objects
      .map(({ ref }) => ref)
      .filter((ref) => hasPods(ref) || groupKindOf(ref) === "CronJob.batch")
      .filter(owns),
    refusal: refusalOf(running) ?? (isRollingBack ? refusalOf(left) : null),
    failed:
      failed?.cause === undefined
        ? null
        : { version: contentOf(failed)?.manifest.version ?? "", cause: failed.cause, refusal: refusalOf(failed) },
    crashed: crashLog && {
      version: crashLog.version,
      cause: crashLog.cause,
      refusal: refusalBy(crashLog.version, crashLog.allowedSites) ?? refusalOf(running),
    },
  };
}
