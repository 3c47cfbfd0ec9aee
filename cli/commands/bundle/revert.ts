import { Command } from "commander";
import { AppError } from "../../../shared/errors.ts";
import { type CheckoutOptions, openCheckout } from "../../checkout/checkout.ts";
import { saveDraft } from "../../checkout/draft.ts";
import type { CliContext } from "../../context.ts";
import { gitText } from "../../git/run-git.ts";
import { chooseEdits, failIfChangeStays, planTakeOut, revertedNames, takeOutTitle } from "../../release/take-out.ts";
import { withMessageOption } from "../options.ts";

interface RevertOptions extends CheckoutOptions {
  to: string;
  withShared?: true;
}

export function bundleRevertCommand(context: CliContext): Command {
  const command = new Command("revert")
    .description("only take the changes of these versions out of main, without a hub; `skerry revert` also does that")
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
    const takeOut = await planTakeOut(repository, { bundle, versions, to: options.to });
    const edits = await chooseEdits(context, takeOut, options.withShared === true);
    const files = [...edits.keys()];
    const [edited] = files.length === 0 ? [] : await checkout.changedFiles(files);
    if (edited !== undefined) {
      throw new AppError("busy", "the file has uncommitted changes, so nothing was taken out", {
        where: edited,
        fix: "run `git stash`, this command again, and then `git stash pop`",
      });
    }
    await saveDraft({ folder, edits }, context.journal);
    if (files.length > 0) await checkout.commit(files, takeOutTitle(takeOut));
    if (takeOut.edits.size === 0) context.print(`this checkout has no change of ${revertedNames(takeOut)}`);
    await checkout.push();
    failIfChangeStays(context, takeOut, edits);
  });
}
