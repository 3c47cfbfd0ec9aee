import { Command } from "commander";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type CheckoutOptions, openCheckout } from "../../checkout/checkout.ts";
import { saveDraft } from "../../checkout/draft.ts";
import type { CliContext } from "../../context.ts";
import { gitText } from "../../git/run-git.ts";
import { confirm } from "../../output/confirm.ts";
import { otherReaders, revertedSources } from "../../release/revert-sources.ts";
import { withMessageOption } from "../options.ts";

const NAMED_FILES = 3;

interface RevertOptions extends CheckoutOptions {
  to: string;
  withShared?: true;
}

export function bundleRevertCommand(context: CliContext): Command {
  const command = new Command("revert")
    .description("take the changes of reverted versions out of main, in one commit; needs no key and no hub")
    .argument("<name>", "name of the application")
    .argument("<version...>", "versions that were reverted")
    .requiredOption("--to <version>", "version to which they were reverted")
    .option("--with-shared", "also restore the files that other bundles read, which changes these bundles too")
    .option("--push", "also push the commit to main")
    .option("--branch <name>", "push the commit to this branch for review, instead of main");
  return withMessageOption(command).action(async (bundle: string, versions: string[], options: RevertOptions) => {
    const checkout = await openCheckout(context, { ...options, push: options.push === true });
    const { repository, main } = checkout;
    const { folder } = repository;
    if (main !== null && (await gitText(folder, ["rev-list", "-1", `HEAD..${main}`])) !== "") {
      throw new AppError("busy", "main of origin has commits that this checkout lacks", {
        fix: "run `git pull --rebase --autostash origin main`, and this command again",
      });
    }
    const all = await revertedSources(repository, { bundle, versions, to: options.to });
    const readers = await otherReaders(repository, bundle, [...all.keys()]);
    const staying = (await mayRestoreShared(context, readers, options)) ? new Map<string, string[]>() : readers;
    const edits = new Map([...all].filter(([file]) => !staying.has(file)));
    const files = [...edits.keys()];
    const [edited] = files.length === 0 ? [] : await checkout.changedFiles(files);
    if (edited !== undefined) {
      throw new AppError("busy", "the file has uncommitted changes, so nothing was taken out", {
        where: edited,
        fix: "run `git stash`, this command again, and then `git stash pop`",
      });
    }
    await saveDraft({ folder, edits }, context.journal);
    // `skerry apply` recognizes a revert by this title.
    if (files.length > 0) await checkout.commit(files, `Revert "${bundle} ${versions.join(", ")}"`);
    else if (staying.size === 0) context.print(`this checkout has no change of ${bundle} ${versions.join(", ")}`);
    await checkout.push();
    if (staying.size === 0) return;
    context.printError(
      `A change of ${bundle} ${versions.join(", ")} is still in ${describeShared(staying)}. To take it out of all these bundles, run this command again with --with-shared. To keep it, release ${bundle} with \`--accept reverted:${versions.at(-1)}\`.`,
    );
    context.setExitCode(1);
  });
}

type Readers = ReadonlyMap<string, readonly string[]>;

async function mayRestoreShared(
  context: CliContext,
  readers: Readers,
  { withShared }: RevertOptions,
): Promise<boolean> {
  if (readers.size === 0 || withShared) return true;
  const question = `Also restore ${describeShared(readers)}? That takes the change out of these bundles too.`;
  return context.isInteractive === true && (await confirm(context, question));
}

function describeShared(readers: Readers): string {
  const names = [...new Set([...readers.values()].flat())];
  const read = names.length === 1 ? "reads" : "read";
  return `${listFirst([...readers.keys()], NAMED_FILES)}, which ${listFirst(names, NAMED_FILES)} also ${read}`;
}
