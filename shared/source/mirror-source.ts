import { type BundleFile, bundleManifest } from "../contract/documents/bundle-manifest.ts";
import { shortenDigest } from "../contract/documents/schema-types.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import type { SignedDocument } from "../ports.ts";
import { DELTA_MAX_BYTES } from "./bundle-delta.ts";
import { mirrorBlobs } from "./mirror-blobs.ts";
import { type MirrorFiles, readAll } from "./mirror-files.ts";
import {
  INDEX_MAX_BYTES,
  type MirrorIndex,
  mirrorPath,
  readVersionList,
  unpackSignedDocument,
} from "./mirror-layout.ts";
import { PACKED_DOCUMENT_MAX_BYTES } from "./packed-document.ts";
import type { Source, VersionRef } from "./source.ts";

/**
 * Limits what a source can make a reader fetch and hold by announcing a root number that is too
 * high.
 */
const MAX_ROOTS = 1024;
const ROOTS_MAX_BYTES = 16 * 1024 * 1024;

/**
 * A `Source` that reads the files of a mirror. A head consists of the name that the branch would
 * have in Git, `@`, and the branch's entry in the index. A version's id is its digest.
 */
export function mirrorSource(files: MirrorFiles): Source {
  /** The last manifest is remembered, because its files are usually read next. */
  let lastManifest: { id: string; files: readonly BundleFile[] } | null = null;
  const manifest = async ({ branch, id, version }: VersionRef): Promise<SignedDocument> => {
    const path = mirrorPath.manifest(bundleOf(branch), version);
    const document = await readDocument(files, path);
    if (document === null) throw new AppError("not-found", "the mirror does not have this version", { where: path });
    if (sha256Hex(document.body) !== id) {
      throw new AppError("digest", "the mirror's list has another digest for this version", { where: path });
    }
    lastManifest = { id, files: unverifiedFileList(document.body) };
    return document;
  };
  return {
    address: files.address,
    heads: async () => headsOf(await files.index()),
    roots: async (head, after) => {
      const newest = Number(head.split("@")[1]);
      const roots: SignedDocument[] = [];
      let size = 0;
      for (let number = after + 1; number <= Math.min(newest, after + MAX_ROOTS); number += 1) {
        const document = await readDocument(files, mirrorPath.root(number));
        if (document === null) continue;
        size += bytesOf(document);
        if (size > ROOTS_MAX_BYTES) {
          throw new AppError("too-large", `the roots have more than ${ROOTS_MAX_BYTES} bytes`, {
            where: mirrorPath.root(number),
          });
        }
        roots.push(document);
      }
      return roots;
    },
    fleetHead: async () => readDocument(files, mirrorPath.head),
    record: async (_, site) => readDocument(files, mirrorPath.record(site)),
    versions: async (head) => {
      const [branch = "", , digest = ""] = head.split("@");
      const path = mirrorPath.versions(bundleOf(branch));
      const bytes = await read(files, path, INDEX_MAX_BYTES);
      const list = bytes === null ? [] : readVersionList(bytes, path);
      // The list may already be newer than the head, whose version must come first.
      const newest = list.findIndex((entry) => shortenDigest(entry.digest) === digest);
      if (newest === -1) throw new AppError("not-found", `${branch} has no version ${digest}`, { where: path });
      return list.slice(newest).map((entry) => ({ branch, id: entry.digest, version: entry.version }));
    },
    manifest,
    blobs: async function* (ref, wanted) {
      if (lastManifest?.id !== ref.id && wanted.length > 1) await manifest(ref);
      const version = {
        name: bundleOf(ref.branch),
        version: ref.version,
        files: lastManifest?.id === ref.id ? lastManifest.files : [],
      };
      yield* mirrorBlobs(files.open, version, wanted);
    },
    delta: async (head, from) => {
      const [branch = "", version = ""] = head.split("@");
      return read(files, mirrorPath.delta(bundleOf(branch), version, from), DELTA_MAX_BYTES);
    },
    imageFile: files.open,
    close: () => files.close(),
  };
}

function headsOf({ bundles, sites, trust }: MirrorIndex): Map<string, string> {
  const heads = new Map<string, string>();
  if (trust !== undefined) heads.set("trust", `trust@${trust.join("@")}`);
  for (const [group, id] of Object.entries(sites)) heads.set(`sites-${group}`, `sites-${group}@${id}`);
  for (const [name, [version, digest, deltas]] of Object.entries(bundles)) {
    heads.set(`bundles/${name}`, `bundles/${name}@${version}@${digest}`);
    if (deltas > 0) heads.set(`deltas/${name}`, `deltas/${name}@${version}@${digest}`);
  }
  return heads;
}

function bundleOf(branch: string): string {
  return branch.replace(/^(?:bundles|deltas)\//, "");
}

async function readDocument(files: MirrorFiles, path: string): Promise<SignedDocument | null> {
  const bytes = await read(files, path, PACKED_DOCUMENT_MAX_BYTES);
  return bytes === null ? null : unpackSignedDocument(bytes);
}

async function read(files: MirrorFiles, path: string, maxBytes: number): Promise<Uint8Array | null> {
  const file = await files.open(path, maxBytes);
  return file === null ? null : readAll(file);
}

function bytesOf({ body, signatures }: SignedDocument): number {
  return [...signatures.values()].reduce((sum, text) => sum + text.length, body.length);
}

/** Returns the files that an unverified manifest lists, or none if the manifest is malformed. */
function unverifiedFileList(body: Uint8Array): BundleFile[] {
  try {
    return bundleManifest.shape.files.parse(JSON.parse(Buffer.from(body).toString())["files"]);
  } catch {
    return [];
  }
}
