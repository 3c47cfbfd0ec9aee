import {
  type ContainerLog,
  LOGS_MAX_BYTES,
  type LogQuery,
  MAX_LOGS,
  type SiteLogs,
} from "../../../shared/contract/messages/site-logs.ts";
import { containerStatuses } from "../../../shared/health/pod-problem.ts";
import { formatRef, type ObjectRef, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { plainText } from "../../../shared/plain-text.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";
import { eachObject } from "../../kube/each-object.ts";
import { type Kube, KubeError, type LogOptions } from "../../kube/kube.ts";
import { workloadOf } from "../../observe/observe-pod.ts";
import { type BundleWorkload, type LogSource, selectLogs } from "./select-logs.ts";

type LogKube = Pick<Kube, "get" | "watch" | "readLog">;

interface Container {
  pod: ObjectRef;
  name: string;
  isReady: boolean;
  createdAt: number;
}

/** Answers the hub's request for logs. */
export async function readLogs(sources: readonly LogSource[], query: LogQuery, kube: LogKube): Promise<SiteLogs> {
  const selected = selectLogs(sources, query);
  if (!("ref" in selected)) return selected;
  try {
    return await readWorkload(selected, query, kube);
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const fix =
      error.errorClass === "forbidden"
        ? "run `skerry-agent install` there again, or apply the output of `skerry-agent rbac`"
        : "try again";
    return { missing: `the site cannot read the logs: ${error.message}; ${fix}` };
  }
}

async function readWorkload({ bundle, ref }: BundleWorkload, query: LogQuery, kube: LogKube): Promise<SiteLogs> {
  const workload = formatRef(ref);
  // A bundle can list an object that belongs to another bundle.
  const isOwn = objectAt((await kube.get(ref))?.metadata ?? {}, "labels")[BUNDLE_LABEL] === bundle;
  const all = isOwn ? await containersOf(ref, kube) : [];
  if (all.length === 0) return { missing: `${workload} has no Pod on a node; after a failed version, try --failed` };
  const matching = all.filter(
    ({ pod, name }) => (query.pod ?? pod.name) === pod.name && (query.container ?? name) === name,
  );
  if (matching.length === 0) return { missing: `${workload} has no such Pod or container` };
  const shown = matching.slice(0, MAX_LOGS);
  const options = {
    previous: query.of === "previous",
    lines: query.lines,
    maxBytes: Math.floor(LOGS_MAX_BYTES / shown.length),
  };
  const logs = shown.map(async ({ pod, name: container }) => ({
    bundle,
    workload,
    pod: pod.name,
    container,
    ...(await readLines(pod, { ...options, container }, kube)),
  }));
  return { logs: await Promise.all(logs), more: matching.length - shown.length };
}

/** Containers that are not ready come first. Within each group, the newest come first. */
async function containersOf(ref: ObjectRef, kube: LogKube): Promise<Container[]> {
  const owners = new Set([formatRef(ref)]);
  if (ref.kind === "CronJob") {
    await eachObject(kube, { apiVersion: "batch/v1", kind: "Job" }, ref.namespace, (job) => {
      if (workloadOf(job) === formatRef(ref)) owners.add(formatRef(refOf(job)));
    });
  }
  const containers: Container[] = [];
  await eachObject(kube, { apiVersion: "v1", kind: "Pod" }, ref.namespace, (pod) => {
    if (!owners.has(workloadOf(pod))) return;
    const createdAt = Date.parse(String(pod.metadata["creationTimestamp"]));
    for (const { name, ready } of containerStatuses(pod))
      containers.push({ pod: refOf(pod), name: String(name), isReady: ready === true, createdAt });
  });
  return containers.toSorted((a, b) => Number(a.isReady) - Number(b.isReady) || b.createdAt - a.createdAt);
}

/** Throws only if the agent may not read logs. */
export async function readLines(
  pod: ObjectRef,
  options: LogOptions,
  kube: LogKube,
): Promise<Pick<ContainerLog, "notes" | "lines">> {
  try {
    const text = await kube.readLog(pod, options);
    if (text === null)
      return {
        notes: [
          options.previous
            ? "there is no log from before a restart; for an earlier Pod, try --crashed"
            : "there is no log yet",
        ],
        lines: [],
      };
    // Cutting the log drops up to three bytes of a split character.
    const notes = Buffer.byteLength(text) >= options.maxBytes - 3 ? [`only the last ${options.maxBytes} bytes`] : [];
    const lines = text === "" ? [] : text.replace(/\n$/, "").split("\n").slice(-options.lines);
    return { notes, lines: lines.map(plainText) };
  } catch (error) {
    if (!(error instanceof KubeError) || error.errorClass === "forbidden") throw error;
    // One node that is down must not hide the logs on the other nodes.
    return { notes: [error.message], lines: [] };
  }
}
