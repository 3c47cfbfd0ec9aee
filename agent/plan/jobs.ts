import {
  formatRef,
  type LiveView,
  type ObjectRef,
  type ObservedPod,
  objectAt,
  unseenReason,
} from "../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../shared/kubernetes/object-selector.ts";
import { STARTED_BY } from "../observe/job-health.ts";
import type { JobRecord } from "../store/store.ts";
import type { PlanInput, Step, WaitingObject } from "./apply-plan.ts";
import { applyStep, deletionMessage } from "./apply-step.ts";
import { isJobDue } from "./job-reruns.ts";
import type { ObjectContext } from "./object-context.ts";
import { stageOf } from "./stages.ts";

/** Returns the record of the Job if this version has started it. */
export function jobRecordOf({ ref }: { ref: ObjectRef }, { desired, jobs }: PlanInput): JobRecord | undefined {
  const name = formatRef(ref);
  return jobs.records.find(({ object, digest }) => digest === desired.digest && formatRef(object) === name);
}

/** The Pods of an earlier Job with the same name do not count. */
export function podsOfJob(name: string, { uid }: JobRecord, live: LiveView): ObservedPod[] {
  return (live.pods?.get(name) ?? []).filter(({ revision }) => revision === uid);
}

/**
 * Returns false if this version does not run the Job. A live Job with this name then belongs to
 * another version.
 */
export function isJobOfVersion(wanted: { ref: ObjectRef }, input: PlanInput): boolean {
  return isJobDue(formatRef(wanted.ref), input.jobs) || jobRecordOf(wanted, input) !== undefined;
}

/**
 * A Job runs once in an upgrade, even if the agent is killed or the Job is deleted. To ensure that,
 * its start is stored before it is created, and its result is stored before it is deleted.
 */
export function jobStep(context: ObjectContext, input: PlanInput): Step | WaitingObject | null {
  const { wanted, name, row, observed } = context;
  const { live, jobs, backoff, now } = input;
  const record = jobRecordOf(wanted, input);
  const hasEnded = record === undefined ? !isJobDue(name, jobs) : record.result !== null;
  if (hasEnded && (record?.result !== "complete" || row === undefined)) return null;
  const unseen = unseenReason(live, wanted.ref);
  if (unseen !== undefined) return { reason: "watch", object: name, message: unseen };
  if (observed?.deleting === true) return { reason: "deletion", object: name, message: deletionMessage(observed) };
  const retry = backoff.get(name);
  if (retry !== undefined && retry.until > now) return { reason: "backoff", object: name, message: retry.message };
  if (hasEnded) return deleteFinished(context, input);
  const step = record === undefined ? startJob(context, input) : followJob(context, input, record);
  const { secretValues } = wanted;
  return secretValues !== undefined && step !== null && "do" in step && step.do === "start"
    ? { ...step, secretValues }
    : step;
}

function deleteFinished({ wanted: { ref }, row, observed }: ObjectContext, { desired }: PlanInput): Step {
  const stage = stageOf(ref);
  const isOwn = observed !== undefined && observed.bundle === desired.bundle && observed.uid === row?.uid;
  if (!isOwn) return { do: "forget", stage, ref, gone: false };
  return { do: "delete", stage, ref, uid: observed.uid, because: "finished" };
}

function startJob(context: ObjectContext, input: PlanInput): Step | WaitingObject | null {
  const { wanted, row, observed } = context;
  const { ref } = wanted;
  const { bundle, digest } = input.desired;
  if (observed !== undefined && observed.bundle !== bundle) return applyStep(context, input);
  const starter = starterOf(wanted, digest);
  if (observed !== undefined && (row !== undefined || (observed.startedBy ?? starter) !== starter))
    return { do: "delete", stage: stageOf(ref), ref, uid: observed.uid, because: "predecessor" };
  // A Job without an inventory row was started before the site lost its disk. Starting it again
  // adopts it.
  return startStep(wanted, digest);
}

/**
 * A Job that was started with other secret values does not count as a run with the current values.
 */
function starterOf({ secretValues }: ObjectContext["wanted"], digest: string): string {
  return secretValues === undefined ? digest : `${digest}/${secretValues}`;
}

function startStep(wanted: ObjectContext["wanted"], digest: string): Step {
  const { ref, object, hash } = wanted;
  const annotations = { ...objectAt(object.metadata, "annotations"), [STARTED_BY]: starterOf(wanted, digest) };
  const marked = { ...object, metadata: { ...object.metadata, annotations } };
  return { do: "start", stage: stageOf(ref), ref, object: marked, hash };
}

function followJob(context: ObjectContext, input: PlanInput, record: JobRecord): Step | WaitingObject | null {
  const { wanted, name, observed, verdict } = context;
  const { ref } = wanted;
  const stage = stageOf(ref);
  if (record.uid === null) return startStep(wanted, record.digest);
  if (observed?.uid !== record.uid) {
    const message = "disappeared before its result was seen: check whether it did its work";
    return { reason: "job", object: name, message };
  }
  if (verdict.health === "healthy") return { do: "finish", stage, ref, result: "complete" };
  if (verdict.health !== "failed") return applyStep(context, input);
  // Before 1.31, Kubernetes calls a Job failed while its Pods still run, and may change data.
  const isIrreversible = input.phases[phaseOf(ref, input.phases)]?.noReturn === true;
  const running = isIrreversible ? podsOfJob(name, record, input.live).find((pod) => !pod.hasEnded) : undefined;
  if (running === undefined) return { do: "finish", stage, ref, result: "failed" };
  return { reason: "deletion", object: name, message: `has failed, but its Pod ${running.ref.name} has not ended` };
}
