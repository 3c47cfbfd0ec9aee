import { Command } from "commander";
import { readStagedBundle } from "../build/staged-bundle.ts";
import type { CliContext } from "../context.ts";
import { verifyImagesOfVersion } from "../features/images/verify-signatures.ts";
import { type MirrorOptions, publishImagesOf } from "../features/images/version-images.ts";
import { verifyStaged } from "../publish/bundle-branch.ts";
import { publishToGit } from "../publish/publish-to-git.ts";
import { publishToMirror } from "../publish/publish-to-mirror.ts";
import { type MessageOption, withMessageOption } from "./options.ts";
import { openFleet } from "./signing.ts";

export const TO_OPTION = ["--to <folder>", "publish to this mirror folder instead of origin"] as const;

export function publishCommand(context: CliContext): Command {
  return withMessageOption(new Command("publish"))
    .description("publish signed roots, site records and the head to origin, without a bundle")
    .option(...TO_OPTION)
    .action((options: MirrorOptions & MessageOption) => publishAndPrint(context, null, options));
}

export async function publishAndPrint(
  context: CliContext,
  version: [name: string, version: string] | null,
  options: MirrorOptions & MessageOption,
): Promise<void> {
  const { to } = options;
  const { repository: opened, ...roots } = await openFleet(context);
  const repository = { ...opened, commitMessage: options.message };
  const staged = version === null ? null : await readStagedBundle(repository.folder, ...version);
  if (staged !== null) verifyStaged(staged, roots.newest);
  if (staged !== null) await verifyImagesOfVersion(context, repository, staged.manifest);
  // The images are published first, so that no site sees the version without them.
  if (staged !== null) await publishImagesOf(context, repository.folder, staged.manifest, options);
  const publish = () =>
    to === undefined
      ? publishToGit(repository, roots, staged, context.journal, undefined, true)
      : publishToMirror(repository, context.path(to), roots, staged, context.journal);
  const {
    branches,
    leftOut,
    warnings = [],
  } = await context.progress.during("publishing", publish, { mayPrompt: to === undefined || staged !== null });
  context.print(branches.length === 0 ? "already up to date" : `published ${branches.join(", ")}`);
  context.printNotes("left out", leftOut);
  context.printNotes("warning", warnings);
}
