import { Command } from "commander";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type CheckoutOptions, openCheckout } from "../../checkout/checkout.ts";
import { saveDraft } from "../../checkout/draft.ts";
import type { CliContext } from "../../context.ts";
import { gitText } from "../../git/run-git.ts";
import { revertedSources } from "../../release/revert-sources.ts";
import { withMessageOption } from "../options.ts";

const NAMED_FILES = 3;

export function bundleRevertCommand(context: CliContext): Command {
  const command = new Command("revert")
    .description("take the changes of reverted versions out of main, in one commit; needs no key and no hub")
    .argument("<name>", "name of the application")
    .argument("<version...>", "versions that were reverted")
    .requiredOption("--to <version>", "version to which they were reverted")
    .option("--push", "also push the commit to main")
    .option("--branch <name>", "push the commit to this branch for review, instead of main");
  return withMessageOption(command).action(
    async (bundle: string, versions: string[], options: CheckoutOptions & { to: string }) => {
      const checkout = await openCheckout(context, { ...options, push: options.push === true });
      const { repository, main } = checkout;
      const { folder } = repository;
      if (main !== null && (await gitText(folder, ["rev-list", "-1", `HEAD..${main}`])) !== "") {
        throw new AppError("busy", "main of origin has commits that this checkout lacks", {
          fix: "run `git pull --rebase --autostash origin main`, and this command again",
        });
      }
      const edits = await revertedSources(repository, { bundle, versions, to: options.to });
      const files = [...edits.keys()];
      const [edited] = files.length === 0 ? [] : await checkout.changedFiles(files);
      if (edited !== undefined) {
        throw new AppError("busy", "the file has uncommitted changes, so nothing was taken out", {
          where: edited,
          fix: "run `git stash`, this command again, and then `git stash pop`",
        });
      }
      const shared = files.filter((file) => !file.startsWith("bundles/"));
      if (shared.length > 0)
        context.printNotes("warning", [`this restores ${listFirst(shared, NAMED_FILES)}, which other bundles may use`]);
      await saveDraft({ folder, edits }, context.journal);
      // `skerry apply` recognizes a revert by this title.
      if (files.length > 0) await checkout.commit(files, `Revert "${bundle} ${versions.join(", ")}"`);
      else context.print(`this checkout has no change of ${bundle} ${versions.join(", ")}`);
      await checkout.push();
    },
  );
}
