/** This file lets a further signer arrive at the version that another person has begun to sign. */
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { differences } from "../../../shared/kubernetes/json-differences.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import type { BuiltBundle } from "../../build/build-bundle.ts";
import { asSameVersion, toolsOf } from "../../build/same-version.ts";
import { isDraftOf } from "../../checkout/draft.ts";
import { signaturesPath } from "../../checkout/half-signed.ts";
import { type SigningRule, signersOf } from "../../checkout/own-keys.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { readHistory } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { gitTextOrNull } from "../../git/run-git.ts";
import { diffContent } from "../../inspect/diff-bundles.ts";
import type { ReleaseAction } from "../../plan/plan.ts";
import { hasSameContent } from "../../plan/versions/version-numbers.ts";
import { readSignatures, readWaitingVersion, type WaitingVersion } from "./waiting-version.ts";

/**
 * Shows how the planned content differs from what others have signed. Throws if the same sources
 * gave other content, because the signers would otherwise replace each other's signatures for ever.
 */
export async function compareWithWaiting(
  { context, checkout, keys }: SigningContext,
  { build: { name, draft }, built }: ReleaseAction,
  rule: SigningRule,
): Promise<void> {
  const { folder } = checkout.repository;
  const waiting = await readWaitingVersion(folder, name, rule);
  if (waiting === null || hasSameContent(built.manifest, waiting.manifest, { ignoresPosition: true })) return;
  const { manifest, signers } = waiting;
  const who = signers.join(" and ");
  context.print(
    `this build differs from the ${name}@${manifest.version} that ${who} signed:`,
    diffContent(waiting, built).map((line) => `  ${line}`),
  );
  const own = await keys.namesFor(rule);
  if (signers.every((signer) => own.includes(signer))) return;
  if (!(await isDraftOf(manifest.source.commit, draft))) return;
  const [theirs, ours] = [toolsOf(manifest).join(", "), toolsOf(built.manifest).join(", ")];
  const tools = theirs === ours ? "the same versions of skerry and the other tools" : `${theirs} instead of ${ours}`;
  throw new AppError("digest", `the same sources give other content here than ${who} signed, so nothing was signed`, {
    where: draft.path,
    fix: `use ${tools}, as ${who} did; or, if this build is the right one, delete the folder ${signaturesPath(name)} and run this command again`,
  });
}

/**
 * Returns the bytes to sign. They are those of the waiting version if a build on this machine has
 * the same content, and otherwise those of a new build.
 */
export async function buildToSign(
  repository: Repository,
  waiting: WaitingVersion | null,
  build: (at: Repository) => Promise<BuiltBundle>,
): Promise<BuiltBundle> {
  const built = await build(repository);
  if (waiting === null) return built;
  const { versions } = await readHistory(repository, built.manifest.name);
  const newest = versions.find(({ digest }) => digest === built.manifest.prev)?.manifest;
  const { commit } = waiting.manifest.source;
  if (commit === repository.commit) return asSameVersion(built, waiting, newest) ?? built;
  // A later commit may have changed only a comment. The manifest names the earlier commit, so that
  // commit must be in this history, and must give the same content.
  const { folder } = repository;
  if ((await gitTextOrNull(folder, ["merge-base", "--is-ancestor", commit, "HEAD"])) === null) return built;
  const time = await gitTextOrNull(folder, ["-c", "log.showSignature=false", "show", "-s", "--format=%ct", commit]);
  const earlier = await build({ ...repository, commit, committedAt: Number(time) }).catch(() => null);
  // A floor such as `30d` depends on the date of the commit, so it is compared only further down.
  if (earlier === null || !hasSameContent(built.manifest, earlier.manifest, { ignoresPosition: true })) return built;
  return asSameVersion(earlier, waiting, newest) ?? built;
}

/** Returns the stored signatures that are valid for the build, and a warning for each other one. */
export async function collectSignatures(
  repository: string,
  { manifest, body }: BuiltBundle,
  waiting: WaitingVersion | null,
  rule: SigningRule,
): Promise<{ valid: Map<string, string>; warnings: string[] }> {
  const valid = new Map<string, string>();
  const warnings: string[] = [];
  for (const [name, text] of await readSignatures(repository, manifest.name)) {
    const [signer] = signersOf({ body, signatures: new Map([[name, text]]) }, rule);
    if (signer !== undefined) valid.set(signer, text);
    else
      warnings.push(`the stored signature of ${name} does not count, because ${whyInvalid(name, manifest, waiting)}`);
  }
  return { valid, warnings };
}

function whyInvalid(signer: string, manifest: BundleManifest, waiting: WaitingVersion | null): string {
  if (waiting?.signers.includes(signer) !== true) return "it is not valid for this build";
  if (!hasSameContent(manifest, waiting.manifest, { ignoresPosition: true })) return "the content has changed since";
  const fields = differences(waiting.manifest as JsonObject, manifest as JsonObject).map(({ path }) =>
    jsonPointer(path),
  );
  return `the manifest has changed since, in ${fields.join(", ")}`;
}
