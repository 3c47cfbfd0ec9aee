import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { keepMarkOf } from "../../shared/kubernetes/keep-marks.ts";
import type { Json, KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { replicasOfWorkloads } from "../../shared/kubernetes/runs-pods.ts";
import type { VersionContent as VersionFiles } from "../../shared/mirror/compare-versions.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { checkedStops } from "../../shared/promotion/stopped-changes.ts";
import { backendsOf, needsOf, offersOf } from "../../shared/render/losses.ts";
import type { BlobChunk, Source, VersionRef } from "../../shared/source/source.ts";
import { verifyManifest } from "../../shared/verify/bundle.ts";
import {
  addChunk,
  type FileDownload,
  finishFile,
  parseKubeObject,
  startFile,
} from "../../shared/verify/bundle-file.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { BundleVersion, VersionContent } from "./repository-state.ts";
import { refusalOrThrow } from "./signed-documents.ts";

export interface ReadVersions {
  /**
   * The key is the version in the signed manifest. For a refused version, it is the version's name
   * in the source.
   */
  versions: ReadonlyMap<string, BundleVersion>;
  /** The key is the version's id in the source. */
  refused: ReadonlyMap<string, AppError>;
}

/**
 * Reads all versions at a head of `bundles/<name>`. `known` caches them by id, and is valid for
 * only one root.
 */
export async function readVersions(
  source: Source,
  name: string,
  head: string,
  root: TrustedRoot,
  known: Map<string, BundleVersion & { version: string }>,
): Promise<ReadVersions> {
  const versions = new Map<string, BundleVersion>();
  const refused = new Map<string, AppError>();
  // The oldest is read first, so that if two have the same version or order, the newer is refused.
  const refs = (await source.versions(head)).toReversed();
  const ids = new Set(refs.map(({ id }) => id));
  for (const id of known.keys()) if (!ids.has(id)) known.delete(id);
  for (const ref of refs) {
    const read = known.get(ref.id) ?? (await readVersion(source, name, ref, root));
    known.set(ref.id, read);
    const error = read.kind === "refused" ? read.error : findEquivocation(name, read, versions);
    if (error === null) {
      versions.set(read.version, read);
      continue;
    }
    refused.set(ref.id, error);
    if (!versions.has(read.version)) versions.set(read.version, { kind: "refused", error });
  }
  return { versions, refused };
}

/**
 * Compares all files of a version with its signed manifest. Returns the reason for refusing the
 * version, or else what the hub must know of its objects.
 */
export async function checkFiles(
  source: Source,
  name: string,
  version: { ref: VersionRef; digest: string },
  root: TrustedRoot,
): Promise<AppError | VersionContent> {
  const { ref } = version;
  const manifest = await manifestOf(source, name, version, root);
  if (manifest instanceof AppError) return manifest;
  const { files, overlays = [] } = manifest;
  const expected = new Map(files.map((file) => [file.path, startFile(file)]));
  const [replicas, offers, needs]: [Json[], string[], Set<string>] = [[], [], new Set()];
  for await (const chunk of source.blobs(ref, files)) {
    const object = addFileChunk(expected, chunk);
    if (object instanceof AppError) return object;
    if (object === null || overlays.some(({ patch }) => patch === chunk.path)) continue;
    replicas.push(...replicasOfWorkloads([object]));
    if (keepMarkOf(object) === undefined) offers.push(...offersOf(object));
    for (const need of [...needsOf(object), ...backendsOf(object).values()]) needs.add(need);
  }
  const [missing] = expected.keys();
  if (missing === undefined) return { replicas, offers, needs: [...needs] };
  return new AppError("digest", "this file is missing", { where: `bundles/${name} files/${missing}` });
}

/** Returns the verified files of a version. Throws the reason if the source does not have them. */
export async function readFiles(
  source: Source,
  name: string,
  version: { ref: VersionRef; digest: string },
  root: TrustedRoot,
): Promise<VersionFiles> {
  const manifest = await manifestOf(source, name, version, root);
  if (manifest instanceof AppError) throw manifest;
  const downloads = new Map(manifest.files.map((file) => [file.path, startFile(file)]));
  for await (const { path, bytes } of source.blobs(version.ref, manifest.files)) {
    const download = downloads.get(path);
    if (download !== undefined) addChunk(download, bytes);
  }
  return { manifest, files: [...downloads].map(([path, download]) => ({ path, bytes: finishFile(download).bytes })) };
}

async function manifestOf(
  source: Source,
  name: string,
  { ref, digest }: { ref: VersionRef; digest: string },
  root: TrustedRoot,
): Promise<AppError | BundleManifest> {
  const document = await source.manifest(ref);
  if (sha256Hex(document.body) === digest) return verifyManifest(document, name, root).manifest;
  return new AppError("digest", "the source changed the content of an id", { where: `${ref.branch} ${ref.id}` });
}

/** Returns the object of a file with its last chunk, and null with the earlier chunks. */
function addFileChunk(
  expected: Map<string, FileDownload>,
  { path, bytes, last }: BlobChunk,
): AppError | KubeObject | null {
  const incoming = expected.get(path);
  if (incoming === undefined)
    return new AppError("malformed", "the source sent a file that is not in the manifest", { where: path });
  try {
    addChunk(incoming, bytes);
    if (!last) return null;
    expected.delete(path);
    return parseKubeObject(finishFile(incoming), path);
  } catch (error) {
    return refusalOrThrow(error);
  }
}

async function readVersion(
  source: Source,
  name: string,
  ref: VersionRef,
  root: TrustedRoot,
): Promise<BundleVersion & { version: string }> {
  const document = await fetchManifest(source, ref);
  try {
    if (document instanceof AppError) throw document;
    const { manifest, digest, signedBy } = verifyManifest(document, name, root);
    const { version, epoch, seq, floor, variables = {}, createdAt, source: origin } = manifest;
    const { repo, commit, path } = origin;
    return {
      kind: "accepted",
      version,
      ref,
      digest,
      pair: [epoch, seq],
      floor,
      from: manifest.from,
      variables,
      secretVariables: manifest.secretVariables,
      scope: manifest.scope,
      requires: manifest.requires,
      images: manifest.images.map((image) => `${image.ref}@${image.digest}`),
      objects: manifest.files.flatMap((file) => /^(?:.*\/)?\d+-(.+)\.json$/.exec(file.path)?.[1] ?? []),
      pruneAllow: manifest.prune.allow,
      recreate: manifest.recreate,
      removes: manifest.remove === true,
      noReturn: (manifest.phases ?? []).some(({ noReturn }) => noReturn === true),
      readsLabels:
        (manifest.overlays ?? []).length > 0 || Object.values(variables).some(({ label }) => label !== undefined),
      logSites: manifest.logs?.sites ?? null,
      repair: manifest.repair ?? null,
      actions: manifest.actions,
      checkedStops: checkedStops(origin.inputs),
      filesChecked: false,
      publication: { createdAt, signedBy, source: { repo, commit, path } },
    };
  } catch (error) {
    return { kind: "refused", version: ref.version, error: refusalOrThrow(error) };
  }
}

/** The content of an id never changes, so a version without a manifest stays refused. */
async function fetchManifest(source: Source, ref: VersionRef): Promise<SignedDocument | AppError> {
  try {
    return await source.manifest(ref);
  } catch (error) {
    if (error instanceof AppError && error.code === "not-found") return error;
    throw error;
  }
}

/** Finds an earlier entry with the same version or order, but different content. */
function findEquivocation(
  name: string,
  read: Extract<BundleVersion, { kind: "accepted" }> & { version: string },
  others: ReadonlyMap<string, BundleVersion>,
): AppError | null {
  for (const [version, other] of others) {
    if (other.kind === "refused" || other.digest === read.digest) continue;
    if (version !== read.version && compareVersionOrder(other.pair, read.pair) !== 0) continue;
    const same = version === read.version ? `version ${version}` : `order ${read.pair.join(".")} as ${version}`;
    return new AppError("equivocation", `another bundle has the same ${same}`, {
      where: `bundles/${name} ${read.version}`,
      fix: "publish it with a new version and a higher order, and find out who signed both",
    });
  }
  return null;
}
