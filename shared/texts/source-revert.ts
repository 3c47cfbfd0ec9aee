import type { BundleRevertView } from "../contract/api/bundle-revert.ts";
import { shellLine } from "../shell-line.ts";
import { command } from "./behind-reasons.ts";

/** This command, between backticks, offers to take the versions after `to` out of `main`. */
export function takeOutCommand({ bundle, to }: { bundle: string; to: string }): string {
  return command(`revert ${bundle} --to ${to}`);
}

export function stillInMainText(revert: { bundle: string; to: string }): string {
  return `While main has the change, Skerry refuses the next release. To take it out, run ${takeOutCommand(revert)} in a clone of the fleet repository.`;
}

/** Programs get this command, which needs no hub. It is null if there is nothing to take out. */
export function sourceRevertCommand({
  bundle,
  to,
  versions,
}: Pick<BundleRevertView, "bundle" | "to"> & { versions: readonly string[] }): string | null {
  if (to === null || versions.length === 0) return null;
  return shellLine("skerry", "bundle", "revert", bundle, ...versions, "--to", to);
}
