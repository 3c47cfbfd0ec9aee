import { type ActionDeclaration, PARAMETER_PREFIX } from "../contract/documents/action.ts";
import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { durationMs } from "../contract/documents/schema-types.ts";
import { AppError } from "../errors.ts";
import {
  formatRef,
  isJob,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../kubernetes/kube-object.ts";
import { containersOf } from "./pod-template.ts";

/**
 * Kubernetes deletes the Pod and its log at the Job's deadline. So that deadline comes after the
 * timeout, at which the agent reads the log and stops the Job.
 */
const DEADLINE_MARGIN_SECONDS = 30;

/** Returns the action whose Job is in this file of the bundle. */
export function actionOfFile(actions: BundleManifest["actions"], path: string): ActionDeclaration | undefined {
  return actions && Object.values(actions).find(({ job }) => job === path);
}

/** With these fields, Kubernetes starts only one Pod, and stops it even if the agent is down. */
export function jobLimits({ timeout }: Pick<ActionDeclaration, "timeout">): JsonObject {
  return { backoffLimit: 0, activeDeadlineSeconds: durationMs(timeout) / 1000 + DEADLINE_MARGIN_SECONDS };
}

/**
 * Checks that an action's Job runs once, has one exit code, and gets its parameters only as
 * environment variables. `job` must be rendered, because overlays and values can change all this.
 */
export function* actionRefusals(job: KubeObject, action: ActionDeclaration, path: string): Generator<AppError> {
  const refusal = (pointer: string, message: string, fix: string): AppError =>
    new AppError("schema", message, { where: `files/${path} ${formatRef(refOf(job))} ${pointer}`, fix });
  if (!isJob(refOf(job))) return yield refusal("/kind", "an action must be a Job", "write a Job of batch/v1");
  const spec = objectAt(job, "spec");
  const limits = jobLimits(action);
  for (const key of Object.keys(spec).filter((each) => each !== "template" && spec[each] !== limits[each])) {
    const fix = "remove it; an action runs once, and at most for its `timeout` in bundle.yaml";
    yield refusal(`/spec/${key}`, `the Job of an action cannot set ${key}`, fix);
  }
  const at = "/spec/template/spec";
  const pod = objectAt(objectAt(spec, "template"), "spec");
  const containers = containersOf(pod).map(({ container }) => container);
  const mayRestart = (each: JsonObject): boolean => "restartPolicy" in each || "restartPolicyRules" in each;
  if (pod["restartPolicy"] !== "Never" || containers.some(mayRestart)) {
    const fix = "write `restartPolicy: Never` for the Pod, and no restart policy for its containers";
    yield refusal(`${at}/restartPolicy`, "the containers of an action must not restart", fix);
  }
  if (objectsAt(pod, "containers").length !== 1)
    yield refusal(`${at}/containers`, "an action must have one container", "run earlier steps as initContainers");
  if (
    containers.flatMap((each) => objectsAt(each, "env")).some(({ name }) => String(name).startsWith(PARAMETER_PREFIX))
  ) {
    const fix = "give the parameter a `default` in bundle.yaml";
    yield refusal(at, `only the agent may set the variables ${PARAMETER_PREFIX}*`, fix);
  }
  if (JSON.stringify(job).includes(`$(${PARAMETER_PREFIX}`)) {
    const message = `an action cannot contain $(${PARAMETER_PREFIX}...), because Kubernetes would insert the value into a command`;
    yield refusal(at, message, `let the program read its environment, in a shell as "$${PARAMETER_PREFIX}NAME"`);
  }
}
