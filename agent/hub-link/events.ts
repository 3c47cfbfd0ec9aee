import { formatTimestamp, shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import type { EventKind, NewEvent } from "../../shared/contract/messages/event.ts";
import { isSettled } from "../../shared/contract/messages/report.ts";
import { formatRef, groupKindOf, isJob } from "../../shared/kubernetes/kube-object.ts";
import { isHealing } from "../apply/apply-object.ts";
import type { CompletedStep } from "../apply/execute-plan.ts";
import { isPruning, isUnblocking } from "../plan/apply-plan.ts";
import type { BundleState } from "../store/store.ts";

/** If a stage has more events than this, they are summarised in one event for each kind. */
const MAX_EVENTS = 20;

export interface EventDraft {
  kind: EventKind;
  /** The whole digest. The event carries only its first half. */
  digest?: string;
  code?: NewEvent["code"];
  words?: string;
  object?: string;
}

/** `now` is the time of the wall clock in ms. */
export function eventOf(bundle: string, { digest, object, ...rest }: EventDraft, now: number): NewEvent {
  return {
    at: formatTimestamp(now),
    bundle,
    ...rest,
    ...(digest !== undefined && { digest: shortenDigest(digest) }),
    ...(object !== undefined && { object: object.slice(0, 400) }),
  };
}

/**
 * Returns the events for the steps of one stage. During an update, a changed object is part of the
 * update and not drift.
 */
export function eventsOfSteps(bundleState: BundleState, completed: readonly CompletedStep[]): EventDraft[] {
  const reportsDrift = ["committed", "reverted", "stuck", "failed"].includes(bundleState.state);
  const drafts = completed.flatMap((done): EventDraft[] => {
    if (replacesClaim(done)) return [];
    const drift = reportsDrift ? driftMessage(done, isSettled(bundleState)) : null;
    const object = formatRef(done.step.ref);
    return [...changeEvents(done), ...(drift === null ? [] : [{ kind: "drift" as const, object, words: drift }])];
  });
  const lostClaims = completed.filter(replacesClaim).map(({ step }): EventDraft => {
    const message = "the volume claim was deleted; created again, without its data";
    return { kind: "drift", object: formatRef(step.ref), words: message };
  });
  return [...lostClaims, ...summedUp(drafts)];
}

/**
 * A volume claim that was created again has lost its data. It is always reported by name, even
 * during an update.
 */
export function replacesClaim({ step, outcome, isReplaced }: CompletedStep): boolean {
  return isReplaced === true && outcome !== "recreated" && groupKindOf(step.ref) === "PersistentVolumeClaim";
}

function summedUp(drafts: EventDraft[]): EventDraft[] {
  if (drafts.length <= MAX_EVENTS) return drafts;
  const kinds = [...new Set(drafts.map((draft) => draft.kind))];
  return kinds.map((kind) => ({ kind, words: `${drafts.filter((draft) => draft.kind === kind).length} objects` }));
}

function changeEvents({ step, outcome, acceptedDifferences, retainedMessage }: CompletedStep): EventDraft[] {
  const object = formatRef(step.ref);
  const drafts: EventDraft[] = [];
  if (acceptedDifferences !== undefined) {
    const message = `${acceptedDifferences}; the larger size stays, because volumes cannot shrink`;
    drafts.push({ kind: "drift", object, words: message });
  }
  if (retainedMessage !== undefined) drafts.push({ kind: "drift", object, words: retainedMessage });
  if (isUnblocking(step) && isJob(step.ref))
    drafts.push({ kind: "pruned", object, words: "it came from an earlier version, and could not start" });
  else if (isUnblocking(step))
    drafts.push({ kind: "recreated", object, words: "it was outdated and not ready, and blocked its StatefulSet" });
  if (isPruning(step)) drafts.push({ kind: "pruned", object });
  if (step.do === "restore")
    drafts.push({
      kind: "drift",
      object,
      words: "existed before the bundle took it over, and has its earlier values again",
    });
  if (step.do === "forget" && step.gone) drafts.push({ kind: "pruned", object, words: "was already deleted" });
  if (outcome === "recreated") drafts.push({ kind: "recreated", object, words: "an immutable field changed" });
  return drafts;
}

/** Returns null if the step found no drift. */
function driftMessage({ step, outcome, differences = "" }: CompletedStep, isBundleSettled: boolean): string | null {
  if (outcome === "kept") return null;
  if (step.do === "look") return `${differences}; not restored: the bundle sets drift mode \`report\``;
  if (step.do !== "apply") return null;
  if (outcome === "left") return `contested: ${differences} again and again; restored less often`;
  // An object that the last version never applied has not drifted.
  if (step.because === "changed" || (step.because === "unsettled" && !isBundleSettled)) return null;
  if (step.because === "absent" && !isHealing(step) && !isBundleSettled) return null;
  if (differences !== "") return `${differences}; restored`;
  if (step.because === "absent") return "deleted; created again";
  return step.because === "drift" ? "edited; restored" : "edited or deleted; restored";
}
