/** Three metrics group the causes of findings. Alert rules select their series by these labels. */
import type { Cause, Finding } from "../../../shared/findings/causes.ts";

type Labels = Readonly<Record<string, readonly Cause[]>>;

/** These are the values of `cause` in `sites_not_healthy` and `sites_with_cause`. */
export const CAUSE_LABELS: Labels = {
  cloned: ["cloned"],
  storage: ["storage"],
  cycle: ["cycle"],
  failed: ["failed", "stuck", "failing", "rolled-back", "refused"],
  "not-reverted": ["no-rollback"],
  offline: ["offline", "visited"],
  "no-report": ["never-connected", "no-report", "starting"],
  missing: ["held-empty", "missing"],
  updating: ["rolling-back", "updating", "waiting", "first-version"],
  objects: ["unhealthy"],
  node: ["node"],
  delayed: ["delayed"],
};

/** These are the values of `of` in `sites_with_warning`. */
export const WARNING_LABELS: Labels = {
  node: ["node"],
  disk: ["disk"],
  clock: ["clock"],
  kubeCertificate: ["kube-certificate"],
  memory: ["memory"],
};

/** Returns the labels in the order of the findings. */
export function labelsOf(findings: readonly Finding[], labels: Labels): string[] {
  return findings.flatMap(({ cause }) => Object.keys(labels).filter((label) => labels[label]?.includes(cause)));
}
