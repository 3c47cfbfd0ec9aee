import type { RunView } from "../contract/api/fleet.ts";
import { command } from "./behind-reasons.ts";

export type RevertFacts = Pick<
  RunView,
  "bundle" | "rollout" | "back" | "recordsOnly" | "keepsContent" | "removes" | "revertsTo"
>;

/** Other runs bring values or site records, remove the bundle, or are rollbacks themselves. */
export function bringsVersion({ back, recordsOnly, keepsContent, removes }: RevertFacts): boolean {
  return !back && !recordsOnly && !keepsContent && !removes;
}

/** Returns the command that undoes what the run has brought, between backticks. */
export function revertCommand(run: RevertFacts): string {
  const { bundle, rollout, revertsTo } = run;
  if (!bringsVersion(run)) return command(`rollout revert ${rollout}`);
  return command(`revert ${bundle}${revertsTo === undefined ? "" : ` --to ${revertsTo}`}`);
}
