/** This file reads the rollout files and the bundles' folders, and which belongs to which. */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { inOrderOfAfter } from "../../shared/repository/order-of-rollouts.ts";
import { type BundleSource, readBundleSource } from "../build/bundle-source.ts";
import { ErrorList } from "../build/error-list.ts";
import { rolloutFinder, rolloutsToRelease } from "../checkout/rollout-files.ts";
import { findBlobs } from "../git/repository.ts";
import { openRolloutOnce } from "../inspect/open-rollout.ts";
import { readText } from "../sign/signed-files.ts";
import { attempt, type Comparison, type OpenRollout, type SourceFolder } from "./comparison.ts";

type Reader = Pick<Comparison, "signing" | "notice">;

/** A rollout comes after those that it waits for. `deployed` is the version in the work tree. */
export async function readRolloutFiles(comparison: Reader): Promise<OpenRollout[]> {
  const { folder } = comparison.signing.checkout.repository;
  const unsorted: OpenRollout[] = [];
  for (const entry of (await listFolder(join(folder, "rollouts"))).filter((each) => /\.ya?ml$/.test(each))) {
    const [file, name] = [`rollouts/${entry}`, entry.replace(/\.yaml$/, "")];
    await attempt(comparison, [file], async () => {
      requireName(name, file, "rollouts/NAME.yaml");
      const text = await readText(join(folder, file));
      const { spec, where } = await openRolloutOnce(text, file);
      unsorted.push({ name, file, text, spec, where, deployed: spec.version, sites: spec.sites });
    });
  }
  return inOrderOfAfter(unsorted, ({ spec }) => (spec.after ?? []).map(({ rollout }) => rollout));
}

function requireName(name: string, where: string, pattern: string): void {
  if (dnsLabel.safeParse(name).success) return;
  const fix = `name it ${pattern}, with only lower-case letters, digits and hyphens in NAME`;
  throw new AppError("schema", "this name is not allowed", { where, fix });
}

export async function readFolders(comparison: Reader, files: readonly OpenRollout[]): Promise<SourceFolder[]> {
  const { checkout } = comparison.signing;
  const folders: SourceFolder[] = [];
  const findRollouts = rolloutFinder(checkout);
  for (const name of await listFolder(join(checkout.repository.folder, "bundles"))) {
    const path = `bundles/${name}`;
    const source = await attempt(comparison, [path], () => readSource(comparison, name));
    if (source === null) continue;
    const own = files.filter(({ spec }) => spec.bundle === source.name);
    const paths = [
      path,
      ...[...own.map((each) => each.name), ...(source.rollouts ?? [])].map((each) => `rollouts/${each}.yaml`),
    ];
    const found = await attempt(comparison, paths, () => rolloutsToRelease(checkout, source, findRollouts));
    folders.push({
      path,
      source,
      rollouts: found && own.filter(({ file }) => found.some((each) => each.file === file)),
    });
  }
  const owners = files.map((file) => [file, folders.filter(({ rollouts }) => rollouts?.includes(file))] as const);
  for (const [{ file }, rivals] of owners.filter(([, each]) => each.length > 1)) {
    const paths = rivals.map(({ path }) => path);
    const error = new AppError("config", `${paths.join(" and ")} would undo each other's releases`, {
      where: file,
      fix: "list this file under `rollouts` in only one bundle.yaml; the other may have `rollouts: []`",
    });
    comparison.notice("error", [file, ...paths], formatError(error));
    for (const rival of rivals) rival.rollouts = null;
  }
  return folders;
}

async function readSource({ signing, notice }: Reader, name: string): Promise<BundleSource | null> {
  const path = `bundles/${name}`;
  const folder = join(signing.checkout.repository.folder, path);
  const entries = (await stat(folder)).isDirectory() ? await listFolder(folder) : [];
  if (entries.includes("bundle.yaml")) {
    requireName(name, path, "bundles/NAME");
    return readBundleSource(await readText(join(folder, "bundle.yaml")), `${path}/bundle.yaml`);
  }
  if (entries.length > 0) notice("warning", [path], `${path} has no effect, because it has no bundle.yaml`);
  return null;
}

/** Returns null if the file is new, or was not valid. */
export async function rolloutAtBase({ signing, base }: Comparison, file: string): Promise<Rollout | null> {
  const [bytes] = await findBlobs(signing.checkout.repository.folder, [`${base}:${file}`]);
  return bytes ? await new ErrorList().attempt<Rollout | null>(() => openRolloutFile(bytes, file).spec, null) : null;
}
