import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Command, Option } from "commander";
import { tryLockFile } from "../../shared/database/file-lock.ts";
import { AppError } from "../../shared/errors.ts";
import { freeDiskSpace } from "../../shared/files/free-disk-space.ts";
import { looksLikeAddress } from "../../shared/http/source-address.ts";
import type { Source } from "../../shared/source/source.ts";
import { readAnswer, writeRequest } from "./request-files.ts";
import { sendToPod } from "./send-to-pod.ts";
import { unpackMirror } from "./unpack-mirror.ts";

const ANSWER_WAIT_MS = 120_000;
/** The agent answers only after it has copied the images, which can take a long time. */
const WITH_IMAGES_WAIT_MS = 3_600_000;
const POLL_MS = 100;
const NO_ANSWER = 3;

interface Options {
  config?: string;
  kubeconfig?: string;
  stdin?: true;
}

interface Places {
  dataDirOf(config: string): string;
  findKubeconfig(): string;
  openSource(folder: string): Source;
}

export function adoptRequestDir(dataDir: string): string {
  return join(dataDir, "adopt");
}

/** The exit code is 0 if nothing was refused, 1 if something was, and 3 if no agent answers. */
export function adoptCommand(program: Command, places: Places): Command {
  return program
    .command("adopt [folder]")
    .description(
      "let the running agent adopt the new versions in a folder with the layout of a mirror, for example on a USB stick",
    )
    .option(
      "--config <file>",
      "configuration file of an agent that can see the folder (default: the agent in the cluster)",
    )
    .addOption(new Option("--kubeconfig <file>", "the cluster (default: that of k3s or kubectl)").conflicts("config"))
    .option("--stdin", "with --config: read the folder as a tar archive from standard input")
    .action(async (folder: string | undefined, options: Options) => {
      process.exitCode = await run(folder, options, places);
    });
}

async function run(
  folder: string | undefined,
  { config, kubeconfig, stdin }: Options,
  places: Places,
): Promise<number> {
  const requestDir = config === undefined ? null : adoptRequestDir(places.dataDirOf(config));
  if (stdin && folder === undefined && requestDir !== null) return await adoptArchive(requestDir);
  if (stdin || folder === undefined) {
    throw new AppError("usage", "expected either a folder, or --stdin with --config", {
      fix: "for example, run `sudo skerry-agent adopt /mnt/stick`",
    });
  }
  if (looksLikeAddress(folder)) {
    throw new AppError("usage", "expected a folder of this machine, not an address", {
      fix: "add the address to `sources` in the configuration of the agent",
    });
  }
  if (requestDir !== null) return await askAgent(requestDir, resolve(folder));
  // This call throws if the drive is not mounted.
  await places.openSource(resolve(folder)).heads();
  return await sendToPod(resolve(folder), kubeconfig ?? places.findKubeconfig());
}

async function adoptArchive(requestDir: string): Promise<number> {
  mkdirSync(requestDir, { recursive: true });
  const unlock = tryLockFile(join(requestDir, "copy.lock"));
  if (unlock === null) throw new AppError("busy", "another `adopt` is running", { fix: "wait until it has ended" });
  const copy = join(requestDir, "copy");
  const removeCopy = (): void => rmSync(copy, { recursive: true, force: true });
  let code: number | undefined;
  try {
    removeCopy();
    // The copy may use half of the free space, because the agent needs the rest to store the
    // versions.
    await unpackMirror(process.stdin, copy, (freeDiskSpace(requestDir) ?? Number.POSITIVE_INFINITY) / 2);
    code = await askAgent(requestDir, copy);
    return code;
  } finally {
    if (code !== NO_ANSWER) removeCopy();
    unlock();
  }
}

async function askAgent(requestDir: string, folder: string): Promise<number> {
  const id = writeRequest(requestDir, folder);
  const waitMs = existsSync(join(folder, "images")) ? WITH_IMAGES_WAIT_MS : ANSWER_WAIT_MS;
  for (let waited = 0; waited < waitMs; waited += POLL_MS) {
    const answer = readAnswer(requestDir, id);
    if (answer !== null) {
      process.stdout.write(answer.lines.map((line) => `${line}\n`).join(""));
      return answer.failed ? 1 : 0;
    }
    await new Promise((done) => setTimeout(done, POLL_MS));
  }
  process.stderr.write("skerry-agent: no agent has answered; it will process the request when it runs\n");
  return NO_ANSWER;
}
