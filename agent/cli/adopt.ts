import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Command, Option } from "commander";
import { tryLockFile } from "../../shared/database/file-lock.ts";
import { AppError } from "../../shared/errors.ts";
import { freeDiskSpace } from "../../shared/files/free-disk-space.ts";
import { looksLikeAddress } from "../../shared/http/source-address.ts";
import { directorySource } from "../../shared/source/directory.ts";
import { adoptRequestDir, readAnswer, writeRequest } from "../features/adopt/request-files.ts";
import { adoptInPod, NO_ANSWER, type Outcome } from "../features/adopt/send-to-pod.ts";
import { unpackMirror } from "../features/adopt/unpack-mirror.ts";
import { readSiteConfig } from "../join/read-config.ts";
import { findKubeconfig } from "./open-cluster.ts";
import { type AgentPlace, writeVisit } from "./write-visit.ts";

const ANSWER_WAIT_MS = 120_000;
/** The agent answers only after it has copied the images, which can take a long time. */
const WITH_IMAGES_WAIT_MS = 3_600_000;
const POLL_MS = 100;

interface Options {
  config?: string;
  kubeconfig?: string;
  stdin?: true;
  back?: string;
  report?: true;
  reportTo?: string;
}

/**
 * The exit code is 0 if nothing was refused, 1 if something was or cannot start, and 3 if no agent
 * answers. With a report, it is also 1 if an update has failed.
 */
export function adoptCommand(program: Command): Command {
  return program
    .command("adopt [folder]")
    .description("let the running agent adopt the versions and the site record on a USB drive, or in another mirror")
    .option(
      "--config <file>",
      "configuration file of an agent that can see the folder (default: the agent in the cluster)",
    )
    .addOption(new Option("--kubeconfig <file>", "the cluster (default: that of k3s or kubectl)").conflicts("config"))
    .option("--stdin", "with --config: read the folder as a tar archive from standard input")
    .addOption(
      new Option("--back <bundle>", "roll back to the committed or previous version; needs no folder").conflicts(
        "stdin",
      ),
    )
    .option("--report", "wait for the result, and write the site's report to the folder for `skerry drive read`")
    .addOption(
      new Option("--report-to <file>", "the same, but to a file or to - for standard output").conflicts("report"),
    )
    .action(async (folder: string | undefined, options: Options) => {
      checkUsage(folder, options);
      const { config, kubeconfig, report, reportTo } = options;
      const place: AgentPlace =
        config === undefined
          ? { kubeconfig: kubeconfig ?? findKubeconfig() }
          : { dataDir: readSiteConfig(config).dataDir };
      const { code, output, errors } = await request(folder && resolve(folder), options, place);
      (reportTo === "-" ? process.stderr : process.stdout).write(output);
      process.stderr.write(errors);
      const to =
        reportTo !== undefined
          ? { file: reportTo }
          : report && folder !== undefined
            ? { drive: folder, isRefused: code !== 0 }
            : null;
      process.exitCode = to === null || code === NO_ANSWER ? code : Math.max(code, await writeVisit(place, to));
    });
}

function checkUsage(folder: string | undefined, { config, stdin, back, report, reportTo }: Options): void {
  if (report && folder === undefined)
    throw new AppError("usage", "--report needs the folder of a drive", { fix: "name it, or use --report-to FILE" });
  const hasNoTask = folder === undefined && back === undefined && reportTo === undefined;
  if (stdin ? folder !== undefined || config === undefined : hasNoTask) {
    throw new AppError("usage", "expected either a folder, or --stdin with --config", {
      fix: "for example, run `sudo skerry-agent adopt /mnt/stick`",
    });
  }
  if (folder !== undefined && looksLikeAddress(folder)) {
    throw new AppError("usage", "expected a folder of this machine, not an address", {
      fix: "add the address to `sources` in the configuration of the agent",
    });
  }
}

/** With `--back`, a folder only receives the report. */
async function request(folder: string | undefined, { stdin, back }: Options, place: AgentPlace): Promise<Outcome> {
  const wanted = back !== undefined ? { back } : folder !== undefined ? { folder } : null;
  if ("dataDir" in place) {
    if (stdin) return await adoptArchive(adoptRequestDir(place.dataDir));
    if (wanted !== null) return await askAgent(adoptRequestDir(place.dataDir), wanted);
  } else if (back !== undefined) return await adoptInPod(place.kubeconfig, ["--back", back]);
  else if (folder !== undefined) {
    // This call throws if the drive is not mounted.
    await directorySource(folder).heads();
    return await adoptInPod(place.kubeconfig, ["--stdin"], folder);
  }
  return { code: 0, output: "", errors: "" };
}

async function adoptArchive(requestDir: string): Promise<Outcome> {
  mkdirSync(requestDir, { recursive: true });
  const unlock = tryLockFile(join(requestDir, "copy.lock"));
  if (unlock === null) throw new AppError("busy", "another `adopt` is running", { fix: "wait until it has ended" });
  const copy = join(requestDir, "copy");
  const removeCopy = (): void => rmSync(copy, { recursive: true, force: true });
  let outcome: Outcome | undefined;
  try {
    removeCopy();
    // The copy may use half of the free space, because the agent needs the rest to store the
    // versions.
    await unpackMirror(process.stdin, copy, (freeDiskSpace(requestDir) ?? Number.POSITIVE_INFINITY) / 2);
    outcome = await askAgent(requestDir, { folder: copy });
    return outcome;
  } finally {
    if (outcome?.code !== NO_ANSWER) removeCopy();
    unlock();
  }
}

async function askAgent(requestDir: string, wanted: Parameters<typeof writeRequest>[1]): Promise<Outcome> {
  const id = writeRequest(requestDir, wanted);
  const hasImages = "folder" in wanted && existsSync(join(wanted.folder, "images"));
  for (let waited = 0; waited < (hasImages ? WITH_IMAGES_WAIT_MS : ANSWER_WAIT_MS); waited += POLL_MS) {
    const answer = readAnswer(requestDir, id);
    if (answer !== null)
      return { code: answer.failed ? 1 : 0, output: answer.lines.map((line) => `${line}\n`).join(""), errors: "" };
    await setTimeout(POLL_MS);
  }
  const errors = "skerry-agent: no agent has answered; it will process the request when it runs\n";
  return { code: NO_ANSWER, output: "", errors };
}
