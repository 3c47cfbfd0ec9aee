/**
 * People review a release before it is committed, and sign it afterwards. In between, a Git hook
 * can change the files, so these checks make sure that people sign only what they were shown.
 */
import { AppError } from "../../../shared/errors.ts";
import type { BuiltBundle } from "../../build/build-bundle.ts";
import { changedSources, type Draft, isDraftOf } from "../../checkout/draft.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import { diffContent } from "../../inspect/diff-bundles.ts";
import type { ReleaseAction } from "../../plan/plan.ts";
import { hasSameContent } from "../../plan/versions/version-numbers.ts";

export async function requireUnchangedFiles({ checkout }: SigningContext, draft: Draft): Promise<void> {
  const files = await changedSources(checkout, draft);
  if (files.length === 0) return;
  throw new AppError("config", "a Git hook or another program changed files during the commit, so nothing was signed", {
    where: [...new Set(files)].join(", "),
    fix: "run this command again, which shows the version with these changes; if they stay, commit them yourself",
  });
}

export async function requireReviewedContent(
  { context }: SigningContext,
  { build: { draft }, built: reviewed }: ReleaseAction,
  built: BuiltBundle,
): Promise<void> {
  if (hasSameContent(reviewed.manifest, built.manifest, { ignoresPosition: true })) return;
  if (await isDraftOf("HEAD", draft)) return;
  context.print(
    "the commit differs from what was shown above:",
    diffContent(reviewed, built).map((line) => `  ${line}`),
  );
  throw new AppError("config", "a Git hook or a setting of Git changed the version, so it was not signed", {
    where: draft.path,
    fix: "run this command again; if the difference stays, look for files that `git ls-files -v` does not mark with H",
  });
}
