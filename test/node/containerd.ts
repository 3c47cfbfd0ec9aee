import { execFile } from "node:child_process";
import { existsSync, globSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { AppError } from "../../shared/errors.ts";
import { cacheFolder, progress } from "../k8s/build.ts";

/** Of containerd 2. Debian's sid keeps only its newest package, so the version cannot be pinned. */
const LEAST_MINOR = 1;
const SID = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian sid main";
const FIX = "set SKERRY_NODE_CONTAINERD to a folder with containerd, its shim and ctr";

const run = promisify(execFile);

/**
 * The folder with containerd, its shim and ctr: $SKERRY_NODE_CONTAINERD, or the package of Debian's
 * sid, unpacked into the cache once. Throws `AppError`: "unreachable" where the download fails,
 * "config" where the program does not start or is too old.
 */
export async function containerdFolder(): Promise<string> {
  const chosen = process.env["SKERRY_NODE_CONTAINERD"];
  if (chosen !== undefined) {
    await versionIn(resolve(chosen));
    return resolve(chosen);
  }
  const folder = join(cacheFolder(process.env), `containerd-2.${LEAST_MINOR}-or-later`);
  if (existsSync(folder)) return folder;
  progress("installing containerd 2 from Debian's sid, once");
  await mkdir(cacheFolder(process.env), { recursive: true });
  const work = await mkdtemp(`${folder}.`);
  try {
    const programs = await unpackFromSid(work);
    const version = await versionIn(programs);
    if (!(Number(/ v?2\.(\d+)\./.exec(version)?.[1]) >= LEAST_MINOR)) {
      throw new AppError(
        "config",
        `the tests need containerd 2.${LEAST_MINOR} or a later 2.x, but sid has ${version}`,
        {
          fix: FIX,
        },
      );
    }
    await rename(programs, folder);
  } catch (error) {
    // Another run was faster.
    if (!existsSync(folder)) throw error;
  } finally {
    await rm(work, { recursive: true, force: true });
  }
  return folder;
}

/** apt checks Debian's signature. Its lists are in `work`, so the packages of this machine stay as they are. */
async function unpackFromSid(work: string): Promise<string> {
  await mkdir(join(work, "lists/partial"), { recursive: true });
  await writeFile(join(work, "sources.list"), `${SID}\n`);
  const options = [
    `Dir::Etc::SourceList=${work}/sources.list`,
    "Dir::Etc::SourceParts=/dev/null",
    `Dir::State::Lists=${work}/lists`,
    "Dir::State::status=/dev/null",
    `Dir::Cache=${work}`,
    "Acquire::Languages=none",
    "Acquire::Retries=3",
  ].flatMap((option) => ["-o", option]);
  try {
    await run("apt-get", [...options, "--error-on=any", "update"]);
    await run("apt-get", [...options, "download", "containerd"], { cwd: work });
    await run("dpkg-deb", ["--extract", ...globSync(join(work, "*.deb")), join(work, "files")]);
  } catch (cause) {
    throw new AppError("unreachable", "cannot get containerd from Debian's sid", {
      cause,
      fix: `install the newest debian-archive-keyring and check the access to deb.debian.org, or ${FIX}`,
    });
  }
  return join(work, "files/usr/bin");
}

async function versionIn(folder: string): Promise<string> {
  try {
    return (await run(join(folder, "containerd"), ["--version"])).stdout.trim();
  } catch (cause) {
    throw new AppError("config", `${folder}/containerd does not start on this machine`, { cause, fix: FIX });
  }
}

// CI runs this file first, so that it does not learn of a failed download after half an hour.
if (import.meta.main) process.stdout.write(`${await versionIn(await containerdFolder())}\n`);
