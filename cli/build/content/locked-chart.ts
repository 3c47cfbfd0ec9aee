/** A chart of a repository is committed as its archive, so that a build needs no network. */
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { type BundleFolder, findBlobs } from "../../git/repository.ts";
import { readLock } from "../images/lock-file.ts";
import type { RepositoryChart } from "./chart-source.ts";

/** Relative to bundle.yaml. */
export const LOCKED_CHARTS = "locked-charts";

/** Its key in lock.yaml. It has the version or range as bundle.yaml writes it. */
export function lockKeyOf({ repository, name, version }: RepositoryChart): string {
  return `${repository}/${name}:${version}`;
}

/** Relative to bundle.yaml. */
export function archivePath(name: string, version: string): string {
  return `${LOCKED_CHARTS}/${name}-${version}.tgz`;
}

export function digestOf(archive: Uint8Array): string {
  return `sha256:${sha256Hex(archive)}`;
}

/** Throws unless the commit has the archive that the lock names. */
export async function findLockedChart(
  bundle: BundleFolder,
  chart: RepositoryChart,
  where: string,
): Promise<{ path: string; version: string; digest: string }> {
  const lock = await readLock(bundle);
  const locked = lock.charts[lockKeyOf(chart)];
  const fix = `run \`skerry bundle lock ${bundle.path}\`, and commit what it writes`;
  if (locked === undefined) {
    throw new AppError("config", `${lock.file} does not have the chart ${lockKeyOf(chart)}`, { where, fix });
  }
  const path = archivePath(chart.name, locked.version);
  const file = `${bundle.path}/${path}`;
  const [bytes = null] = await findBlobs(bundle.folder, [`${bundle.treeish}:${file}`]);
  if (bytes === null) throw new AppError("config", `there is no ${file} in the commit`, { where, fix });
  if (digestOf(bytes) === locked.digest) return { path, ...locked };
  const message = `the archive has the digest ${digestOf(bytes)}, but ${lock.file} has ${locked.digest}`;
  throw new AppError("digest", message, { where: file, fix });
}
