import { shortenMessage } from "../../shared/shorten-message.ts";
import type { BundleState, JobRecord } from "../store/store.ts";
import type { GiveUpReason } from "../target/bundle-state.ts";

const MAX_JOBS = 16;

/**
 * Returns texts such as `shop/migrate of 1.4.2: complete`. People need to know which Jobs have run,
 * because a rollback does not undo their changes.
 */
export function describeJobs(records: readonly JobRecord[]): string[] {
  return records
    .filter(({ uid, result }) => uid !== null || result !== null)
    .slice(-MAX_JOBS)
    .map(({ object, version, result }) => `${object.namespace}/${object.name} of ${version}: ${result ?? "begun"}`);
}

/** The reason is cut to this length, so that the effects still fit into the message. */
const MAX_REASON_LENGTH = 160;

/** Appends the effects that a rollback does not undo to the reason why a version failed. */
export function withIrreversibleEffects(
  { message: reason, awaitedJob }: Pick<GiveUpReason, "message" | "awaitedJob">,
  { jobs = [], running, passed }: BundleState,
): string {
  const effects: string[] = [];
  const completedJobs = describeJobs(jobs.filter(({ digest }) => digest === running.digest));
  if (completedJobs.length > 0) effects.push(`Jobs that ran: ${completedJobs.join(", ")}`);
  if (passed !== undefined) effects.push(`no rollback: phase ${passed.phase} of ${passed.version} is irreversible`);
  else if (awaitedJob !== undefined) effects.push(`no rollback while ${awaitedJob} may still succeed`);
  return effects.length === 0 ? reason : [shortenMessage(reason, MAX_REASON_LENGTH), ...effects].join("; ");
}
