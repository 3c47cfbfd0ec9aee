import type { RunCause } from "../../../shared/findings/fleet-findings.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { findingOf } from "../../rollout/status/reasons.ts";
import type { RunSnapshot, Snapshot } from "../snapshot.ts";
import { usualSilence } from "./usual-silence.ts";

/** A run that waits only for shops that are switched off as usual needs nobody. */
export function findingOfRun({ run, heldBy }: RunSnapshot, { trouble, now }: Snapshot): RunCause | null {
  const [cause, reason] = [findingOf(heldBy), heldBy[0]];
  if (cause !== "run-silent" || reason === undefined || trouble === undefined) return cause;
  const isUsual = (site: string): boolean => usualSilence(trouble, site, now)?.isLate === false;
  if (reason.kind === "suspect") {
    // A suspicion from before the night has another cause, and its alert must stay open.
    const closedAt = (site: string): number => ownValue(trouble.silences, site) ?? now;
    const isOfNight = reason.sites.first.every(({ site }) => isUsual(site) && closedAt(site) <= reason.since);
    return isOfNight ? "run-quorum" : cause;
  }
  if (reason.kind !== "silent") return cause;
  const closed = [...run.sites].filter(
    ([site, { wave, silentSince }]) =>
      run.plan.waves[wave]?.name === reason.wave && silentSince !== undefined && isUsual(site),
  );
  return reason.counted + closed.length >= reason.needed ? "run-quorum" : cause;
}
