/** A chart from a repository is committed as an archive, so that a build needs no network. */
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { type BundleFolder, findBlobs } from "../../git/repository.ts";
import { readLock } from "../images/lock-file.ts";
import type { RepositoryChart } from "./chart-source.ts";

/** This folder is relative to bundle.yaml. */
export const LOCKED_CHARTS = "locked-charts";

/** Returns the chart's key in lock.yaml, with the version or range as written in bundle.yaml. */
export function lockKeyOf({ repository, name, version }: RepositoryChart): string {
  return `${repository}/${name}:${version}`;
}

/** Returns false if the chart names a range of versions. */
export function isOneVersion({ version }: RepositoryChart): boolean {
  return /^=?\s*v?\d+\.\d+\.\d+(?:[-+][\w.+-]+)?$/.test(version);
}

/**
 * Returns true if bundle.yaml asks for one exact version and `found` is another. Helm can return
 * the closest version, because it ignores what follows `+`. An OCI registry is asked for the exact
 * tag, so the chart under that tag may add such a suffix.
 */
export function isOtherVersion(chart: RepositoryChart, found: string): boolean {
  const [wanted, actual = ""] = [chart.version, found].map((version) => version.replace(/^=?\s*v?/, ""));
  const isTagged = chart.repository.startsWith("oci:") && actual.startsWith(`${wanted}+`);
  return isOneVersion(chart) && actual !== wanted && !isTagged;
}

/** The returned path is relative to bundle.yaml. */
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
  const fix = `run \`skerry bundle lock ${shellLine(bundle.path)}\`, and commit what it writes`;
  if (locked === undefined) {
    throw new AppError("config", `${lock.file} does not have the chart ${lockKeyOf(chart)}`, { where, fix });
  }
  if (isOtherVersion(chart, locked.version)) {
    const message = `bundle.yaml asks for the chart ${chart.name} ${chart.version}, but ${lock.file} has ${locked.version}`;
    throw new AppError("config", message, { where, fix });
  }
  const path = archivePath(chart.name, locked.version);
  const file = `${bundle.path}/${path}`;
  const [bytes = null] = await findBlobs(bundle.folder, [`${bundle.treeish}:${file}`]);
  if (bytes === null) throw new AppError("config", `there is no ${file} in the commit`, { where, fix });
  if (digestOf(bytes) === locked.digest) return { path, ...locked };
  const message = `the archive has the digest ${digestOf(bytes)}, but ${lock.file} has ${locked.digest}`;
  throw new AppError("digest", message, { where: file, fix });
}
