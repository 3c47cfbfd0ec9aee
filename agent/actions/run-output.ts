import { mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { messageOf } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import { objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { actionRun } from "../../shared/messages/action-run.ts";
import { LOGS_MAX_BYTES, MAX_LOG_LINES } from "../../shared/messages/site-logs.ts";
import type { Kube } from "../kube/kube.ts";
import { readLines } from "../logs/read-logs.ts";
import { readWarnings } from "../observe/read-cause.ts";
import type { RunRecord } from "../repair/repair-history.ts";
import { currentContainer, type LiveRun, type RunVerdict } from "./judge-run.ts";

const KEPT_OUTPUTS = 50;
const FOLDER = "action-output";

const runOutput = z.pick(actionRun(), { notes: true, lines: true });
export type RunOutput = z.infer<typeof runOutput>;

type OutputKube = Pick<Kube, "get" | "watch" | "readLog">;

/** Reads the log. If a run has failed without one, the warnings of Kubernetes say why. */
export async function readOutput(live: LiveRun, { state }: RunVerdict, kube: OutputKube): Promise<RunOutput> {
  const { notes, lines } = await readLog(live, kube);
  if (lines.length === MAX_LOG_LINES) notes.push(`only the last ${MAX_LOG_LINES} lines`);
  const subject = live.pod ?? live.job;
  if (state === "succeeded" || lines.length > 0 || subject === null) return { notes, lines };
  const warnings = await readWarnings(
    kube,
    refOf(subject).namespace,
    (event) => objectAt(event, "involvedObject")["uid"] === subject.metadata["uid"],
  ).catch((error: unknown) => [`the site cannot read the warnings: ${messageOf(error)}`]);
  return { notes: [...notes, ...warnings], lines };
}

async function readLog(live: LiveRun, kube: OutputKube): Promise<RunOutput> {
  const status = currentContainer(live);
  if (live.pod === null || status === undefined || "waiting" in objectAt(status, "state"))
    return { notes: [], lines: [] };
  const options = {
    container: String(status["name"]),
    previous: false,
    lines: MAX_LOG_LINES,
    maxBytes: LOGS_MAX_BYTES,
  };
  return await readLines(refOf(live.pod), options, kube).catch((error: unknown) => ({
    notes: [`the site cannot read the output: ${messageOf(error)}`],
    lines: [],
  }));
}

/** Also deletes the output of all but the newest `runs`. */
export function storeOutput(dataDir: string, { job }: RunRecord, output: RunOutput, runs: readonly RunRecord[]): void {
  const folder = join(dataDir, FOLDER);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const kept = new Set(runs.slice(-KEPT_OUTPUTS).map((each) => each.job.name));
  for (const name of readdirSync(folder)) if (!kept.has(name)) rmSync(join(folder, name));
  writeDurably(join(folder, job.name), JSON.stringify(output));
}

export function loadOutput(dataDir: string, { job }: RunRecord): RunOutput {
  try {
    return runOutput.parse(JSON.parse(readFileSync(join(dataDir, FOLDER, job.name), "utf8")));
  } catch {
    return { notes: ["the site no longer has the output"], lines: [] };
  }
}
