import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { isSettled } from "../../shared/contract/messages/report.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import type { BundleState, JobRecord, JobUpdate, Revision, VersionMarks } from "../store/store.ts";

/**
 * Returns true if an update runs the Jobs of its version. That applies to a version above the
 * committed version, and to every version at a site that has committed none or has removed the
 * bundle. After the loss of a disk, the version marks tell what was committed.
 */
export function isUpgrade(
  state: BundleState | null,
  marks: VersionMarks | null,
  { digest, version, pair }: Pick<Revision, "digest" | "version" | "pair">,
  isRemoved = false,
): boolean {
  if (isRemoved) return true;
  if (state?.committed == null) return marks === null || compareVersionOrder(pair, marks.pair) > 0;
  const { committed, previous, earlier } = state;
  // A hotfix 1.2.1 may be published after 1.3.0. The step from it to 1.3.0 is still an upgrade, and
  // the rollback to it is not.
  if (isHigherVersion(version, committed.version)) return true;
  if (digest === (earlier ?? previous)?.digest && isHigherVersion(committed.version, version)) return false;
  return compareVersionOrder(pair, committed.pair) > 0;
}

/** An upgrade runs all its Jobs. A version that is tried again keeps its completed Jobs. */
export function jobRecordsAtStart(
  state: BundleState | null,
  { digest }: Pick<Revision, "digest">,
  up: boolean,
): Required<Pick<BundleState, "up" | "jobs">> {
  const before = state?.jobs ?? [];
  // If this update interrupts another one and then fails, the rollback must know which secret
  // values the Jobs of the other update have left on their servers.
  const interrupted = (state === null || isSettled(state) ? [] : before)
    .filter((job) => job.digest !== digest && job.secretValues !== undefined)
    .map(rerunIfUnfinished);
  if (state?.running.digest === digest && state.committed?.digest !== digest) {
    const completed = before.filter((job) => job.digest === digest && job.result === "complete");
    return { up: state.up === true || up, jobs: [...interrupted, ...completed] };
  }
  return { up, jobs: up ? interrupted : before.map((job) => (job.digest === digest ? rerunIfUnfinished(job) : job)) };
}

/** A Job that has not completed with its secret values runs again, whatever the values are. */
function rerunIfUnfinished(job: JobRecord): JobRecord {
  return job.secretValues === undefined || job.result === "complete" ? job : { ...job, secretValues: "" };
}

export function withJobUpdates(state: BundleState, updates: readonly JobUpdate[]): BundleState {
  const { digest, version } = state.running;
  let jobs = state.jobs ?? [];
  for (const { object, ...update } of updates) {
    // A run of a Job with other secret values replaces the record of the earlier run.
    const isReplaced = (job: JobRecord): boolean =>
      formatRef(job.object) === formatRef(object) && job.secretValues !== update.secretValues;
    if (update.secretValues !== undefined) jobs = jobs.filter((job) => !isReplaced(job));
    const known = jobs.find((job) => job.digest === digest && formatRef(job.object) === formatRef(object));
    const created: JobRecord = { object, digest, version, uid: null, result: null };
    const record = { ...(known ?? created), ...update };
    jobs = known === undefined ? [...jobs, record] : jobs.map((job) => (job === known ? record : job));
  }
  return { ...state, jobs };
}
