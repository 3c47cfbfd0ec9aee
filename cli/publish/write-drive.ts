import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, relative, sep } from "node:path";
import type { DriveContent } from "../../shared/contract/api/drives.ts";
import { DRIVE_PATHS, driveAssignmentPath, driveRecordPath } from "../../shared/contract/messages/drive.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { compressZstd } from "../../shared/files/zstd.ts";
import { imagePath } from "../../shared/images/image-layout.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { CompleteVersion } from "../../shared/mirror/deltas.ts";
import { packedNames, writeIndex } from "../../shared/mirror/mirror-documents.ts";
import { MirrorFolder, withMirrorLock } from "../../shared/mirror/mirror-folder.ts";
import { fetchVersion, writeVersion } from "../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../shared/ports.ts";
import { mirrorPath, readIndex, unpackSignedDocument } from "../../shared/source/mirror-layout.ts";
import { mirrorSource } from "../../shared/source/mirror-source.ts";
import { PACKED_DOCUMENT_MAX_BYTES } from "../../shared/source/packed-document.ts";
import { RegistryClient } from "../build/images/registry-client.ts";
import type { CliContext } from "../context.ts";
import { hubImages } from "../features/images/hub-images.ts";
import { formatBytes, type ImageMirror, readFileOf } from "../features/images/image-mirror.ts";
import { type ImagePublisherDeps, publishImages } from "../features/images/publish-images.ts";
import { imageMirrorOf } from "../features/images/version-images.ts";
import type { HubClient } from "../hub-client.ts";
import { replaceDriveFiles } from "./drive-folder.ts";

export interface Drive {
  folder: string;
  sites: readonly DriveContent[];
  /** This is the content of a join file, for a machine that is not installed yet. */
  joinFile: string | null;
}

/** A site that has never reported its nodes gets the images for these platforms. */
const USUAL_PLATFORMS = ["linux/amd64", "linux/arm64"];

/** Copies from the hub's mirror what the sites need, and nothing of any other site. */
export async function writeDrive(context: CliContext, hub: HubClient, drive: Drive): Promise<void> {
  const { folder, sites, joinFile } = drive;
  const from = hubImages(hub);
  await withMirrorLock(folder, context.journal, async (mirror) => {
    await refuseOtherSites(mirror, drive);
    // Everything but the images is read first, so that most errors leave the old drive as it is.
    const documents = await readDocuments(from, sites);
    const versions = await readVersions(from, sites);
    const files = await mirrorFiles(documents, versions);
    if (joinFile !== null) files.set(DRIVE_PATHS.joinFile, Buffer.from(joinFile));
    await replaceDriveFiles(folder, mirror, files, (to) => copyImages(context, { from, to }, versions, sites));
  });
}

async function refuseOtherSites(mirror: MirrorFolder, { folder, sites }: Drive): Promise<void> {
  const others = (await packedNames(mirror, "sites")).filter((id) => !sites.some(({ site }) => site === id));
  if (others.length === 0) return;
  throw new AppError("usage", `this folder has the records of other sites: ${listFirst(others, 3)}`, {
    where: folder,
    fix: "use an empty folder, or erase the drive",
  });
}

/** Builds the mirror in an empty folder, so that no file of a person becomes a part of it. */
async function mirrorFiles(
  documents: ReadonlyMap<string, Uint8Array>,
  versions: readonly CompleteVersion[],
): Promise<Map<string, Uint8Array>> {
  const folder = await mkdtemp(join(tmpdir(), "skerry-drive-"));
  try {
    const mirror = new MirrorFolder(folder, noJournal);
    for (const version of versions) await writeVersion(mirror, version);
    for (const [path, bytes] of documents) await mirror.replace(path, bytes);
    await writeIndex(mirror);
    const files = new Map<string, Uint8Array>();
    for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
      const file = join(entry.parentPath, entry.name);
      if (entry.isFile()) files.set(relative(folder, file).replaceAll(sep, "/"), await readFile(file));
    }
    return files;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Returns the roots, the head, and each site's record and assignment, by their paths. */
async function readDocuments(from: ImageMirror, sites: Drive["sites"]): Promise<Map<string, Uint8Array>> {
  const read = (path: string) => readFileOf(from, path, PACKED_DOCUMENT_MAX_BYTES);
  const index = await read(mirrorPath.index);
  const [newestRoot] = (index && readIndex(index).trust) ?? [];
  if (newestRoot === undefined) throw notInMirror("the roots");
  const documents = new Map<string, Uint8Array>();
  for (const path of [mirrorPath.head, ...Array.from({ length: newestRoot }, (_, at) => mirrorPath.root(at + 1))]) {
    const bytes = await read(path);
    if (bytes !== null) documents.set(path, bytes);
  }
  for (const { site, record, earlierRecords = [], assignment } of sites) {
    const bytes = await read(mirrorPath.record(site));
    if (bytes === null || JSON.parse(Buffer.from(unpackSignedDocument(bytes).body).toString()).number < record)
      throw notInMirror(`record ${record} of ${site}`);
    documents.set(mirrorPath.record(site), bytes);
    for (const { number, file } of earlierRecords)
      documents.set(driveRecordPath(site, number), Buffer.from(file, "base64"));
    documents.set(driveAssignmentPath(site), compressZstd(Buffer.from(assignment, "base64")));
  }
  return documents;
}

function notInMirror(what: string): AppError {
  return new AppError("busy", `the hub's mirror does not have ${what} yet`, { fix: "try again in a minute" });
}

async function readVersions(from: ImageMirror, sites: Drive["sites"]): Promise<CompleteVersion[]> {
  const index = async () =>
    readIndex((await readFileOf(from, mirrorPath.index, PACKED_DOCUMENT_MAX_BYTES)) ?? Buffer.alloc(0));
  const source = mirrorSource({ address: from.name, open: from.open, index, close: async () => {} });
  const read = new Map<string, CompleteVersion>();
  for (const { bundle, versions } of sites.flatMap(({ bundles }) => bundles)) {
    for (const { version, digest } of versions) {
      const ref = { branch: `bundles/${bundle}`, id: digest, version };
      if (!read.has(digest)) read.set(digest, await fetchVersion(source, { ref, digest }));
    }
  }
  return [...read.values()];
}

/** The images come from the hub's mirror, and from their registries if the hub lacks them. */
async function copyImages(
  context: CliContext,
  { from, to }: { from: ImageMirror; to: ImageMirror },
  versions: readonly CompleteVersion[],
  sites: Drive["sites"],
): Promise<void> {
  const { progress } = context;
  const registries = new RegistryClient(context.env);
  const deps: ImagePublisherDeps = {
    mirror: to,
    registries: {
      openPart: async (image, kind, part) =>
        (await from.open(imagePath.blob(part.digest), part.size)) ?? (await registries.openPart(image, kind, part)),
    },
    onProgress: (step, done, total) => progress.showBar(done / total, `of ${formatBytes(total)}, ${step}`),
  };
  try {
    for (const { manifest } of versions) {
      const named = (await imageMirrorOf(context.repo(), manifest))?.platforms ?? USUAL_PLATFORMS;
      const platforms = [...new Set(sites.flatMap((site) => (site.platforms.length > 0 ? site.platforms : named)))];
      for (const image of manifest.images) {
        const copy = () => publishImages({ ...manifest, images: [image] }, platforms, deps);
        await progress.during("copying images", copy).catch((error: unknown) => {
          // A bundle may have images that only sites of another platform run.
          if (!(error instanceof AppError) || error.code !== "image") throw error;
          context.printNotes("left out", [formatError(error)]);
        });
      }
    }
  } finally {
    registries.close();
  }
}
