import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { containerStatuses, lastExitOf } from "../../shared/health/pod-problem.ts";
import { type KubeObject, type ObservedPod, objectAt, type PodProblem } from "../../shared/kubernetes/kube-object.ts";
import { plainText } from "../../shared/plain-text.ts";
import type { Clock } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import { eachObject } from "../kube/each-object.ts";
import type { Kube } from "../kube/kube.ts";
import type { FailureCause } from "../store/store.ts";
import type { Suspect } from "./pod-health.ts";

/** The timeout is short, because the rollback waits until the cause has been read. */
export const TIMEOUT_MS = 5_000;
const LOG_LIMITS = { lines: 50, maxBytes: 8192 };
const MAX_WARNINGS = 5;
const MAX_WARNING_LENGTH = 500;

export interface CauseDeps {
  kube: Pick<Kube, "get" | "watch" | "readLog">;
  clock: Clock;
}

interface Subject extends Pick<Suspect, "name" | "workload"> {
  pod: Pick<ObservedPod, "ref" | "uid"> | null;
  problem: Omit<PodProblem, "message"> | null;
}

/** Reads the warnings and the last log lines of a failing workload. Never rejects. */
export async function readCause(suspect: Subject, { kube, clock }: CauseDeps): Promise<FailureCause> {
  const { name: workload, pod } = suspect;
  const missing: string[] = [];
  const attempt = <T>(what: string, work: Promise<T>): Promise<T | null> =>
    withTimeout(work, { clock, ms: TIMEOUT_MS, whenLate }).catch((error: Error) => {
      missing.push(`${what}: ${error.message}`.slice(0, MAX_WARNING_LENGTH));
      return null;
    });
  const [events, output] = await Promise.all([
    attempt(
      "warnings",
      readWarnings(kube, (pod ?? suspect.workload).ref.namespace, (event) => isAbout(event, suspect)),
    ),
    pod === null ? null : attempt("log", readOutput(kube, pod, suspect)),
  ]);
  const { container = null, log = [], messages = [] } = output ?? {};
  const warnings = [...(events ?? []), ...messages];
  return { workload, at: formatTimestamp(clock.now()), pod: pod?.ref.name ?? null, container, warnings, log, missing };
}

function whenLate(): never {
  throw new AppError("unreachable", `the API server did not answer within ${TIMEOUT_MS / 1000} s`);
}

/** Returns texts such as `FailedMount: ...`, the newest last. */
export async function readWarnings(
  kube: Pick<Kube, "watch">,
  namespace: string,
  isWanted: (event: KubeObject) => boolean,
): Promise<string[]> {
  let newest: { version: number; text: string }[] = [];
  await eachObject(kube, { apiVersion: "v1", kind: "Event" }, namespace, (event) => {
    if (event["type"] !== "Warning" || !isWanted(event)) return;
    const text = plainText(`${String(event["reason"])}: ${String(event["message"])}`.slice(0, MAX_WARNING_LENGTH));
    // Events are sorted by resource version, which does not depend on a clock as their timestamps
    // do.
    newest = [...newest, { version: Number(event.metadata["resourceVersion"]), text }]
      .toSorted((a, b) => a.version - b.version)
      .slice(-MAX_WARNINGS);
  });
  return [...new Set(newest.map(({ text }) => text.trim()))];
}

/** If there is no Pod, the events of its controller say why it cannot create one. */
function isAbout(event: KubeObject, { pod, workload }: Subject): boolean {
  const { uid, kind, name } = objectAt(event, "involvedObject");
  if (pod !== null) return uid === pod.uid;
  return uid === workload.uid || (kind === "ReplicaSet" && String(name).replace(/-[^-]+$/, "") === workload.ref.name);
}

interface Output {
  container: string;
  log: string[];
  /** The termination message, if there is one. */
  messages: string[];
}

async function readOutput(
  kube: CauseDeps["kube"],
  pod: Pick<ObservedPod, "ref">,
  { problem }: Subject,
): Promise<Output | null> {
  const live = await kube.get(pod.ref);
  if (live === null) throw new AppError("not-found", "the Pod is deleted");
  const statuses = containerStatuses(live);
  const status = statuses.find(({ name }) => name === problem?.container) ?? statuses.at(-1);
  if (status === undefined) return null;
  const container = String(status["name"]);
  // While a container is down, its current log is still the log of the run that crashed.
  const previous = problem?.kind === "crashed" && "running" in objectAt(status, "state");
  const text = (await kube.readLog(pod.ref, { container, previous, ...LOG_LIMITS }))?.trimEnd() ?? "";
  const { message } = lastExitOf(status);
  const messages = typeof message === "string" ? [plainText(message.trim().slice(-MAX_WARNING_LENGTH))] : [];
  return {
    container,
    log: text === "" ? [] : text.split("\n").map(plainText),
    messages: messages.map((message) => `termination message: ${message}`),
  };
}
