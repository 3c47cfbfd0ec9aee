import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { actionRun } from "../../../shared/contract/messages/action-run.ts";
import { LOGS_MAX_BYTES, MAX_LOG_LINES } from "../../../shared/contract/messages/site-logs.ts";
import { messageOf } from "../../../shared/errors.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import { lastExitOf } from "../../../shared/health/pod-problem.ts";
import { objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { plainText } from "../../../shared/plain-text.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import { type CauseDeps, readWarnings } from "../../observe/read-cause.ts";
import { readLines } from "../logs/read-logs.ts";
import type { ActionRunRecord } from "../operations/operation-history.ts";
import { type ActionVerdict, currentContainer, type LiveAction } from "./judge-action.ts";

/** The log is deleted with the Job, so a kubelet that is just starting is asked again. */
const LOG_RETRIES = 4;
const RETRY_MS = 3_000;
const KEPT_OUTPUTS = 50;
const FOLDER = "action-output";

const actionOutput = z.pick(actionRun(), { notes: true, lines: true });
export type ActionOutput = z.infer<typeof actionOutput>;

/** Reads the log. If a run has failed without one, the notes have the reason from Kubernetes. */
export async function readOutput(live: LiveAction, { state }: ActionVerdict, deps: CauseDeps): Promise<ActionOutput> {
  const { notes, lines } = await readLog(live, deps);
  if (lines.length === MAX_LOG_LINES) notes.push(`only the last ${MAX_LOG_LINES} lines`);
  const subject = live.pod ?? live.job;
  if (state === "succeeded" || lines.length > 0 || subject === null) return { notes, lines };
  const { message } = lastExitOf(currentContainer(live) ?? {});
  if (typeof message === "string") return { notes: [plainText(message)], lines };
  const warnings = await readWarnings(
    deps.kube,
    refOf(subject).namespace,
    (event) => objectAt(event, "involvedObject")["uid"] === subject.metadata["uid"],
  ).catch((error: unknown) => [`the site cannot read the warnings: ${messageOf(error)}`]);
  return { notes: [...notes, ...warnings], lines };
}

async function readLog(live: LiveAction, { kube, clock }: CauseDeps): Promise<ActionOutput> {
  const status = currentContainer(live);
  if (live.pod === null || status === undefined || "waiting" in objectAt(status, "state"))
    return { notes: [], lines: [] };
  const options = {
    container: String(status["name"]),
    previous: false,
    lines: MAX_LOG_LINES,
    maxBytes: LOGS_MAX_BYTES,
  };
  for (let retries = 0; ; retries += 1) {
    const output = await readLines(refOf(live.pod), options, kube).catch((error: unknown) => ({
      notes: [`the site cannot read the output: ${messageOf(error)}`],
      lines: [],
    }));
    if (output.lines.length > 0 || output.notes.length === 0 || retries === LOG_RETRIES) return output;
    await sleep(clock, RETRY_MS);
  }
}

/** Also deletes the output of all but the newest `runs`. */
export function storeOutput(
  dataDir: string,
  { job }: ActionRunRecord,
  output: ActionOutput,
  runs: readonly ActionRunRecord[],
): void {
  const folder = join(dataDir, FOLDER);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const kept = new Set(runs.slice(-KEPT_OUTPUTS).map((each) => each.job.name));
  for (const name of readdirSync(folder)) if (!kept.has(name)) rmSync(join(folder, name));
  writeDurably(join(folder, job.name), JSON.stringify(output));
}

export function loadOutput(dataDir: string, { job }: ActionRunRecord): ActionOutput {
  try {
    return actionOutput.parse(JSON.parse(readFileSync(join(dataDir, FOLDER, job.name), "utf8")));
  } catch {
    return { notes: ["the site no longer has the output"], lines: [] };
  }
}
