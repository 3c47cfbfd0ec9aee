import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { TrustDocument } from "../../shared/mirror/document-files.ts";
import { packedNames, packedPath, writeDocuments, writeIndex } from "../../shared/mirror/mirror-documents.ts";
import { type MirrorFolder, withMirrorLock } from "../../shared/mirror/mirror-folder.ts";
import { listVersions, writeVersion } from "../../shared/mirror/mirror-version.ts";
import type { Journal, SignedDocument } from "../../shared/ports.ts";
import { type MirrorIndex, mirrorPath, readIndex, unpackSignedDocument } from "../../shared/source/mirror-layout.ts";
import { packDocument } from "../../shared/source/packed-document.ts";
import type { StagedBundle } from "../build/staged-bundle.ts";
import { readSignedHistory, type VersionEntry } from "../git/bundle-history.ts";
import type { Repository } from "../git/repository.ts";
import type { RootChain } from "../sign/root-chain.ts";
import type { PublishResult } from "./publish-to-git.ts";
import { isAtOrigin, reserveNumber } from "./reserve-number.ts";
import { compareWithPublished, readTrustDocuments, versionTaken } from "./trust-documents.ts";
import { isDrive } from "./unlisted-drive.ts";

/**
 * Writes the signed documents, and a bundle version if there is one, to a mirror's folder. Readers
 * start at the index, which is written last, so an interrupted call publishes nothing.
 */
export async function publishToMirror(
  repository: Repository,
  folder: string,
  roots: RootChain,
  staged: StagedBundle | null,
  journal: Journal,
): Promise<PublishResult> {
  const { branches, leftOut } = await readTrustDocuments(repository.folder, roots);
  return withMirrorLock(folder, journal, async (mirror) => {
    if (await isDrive(mirror)) {
      throw new AppError("usage", "this drive was written for some sites, and would get the records of all", {
        where: folder,
        fix: "use `skerry drive write`, or an empty folder",
      });
    }
    const published = await mirror.read(mirrorPath.index);
    const before = published === null ? { bundles: {}, sites: {} } : readIndex(published);
    const documents = await changedDocuments(mirror, [...branches.values()].flat());
    const foreign = await foreignFiles(mirror, documents, staged);
    if (foreign.length > 0) {
      throw new AppError(
        "usage",
        `this folder has other files that a mirror would replace: ${listFirst(foreign, 10)}`,
        {
          where: folder,
          fix: "move them, or use an empty folder",
        },
      );
    }
    const warnings: string[] = [];
    if (staged !== null) {
      const { signed } = await readSignedHistory(repository, staged.manifest.name, roots.chain);
      const isNew = !(await isListed(mirror, staged, signed.reserved));
      if (!isAtOrigin(signed, staged))
        warnings.push(...(await reserveNumber(repository, roots.chain, staged, journal)));
      if (isNew) leftOut.push(...(await writeVersion(mirror, staged)));
    }
    await writeDocuments(mirror, documents);
    const index = await writeIndex(mirror);
    const records = (await packedNames(mirror, "sites")).length;
    if (records > 1 && documents.some(({ path }) => path.startsWith("sites/")))
      warnings.push(
        `the folder has the records of ${records} sites; \`skerry drive write\` writes a drive for one site`,
      );
    return { branches: changedBranches(before, index), leftOut, warnings };
  });
}

/** Returns the files and folders of people that have a name which the mirror needs. */
async function foreignFiles(
  mirror: MirrorFolder,
  documents: readonly TrustDocument[],
  staged: StagedBundle | null,
): Promise<string[]> {
  const foreign: string[] = [];
  // An interrupted call can leave a readable copy without its packed file, so the content decides.
  const copies = new Map(documents.map(({ path }) => [path, /"fleet":".*"number":\d/]));
  copies.set("index.json", /^\{\s*"bundles":.*"sites":/s);
  if (staged !== null) {
    const { name, version } = staged.manifest;
    copies.set(`bundles/${name}.json`, /"pair":/);
    const names = await mirror.names(mirrorPath.folder(name, version));
    if (names.length > 0 && !names.includes("bundle.zst")) foreign.push(mirrorPath.folder(name, version));
  }
  for (const [path, ownContent] of copies) {
    const copy = (await mirror.read(packedPath(path))) === null ? await mirror.read(path) : null;
    if (copy !== null && !ownContent.test(copy.toString())) foreign.push(path);
  }
  return foreign;
}

/** Returns the documents that the mirror does not have yet, or has with fewer signatures. */
async function changedDocuments(mirror: MirrorFolder, documents: readonly TrustDocument[]): Promise<TrustDocument[]> {
  const changed: TrustDocument[] = [];
  for (const document of documents) {
    const { path, signed } = document;
    const packed = await mirror.read(packedPath(path));
    const published = packed === null ? null : unpackSignedDocument(packed);
    const result = compareWithPublished(document, published?.body ?? null);
    if (result === "stays") continue;
    const kept = result === "added" && published !== null ? published.signatures : [];
    // Key names are validated because they become parts of paths, and anyone may have written to
    // the mirror.
    const named = [...kept].filter(([key]) => dnsLabel.safeParse(key).success);
    const merged: SignedDocument = { body: signed.body, signatures: new Map([...named, ...signed.signatures]) };
    if (published === null || !packDocument(merged).equals(packDocument(published))) {
      changed.push({ path, signed: merged });
    }
  }
  return changed;
}

/**
 * Returns the changed parts of the index, under the names of the Git branches with the same
 * content.
 */
function changedBranches(before: MirrorIndex, after: MirrorIndex): string[] {
  const entriesOf = ({ bundles, sites, trust }: MirrorIndex) =>
    new Map<string, string>([
      ["trust", String(trust)],
      ...Object.entries(sites).map(([group, id]): [string, string] => [`sites-${group}`, id]),
      ...Object.entries(bundles).map(([name, entry]): [string, string] => [`bundles/${name}`, String(entry)]),
    ]);
  const old = entriesOf(before);
  return [...entriesOf(after)].flatMap(([name, id]) => (old.get(name) === id ? [] : [name]));
}

/**
 * Throws `equivocation` if the version does not fit into the history of the mirror's other
 * versions.
 */
async function isListed(
  mirror: MirrorFolder,
  { manifest, document }: StagedBundle,
  reserved: readonly VersionEntry[],
): Promise<boolean> {
  const { name, version, seq, prev } = manifest;
  const list = await listVersions(mirror, name);
  const listed = list.find((entry) => entry.version === version);
  if (listed?.digest === sha256Hex(document.body)) return true;
  if (listed !== undefined) throw versionTaken(name, version);
  const conflict = list.find(({ pair: [, otherSeq], digest: other }) => {
    const mayBeBefore = other === prev || reserved.some(({ digest }) => digest === other);
    return otherSeq === seq || (otherSeq === seq - 1 && !mayBeBefore);
  });
  if (conflict === undefined) return false;
  throw new AppError("equivocation", `the version does not follow version ${conflict.version} of the mirror`, {
    where: `bundles/${name} ${version}`,
    fix: "run `git fetch`, or publish that version to origin; then build, sign and publish this one again",
  });
}
