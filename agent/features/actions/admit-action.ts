import {
  type ActionDeclaration,
  type ActionParameters,
  PARAMETER_PREFIX,
  PARAMETER_RULE,
  PARAMETER_VALUE,
} from "../../../shared/contract/documents/action.ts";
import { durationMs, formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { valueProblem } from "../../../shared/contract/documents/variable.ts";
import { actionRefusal } from "../../../shared/contract/messages/action-refusal.ts";
import type { ActionRequest } from "../../../shared/contract/messages/site-operation.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import {
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { jobLimits } from "../../../shared/render/action-jobs.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import type { OperableBundle, SiteAction } from "../operations/operable-bundle.ts";
import {
  type ActionRunRecord,
  actionRunsOfLastDay,
  type OperationHistory,
  rateLimit,
} from "../operations/operation-history.ts";

/** This replaces the bundle's label, so that health, drift and pruning ignore the Job. */
const ACTION_LABEL = "skerry.dev/action";
/** The agent deletes a Job when it has ended. If the agent cannot, Kubernetes does so later. */
const JOB_TTL_SECONDS = 86_400;
const KEPT_ACTION_RUNS = 100;

export type ActionStartRequest = Extract<ActionRequest, { do: "run" }>;

/** `record` and the `kept` runs must be on disk before `job` is sent. */
type Admission = { record: ActionRunRecord; kept: ActionRunRecord[]; job: KubeObject } | { refused: string };

/** Returns the runs of the action that the request names, oldest first. */
export function actionRunsOf(runs: readonly ActionRunRecord[], { bundle, action }: ActionRequest): ActionRunRecord[] {
  return runs.filter(({ run }) => run.bundle === bundle && run.action === action);
}

/** Decides whether a request with a new id starts a Job. `time` is the wall clock in ms. */
export function admitAction(
  request: ActionStartRequest,
  sources: readonly OperableBundle[],
  history: OperationHistory,
  time: number,
): Admission {
  const { bundle, action: name, id } = request;
  const source = sources.find((each) => each.bundle === bundle);
  if (source === undefined) return { refused: `the site does not run ${bundle}` };
  const refusal = source.ownerRefusal ?? actionRefusal({ ...source, isCommitted: source.actions !== null });
  if (refusal !== null) return { refused: refusal };
  const { version } = source;
  const actions = source.actions ?? [];
  const action = actions.find((each) => each.name === name);
  if (action === undefined) {
    const names = actions.map((each) => each.name).join(", ") || "none";
    return { refused: `${bundle} ${version} has no action ${name} for this site; it has ${names}` };
  }
  const { declaration } = action;
  const parameters = { ...defaultsOf(declaration), ...request.parameters };
  const refused = parameterProblem(action, parameters) ?? startLimit(request, declaration, history);
  if (refused !== null) return { refused };
  const job = jobOf(action, { ...request, parameters });
  const started = { id, bundle, version, action: name, parameters, startedAt: formatTimestamp(time) };
  const run = { ...started, state: "running", exitCode: null, message: "is starting" } as const;
  const record = { run, job: refOf(job), at: history.now, timeoutMs: durationMs(declaration.timeout) };
  const recent = new Set([...actionRunsOfLastDay(history), ...history.runs.slice(-KEPT_ACTION_RUNS)]);
  return { record, job, kept: history.runs.filter((each) => recent.has(each) || each.run.state === "running") };
}

function defaultsOf({ parameters = {} }: ActionDeclaration): ActionParameters {
  return Object.fromEntries(
    Object.entries(parameters).flatMap(([name, each]) => (each.default === undefined ? [] : [[name, each.default]])),
  );
}

function parameterProblem({ name: action, declaration }: SiteAction, values: ActionParameters): string | null {
  const { parameters = {} } = declaration;
  const unknown = Object.keys(values).find((name) => !Object.hasOwn(parameters, name));
  if (unknown !== undefined)
    return `${action} has no parameter ${unknown}; it has ${Object.keys(parameters).join(", ") || "none"}`;
  for (const [name, parameter] of Object.entries(parameters)) {
    const value = values[name];
    if (value === undefined) return `${action} needs the parameter ${name}`;
    const problem = PARAMETER_VALUE.test(value) ? valueProblem(parameter, value) : PARAMETER_RULE;
    if (problem !== null) return `the parameter ${name} ${problem}`;
  }
  return null;
}

function startLimit(
  request: ActionStartRequest,
  declaration: ActionDeclaration,
  history: OperationHistory,
): string | null {
  if (actionRunsOf(history.runs, request).some(({ run }) => run.state === "running"))
    return `${request.action} is still running: wait for its end with \`skerry site result\``;
  const times = actionRunsOf(actionRunsOfLastDay(history), request).map(({ at }) => at);
  const rate = { gapMs: durationMs(declaration.minInterval), perDay: declaration.maxPerDay };
  return rateLimit(`${request.action} was started`, times, rate, history.now);
}

/**
 * A Pod can read its own name and labels into a command. So the id appears only as a hash, and the
 * parameters appear only in the environment.
 */
function jobOf(
  { template: job, declaration }: SiteAction,
  { bundle, action, id, parameters }: ActionStartRequest,
): KubeObject {
  const prefix = job.metadata.name.slice(0, 40).replace(/[.-]+$/, "");
  const name = `${prefix}-${sha256Hex(`${bundle} ${action} ${id}`).slice(0, 16)}`;
  const { [BUNDLE_LABEL]: _, ...labels } = objectAt(job.metadata, "labels");
  const template = objectAt(objectAt(job, "spec"), "template");
  const pod = objectAt(template, "spec");
  const env = Object.entries(parameters).map(([key, value]) => ({ name: PARAMETER_PREFIX + key, value }));
  const withEnv = (list: string): JsonObject[] =>
    objectsAt(pod, list).map((container) => ({ ...container, env: [...objectsAt(container, "env"), ...env] }));
  const spec = { ...pod, initContainers: withEnv("initContainers"), containers: withEnv("containers") };
  return {
    ...job,
    metadata: { ...job.metadata, name, labels: { ...labels, [ACTION_LABEL]: action } },
    spec: { ...jobLimits(declaration), ttlSecondsAfterFinished: JOB_TTL_SECONDS, template: { ...template, spec } },
  };
}
