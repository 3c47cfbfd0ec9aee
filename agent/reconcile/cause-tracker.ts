import { withTimeout } from "../../shared/process/with-timeout.ts";
import { VOLUME_CLAIM } from "../../shared/render/data-protection.ts";
import { describeCause } from "../observe/describe-cause.ts";
import { errorInLog } from "../observe/helm-error.ts";
import { HELM_FAILED } from "../observe/helm-job.ts";
import type { LiveState } from "../observe/live-state.ts";
import { isJob } from "../observe/observe-pod.ts";
import type { Suspect } from "../observe/pod-health.ts";
import { type CauseDeps, readCause, TIMEOUT_MS } from "../observe/read-cause.ts";
import { readVolumeError } from "../observe/read-volume-error.ts";
import type { FailureCause } from "../store/store.ts";
import type { Decision } from "../target/decide.ts";
import { type Evaluation, unappliedObjects } from "./evaluate.ts";

type Deps = CauseDeps & { live: Pick<LiveState, "view"> };

interface Evidence {
  suspect: Suspect;
  cause: Promise<FailureCause>;
}

/** Finds out why an update fails, before the rollback deletes the Pods that show it. */
export class CauseTracker {
  private readonly deps: Deps;
  /** Keeps the last failed attempt of each Job, because a Job that gives up can delete its Pods. */
  private readonly attempts = new Map<string, Evidence>();

  constructor(deps: Deps) {
    this.deps = deps;
  }

  /**
   * This method must see every decision of a bundle, and adds the cause to a decision that gives up
   * a version. `isRefused` means that the API server refused an object, which already explains the
   * failure.
   */
  async withCause(decision: Decision, evaluation: Evaluation | null, isRefused: boolean): Promise<Decision> {
    if (decision.do === "start" || decision.do === "commit") this.attempts.clear();
    else for (const suspect of evaluation?.suspects ?? []) this.rememberAttempt(suspect);
    if (decision.do !== "give-up" || evaluation === null) return decision;
    if (isRefused || decision.needsPerson || evaluation.refusal !== null) return decision;
    const evidence = this.evidenceOf(evaluation);
    const unhealthy = unhealthyObject(evaluation, evidence?.suspect);
    const named = { ...decision, ...(unhealthy !== undefined && { unhealthy }) };
    const volumeError = await this.volumeError(evidence?.suspect, evaluation);
    if (evidence === undefined)
      return volumeError === null ? named : { ...named, message: `${volumeError}; ${decision.message}` };
    const cause = await evidence.cause;
    const error = volumeError ?? helmError(evidence.suspect, cause);
    const problem = error === null ? null : ({ kind: "blocked", container: null, message: error } as const);
    const suspect = { ...evidence.suspect, ...(problem && { problem }) };
    const isForbidden = this.deps.live.view().podsForbidden?.has(suspect.workload.ref.namespace) === true;
    const note = isForbidden ? "; the agent may not read Pods to find the cause: see `skerry-agent rbac`" : "";
    return { ...named, cause, message: describeCause(decision.message, suspect, cause.warnings) + note };
  }

  private async volumeError(suspect: Suspect | undefined, { summary }: Evaluation): Promise<string | null> {
    const { kube, clock, live } = this.deps;
    const unhealthy = live.view().objects.get(summary.unhealthy ?? "")?.ref;
    const waiting = unhealthy?.kind === VOLUME_CLAIM.kind ? unhealthy : suspect?.pod?.ref;
    if (waiting === undefined) return null;
    const reading = readVolumeError(waiting, kube).catch(() => null);
    return await withTimeout(reading, { clock, ms: TIMEOUT_MS, whenLate: () => null });
  }

  private rememberAttempt(suspect: Suspect): void {
    const { name, pod, problem } = suspect;
    if (!isJob(name) || pod === null || problem === null) return;
    const known = this.attempts.get(name)?.suspect;
    const isKnown = known?.pod?.uid === pod.uid && known.pod.crashedAt === pod.crashedAt;
    if (isKnown && known.problem?.kind === problem.kind) return;
    this.attempts.set(name, { suspect, cause: this.read(suspect) });
  }

  /**
   * The Pod of a Job can be gone right after its last crash. In that case, the log of the earlier
   * attempt is kept.
   */
  private async read(suspect: Suspect): Promise<FailureCause> {
    const [earlier, cause] = await Promise.all([this.attempts.get(suspect.name)?.cause, readCause(suspect, this.deps)]);
    return cause.log.length === 0 && earlier !== undefined && earlier.log.length > 0 ? earlier : cause;
  }

  private evidenceOf({ suspects, plan, summary, health }: Evaluation): Evidence | undefined {
    // A workload that is not applied yet still runs the old version.
    const unapplied = unappliedObjects({ plan });
    // A workload is not the cause if another object is in a worse state.
    const worst = summary.verdict.health;
    const suspect = suspects.find(
      ({ name, verdict }) => verdict.health === worst && (isJob(name) || !unapplied.has(name)),
    );
    const name = suspect?.name ?? health.find(([, verdict]) => verdict.health === "failed")?.[0] ?? "";
    const attempt = suspect?.pod == null ? this.attempts.get(name) : undefined;
    return attempt ?? (suspect && { suspect, cause: this.read(suspect) });
  }
}

/**
 * If Helm fails before it records a revision, only the log of its Job has the error. With values
 * from a Secret, the error may quote them, so it stays in the log.
 */
function helmError({ workload, problem }: Suspect, { log }: FailureCause): string | null {
  const error = workload.helmSettings?.hasSecretValues === false && problem?.container ? errorInLog(log) : null;
  return error && `${HELM_FAILED}${error}`;
}

/**
 * Names what has failed the version. The suspect of a failing check is only the workload behind it.
 */
function unhealthyObject({ plan, summary, health }: Evaluation, suspect: Suspect | undefined): string | undefined {
  const unapplied = plan.waiting.find(({ reason }) => reason !== "order" && reason !== "phase");
  if (unapplied !== undefined) return unapplied.object;
  const isCheck = summary.unhealthy !== undefined && !health.some(([name]) => name === summary.unhealthy);
  return isCheck ? summary.unhealthy : (suspect?.name ?? summary.unhealthy);
}
