import { backoffMs } from "../../shared/backoff.ts";
import { AppError, type ErrorCode } from "../../shared/errors.ts";
import { isJob } from "../../shared/kubernetes/kube-object.ts";
import { isProtected } from "../../shared/render/data-protection.ts";
import { KubeError, type KubeErrorClass } from "../kube/kube.ts";
import { isUnblocking, type Step } from "../plan/apply-plan.ts";
import { POD_RIGHTS_FIX } from "../plan/blocking-pods.ts";

/** With these errors the cluster refuses the content itself, so waiting does not help. */
const PERMANENT: ReadonlySet<KubeErrorClass> = new Set(["manifest", "immutable", "policy"]);
/** The delay before the first retry. Each consecutive failure doubles it, up to `MAX_DELAY_MS`. */
const FIRST_DELAY_MS: Readonly<Record<KubeErrorClass, number>> = {
  manifest: 60_000,
  immutable: 60_000,
  policy: 60_000,
  // For about a second after its start, an API server refuses even users that have the permission.
  forbidden: 500,
  quota: 10_000,
  conflict: 200,
  "missing-namespace": 200,
  "missing-kind": 200,
  terminating: 1_000,
  wait: 500,
  throttled: 1_000,
  expired: 200,
  "no-dry-run": 60_000,
  unreachable: 500,
  server: 1_000,
};
const MAX_DELAY_MS = 60_000;

export interface Failure {
  /** The name of the object, as `formatRef` writes it. */
  object: string;
  step: Step;
  error: AppError;
}

export function isPermanent({ error }: Failure): boolean {
  return !(error instanceof KubeError) || PERMANENT.has(error.errorClass);
}

export function failureCode({ error }: Failure): ErrorCode {
  return error.code;
}

export function failureMessage({ object, step, error }: Failure): string {
  if (isUnblocking(step) && isJob(step.ref))
    return `${object} came from an earlier version, and cannot start: delete it, or run \`skerry-agent install\` to give the agent this right; ${error.message}`;
  if (isUnblocking(step) && error instanceof KubeError && error.errorClass === "forbidden")
    return `${object} blocks its StatefulSet: ${POD_RIGHTS_FIX}; ${error.message}`;
  const message = `${object}: ${error.message}`;
  if (!(error instanceof KubeError) || error.errorClass !== "immutable") return message;
  return isProtected(step.ref)
    ? `${message}; restore the earlier value, list the field under \`drift.ignore\`, or use another name for a new object`
    : `${message}; to have the object deleted and created again, list it under \`recreate\` in the bundle`;
}

/**
 * Returns an exponential backoff with jitter that is never shorter than Retry-After. `attempts` is
 * the number of consecutive failures.
 */
export function retryDelayMs(failure: Failure, attempts: number, random: number): number {
  const { error } = failure;
  const first = error instanceof KubeError ? FIRST_DELAY_MS[error.errorClass] : MAX_DELAY_MS;
  const jittered = backoffMs({ firstMs: first, maxMs: MAX_DELAY_MS, jitter: "half" }, attempts - 1, random);
  const retryAfterMs = error instanceof KubeError ? (error.retryAfter ?? 0) * 1000 : 0;
  return Math.max(jittered, retryAfterMs);
}
