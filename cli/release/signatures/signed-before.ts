import { BUNDLE_NAMESPACE } from "../../../shared/contract/documents/bundle-manifest.ts";
import { delegationFor } from "../../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import type { BuiltBundle } from "../../build/build-bundle.ts";
import { asSameVersion } from "../../build/same-version.ts";
import { readStagedBundle, stagedManifest } from "../../build/staged-bundle.ts";
import { signersOf } from "../../checkout/own-keys.ts";
import type { CliContext } from "../../context.ts";
import { readSignedHistory } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { findVersion } from "../../inspect/versions.ts";
import { readSignedDocument } from "../../sign/signed-files.ts";
import { parseManifest } from "./waiting-version.ts";

/**
 * Gives a build the bytes under which the same version is published, or was signed in `.skerry/`.
 * So a commit gives one digest, whichever machine builds it again.
 */
export async function asSignedBefore(
  { printNotes }: CliContext,
  repository: Repository,
  chain: readonly TrustedRoot[],
  built: BuiltBundle,
): Promise<BuiltBundle> {
  const { name, version } = built.manifest;
  const root = chain.at(-1)?.document;
  const role = root && delegationFor(root, name);
  if (root === undefined || role === undefined) return built;
  const rule = { root, role, namespace: BUNDLE_NAMESPACE };
  const { signed } = await readSignedHistory(repository, name, chain);
  const staged = await readSignedDocument(stagedManifest(repository.folder, name, version));
  const signers = staged === null ? [] : signersOf(staged, rule);
  let result: BuiltBundle | null = null;
  if (signed.versions.some(({ manifest }) => manifest.version === version))
    result = asSameVersion(built, await findVersion(repository, name, version));
  if (result === null && staged !== null && signers.length > 0 && parseManifest(staged.body) !== undefined) {
    const content = await readStagedBundle(repository.folder, name, version);
    result = asSameVersion(built, content, signed.versions[0]?.manifest);
  }
  result ??= built;
  const kept = [result, ...signed.versions].map(({ digest }) => digest);
  if (staged !== null && signers.length > 0 && !kept.includes(sha256Hex(staged.body))) {
    const lost = `this build replaces another ${name}@${version} in .skerry/, so ${signers.join(" and ")} must sign again`;
    printNotes("warning", [lost]);
  }
  return result;
}
