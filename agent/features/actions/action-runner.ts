import type { ActionRequest, OperationResult } from "../../../shared/contract/messages/site-operation.ts";
import { formatError, messageOf } from "../../../shared/errors.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import { withTimeout } from "../../../shared/process/with-timeout.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import type { OperableBundle } from "../operations/operable-bundle.ts";
import type { ActionRunRecord } from "../operations/operation-history.ts";
import type { OperationTracker } from "../operations/operation-tracker.ts";
import { type ActionOutput, loadOutput, readOutput, storeOutput } from "./action-output.ts";
import { type ActionStartRequest, actionRunsOf, admitAction } from "./admit-action.ts";
import { type ActionVerdict, judgeAction, type LiveAction } from "./judge-action.ts";

const POLL_MS = 1_000;
/**
 * An answer waits this long for the end of its run. The hub waits longer (20 s), and a client that
 * keeps asking stays below the agent's limit of 12 answers a minute.
 */
const ANSWER_WAIT_MS = 12_000;

interface ActionDeps {
  sources(): readonly OperableBundle[];
  tracker: OperationTracker;
  kube: Pick<Kube, "apply" | "get" | "list" | "remove" | "watch" | "readLog">;
  clock: Clock;
  log: Log;
  dataDir: string;
}

/**
 * Runs actions, and keeps their results for the hub. A run is stored before its Job is sent, and
 * the Job is never sent again. So an action runs at most once, wherever the agent is killed.
 */
export class ActionRunner {
  private readonly deps: ActionDeps;
  /** The runs that have not ended, by the name of their Job. */
  private readonly active = new Map<string, { message: string; ended: Promise<void> }>();
  private isStopped = false;

  /** Continues to follow the runs that an earlier agent has started. */
  constructor(deps: ActionDeps) {
    this.deps = deps;
    for (const record of deps.tracker.update().runs) if (record.run.state === "running") void this.follow(record, null);
  }

  async answer(request: ActionRequest): Promise<OperationResult> {
    const { action, bundle, id } = request;
    const known = actionRunsOf(this.deps.tracker.update().runs, request).findLast(
      ({ run }) => (id ?? run.id) === run.id,
    );
    if (request.do === "result") {
      if (known !== undefined) return await this.resultOf(known);
      return { words: `the site has no run of ${bundle} ${action}${id === undefined ? "" : " with this id"}` };
    }
    if (known === undefined) return await this.start(request);
    if (Object.entries(request.parameters).some(([name, value]) => known.run.parameters[name] !== value))
      return { refused: `${action} was already started with this id and other parameters: use a new id` };
    return await this.resultOf(known);
  }

  /** The Jobs go on, and the next agent follows them. */
  stop(): void {
    this.isStopped = true;
  }

  /** There is no `await` before the run is stored, so that two requests cannot both pass. */
  private async start(request: ActionStartRequest): Promise<OperationResult> {
    const { tracker, sources, clock } = this.deps;
    const admission = admitAction(request, sources(), tracker.update(), clock.now());
    if ("refused" in admission) return admission;
    const { record, kept, job } = admission;
    try {
      tracker.startActionRun(record, kept);
    } catch (error) {
      return { refused: `the agent cannot record the run on its disk, so it starts nothing: ${messageOf(error)}` };
    }
    void this.follow(record, job);
    return await this.resultOf(record);
  }

  private async resultOf(asked: ActionRunRecord): Promise<OperationResult> {
    const { tracker, clock, dataDir } = this.deps;
    const active = this.active.get(asked.job.name);
    if (active !== undefined) await withTimeout(active.ended, { clock, ms: ANSWER_WAIT_MS, whenLate: () => {} });
    const record = tracker.update().runs.find(({ job }) => job.name === asked.job.name) ?? asked;
    const run =
      record.run.state === "running"
        ? { ...record.run, message: (active ?? record.run).message, notes: [], lines: [] }
        : { ...record.run, ...loadOutput(dataDir, record) };
    return { words: `${run.action} ${run.message}`, run };
  }

  /** `job` is null if an earlier agent may have sent it. Never rejects. */
  private async follow(record: ActionRunRecord, job: KubeObject | null): Promise<void> {
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const active = { message: record.run.message, ended };
    this.active.set(record.job.name, active);
    let isRunning = job === null || (await this.create(record, job));
    while (isRunning) {
      await sleep(this.deps.clock, POLL_MS);
      if (this.isStopped) break;
      try {
        const { state, message } = await this.poll(record);
        active.message = message;
        isRunning = state === "running";
      } catch (error) {
        active.message = `may be running, but the site cannot read its Job: ${messageOf(error)}`;
      }
    }
    this.active.delete(record.job.name);
    resolve();
  }

  /** Returns whether the Job may exist. After a lost answer, only a later poll can tell. */
  private async create(record: ActionRunRecord, job: KubeObject): Promise<boolean> {
    try {
      await this.deps.kube.apply(job, { manager: "skerry-action", force: false, dryRun: false });
      return true;
    } catch (error) {
      this.warn(record, "cannot create the Job of an action", error);
      if (!(error instanceof KubeError) || ["unreachable", "server"].includes(error.errorClass)) return true;
      const message = "did not start, because the API server refused its Job";
      this.end(record, { state: "failed", exitCode: null, message }, { notes: [error.message], lines: [] });
      return false;
    }
  }

  private async poll(record: ActionRunRecord): Promise<ActionVerdict> {
    const { kube, tracker } = this.deps;
    const live = await this.read(record);
    const verdict = judgeAction(live, record, tracker.update().now);
    if (verdict.state === "running") return verdict;
    this.end(record, verdict, await readOutput(live, verdict, this.deps));
    if (live.job !== null && !this.isStopped)
      await kube
        .remove(record.job, { uid: String(live.job.metadata["uid"]), propagation: "Background" })
        .catch((error: unknown) => this.warn(record, "cannot delete the Job of an action; it expires later", error));
    return verdict;
  }

  private async read({ job: ref }: ActionRunRecord): Promise<LiveAction> {
    const { kube } = this.deps;
    const job = await kube.get(ref);
    if (job === null) return { job, pod: null };
    const selection = { namespace: ref.namespace, labels: `job-name=${ref.name}` };
    const { objects } = await kube.list({ apiVersion: "v1", kind: "Pod" }, selection);
    return { job, pod: objects[0] ?? null };
  }

  /** A stopping agent stores nothing, because its closed client may have cut off the output. */
  private end(record: ActionRunRecord, verdict: ActionVerdict, output: ActionOutput): void {
    if (this.isStopped) return;
    const { tracker, dataDir } = this.deps;
    try {
      storeOutput(dataDir, record, output, tracker.update().runs);
    } catch (error) {
      this.warn(record, "cannot store the output of an action", error);
    }
    tracker.endActionRun({ ...record, run: { ...record.run, ...verdict } });
  }

  private warn({ job }: ActionRunRecord, message: string, error: unknown): void {
    this.deps.log.warn({ job: job.name, words: formatError(error) }, message);
  }
}
