import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { documentFiles } from "../../shared/mirror/document-files.ts";
import { render } from "../../shared/render/render.ts";
import { withSampleDefaults } from "../../shared/render/sample-values.ts";
import { allVariables } from "../../shared/render/secret-variables.ts";
import { verifyFiles, verifyManifest } from "../../shared/verify/bundle.ts";
import { verifyStoredFile } from "../../shared/verify/bundle-file.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { StagedBundle } from "../build/staged-bundle.ts";
import {
  allVersions,
  type BundleHistory,
  branchStartMessage,
  readSignedHistory,
  type SignedHistory,
  type VersionEntry,
} from "../git/bundle-history.ts";
import type { Repository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { type BranchUpdate, writeCommit, writeTree } from "../git/write-commit.ts";
import { versionTaken } from "./trust-documents.ts";

/**
 * After this many versions the branch restarts with a new first commit, because a new site fetches
 * the whole history. In return, a site with the old history has to fetch one version in full.
 */
const VERSIONS_PER_BRANCH = 100;
/** A restarted branch keeps this many versions, for sites that are still assigned one of them. */
const KEPT_VERSIONS = 3;

/** Verifies and renders a built version as the sites do. Returns its digest. */
export function verifyStaged({ manifest, document, files }: StagedBundle, root: TrustedRoot): string {
  const verified = verifyManifest(document, manifest.name, root);
  const contents = files.map(({ path, bytes }, index) => {
    const sha256 = manifest.files[index]?.sha256 ?? "";
    if (sha256Hex(bytes) === sha256) return verifyStoredFile(sha256, bytes);
    const fix = "build the version again";
    throw new AppError("digest", "the file changed after the build", { where: `files/${path}`, fix });
  });
  const bundle = verifyFiles(verified, new Map(contents.map((file) => [file.sha256, file])));
  // Some variables get their value only from a site record, so sample values stand in for them
  // here.
  const variables = withSampleDefaults(allVariables(manifest.variables, manifest.secretVariables));
  const complete = { ...bundle, manifest: { ...bundle.manifest, variables, secretVariables: [] } };
  render(complete, { record: { id: "", labels: {}, values: {} }, hubValues: {} });
  return verified.digest;
}

/**
 * Returns the commit to push for a version, or null if the version is already published. A restart
 * of the branch needs a force push.
 */
export async function prepareBundleBranch(
  repository: Repository,
  staged: StagedBundle,
  chain: readonly TrustedRoot[],
  mayRestart: boolean,
): Promise<(BranchUpdate & { restarts: boolean }) | null> {
  const { folder } = repository;
  const { manifest, document, files } = staged;
  const { signed, all } = await readSignedHistory(repository, manifest.name, chain);
  if (isPublished(all, signed, staged)) return null;
  const content = [
    ...documentFiles({ path: "bundle.json", signed: document }),
    ...files.map(({ path, bytes }) => ({ path: `files/${path}`, bytes })),
  ];
  const tree = await writeTree(folder, content);
  const restarts = mayRestart && all.versions.length >= VERSIONS_PER_BRANCH;
  const parent = restarts ? await restartBranch(repository, all) : all.head;
  const commit = await writeCommit(repository, { tree, parent, message: manifest.version, at: manifest.createdAt });
  return { branch: `bundles/${manifest.name}`, commit, expected: all.head, restarts };
}

/** Returns the commit that the next version follows. */
async function restartBranch(repository: Repository, history: BundleHistory): Promise<string | null> {
  const archived = allVersions(history).slice(KEPT_VERSIONS);
  let parent: string | null = null;
  for (const { commit, manifest } of history.versions.slice(0, KEPT_VERSIONS).toReversed()) {
    const { version, createdAt } = manifest;
    const tree = await gitText(repository.folder, ["rev-parse", `${commit}^{tree}`]);
    const message: string = parent === null ? branchStartMessage(version, archived) : version;
    parent = await writeCommit(repository, { tree, parent, message, at: createdAt });
  }
  return parent;
}

/** Throws `equivocation` if the version cannot follow the published ones. */
function isPublished(all: BundleHistory, signed: SignedHistory, staged: StagedBundle): boolean {
  const { manifest, document } = staged;
  const { name, version, prev } = manifest;
  const published = allVersions(all).find((entry) => entry.version === version);
  if (published !== undefined) {
    if (published.digest === sha256Hex(document.body)) return true;
    throw versionTaken(name, version);
  }
  refuseTaken(signed.reserved, staged);
  const [newest] = signed.versions;
  if (prev === (newest?.digest ?? null)) return false;
  const isReserved = signed.reserved.some((entry) => entry.version === version);
  const newestVersion = newest?.manifest.version ?? "(none)";
  throw new AppError(
    "equivocation",
    `the newest published version is now ${newestVersion}, not the one at build time`,
    {
      where: `bundles/${name} ${version}`,
      fix: isReserved
        ? "raise `version` in bundle.yaml: this one is already in a folder"
        : "build and sign this version again",
    },
  );
}

/** Throws `equivocation` if other content has the name or the number of the version. */
export function refuseTaken(taken: readonly VersionEntry[], { manifest, document }: StagedBundle): void {
  const { name, version, seq } = manifest;
  const digest = sha256Hex(document.body);
  const others = taken.filter((entry) => entry.digest !== digest);
  if (others.some((entry) => entry.version === version)) throw versionTaken(name, version);
  const rival = others.find(({ pair }) => pair[1] === seq);
  if (rival === undefined) return;
  throw new AppError("equivocation", `version ${rival.version} already has the number ${rival.pair.join(".")}`, {
    where: `bundles/${name} ${version}`,
    fix: "build and sign this version again",
  });
}
