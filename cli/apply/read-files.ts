/** This file reads the rollout files and the bundles' folders, and which belongs to which. */

import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { NOTHING_WAITS, parseWaitingFile, type WaitingFile, waitingPath } from "../../shared/promotion/waiting-file.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { inOrderOfAfter } from "../../shared/repository/order-of-rollouts.ts";
import { type BundleSource, readBundleSource } from "../build/bundle-source.ts";
import { ErrorList } from "../build/error-list.ts";
import { rolloutFinder, rolloutsToRelease } from "../checkout/rollout-files.ts";
import { readHistory } from "../git/bundle-history.ts";
import { filesAt, findBlobs } from "../git/repository.ts";
import { openRolloutOnce } from "../inspect/open-rollout.ts";
import type { BundleState, FleetFiles, FolderState, HotfixFolder, RolloutState } from "../plan/fleet-state.ts";
import { readText, readTextOrEmpty } from "../sign/signed-files.ts";
import { attempt, type Reading } from "./reading.ts";

/** Reads what is cheap to read. The phases of a plan add what they need. */
export async function readFiles(reading: Reading): Promise<FleetFiles> {
  const { signing, roots, changed } = reading;
  const formerRollouts = await readFormerRollouts(reading);
  const rollouts = await readRolloutFiles(reading, formerRollouts);
  const folders = await readFolders(reading, rollouts);
  const { now } = signing.context;
  const root = roots.newest.document;
  return { now, root, changed, rollouts, formerRollouts, folders, bundles: new Map(), heldKeys: null };
}

/** Reads the branches of these bundles. One that cannot be read is an error of its files. */
export async function readHistories(
  reading: Reading,
  { rollouts, folders }: FleetFiles,
  names: Iterable<string>,
): Promise<Map<string, BundleState>> {
  const bundles = new Map<string, BundleState>();
  for (const name of new Set(names)) {
    const paths = [
      ...rollouts.flatMap(({ file, spec }) => (spec.bundle === name ? file : [])),
      ...folders.flatMap(({ path, source }) => (source.name === name ? path : [])),
    ];
    const history = await attempt(reading, paths, () => readHistory(reading.signing.checkout.repository, name));
    if (history !== null) bundles.set(name, { history, contents: new Map(), stillSigned: new Set() });
  }
  return bundles;
}

async function readFormerRollouts({ signing, base, changed }: Reading): Promise<FleetFiles["formerRollouts"]> {
  const { folder } = signing.checkout.repository;
  const former = new Map<string, { spec: Rollout; isDeleted: boolean }>();
  for (const file of [...changed].filter((each) => /^rollouts\/[^/]+\.yaml$/.test(each))) {
    const [bytes] = await findBlobs(folder, [`${base}:${file}`]);
    const spec =
      bytes && (await new ErrorList().attempt<Rollout | null>(() => openRolloutFile(bytes, file).spec, null));
    if (spec) former.set(file, { spec, isDeleted: !existsSync(join(folder, file)) });
  }
  return former;
}

async function readRolloutFiles(reading: Reading, former: FleetFiles["formerRollouts"]): Promise<RolloutState[]> {
  const { folder } = reading.signing.checkout.repository;
  const unsorted: RolloutState[] = [];
  for (const entry of (await listFolder(join(folder, "rollouts"))).filter((each) => /\.ya?ml$/.test(each))) {
    const [file, name] = [`rollouts/${entry}`, entry.replace(/\.yaml$/, "")];
    await attempt(reading, [file], async () => {
      requireName(name, file, "rollouts/NAME.yaml");
      const text = await readText(join(folder, file));
      const { spec, where } = await openRolloutOnce(text, file);
      const atBase = reading.changed.has(file) ? (former.get(file)?.spec ?? null) : spec;
      const list = await readWaitingFile(folder, name);
      unsorted.push({ name, file, text, spec, where, atBase, present: spec.version, list, lacksSignatures: false });
    });
  }
  return inOrderOfAfter(unsorted, ({ spec }) => (spec.after ?? []).map(({ rollout }) => rollout));
}

/** A broken list must not hold up a fix or a revert, so it counts as empty. */
async function readWaitingFile(folder: string, rollout: string): Promise<WaitingFile> {
  return parseWaitingFile(await readTextOrEmpty(join(folder, waitingPath(rollout)))) ?? NOTHING_WAITS;
}

function requireName(name: string, where: string, pattern: string): void {
  if (dnsLabel.safeParse(name).success) return;
  const fix = `name it ${pattern}, with only lower-case letters, digits and hyphens in NAME`;
  throw new AppError("schema", "this name is not allowed", { where, fix });
}

async function readFolders(reading: Reading, files: readonly RolloutState[]): Promise<FolderState[]> {
  const { checkout } = reading.signing;
  const folders: FolderState[] = [];
  const findRollouts = rolloutFinder(checkout);
  for (const name of await listFolder(join(checkout.repository.folder, "bundles"))) {
    const path = `bundles/${name}`;
    const source = await attempt(reading, [path], () => readSource(reading, name));
    if (source === null) continue;
    const own = files.filter(({ spec }) => spec.bundle === source.name);
    const paths = [
      path,
      ...[...own.map((each) => each.name), ...(source.rollouts ?? [])].map((each) => `rollouts/${each}.yaml`),
    ];
    const found = await attempt(reading, paths, () => rolloutsToRelease(checkout, source, findRollouts));
    const rollouts =
      found && own.filter(({ file }) => found.some((each) => each.file === file)).map((each) => each.name);
    const hotfix = source.base === undefined ? undefined : await readHotfix(reading, path, rollouts ?? []);
    folders.push({ path, source, rollouts, sources: [path], readFromMain: [], hotfix });
  }
  // A hotfix only borrows the file from the bundle's own folder.
  const owners = files.flatMap((file) => {
    const listing = folders.filter(({ rollouts }) => rollouts?.includes(file.name));
    return [...Map.groupBy(listing, ({ hotfix }) => hotfix === undefined).values()].map(
      (each) => [file, each] as const,
    );
  });
  for (const [{ file }, rivals] of owners.filter(([, each]) => each.length > 1)) {
    const paths = rivals.map(({ path }) => path);
    const error = new AppError("config", `${paths.join(" and ")} would undo each other's releases`, {
      where: file,
      fix: "list this file under `rollouts` in only one bundle.yaml; the other may have `rollouts: []`",
    });
    reading.log.notice("error", [file, ...paths], formatError(error));
    for (const rival of rivals) rival.rollouts = null;
  }
  return folders;
}

async function readHotfix({ signing }: Reading, path: string, rollouts: readonly string[]): Promise<HotfixFolder> {
  const { folder, commit } = signing.checkout.repository;
  const files = await filesAt(folder, commit, `${path}/`);
  return { rollouts, files: files.map((file) => file.path), pasts: new Map() };
}

async function readSource({ signing, log }: Reading, name: string): Promise<BundleSource | null> {
  const path = `bundles/${name}`;
  const folder = join(signing.checkout.repository.folder, path);
  const entries = (await stat(folder)).isDirectory() ? await listFolder(folder) : [];
  if (entries.includes("bundle.yaml")) {
    requireName(name, path, "bundles/NAME");
    return readBundleSource(await readText(join(folder, "bundle.yaml")), `${path}/bundle.yaml`);
  }
  if (entries.length > 0) log.notice("warning", [path], `${path} has no effect, because it has no bundle.yaml`);
  return null;
}
